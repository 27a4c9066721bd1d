/** A team in which everybody has subscribed to Web Push: what a busy lobby, an `@all` and a kill of the leader cost somebody who writes. */
import { createECDH, randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { assert } from '../../../src/base/assert.ts';
import { type Client, connect } from '../../../src/client/index.ts';
import { dialerFor } from '../../../src/client/ws-dialer.ts';
import { PushSecrets } from '../../../src/gateway/secrets/push-secrets.ts';
import { loadClusterKey } from '../../../src/replication/transport/cluster-key.ts';
import { keyFiles } from '../../../src/tls/key-directory.ts';
import type { RealCluster } from '../../../test/harness/real-cluster.ts';
import { until } from '../../../test/harness/until.ts';
import { cpuOf } from './footprint.ts';
import { longestPauseMs, succeed } from './pauses.ts';
import { populate } from './population.ts';
import { openPushService } from './push-service.ts';

const groupsEach = 5;
const directsEach = 20;
const lobbyMessages = 200;
const writeEveryMs = 10;
/** Longer than a notification waits. */
const roundsMs = 5_000;
const kills = 5;
const timeoutMs = 600_000;

type PushService = Awaited<ReturnType<typeof openPushService>>;

interface Scene {
  readonly cluster: RealCluster;
  readonly service: PushService;
  readonly writer: Client;
  /** All but the writer. */
  readonly readers: number;
  pauseBy(work: () => Promise<unknown>): Promise<number>;
}

/** For a new cluster with TLS. */
export async function measurePush(cluster: RealCluster, people: number) {
  const keys = join(cluster.root, 'keys');
  // The nodes inherit it at their next start.
  Object.assign(process.env, { NODE_EXTRA_CA_CERTS: join(keys, keyFiles.authority) });
  const service = await openPushService(keys);
  let writer: Client | undefined;
  try {
    const { session, group } = await subscribeAll(cluster, people, service.origin);
    const client = connect({ nodes: cluster.httpAddresses, session, dialer: dialerFor(cluster.trust) });
    writer = client;
    const pauseBy: Scene['pauseBy'] = (work) => longestPauseMs(client, `#${group}`, work, writeEveryMs);
    const scene = { cluster, service, writer, readers: people - 1, pauseBy };
    await pauseBy(() => delay(roundsMs));
    return {
      people,
      calmPauseMs: await pauseBy(() => delay(roundsMs)),
      pauseByLobbyMs: await pauseBy(() => talkInLobby(client)),
      ...(await measureAnnouncement(scene)),
      ...(await measureKills(scene)),
    };
  } finally {
    await writer?.close();
    service.close();
  }
}

async function subscribeAll(cluster: RealCluster, people: number, origin: string) {
  const secrets = new PushSecrets(await loadClusterKey(cluster.configPath, false), randomBytes);
  const p256dh = createECDH('prime256v1').generateKeys('base64url');
  const auth = randomBytes(16).toString('base64url');
  const [first] = await populate(cluster, {
    accounts: people,
    sessions: people,
    messages: 0,
    messageBytes: 0,
    groupsEach,
    directsEach,
    lastCommandOf({ name }) {
      const endpoint = `${origin}/${name}`;
      const sealed = secrets.targets.seal({ endpoint, p256dh, auth });
      return { kind: 'subscribe-push', id: secrets.idOf(endpoint), sealed, hasContent: true };
    },
  });
  assert(first !== undefined, 'somebody is logged in');
  return first;
}

/** These messages notify nobody. */
async function talkInLobby(writer: Client): Promise<void> {
  for (let at = 0; at < lobbyMessages; at++) await succeed(writer.send('#lobby', 'talk'));
  await delay(roundsMs);
}

async function measureAnnouncement(scene: Scene) {
  const { cluster, service, readers, pauseBy } = scene;
  const pids = [cluster.process((await cluster.leader()).id).pid];
  const [startMs, cpuBeforeMs] = [performance.now(), await cpuOf(pids)];
  await announce(scene);
  const pauseByAnnouncementMs = await pauseBy(() => notified(service, readers));
  return {
    pauseByAnnouncementMs,
    allNotifiedSeconds: Math.round((performance.now() - startMs) / 1_000),
    leaderCpuMicrosEach: Math.round((1_000 * ((await cpuOf(pids)) - cpuBeforeMs)) / readers),
    connections: service.seen.connections,
  };
}

/** The first kill comes when half are notified of an announcement. Fails unless all are in the end. */
async function measureKills(scene: Scene) {
  const { cluster, service, readers, pauseBy } = scene;
  await announce(scene);
  await notified(service, readers / 2);
  const { term } = await cluster.leader();
  const pausesMs: number[] = [];
  for (let at = 0; at < kills; at++) {
    const { id } = await cluster.leader();
    pausesMs.push(await pauseBy(() => Promise.all([cluster.end(id), delay(roundsMs)])));
    await cluster.restart(id);
    await notified(service, readers);
    await delay(roundsMs);
  }
  return {
    pausesByKillsMs: pausesMs.join(', '),
    elections: (await cluster.leader()).term - term,
    repeated: service.seen.requests - readers,
  };
}

async function announce({ service, writer }: Scene): Promise<void> {
  service.reset();
  await succeed(writer.send('#lobby', '@all news'));
}

async function notified({ seen }: PushService, count: number): Promise<void> {
  await until(`${count} are notified`, timeoutMs, () => seen.endpoints.size >= count);
}
