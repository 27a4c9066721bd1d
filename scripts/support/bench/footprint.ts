/** What a cluster needs while nobody uses it, and right after somebody did. Reads /proc, so it needs Linux. */
import { readdir, readFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from '../../../src/client/index.ts';
import type { RealCluster } from '../../../test/harness/real-cluster.ts';
import { cpuTimeMs } from '../cpu-time.ts';

export interface Footprint {
  /** From starting the process of a node to its answer that it is ready, in a running cluster. */
  readonly readyMs: readonly number[];
  /** Of each node with all its processes. */
  readonly unused: readonly NodeFootprint[];
  readonly used: readonly NodeFootprint[];
}

export interface NodeFootprint {
  readonly processes: number;
  /** Memory that several processes share counts in parts (PSS). */
  readonly memoryMib: number;
  /** In percent of one core. */
  readonly cpuPercent: number;
}

/** Connections and compilers have settled by then, V8 has usually collected the garbage of the start, and ticks are long. */
const settleMs = 30_000;

export async function measureFootprint(cluster: RealCluster, seconds: number): Promise<Footprint> {
  const readyMs: number[] = [];
  for (const { id } of cluster.nodes) readyMs.push(await restartMs(cluster, id, 'SIGTERM'));
  await delay(settleMs);
  const unused = await measureNodes(cluster, seconds);
  await useOnce(cluster);
  await delay(settleMs);
  const used = await measureNodes(cluster, seconds);
  return { readyMs, unused, used };
}

/** Ends a node and returns how long its next start takes. */
export async function restartMs(cluster: RealCluster, id: number, signal: NodeJS.Signals): Promise<number> {
  await cluster.end(id, signal);
  const startedMs = performance.now();
  await cluster.restart(id);
  return Math.round(performance.now() - startedMs);
}

/** A registration, a login, a message and a search. */
async function useOnce(cluster: RealCluster): Promise<void> {
  const client = connect({ nodes: cluster.httpAddresses });
  const replies = [
    await client.register('ann', 'correct horse'),
    await client.login('ann', 'correct horse'),
    await client.send('ann', 'the first message'),
    await client.request({ op: 'find', text: 'first' }),
  ];
  await client.close();
  const refused = replies.find(({ kind }) => kind !== 'receipt');
  if (refused !== undefined) throw new Error(`a request ended as ${JSON.stringify(refused)}`);
}

async function measureNodes(cluster: RealCluster, seconds: number): Promise<NodeFootprint[]> {
  const pids = await Promise.all(cluster.runningIds.map((id) => processesOf(cluster.process(id).pid)));
  const before = await Promise.all(pids.map(cpuOf));
  const memory = await Promise.all(pids.map(memoryOf));
  await delay(1_000 * seconds);
  const after = await Promise.all(pids.map(cpuOf));
  return pids.map((own, at) => ({
    processes: own.length,
    memoryMib: Math.round(memory[at] ?? 0),
    cpuPercent: Math.round((after[at] ?? 0) - (before[at] ?? 0)) / (10 * seconds),
  }));
}

/** The process and its descendants. */
async function processesOf(root: number): Promise<readonly number[]> {
  const parents = new Map<number, number>();
  for (const name of await readdir('/proc')) {
    const stat = /^\d+$/.test(name) ? await readFile(`/proc/${name}/stat`, 'utf8').catch(() => '') : '';
    const [, parent] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    if (parent !== undefined) parents.set(Number(name), Number(parent));
  }
  const found = [root];
  for (const pid of found) for (const [child, parent] of parents) if (parent === pid) found.push(child);
  return found;
}

/** In milliseconds. */
export async function cpuOf(pids: readonly number[]): Promise<number> {
  const all = await Promise.all(pids.map(cpuTimeMs));
  return all.reduce<number>((sum, ms) => sum + (ms ?? 0), 0);
}

/** In MiB. */
export function memoryOf(pids: readonly number[]): Promise<number> {
  return sumOfMappings(pids, /^Pss:\s+(\d+) kB$/m);
}

/** In MiB, without mapped files. */
export function anonymousMemoryOf(pids: readonly number[]): Promise<number> {
  return sumOfMappings(pids, /^Anonymous:\s+(\d+) kB$/m);
}

async function sumOfMappings(pids: readonly number[], field: RegExp): Promise<number> {
  const all = await Promise.all(
    pids.map(async (pid) => {
      const shares = await readFile(`/proc/${pid}/smaps_rollup`, 'utf8').catch(() => '');
      return Number(field.exec(shares)?.[1] ?? 0) / 1_024;
    }),
  );
  return all.reduce((sum, mib) => sum + mib, 0);
}

/** Shares of a core that a node and its load take from now on. */
export async function cpuPercentOver(
  durationMs: number,
  nodePids: readonly number[],
  loadPids: readonly number[],
) {
  const percentOf = async (pids: readonly number[]): Promise<number> => {
    const beforeMs = await cpuOf(pids);
    await delay(durationMs);
    return Math.round((100 * ((await cpuOf(pids)) - beforeMs)) / durationMs);
  };
  const [node, load] = await Promise.all([percentOf(nodePids), percentOf(loadPids)]);
  return { node, load };
}
