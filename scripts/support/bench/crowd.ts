/** Many people on one node over TLS: its memory, the time from sender to readers, and their return after it is killed, stopped or paused. */
import { type ChildProcess, fork } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { limits, MIB } from '../../../src/base/limits.ts';
import { findProgram } from '../../../src/base/package-files.ts';
import { type Client, connect } from '../../../src/client/index.ts';
import { timings } from '../../../src/client/timings.ts';
import { dialerFor } from '../../../src/client/ws-dialer.ts';
import { keyFiles } from '../../../src/tls/key-directory.ts';
import { quantile } from '../../../test/harness/drill/outages.ts';
import type { RealCluster } from '../../../test/harness/real-cluster.ts';
import { until } from '../../../test/harness/until.ts';
import { askChild } from './ask-child.ts';
import type { CrowdOrder, CrowdReport } from './crowd-child.ts';
import { cpuOf, cpuPercentOver, memoryOf } from './footprint.ts';
import { browserKeyExchange } from './key-exchange.ts';
import { groupMembers, type Person, populate } from './population.ts';
import { formatFacts } from './table.ts';

/** Whole groups, so that a sender and its readers share a clock. Each client has two sockets. */
const peoplePerProcess = 100 * groupMembers;
/** The first process has few clients. The others pause for their garbage collection, which people on devices of their own do not share. */
const samplePeople = 10 * groupMembers;
/** A full garbage collection pauses all clients of a process. Each process collects before a measurement, and these flags postpone the next one. */
const collectorFlags = ['--expose-gc', '--no-memory-reducer', '--heap-growing-percent=300'];
const noticesPerSecond = { statuses: 1, reactions: 5, announcements: 0.2 };
const settleMs = 4_000;
const connectMs = 240_000;
const recoveryMs = 60_000;

export interface CrowdPlan {
  readonly people: number;
  readonly seconds: number;
  /** Further unmeasured chat, after all writers have begun. */
  readonly warmUpMs: number;
  readonly bytes: number;
  /** Groups of each person. Only one has messages. */
  readonly groups: number;
  /** Run the code of the chat page, and not only the library. */
  readonly browsers: boolean;
  /** Ends or pauses their node. */
  readonly signal: 'SIGKILL' | 'SIGTERM' | 'SIGSTOP';
}

/** Rounds the people up to whole groups. Rejects unless there are as many deliveries as messages and readers imply. */
export async function measureCrowd(cluster: RealCluster, plan: CrowdPlan) {
  const count = Math.ceil(plan.people / groupMembers) * groupMembers;
  // Each page begins with about 50 unread messages.
  const history = { messages: plan.browsers ? count : 0, messageBytes: plan.bytes };
  // The people of the last group only come and go.
  const people = await populate(cluster, {
    accounts: count + groupMembers,
    sessions: count + groupMembers,
    groupsEach: plan.groups,
    hasDisplayNames: true,
    ...history,
  });
  const { id, term } = await cluster.leader();
  const { pid } = cluster.process(id);
  const emptyMib = await memoryOf([pid]);
  const emptyCpuMs = await cpuOf([pid]);
  const crowd = new Crowd();
  try {
    console.error(`connecting ${count} people`);
    await crowd.connect(cluster, id, people.slice(0, count), plan.browsers);
    const connectCpuMsPerClient = Math.round((10 * ((await cpuOf([pid])) - emptyCpuMs)) / count) / 10;
    // A crowd takes this long to open its standby connections.
    await delay(settleMs + count * (timings.perConnectionMs.pause + timings.perConnectionMs.spread));
    const idleKibPerClient = Math.round((1_024 * ((await memoryOf([pid])) - emptyMib)) / count);
    const { node: idleNodeCpuPercent } = await cpuPercentOver(settleMs, [pid], crowd.pids);
    await crowd.ask({ kind: 'collect-garbage' });
    console.error('measuring the chat');
    await crowd.ask({ kind: 'write', bytes: plan.bytes, rampMs: count });
    await delay(count + settleMs);
    await warmUp(crowd, plan.warmUpMs);
    const chat = await measureChat(crowd, pid, plan.seconds);
    const chatFigures = {
      people: count,
      writers: count / groupMembers,
      keyExchange: browserKeyExchange,
      connectCpuMsPerClient,
      idleKibPerClient,
      idleNodeCpuPercent,
      ...chat,
    };
    const [notices] = await Promise.all([
      measureNotices(crowd, pid, plan.seconds, count),
      comeAndGo(cluster, people.slice(count, count + plan.seconds)),
    ]).catch((cause: Error) => failWith(chatFigures, crowd, cause));
    // Keeps late deliveries of this phase out of the failover's figures.
    await delay(settleMs);
    const leader = await cluster.leader();
    const figures = {
      ...chatFigures,
      ...notices,
      peopleOnLeader: await crowd.countOn(leader.id),
      reconnectsBeforeKill: sumOf(await crowd.ask({ kind: 'report' }), 'reconnects'),
      standbysBeforeKill: standbysOf(await crowd.ask({ kind: 'report' })),
      electionsBeforeKill: leader.term - term,
    };
    console.error(`measuring the return after ${plan.signal}`);
    // The crowd stays on its node, also if that no longer leads.
    const failover = await measureFailover(cluster, crowd, id, leader.term, plan).catch((cause: Error) =>
      failWith(figures, crowd, cause),
    );
    return { ...figures, ...failover };
  } finally {
    crowd.close();
  }
}

/** Reports the figures of the earlier phases with the error. */
async function failWith(figures: object, crowd: Crowd, cause: Error): Promise<never> {
  const peopleWithoutNode = await crowd.countOn(0);
  throw new Error(`${formatFacts({ ...figures, peopleWithoutNode })}\n${cause.message}`, { cause });
}

/** Discards the latencies as they come: one large report would pause the clients just before the measurement. */
async function warmUp(crowd: Crowd, durationMs: number): Promise<void> {
  for (let leftMs = durationMs; leftMs > 0; leftMs -= settleMs) {
    await crowd.ask({ kind: 'report' });
    crowd.takeLatencies();
    await delay(Math.min(leftMs, settleMs));
  }
}

async function measureChat(crowd: Crowd, pid: number, seconds: number) {
  const before = await crowd.ask({ kind: 'report' });
  const startMs = performance.now();
  const cpu = await cpuPercentOver(1_000 * seconds, [pid], crowd.pids);
  const reports = await crowd.ask({ kind: 'report' });
  const latenciesMs = reports.flatMap((report) => report.latenciesMs);
  const sampleMs = reports[0]?.latenciesMs ?? [];
  const perSecond = (count: number): number => Math.round((1_000 * count) / (performance.now() - startMs));
  return {
    deliveriesPerSecond: perSecond(latenciesMs.length),
    framesPerSecond: perSecond(sumOf(reports, 'frames') - sumOf(before, 'frames')),
    p50Ms: Math.round(quantile(latenciesMs, 0.5)),
    p99Ms: Math.round(quantile(latenciesMs, 0.99)),
    sampleP50Ms: Math.round(quantile(sampleMs, 0.5)),
    sampleP99Ms: Math.round(quantile(sampleMs, 0.99)),
    nodeCpuPercent: cpu.node,
    loadCpuPercent: cpu.load,
  };
}

/** The same chat, while people change their status, write to the lobby and react there. */
async function measureNotices(crowd: Crowd, pid: number, seconds: number, people: number) {
  const countOf = (perSecond: number): number =>
    Math.min(Math.ceil(perSecond * seconds), people, limits.reactersPerMessage);
  const statuses = countOf(noticesPerSecond.statuses);
  const reactions = countOf(noticesPerSecond.reactions);
  const announcements = countOf(noticesPerSecond.announcements);
  await crowd.askSample({ kind: 'announce' });
  await crowd.ask({ kind: 'collect-garbage' });
  await delay(settleMs);
  await crowd.askSample({ kind: 'notices', statuses, reactions, announcements, spanMs: 1_000 * seconds });
  const chat = await measureChat(crowd, pid, seconds);
  await until('everybody knows every status, reaction and announcement', recoveryMs, async () => {
    const reports = await crowd.ask({ kind: 'report' });
    return (
      sumOf(reports, 'notices') === people * (reactions + announcements + 1) &&
      sumOf(reports, 'statuses') >= (people - sumOf(reports, 'reconnects')) * statuses
    );
  });
  return {
    noticesP50Ms: chat.p50Ms,
    noticesP99Ms: chat.p99Ms,
    noticesSampleP99Ms: chat.sampleP99Ms,
    noticesNodeCpuPercent: chat.nodeCpuPercent,
  };
}

/** One person a second comes online, and all leave at the end. */
async function comeAndGo(
  { httpAddresses: nodes, trust }: RealCluster,
  people: readonly Person[],
): Promise<void> {
  const clients: Client[] = [];
  for (const { session } of people) {
    clients.push(connect({ nodes, dialer: dialerFor(trust), session }));
    await delay(1_000);
  }
  await Promise.all(clients.map((client) => client.close()));
}

async function measureFailover(
  cluster: RealCluster,
  crowd: Crowd,
  id: number,
  term: number,
  { signal, seconds }: CrowdPlan,
) {
  const others = cluster.runningIds
    .filter((other) => other !== id)
    .map((other) => cluster.process(other).pid);
  const usedMs = () => Promise.all([cpuOf(others), cpuOf(crowd.pids)]);
  const before = await crowd.ask({ kind: 'report' });
  const [nodesBeforeMs, loadBeforeMs] = await usedMs();
  const killedMs = performance.now();
  crowd.takeLatencies();
  await takeAway(cluster, id, signal);
  await crowd.until('everybody is on another node', ({ byNode }) => !(0 in byNode || id in byNode));
  const allBackMs = Math.round(performance.now() - killedMs);
  const [nodesAfterMs, loadAfterMs] = await usedMs();
  const back = await crowd.ask({ kind: 'report' });
  const returnMs = crowd.takeLatencies();
  // Clients now open standby connections, and pages load their lists.
  await delay(seconds * 1_000);
  const afterStandbys = standbysOf(await crowd.ask({ kind: 'rest' }));
  await crowd.until(
    'every message has reached its group',
    ({ sent, unconfirmed, deliveries }) => unconfirmed === 0 && deliveries === sent * groupMembers,
  );
  const bytes = sumOf(await crowd.ask({ kind: 'report' }), 'bytes') - sumOf(before, 'bytes');
  const afterMs = crowd.takeLatencies();
  if (signal === 'SIGSTOP') await cluster.end(id, 'SIGKILL');
  return {
    allBackMs,
    returnP50Ms: Math.round(quantile(returnMs, 0.5)),
    returnP99Ms: Math.round(quantile(returnMs, 0.99)),
    returnDials: sumOf(back, 'dials') - sumOf(before, 'dials'),
    returnNodesCpuMs: Math.round(nodesAfterMs - nodesBeforeMs),
    returnLoadCpuMs: Math.round(loadAfterMs - loadBeforeMs),
    afterP50Ms: Math.round(quantile(afterMs, 0.5)),
    afterP99Ms: Math.round(quantile(afterMs, 0.99)),
    afterStandbys,
    mibSinceKill: Math.round(bytes / MIB),
    electionsAfterKill: (await cluster.leader()).term - term,
  };
}

async function takeAway(cluster: RealCluster, id: number, signal: CrowdPlan['signal']): Promise<void> {
  if (signal === 'SIGSTOP') return cluster.signal(id, signal);
  const exit = await cluster.end(id, signal);
  if (signal === 'SIGTERM' && exit.code !== 0)
    throw new Error(`the node ended with ${exit.signal ?? exit.code}`);
}

function standbysOf(reports: readonly CrowdReport[]): number {
  const byNode = reports.flatMap((report) => Object.entries(report.byNode));
  const active = byNode.reduce((sum, [node, clients]) => sum + (node === '0' ? 0 : clients), 0);
  return sumOf(reports, 'connections') - active;
}

function sumOf(
  reports: readonly CrowdReport[],
  figure: Exclude<keyof CrowdReport, 'byNode' | 'latenciesMs'>,
): number {
  return reports.reduce((sum, report) => sum + report[figure], 0);
}

class Crowd {
  readonly #children: ChildProcess[] = [];
  readonly #latenciesMs: (readonly number[])[] = [];

  get pids(): readonly number[] {
    return this.#children.flatMap(({ pid }) => pid ?? []);
  }

  async connect(
    cluster: RealCluster,
    id: number,
    people: readonly Person[],
    browsers: boolean,
  ): Promise<void> {
    const { host, httpPort: port } = cluster.node(id);
    const publicKey = await readFile(join(cluster.root, 'keys', keyFiles.publicKey), 'utf8');
    const path = findProgram('bench-crowd');
    for (let from = 0, to = samplePeople; from < people.length; from = to, to += peoplePerProcess) {
      const child = fork(path, { execArgv: [...collectorFlags] });
      this.#children.push(child);
      const share = people.slice(from, to);
      await askClients(child, { kind: 'connect', node: { host, port }, publicKey, people: share, browsers });
    }
  }

  async ask(order: CrowdOrder): Promise<CrowdReport[]> {
    const reports = await Promise.all(this.#children.map((child) => askClients(child, order)));
    for (const { latenciesMs } of reports) this.#latenciesMs.push(latenciesMs);
    return reports;
  }

  /** Of all reports since the last call. */
  takeLatencies(): number[] {
    return this.#latenciesMs.splice(0).flat();
  }

  async askSample(order: CrowdOrder): Promise<void> {
    await Promise.all(this.#children.slice(0, 1).map((child) => askClients(child, order)));
  }

  async countOn(node: number): Promise<number> {
    return (await this.ask({ kind: 'report' })).reduce((sum, { byNode }) => sum + (byNode[node] ?? 0), 0);
  }

  async until(what: string, holds: (report: CrowdReport) => boolean): Promise<void> {
    await until(what, recoveryMs, async () => (await this.ask({ kind: 'report' })).every(holds));
  }

  close(): void {
    for (const child of this.#children) child.kill('SIGKILL');
  }
}

async function askClients(child: ChildProcess, order: CrowdOrder): Promise<CrowdReport> {
  try {
    return await askChild<CrowdReport>(child, order, connectMs);
  } catch (cause) {
    throw new Error(
      `the clients did not ${order.kind} in time: is the machine busy, or ulimit -n below ${3 * peoplePerProcess}?`,
      {
        cause,
      },
    );
  }
}
