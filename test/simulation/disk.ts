/**
 * The disk of one simulated machine. It outlives processes, distinguishes written from synced data, has latency, and injects faults.
 * `Disk` is the view of one process, whose pending operations end with it.
 */
import type { Disk, DiskFile, DiskSpace, WriteMode } from '../../src/base/disk.ts';
import type { Random } from '../../src/base/prng.ts';
import { clean, FileTree, type Names } from '../harness/file-tree.ts';
import type { Host } from './host.ts';
import { Inode } from './inode.ts';
import type { LevelFiles } from './level-files.ts';

export type DiskOperation = 'read' | 'write' | 'sync' | 'names';

/** Injected faults; may change during a run. */
export interface DiskFaults {
  /** Latency of a write or sync: minimum, and maximum random addition. */
  slowMs: { least: number; spread: number };
  /** Number of upcoming writes or syncs that fail with EIO. */
  failing: number;
  /** Free space; writes beyond it fail with ENOSPC. */
  freeBytes: number;
}

export class MachineDisk {
  readonly faults: DiskFaults = {
    slowMs: { least: 0.2, spread: 1 },
    failing: 0,
    freeBytes: Number.POSITIVE_INFINITY,
  };
  /** Databases by directory: `level` does not open its files through `Disk`. */
  readonly levels = new Map<string, LevelFiles>();
  readonly #random: Random;
  readonly tree = new FileTree<Inode>();
  /** Called for each failed write or sync. */
  onFailure: (reason: 'EIO' | 'ENOSPC') => void = () => undefined;

  constructor(random: Random) {
    this.#random = random;
  }

  /** Returns the view of the process `host`. */
  attach(host: Host): Disk {
    return new AttachedDisk(this, host);
  }

  delayOf(operation: DiskOperation): number {
    const { least, spread } = this.faults.slowMs;
    if (operation === 'read' || operation === 'names') return 0.05;
    return least + this.#random.fraction() * spread;
  }

  /** Throws if this write or sync fails. `bytes`: space that it takes. */
  check(bytes: number): void {
    if (this.faults.failing > 0) {
      this.faults.failing--;
      this.onFailure('EIO');
      throw new Error('EIO: i/o error, write');
    }
    if (bytes > this.faults.freeBytes) {
      this.onFailure('ENOSPC');
      throw new Error('ENOSPC: no space left on device, write');
    }
    this.faults.freeBytes -= bytes;
  }

  syncFailed(inode: Inode, upTo: number): void {
    inode.syncFailed(upTo, this.#random);
  }

  /** The power fails: each unsynced change is kept or lost at random. */
  losePower(keptBytes?: number): void {
    const files = this.tree.files();
    for (const names of this.tree.directories.values()) this.#loseNames(names);
    for (const inode of files) inode.losePower(this.#random, keptBytes);
    for (const level of this.levels.values()) level.losePower(this.#random);
  }

  /** The process ends but the machine keeps running: written data is kept. */
  loseProcess(): void {
    for (const level of this.levels.values()) level.losePower(this.#random);
  }

  get unsyncedBytes(): number {
    let bytes = 0;
    for (const { live } of this.tree.directories.values()) {
      for (const inode of live.values()) bytes += inode.unsyncedBytes;
    }
    return bytes;
  }

  remove(path: string): void {
    this.levels.delete(clean(path));
    this.tree.remove(path);
  }

  /** Each unsynced creation, renaming or removal is kept or lost at random. */
  #loseNames(names: Names<Inode>): void {
    const { live, durable } = names;
    for (const name of [...new Set([...live.keys(), ...durable.keys()])].sort()) {
      const [now, then] = [live.get(name), durable.get(name)];
      if (now === then) continue;
      const kept = this.#random.below(2) === 0 ? now : then;
      if (kept === undefined) live.delete(name);
      else live.set(name, kept);
    }
    names.durable = new Map(live);
  }
}

const TOTAL_BYTES = 1e12;

class AttachedDisk implements Disk {
  readonly #disk: MachineDisk;
  readonly #host: Host;

  constructor(disk: MachineDisk, host: Host) {
    this.#disk = disk;
    this.#host = host;
  }

  list(directory: string): Promise<readonly string[]> {
    return this.#later('names', () => this.#disk.tree.list(directory));
  }

  read(path: string): Promise<Uint8Array | null> {
    return this.#later('read', () => this.#disk.tree.get(path)?.content ?? null);
  }

  replace(path: string, content: Uint8Array): Promise<void> {
    const copy = content.slice();
    return this.#later('sync', () => {
      this.#disk.check(copy.length);
      this.#disk.tree.replace(path, Inode.of(copy));
    });
  }

  remove(path: string): Promise<void> {
    return this.#later('names', () => this.#disk.remove(path));
  }

  space(): Promise<DiskSpace> {
    return this.#later('names', () => {
      const freeBytes = Math.min(TOTAL_BYTES, this.#disk.faults.freeBytes);
      return { freeBytes, totalBytes: TOTAL_BYTES };
    });
  }

  makeDirectory(path: string): Promise<void> {
    return this.#later('names', () => this.#disk.tree.makeDirectory(path));
  }

  syncDirectory(path: string): Promise<void> {
    return this.#later('sync', () => {
      this.#disk.check(0);
      this.#disk.tree.syncDirectory(path);
    });
  }

  async open(path: string, mode: WriteMode = 'buffered'): Promise<DiskFile> {
    const inode = await this.#later('names', () => this.#disk.tree.open(path, new Inode()));
    return {
      write: (bytes, offset) => this.#write(inode, bytes, offset, mode),
      sync: () => this.#sync(inode, mode),
      truncate: (size) => this.#later('names', () => inode.truncate(size)),
      close: async () => undefined,
    };
  }

  /** Written immediately, durable only after the delay, so that a crash in between tears the write. */
  async #write(inode: Inode, bytes: Uint8Array, offset: number, mode: WriteMode): Promise<void> {
    const grown = Math.max(0, offset + bytes.length - inode.size);
    this.#host.world.note(bytes.length);
    this.#disk.check(grown);
    inode.write(bytes, offset);
    if (mode === 'through') await this.#durable(inode);
  }

  async #sync(inode: Inode, mode: WriteMode): Promise<void> {
    if (mode === 'buffered' || inode.dirty) await this.#durable(inode);
  }

  #durable(inode: Inode): Promise<void> {
    const upTo = inode.changes;
    return this.#later('sync', () => {
      try {
        this.#disk.check(0);
      } catch (error) {
        this.#disk.syncFailed(inode, upTo);
        throw error;
      }
      inode.sync(upTo);
    });
  }

  #later<Value>(operation: DiskOperation, action: () => Value): Promise<Value> {
    return new Promise((resolve, reject) => {
      this.#host.world.after(this.#disk.delayOf(operation), 'disk', this.#host, () => {
        try {
          resolve(action());
        } catch (error) {
          reject(error);
        }
      });
    });
  }
}
