/** A cluster with a long history: a node's start and memory, the cost of a message beside that in an empty cluster, an export, and pauses. */

import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { assert } from '../../../src/base/assert.ts';
import { MIB } from '../../../src/base/limits.ts';
import { stateDirectory } from '../../../src/store/pointer.ts';
import { operatorOf } from '../../../test/harness/administrator.ts';
import type { RealCluster } from '../../../test/harness/real-cluster.ts';
import { compare } from './comparison.ts';
import { conclaveTarget } from './conclave-target.ts';
import { anonymousMemoryOf, cpuOf, memoryOf, restartMs } from './footprint.ts';
import { measurePauses } from './pauses.ts';
import { populate } from './population.ts';
import type { BenchPlan } from './run.ts';
import type { LoadSettings } from './target.ts';

const messagesPerAccount = 10;
const maxAccounts = 100_000;
const accountsPerSession = 10;
const rounds = 3;
const lineFeed = 10;
const maxCompactionSeconds = 600;
/** For the timeout: the slowest expected check of files after a start. */
const checkedFilesPerSecond = 100;
/** CPU time of all nodes in a second. */
const settledMs = 300;

export async function measureGrowth(
  { grown, empty }: Readonly<Record<'grown' | 'empty', RealCluster>>,
  { messages, files, groupsEach }: Readonly<Record<'messages' | 'files' | 'groupsEach', number>>,
  load: LoadSettings,
  plan: BenchPlan,
) {
  const accounts = Math.min(maxAccounts, Math.ceil(messages / messagesPerAccount));
  const sessions = Math.ceil(accounts / accountsPerSession);
  const [person] = await populate(grown, {
    accounts,
    sessions,
    messages,
    files,
    groupsEach,
    messageBytes: load.valueBytes,
  });
  assert(person !== undefined, 'somebody is logged in');
  const settleSeconds = await settle(grown, maxCompactionSeconds + Math.ceil(files / checkedFilesPerSecond));
  const id = 1;
  const readyAfterStopMs = await restartMs(grown, id, 'SIGTERM');
  const readyAfterKillMs = await restartMs(grown, id, 'SIGKILL');
  const memoryMib = Math.round(await memoryOf([grown.process(id).pid]));
  const stateMib = Math.round((await bytesIn(join(grown.dataPath(id), stateDirectory(1)))) / MIB);
  const systems = await compare([conclaveTarget(grown, load), conclaveTarget(empty, load)], plan, rounds);
  const [full, fresh] = systems.map(({ rows }) => rows[0]);
  return {
    messages,
    files,
    accounts,
    groupsEach,
    sessions,
    stateMib,
    settleSeconds,
    readyAfterStopMs,
    readyAfterKillMs,
    memoryMib,
    memoryUnderLoadMib: Math.round(await memoryOf([grown.process(id).pid])),
    perSecond: full?.perSecond,
    emptyPerSecond: fresh?.perSecond,
    cpuSecondsPer10k: full?.serverCpuSecondsPer10k,
    emptyCpuSecondsPer10k: fresh?.serverCpuSecondsPer10k,
    ...(await measureExport(grown, id)),
    ...(await measurePauses(grown, person)),
  };
}

/** The node's part of an export. Its memory is without the store's mapped files, which the kernel takes back when it needs to. */
export async function measureExport(cluster: RealCluster, id: number) {
  const pids = [cluster.process(id).pid];
  const operator = await operatorOf(cluster, id);
  const { term } = await cluster.leader();
  const [startMs, cpuBeforeMs] = [performance.now(), await cpuOf(pids)];
  let exportLines = 0;
  const failure = await operator.read('/admin/export?files=no', async (pieces) => {
    for await (const piece of pieces) {
      for (let at = piece.indexOf(lineFeed); at >= 0; at = piece.indexOf(lineFeed, at + 1)) exportLines++;
    }
  });
  if (failure !== null) throw new Error(`The export failed: ${failure.text}`);
  return {
    exportLines,
    exportSeconds: Math.round((performance.now() - startMs) / 1_000),
    exportCpuMicrosPerLine: Math.round((1_000 * ((await cpuOf(pids)) - cpuBeforeMs)) / exportLines),
    exportAnonymousMib: Math.round(await anonymousMemoryOf(pids)),
    exportElections: (await cluster.leader()).term - term,
  };
}

/** Years of history were written in minutes, and the store is still compacting them. Returns the seconds until it is done. */
async function settle(cluster: RealCluster, maxSeconds: number): Promise<number> {
  const pids = cluster.runningIds.map((id) => cluster.process(id).pid);
  let calmSeconds = 0;
  for (let seconds = 1; seconds <= maxSeconds; seconds++) {
    const beforeMs = await cpuOf(pids);
    await delay(1_000);
    calmSeconds = (await cpuOf(pids)) - beforeMs < settledMs ? calmSeconds + 1 : 0;
    if (calmSeconds === 2) return seconds;
  }
  throw new Error(`The nodes are still busy after ${maxSeconds} s.`);
}

/** A compaction may remove files meanwhile. */
async function bytesIn(directory: string): Promise<number> {
  const files = await Promise.allSettled(
    (await readdir(directory)).map((name) => stat(join(directory, name))),
  );
  return files.reduce((sum, file) => sum + (file.status === 'fulfilled' ? file.value.size : 0), 0);
}
