/** A bot on the leader writes to a group in a loop, and the members read on a follower: how late are the messages of a person? */
import { type ChildProcess, fork } from 'node:child_process';
import { assert } from '../../../src/base/assert.ts';
import { findProgram } from '../../../src/base/package-files.ts';
import type { Client } from '../../../src/client/index.ts';
import type { RealCluster } from '../../../test/harness/real-cluster.ts';
import { until } from '../../../test/harness/until.ts';
import { askChild } from './ask-child.ts';
import type { FloodOrder, FloodReport } from './flood-child.ts';
import { awaitDelivery, deliveryTimeoutMs, keepAcknowledging, LightReader } from './light-reader.ts';
import { groupMembers, type Person, populate } from './population.ts';
import { newUser } from './users.ts';

const flooded = 'everybody';
const probeEveryMs = 200;

export interface FloodPlan {
  readonly members: number;
  readonly inFlight: readonly number[];
  readonly measureMs: number;
  readonly bytes: number;
}

interface Scene {
  readonly bot: Client;
  readonly person: Client;
  /** Of the observers and the outsider. */
  readonly readers: readonly LightReader[];
  /** Holds all other readers. */
  readonly child: ChildProcess;
  /** The first member of each small group. */
  readonly observers: readonly Person[];
  readonly probes: Probes;
}

/** For a new cluster. Returns a row for each number in flight. */
export async function measureFlood(cluster: RealCluster, plan: FloodPlan) {
  const people = await populate(cluster, {
    accounts: plan.members,
    sessions: plan.members,
    messages: 0,
    messageBytes: 0,
    lastCommandOf: () => ({
      kind: 'join-group',
      name: flooded,
      seen: null,
      create: true,
      passwordHash: null,
    }),
  });
  const observers = people.filter((_, at) => at % groupMembers === 0);
  const bot = await newUser(cluster, 'bot', [flooded]);
  const person = await newUser(cluster, 'ann', [flooded, ...observers.map(({ group }) => group)]);
  const outsider = await newUser(cluster, 'outsider');
  await outsider.close();
  await cluster.converged();
  const { host, httpPort: port } = cluster.node(((await cluster.leader()).id % cluster.nodes.length) + 1);
  const probes = new Probes();
  const node = { host, port };
  const readers: LightReader[] = [];
  const child = fork(findProgram('bench-flood'), { execArgv: [] });
  const closeReaders = keepAcknowledging(readers, plan.members);
  try {
    const sessions = people.filter((_, at) => at % groupMembers !== 0).map(({ session }) => session);
    await ask(child, { kind: 'connect', node, sessions });
    // The node serves its newest connections last, so these see the longest delays.
    for (const { session } of [outsider, ...observers])
      readers.push(await LightReader.open(node, session, (frame) => probes.find(frame)));
    const rows = [];
    for (const inFlight of plan.inFlight)
      rows.push(await measureOnce({ bot, person, readers, child, observers, probes }, plan, inFlight));
    return rows;
  } finally {
    closeReaders();
    child.kill('SIGKILL');
    await Promise.all([bot.close(), person.close()]);
  }
}

function ask(child: ChildProcess, order: FloodOrder): Promise<FloodReport> {
  return askChild(child, order, deliveryTimeoutMs);
}

async function measureOnce(scene: Scene, plan: FloodPlan, inFlight: number) {
  const { bot, person, readers, child, observers, probes } = scene;
  let count = 0;
  const probe = (): void => {
    const observer = observers[count++ % observers.length];
    assert(observer !== undefined, 'the group has members');
    void person.send('outsider', probes.newText('outsiderMs', 1));
    void person.send(observer.name, probes.newText('memberMs', 1));
    void person.send(`#${observer.group}`, probes.newText('smallGroupMs', 1));
    void person.send(`#${flooded}`, probes.newText('sameGroupMs', observers.length));
  };
  const startMs = performance.now();
  const timer = setInterval(probe, probeEveryMs);
  const counts = await writeInLoop(bot, plan, inFlight).finally(() => clearInterval(timer));
  probe();
  const last = await person.send('#lobby', 'the end');
  if (last.kind !== 'receipt') throw new Error(last.text);
  const { index } = last.value;
  const report = await ask(child, { kind: 'await', index });
  const disconnected = report.disconnected + (await awaitDelivery(readers, index));
  if (disconnected > 0)
    throw new Error(`${disconnected} readers were disconnected with ${inFlight} in flight.`);
  const perSecond = Math.round((1_000 * counts.confirmed) / (performance.now() - startMs));
  await until('every message of the person has arrived', deliveryTimeoutMs, () => probes.missing === 0);
  return { inFlight, ...counts, perSecond, ...probes.takeLongest() };
}

async function writeInLoop(bot: Client, { measureMs, bytes }: FloodPlan, inFlight: number) {
  const counts = { confirmed: 0, failed: 0 };
  const [endMs, text] = [performance.now() + measureMs, 'x'.repeat(bytes)];
  const loop = async (): Promise<void> => {
    while (performance.now() < endMs) {
      const { kind } = await bot.send(`#${flooded}`, text);
      counts[kind === 'receipt' ? 'confirmed' : 'failed'] += 1;
    }
  };
  await Promise.all(Array.from({ length: inFlight }, loop));
  return counts;
}

/** Messages that carry the time when they were sent. */
class Probes {
  /** Deliveries that have not arrived. */
  missing = 0;
  readonly #longestMs = new Map<string, number>();

  newText(kind: string, deliveries: number): string {
    this.missing += deliveries;
    return `probe ${kind} ${Math.round(performance.now())}`;
  }

  find(frame: Buffer): void {
    for (const [, kind = '', sentMs] of String(frame).matchAll(/"probe (\w+) (\d+)"/g)) {
      this.missing -= 1;
      const delayMs = Math.round(performance.now()) - Number(sentMs);
      this.#longestMs.set(kind, Math.max(delayMs, this.#longestMs.get(kind) ?? 0));
    }
  }

  /** The longest delay of each kind since the last call. */
  takeLongest(): Readonly<Record<string, number>> {
    const longest = Object.fromEntries([...this.#longestMs].sort());
    this.#longestMs.clear();
    return longest;
  }
}
