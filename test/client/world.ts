/** A client with an in-memory cluster and a virtual clock, so that each fault happens at an exact time. */
import { seededRandom } from '../../src/base/prng.ts';
import { Client } from '../../src/client/client.ts';
import type { Status } from '../../src/client/status.ts';
import type { ClientOptions } from '../../src/client/types.ts';
import type { Reply } from '../../src/protocol/requests.ts';
import { settle, VirtualClock } from '../harness/virtual-clock.ts';
import { countingSecrets, FakeCluster } from './fake-cluster.ts';

interface World {
  readonly clock: VirtualClock;
  readonly cluster: FakeCluster;
  readonly client: Client;
  readonly statuses: Status[];
  /** Texts that reached the handler, in order. */
  readonly got: string[];
  kinds(): string[];
}

export function clientOf(
  clock: VirtualClock,
  cluster: FakeCluster,
  options: Partial<ClientOptions> = {},
): Client {
  const ports = { clock, random: seededRandom(7), dialer: cluster, secrets: countingSecrets() };
  return new Client({ nodes: cluster.addresses, ...ports, ...options });
}

export function world(options: Partial<ClientOptions> = {}, nodes = 3): World {
  const clock = new VirtualClock();
  const cluster = new FakeCluster(clock, nodes);
  const statuses: Status[] = [];
  const got: string[] = [];
  const client = clientOf(clock, cluster, { onStatus: (status) => statuses.push(status), ...options });
  client.onMessage((message) => {
    got.push(message.text);
  });
  return { clock, cluster, client, statuses, got, kinds: () => statuses.map((status) => status.kind) };
}

/** Advances the clock until the promise is fulfilled, for at most `ms`. */
export async function within<T>(clock: VirtualClock, ms: number, promise: Promise<T>): Promise<T> {
  let value: { readonly result: T } | null = null;
  void promise.then((result) => {
    value = { result };
  });
  for (let passed = 0; value === null && passed < ms; passed++) await clock.advance(1);
  await settle();
  if (value === null) throw new Error(`not settled within ${ms} ms`);
  return (value as { readonly result: T }).result;
}

/** A client logged in as ann, connected to the leader and a standby. The account bob exists. */
export async function loggedIn(options: Partial<ClientOptions> = {}): Promise<World> {
  const made = world(options);
  made.cluster.accounts.set('ann', 'pw').set('bob', 'pw');
  await within(made.clock, 200, made.client.login('ann', 'pw'));
  await made.clock.advance(400);
  return made;
}

/** Closes the client and creates another one with the same session, as a restarted program does. */
export async function restartClient({
  clock,
  cluster,
  client,
}: Pick<World, 'clock' | 'cluster' | 'client'>): Promise<Client> {
  const { session } = client;
  await client.close();
  const random = seededRandom(8);
  return clientOf(clock, cluster, { random, session });
}

export function receipts(replies: readonly Reply[]): number {
  return replies.filter((reply) => reply.kind === 'receipt').length;
}

export function changesHeard(cluster: FakeCluster, op: string): { node: number; n: number; low: number }[] {
  return cluster.heard.flatMap(({ node, request }) =>
    'n' in request && request.op === op ? [{ node, n: request.n, low: request.low }] : [],
  );
}
