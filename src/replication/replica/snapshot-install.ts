/** The two steps with which a received copy replaces the state. The driver restarts the log between them. */
import { assert } from '../../base/assert.ts';
import { CodedError } from '../../base/errors.ts';
import type { Logger } from '../../base/logger.ts';
import type { Snapshot } from '../../raft/index.ts';
import { isReplaceable } from '../../store/repair.ts';
import type { AppliedMark, StateStore } from '../../store/state-store.ts';
import { decodeDirectory, requireKnownFormat } from '../formats/members.ts';
import { defaultFormats, type EngineFormats } from '../formats/versions.ts';
import type { StateMachine } from '../ports/state-machine.ts';
import type { Identity } from '../storage/identity.ts';
import type { Applier } from './applier.ts';
import type { SnapshotReceiver } from './snapshot-transfer.ts';

export interface InstallOptions {
  readonly identity: Identity;
  readonly store: StateStore;
  readonly machine: Pick<StateMachine<unknown, unknown>, 'load'>;
  readonly formats?: EngineFormats;
  readonly logger: Logger;
}

/** Resolves when the copy is durable. */
export async function storeCopy(
  { identity, formats = defaultFormats }: InstallOptions,
  applier: Pick<Applier<unknown, unknown>, 'idle'>,
  receiver: SnapshotReceiver,
  snapshot: Snapshot,
): Promise<void> {
  requireKnownFormat(decodeDirectory(snapshot.data), formats.newest);
  await applier.idle();
  const { index, term } = snapshot.meta;
  await identity.markInstalling({ index, term });
  const mark = await receiver.install(snapshot);
  assert(mark.index === index && mark.term === term, 'the installed copy has the position of the snapshot');
}

/** Calls `loaded` as soon as the machine holds the copy. */
export async function loadCopy(
  { identity, machine, store, logger }: InstallOptions,
  loaded: (mark: AppliedMark) => void,
): Promise<void> {
  await identity.markFounded();
  await identity.markInstalling(null);
  const mark = store.mark;
  assert(mark !== null, 'an installed copy has a position');
  await loadInstalled({ machine, store }, mark);
  logger.info({ index: mark.index }, 'snapshot installed');
  loaded(mark);
}

/**
 * Loads a copy that was verified and written a moment ago. Damage is then reported as a failure of the disk: the node is restarted and fetches
 * another copy, while `DATA_DAMAGED` would wait for an operator.
 */
export async function loadInstalled(
  { machine, store }: Pick<InstallOptions, 'machine' | 'store'>,
  mark: AppliedMark,
): Promise<void> {
  try {
    await machine.load(store.rows(), mark.clusterMs);
  } catch (cause) {
    if (!isReplaceable(cause)) throw cause;
    throw new CodedError('DISK_FAILED', `The new copy of the state cannot be read back. ${cause.message}`, {
      cause,
    });
  }
}
