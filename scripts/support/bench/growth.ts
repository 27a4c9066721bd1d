/** A cluster with a long history: a node's start and memory, the cost of a message beside that in an empty cluster, an export, and pauses. */

import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { assert } from '../../../src/base/assert.ts';
import { MIB } from '../../../src/base/limits.ts';
import { stateDirectory } from '../../../src/store/pointer.ts';
import { operatorOf } from '../../../test/harness/administrator.ts';
import type { RealCluster } from '../../../test/harness/real-cluster.ts';
import { anonymousMemoryOf, cpuOf, memoryOf, restartMs } from './footprint.ts';
import { measureCosts, settle } from './message-cost.ts';
import { measurePauses } from './pauses.ts';
import { populate } from './population.ts';
import type { BenchPlan } from './run.ts';
import type { LoadSettings } from './target.ts';

const messagesPerAccount = 10;
const maxAccounts = 100_000;
const accountsPerSession = 10;
const rounds = 3;
const lineFeed = 10;

interface GrowthSize {
  readonly messages: number;
  readonly files: number;
  readonly groupsEach: number;
  readonly hasProfiles: boolean;
  /** At most one for each account. Null: the default share. */
  readonly sessions: number | null;
}

export async function measureGrowth(
  { grown, empty }: Readonly<Record<'grown' | 'empty', RealCluster>>,
  { messages, files, groupsEach, hasProfiles, sessions: wantedSessions }: GrowthSize,
  load: LoadSettings,
  plan: BenchPlan,
) {
  const accounts = Math.min(maxAccounts, Math.ceil(messages / messagesPerAccount));
  const sessions = Math.min(accounts, wantedSessions ?? Math.ceil(accounts / accountsPerSession));
  console.error('writing the history');
  const people = await populate(grown, {
    accounts,
    sessions,
    messages,
    files,
    groupsEach,
    hasDisplayNames: hasProfiles,
    hasProfiles,
    messageBytes: load.valueBytes,
  });
  // At the limit of sessions, those of the load replace the oldest.
  const person = people.at(-1);
  assert(person !== undefined, 'somebody is logged in');
  console.error('waiting for compactions, then restarting a node');
  // Years of history were written in minutes, and the store is still compacting them.
  const settleSeconds = await settle(grown);
  const id = 1;
  const readyAfterStopMs = await restartMs(grown, id, 'SIGTERM');
  const readyAfterKillMs = await restartMs(grown, id, 'SIGKILL');
  const memoryMib = Math.round(await memoryOf([grown.process(id).pid]));
  const stateMib = Math.round((await bytesIn(join(grown.dataPath(id), stateDirectory(1)))) / MIB);
  // The restarted node checks its files again.
  await settle(grown);
  const [full, fresh] = await measureCosts([grown, empty], load, plan, rounds);
  console.error('measuring an export, lists and a backup');
  return {
    messages,
    files,
    accounts,
    groupsEach,
    hasProfiles,
    sessions,
    stateMib,
    settleSeconds,
    readyAfterStopMs,
    readyAfterKillMs,
    memoryMib,
    memoryUnderLoadMib: Math.round(await memoryOf([grown.process(id).pid])),
    perSecond: full?.perSecond,
    emptyPerSecond: fresh?.perSecond,
    cpuSecondsPer10k: full?.cpuSecondsPer10k,
    emptyCpuSecondsPer10k: fresh?.cpuSecondsPer10k,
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

/** A compaction may remove files meanwhile. */
async function bytesIn(directory: string): Promise<number> {
  const files = await Promise.allSettled(
    (await readdir(directory)).map((name) => stat(join(directory, name))),
  );
  return files.reduce((sum, file) => sum + (file.status === 'fulfilled' ? file.value.size : 0), 0);
}
