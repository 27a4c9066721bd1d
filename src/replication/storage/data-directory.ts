import { codedDisk } from '../../base/coded-disk.ts';
import { CodedError } from '../../base/errors.ts';
import { adminCommand } from '../../base/package-files.ts';
import { StateDamage } from '../../store/damage.ts';
import { checkUnlocked, isReplaceable } from '../../store/repair.ts';
import { openReplacement, openState, type StateOptions } from '../../store/state.ts';
import type { AppliedMark, StateStore } from '../../store/state-store.ts';
import type { RowReader } from '../../store/verify.ts';
import { LogDamage } from '../../wal/damage.ts';
import { type LogOptions, openLog } from '../../wal/log.ts';
import type { LogStart, LogStore, RecoveredLog } from '../../wal/log-store.ts';
import { decodeDirectory, FOUNDING_INDEX } from '../formats/members.ts';
import type { StateMachine } from '../ports/state-machine.ts';
import { type Identity, type IdentityOwner, type LostEntries, loadIdentity, lostError } from './identity.ts';

export const LOG_DIRECTORY = 'wal';
const COMPRESSION_FORMAT = 7;

export interface DataDirectoryOptions extends Omit<StateOptions, 'readRows' | 'mayCompress'>, IdentityOwner {
  /** Is loaded while the state is verified: see `isLoaded`. */
  readonly machine?: Pick<StateMachine<unknown, unknown>, 'load'>;
  readonly segmentBytes?: LogOptions['segmentBytes'];
  readonly onLogWrite?: LogOptions['onLogWrite'];
}

/** The open files of a node. */
export interface DataDirectory {
  readonly identity: Identity;
  readonly log: LogStore;
  readonly store: StateStore;
  /** Damage for which the stored state was replaced by an empty one, or null. */
  readonly discarded: StateDamage | null;
  /** Whether the given machine holds the state. If not, it may hold anything. */
  readonly isLoaded: boolean;
}

/** The state of a cluster's only member is damaged, so there is no other copy. */
class SoleStateDamage extends CodedError {
  constructor(damage: StateDamage) {
    super(
      'DATA_DAMAGED',
      `${damage.message} This node is the only member: restore its data directory from a backup, or save what can be read: ${adminCommand('backup FILE --survivor DIR')}.`,
    );
  }
}

/**
 * Opens or creates a node's data directory. A damaged state is replaced. A damaged log is refused unless the state covers all its entries,
 * because acknowledged entries may be lost. Rejects with DATA_DAMAGED, DATA_FOREIGN, DATA_LOCKED or DISK_FAILED.
 */
export async function openDataDirectory(given: DataDirectoryOptions): Promise<DataDirectory> {
  const options = { ...given, disk: codedDisk(given.disk), mayCompress };
  try {
    await options.disk.makeDirectory('.');
    const identity = await loadIdentity(options.disk, options);
    return { identity, ...(await openStores(options, identity)) };
  } catch (error) {
    throw withRemedy(error, options.node);
  }
}

/** The mark is stored in the same batch, so an older version refuses the state before it meets a compressed chunk. */
function mayCompress({ engine }: AppliedMark): boolean {
  return decodeDirectory(engine).format >= COMPRESSION_FORMAT;
}

/** Opens the state first, because its lock detects a second process. */
async function openStores(
  options: DataDirectoryOptions,
  identity: Identity,
): Promise<Omit<DataDirectory, 'identity'>> {
  let state: OpenState;
  try {
    state = await openAndLoad(options);
  } catch (error) {
    if (!isReplaceable(error)) throw error;
    return await openWithoutState(options, identity, error);
  }
  try {
    return { ...state, log: await openNodeLog(options, identity, coveredBy(state.store)), discarded: null };
  } catch (error) {
    await state.store.close();
    throw error;
  }
}

type OpenState = Pick<DataDirectory, 'store' | 'isLoaded'>;

/**
 * A failed load is left to the engine, which first checks whether a newer version wrote the rows. The state is then verified on its own, so
 * that a bug in the machine never discards it.
 */
async function openAndLoad({ machine, ...options }: DataDirectoryOptions): Promise<OpenState> {
  if (machine !== undefined) {
    const failed = new CodedError('INTERNAL', 'The state could not be loaded.');
    const readRows: RowReader = (rows, mark) =>
      machine.load(rows, mark?.clusterMs ?? 0).catch((error: unknown) => {
        throw error instanceof StateDamage ? error : failed;
      });
    try {
      return { store: await openState({ ...options, readRows }), isLoaded: true };
    } catch (error) {
      if (error !== failed) throw error;
    }
  }
  return { store: await openState(options), isLoaded: false };
}

async function openWithoutState(
  options: DataDirectoryOptions,
  identity: Identity,
  discarded: StateDamage,
): Promise<Omit<DataDirectory, 'identity'>> {
  await checkUnlocked(options);
  const log = await openNodeLog(options, identity, null);
  try {
    if (isOnlyCopy(log.recovered)) throw new SoleStateDamage(discarded);
    return { log, store: await openReplacement(options), discarded, isLoaded: false };
  } catch (error) {
    await log.close();
    throw error;
  }
}

function openNodeLog(
  { disk, clock, segmentBytes, onLogWrite }: DataDirectoryOptions,
  identity: Identity,
  applied: LogStart | null,
): Promise<LogStore> {
  const size = segmentBytes === undefined ? {} : { segmentBytes };
  const listener = onLogWrite === undefined ? {} : { onLogWrite };
  const place = { disk, directory: LOG_DIRECTORY, identity: identity.incarnation, applied };
  return openLog({ ...place, clock, ...size, ...listener });
}

/** Whether the state can be rebuilt neither from the log nor from another member. */
function isOnlyCopy({ start, entries }: RecoveredLog): boolean {
  if (start === null || start.index === FOUNDING_INDEX) return false;
  const changesMembers = entries.some(({ type }) => type !== 'normal');
  return !changesMembers && decodeDirectory(start.data).members.length === 1;
}

function coveredBy({ mark }: StateStore): LogStart | null {
  return mark === null ? null : { index: mark.index, term: mark.term, data: mark.engine };
}

/** Marks a directory with lost entries as unusable, so that later starts refuse it. Resolves with the error to report. */
export async function markUnusable(identity: Identity, node: number, lost: LostEntries): Promise<unknown> {
  try {
    await identity.markLost(lost);
  } catch (error) {
    return error;
  }
  return withRemedy(lostError(node, lost), node);
}

/** Adds to a DATA_DAMAGED error how to repair the node. */
export function withRemedy(error: unknown, node: number): unknown {
  if (error instanceof SoleStateDamage) return error;
  if (!(error instanceof CodedError) || error.code !== 'DATA_DAMAGED') return error;
  const ofNewerVersion = error instanceof LogDamage && error.kind === 'version';
  const remedy = ofNewerVersion
    ? 'Start the version of the program that wrote this directory.'
    : `If a file was moved or restored, put back the one that belongs here. Otherwise move the data directory of node ${node} away, start the node again and admit it: ${adminCommand(`members replace ${node}`)}. It then copies everything from the others, as a learner first.`;
  return new CodedError('DATA_DAMAGED', `${error.message} ${remedy}`, { cause: error });
}
