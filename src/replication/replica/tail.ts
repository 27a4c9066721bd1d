/** Applies the rest of a log without a cluster, to rescue data after the majority was lost. */

import { CodedError } from '../../base/errors.ts';
import { silentLogger } from '../../base/logger.ts';
import { confChangeOf, type Entry } from '../../raft/index.ts';
import type { AppliedMark, StateStore } from '../../store/state-store.ts';
import { decodeEnvelope } from '../formats/envelope.ts';
import { decodeContext, decodeDirectory, encodeDirectory, requireKnownFormat } from '../formats/members.ts';
import { formats } from '../formats/versions.ts';
import type { StateMachine } from '../ports/state-machine.ts';
import { type Disks, recoverCore } from './recovery.ts';

const stageEveryEntries = 256;

export interface Tail {
  readonly entries: readonly Entry[];
  /** Why the log does not continue the state, or null if it does. */
  readonly damage: string | null;
}

/** Recovers as a starting node does, but returns no entries where that would refuse the log. */
export async function findTail(disks: Omit<Disks, 'logger'>): Promise<Tail> {
  try {
    const found = await recoverCore({ ...disks, logger: silentLogger });
    if (found.kind === 'core') return { entries: found.core.entries, damage: null };
    return { entries: [], damage: 'Entries are missing between the state and the log in wal/.' };
  } catch (error) {
    if (!(error instanceof CodedError) || error.code !== 'DATA_DAMAGED') throw error;
    return { entries: [], damage: error.message };
  }
}

/**
 * Applies all entries after the stored state, committed or not, since any of them may have been acknowledged. Skips changes of members. The
 * machine must have loaded the stored state.
 */
export async function applyTail({
  store,
  entries,
  machine,
}: {
  readonly store: StateStore;
  readonly entries: readonly Entry[];
  readonly machine: StateMachine<unknown, unknown>;
}): Promise<AppliedMark | null> {
  let mark = store.mark;
  if (mark === null) return null;
  let staged = mark.index;
  for (const entry of entries) {
    if (entry.index <= mark.index) continue;
    mark = applyEntry(entry, mark, machine);
    if (mark.index - staged < stageEveryEntries) continue;
    store.stage(mark, machine.takeChanges());
    staged = mark.index;
    await store.flush();
  }
  if (mark.index > staged) store.stage(mark, machine.takeChanges());
  await store.flush();
  return mark;
}

function applyEntry(entry: Entry, mark: AppliedMark, machine: StateMachine<unknown, unknown>): AppliedMark {
  const { index, term, data } = entry;
  const change = confChangeOf(entry);
  if (change !== null) {
    const format = change.context.length === 0 ? undefined : decodeContext(change.context).format;
    const directory = decodeDirectory(mark.engine);
    const raised = { ...directory, format: Math.max(directory.format, format ?? 1) };
    requireKnownFormat(raised, formats.newest);
    return { ...mark, index, term, engine: encodeDirectory(raised) };
  }
  if (data.length === 0) return { ...mark, index, term };
  const { time, command } = decodeEnvelope(data);
  machine.apply({ index, time, format: decodeDirectory(mark.engine).format, command });
  return { ...mark, index, term, wallMs: time.wallMs, clusterMs: time.clusterMs };
}
