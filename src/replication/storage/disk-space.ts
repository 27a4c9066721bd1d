import type { Clock, Timer } from '../../base/clock.ts';
import { defaultSettings } from '../../base/config.ts';
import type { Disk, DiskSpace } from '../../base/disk.ts';
import { lacksInodes } from '../../base/inodes.ts';
import { MIB } from '../../base/limits.ts';
import type { Logger } from '../../base/logger.ts';
import type { MemberId } from '../../raft/index.ts';
import { type Directory, noMembers, votersOf } from '../formats/members.ts';
import type { StorageStatus } from '../ports/engine.ts';

const CHECK_EVERY_MS = 500;
/** On a small file system `lowBytes` is at most this fraction of its size, and `reserveBytes` at most this fraction of `lowBytes`. */
const MAX_LOW_FRACTION = 1 / 8;
const MAX_RESERVE_FRACTION = 1 / 4;
/** Hysteresis: a level ends only when free space exceeds its limit by this factor. */
const RECOVERY_FACTOR = 1.25;

export interface DiskSpaceLimits {
  /** With less free space, the node gives up leadership and reports that it is low on space. */
  readonly lowBytes: number;
  /** With less free space, the node appends no entries. */
  readonly reserveBytes: number;
}

/** `none`: the rest is reserved for closing the log cleanly. */
export type DiskSpaceLevel = 'ample' | 'low' | 'none';

/** The limits that apply to a file system of this size. */
export function scaleLimits({ totalBytes }: DiskSpace, limits: DiskSpaceLimits): DiskSpaceLimits {
  const lowBytes = Math.min(limits.lowBytes, Math.floor(totalBytes * MAX_LOW_FRACTION));
  const reserveBytes = Math.min(limits.reserveBytes, Math.floor(lowBytes * MAX_RESERVE_FRACTION));
  return { lowBytes, reserveBytes };
}

export function levelOf(space: DiskSpace, limits: DiskSpaceLimits, previous: DiskSpaceLevel): DiskSpaceLevel {
  const bytes = scaleLimits(space, limits);
  const isBelow = (mark: 'low' | 'reserve', isRecovering: boolean): boolean => {
    const factor = isRecovering ? RECOVERY_FACTOR : 1;
    return space.freeBytes < factor * bytes[`${mark}Bytes`] || lacksInodes(space, mark, factor);
  };
  if (isBelow('reserve', previous === 'none')) return 'none';
  return isBelow('low', previous !== 'ample') ? 'low' : 'ample';
}

/** For an alarm; null if there are enough inodes to leave that mark. */
export function inodeShortage(space: DiskSpace | null, mark: 'low' | 'reserve'): string | null {
  if (space === null || !lacksInodes(space, mark, RECOVERY_FACTOR)) return null;
  return `${space.inodes?.free} inodes and ${inMib(space.freeBytes)} free`;
}

type MonitoredDisk = Pick<Disk, 'space' | 'findDeleted'>;

export interface DiskSpaceMonitorOptions {
  readonly self: MemberId;
  readonly disk: MonitoredDisk;
  readonly diskSpace?: DiskSpaceLimits;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Null while this node takes no part. */
  readonly directory: () => Directory | null;
  readonly isLeader: () => boolean;
  /** Transfers leadership to one of the voters that `mayLead` accepts. */
  readonly transferLeader: (mayLead: (member: MemberId) => boolean) => void;
  /** Tells the other nodes. */
  readonly report: (isLowOnSpace: boolean) => void;
}

/** Checks that this node has disk space and still has its log, and knows which other members are low on space. */
export class DiskSpaceMonitor {
  readonly #options: DiskSpaceMonitorOptions;
  readonly #limits: DiskSpaceLimits;
  readonly #lowMembers = new Set<MemberId>();
  #space: DiskSpace | null = null;
  #level: DiskSpaceLevel = 'ample';
  /** Counts as a full disk until a restart. The node does not exit, since a backup may still save its state. */
  #deletedPath: string | null = null;
  #timer: Timer | null = null;
  #stopped = false;

  constructor(options: DiskSpaceMonitorOptions) {
    this.#options = options;
    this.#limits = options.diskSpace ?? defaultSettings.disk;
  }

  /** With a majority of voters low on space, new entries could soon not be made durable. */
  get isMajorityLow(): boolean {
    if (this.#lowMembers.size === 0) return false;
    const voters = votersOf(this.#options.directory() ?? noMembers);
    return voters.filter((member) => this.#lowMembers.has(member)).length > voters.length / 2;
  }

  get acceptsProposals(): boolean {
    return this.acceptsEntries && !this.isMajorityLow;
  }

  get acceptsEntries(): boolean {
    // A backup needs a leader that has committed the entries in flight. No proposals follow them.
    return this.#level !== 'none' || (this.#deletedPath !== null && this.isMajorityLow);
  }

  /** Null before the first check. */
  get freeSpace(): StorageStatus['freeSpace'] {
    if (this.#space === null) return null;
    const { lowBytes } = scaleLimits(this.#space, this.#limits);
    return { freeBytes: this.#space.freeBytes, lowBytes };
  }

  start(): void {
    void this.#check(this.#options.disk);
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  setLow(member: MemberId, isLow: boolean): void {
    if (isLow) this.#lowMembers.add(member);
    else this.#lowMembers.delete(member);
  }

  alarms(): readonly string[] {
    const alarms: string[] = [];
    if (this.isMajorityLow) alarms.push('disk: too little room on a majority of nodes: writes are refused');
    if (this.#deletedPath !== null) return [deletionAlarm(this.#deletedPath), ...alarms];
    const { freeSpace } = this;
    if (freeSpace === null || this.#level === 'ample') return alarms;
    const figures =
      inodeShortage(this.#space, 'low') ??
      `${inMib(freeSpace.freeBytes)} free, mark ${inMib(freeSpace.lowBytes)}`;
    const effect = this.#level === 'none' ? 'takes no entries' : 'gives up leading';
    return [...alarms, `disk: low on space (${figures}): until there is room this node ${effect}`];
  }

  async #check(disk: MonitoredDisk): Promise<void> {
    const { self, clock, logger, isLeader, transferLeader, report } = this.#options;
    // If free space is unknown, assume enough: a full disk shows when a write fails.
    this.#space = await disk.space().catch(() => null);
    await this.#checkDeletion(disk);
    if (this.#stopped) return;
    const previous = this.#level;
    this.#level = this.#space === null ? 'ample' : levelOf(this.#space, this.#limits, previous);
    if (this.#deletedPath !== null) this.#level = 'none';
    const isLow = this.#level !== 'ample';
    this.setLow(self, isLow);
    if (this.#level !== previous) {
      logger.warn(
        { level: this.#level, ...this.freeSpace, freeInodes: this.#space?.inodes?.free },
        'disk space level changed',
      );
      report(isLow);
    }
    if (isLow && isLeader()) transferLeader((member) => !this.#lowMembers.has(member));
    this.#timer = clock.after(CHECK_EVERY_MS, () => void this.#check(disk), CHECK_EVERY_MS);
  }

  async #checkDeletion(disk: MonitoredDisk): Promise<void> {
    if (this.#deletedPath !== null || disk.findDeleted === undefined) return;
    this.#deletedPath = await disk.findDeleted().catch(() => null);
    if (this.#deletedPath !== null) this.#options.logger.error({}, deletionAlarm(this.#deletedPath));
  }
}

function deletionAlarm(path: string): string {
  return `disk: another program has deleted ${path} or its content: this node takes no new entries. Make a backup before you stop it`;
}

function inMib(bytes: number): string {
  return `${Math.floor(bytes / MIB)} MiB`;
}
