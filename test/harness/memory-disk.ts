import type { Disk, DiskFile, DiskSpace, WriteMode } from '../../src/base/disk.ts';
import type { Random } from '../../src/base/prng.ts';
import { clean, FileTree, parentOf } from './file-tree.ts';

/**
 * A disk in memory that distinguishes written from synced data. A crash keeps what was synced, and unsynced data as the plan says. Like a
 * real disk, it may keep later sectors without earlier ones, a file without its name, or a name after its removal.
 */
export interface DiskOperation {
  readonly kind:
    | 'read'
    | 'list'
    | 'write'
    | 'sync'
    | 'truncate'
    | 'open'
    | 'remove'
    | 'replace'
    | 'make'
    | 'sync-directory';
  readonly path: string;
  /** Offset of a write. */
  readonly offset: number;
  readonly bytes: Uint8Array;
}

export type CrashPlan =
  /** Keeps only synced data. */
  | { readonly kind: 'synced-only' }
  /** Keeps all directory changes, and the first `bytes` bytes of unsynced writes in order. */
  | { readonly kind: 'first-bytes'; readonly bytes: number }
  /** Keeps each unsynced sector and directory change at random. */
  | { readonly kind: 'random'; readonly random: Random };

type Change =
  | { readonly kind: 'write'; readonly offset: number; readonly bytes: Uint8Array }
  | { readonly kind: 'truncate'; readonly size: number };

const SECTOR_BYTES = 64;

class Inode {
  content: Uint8Array = new Uint8Array(0);
  durable: Uint8Array = new Uint8Array(0);
  pending: Change[] = [];

  static of(content: Uint8Array): Inode {
    const inode = new Inode();
    inode.content = content.slice();
    inode.durable = content.slice();
    return inode;
  }

  change(change: Change): void {
    this.content = applied(this.content, change);
    this.pending.push(change);
  }

  sync(): void {
    for (const change of this.pending) this.durable = applied(this.durable, change);
    this.pending = [];
  }
}

export class MemoryDisk implements Disk {
  /** Called before every operation takes effect; may throw to make it fail, or wait to delay it. */
  before: ((operation: DiskOperation) => void | Promise<void>) | null = null;
  /** Reported free space. It does not limit writes. */
  reportedSpace: DiskSpace = { freeBytes: 1e12, totalBytes: 1e12 };
  readonly #tree = new FileTree<Inode>();
  readonly #honoursThrough: boolean;
  #crashed = false;

  /** A disk may treat the mode `through` as a hint and leave durability to `sync`. */
  constructor({ honoursThrough = true }: { readonly honoursThrough?: boolean } = {}) {
    this.#honoursThrough = honoursThrough;
  }

  async list(directory: string): Promise<readonly string[]> {
    await this.#begin('list', directory);
    return this.#tree.list(directory);
  }

  async read(path: string): Promise<Uint8Array | null> {
    await this.#begin('read', path);
    return this.#tree.get(path)?.content.slice() ?? null;
  }

  async replace(path: string, content: Uint8Array): Promise<void> {
    await this.#begin('replace', path);
    this.#tree.replace(path, Inode.of(content));
  }

  async remove(path: string): Promise<void> {
    await this.#begin('remove', path);
    this.#tree.remove(path);
  }

  async makeDirectory(path: string): Promise<void> {
    await this.#begin('make', path);
    this.#tree.makeDirectory(path);
  }

  async space(): Promise<DiskSpace> {
    this.#check();
    return this.reportedSpace;
  }

  async syncDirectory(directory: string): Promise<void> {
    await this.#begin('sync-directory', directory);
    this.#tree.syncDirectory(directory);
  }

  async open(path: string, wanted: WriteMode = 'buffered'): Promise<DiskFile> {
    const mode = this.#honoursThrough ? wanted : 'buffered';
    await this.#begin('open', path);
    const inode = this.#tree.open(path, new Inode());
    const sync = async (): Promise<void> => {
      try {
        await this.#begin('sync', path);
      } catch (error) {
        // After a failed sync the page cache marks the data clean, so a later sync does not write it.
        inode.pending = [];
        throw error;
      }
      inode.sync();
    };
    return {
      write: async (bytes, offset) => {
        const copy = bytes.slice();
        await this.#begin('write', path, offset, copy);
        inode.change({ kind: 'write', offset, bytes: copy });
        if (mode === 'through') await sync();
      },
      sync: async () => {
        if (mode === 'buffered' || inode.pending.length > 0) await sync();
      },
      truncate: async (size) => {
        await this.#begin('truncate', path);
        inode.change({ kind: 'truncate', size });
      },
      close: async () => {
        this.#check();
      },
    };
  }

  /** Bytes that a crash may lose. */
  get unsyncedBytes(): number {
    let bytes = 0;
    for (const inode of this.#tree.files()) {
      for (const change of inode.pending) if (change.kind === 'write') bytes += change.bytes.length;
    }
    return bytes;
  }

  /** Returns the disk after a crash; this object cannot be used any more. */
  crash(plan: CrashPlan): MemoryDisk {
    this.#crashed = true;
    return this.image(plan);
  }

  /** Returns what a crash would leave now, without a crash. */
  image(plan: CrashPlan): MemoryDisk {
    const after = new MemoryDisk({ honoursThrough: this.#honoursThrough });
    const images = new Map<Inode, Inode>();
    const budget = { bytes: plan.kind === 'first-bytes' ? plan.bytes : 0 };
    for (const inode of this.#tree.files()) images.set(inode, survivor(inode, plan, budget));
    for (const [path, { live, durable }] of this.#tree.directories) {
      after.#tree.makeDirectory(path);
      for (const name of new Set([...live.keys(), ...durable.keys()])) {
        const found = keepsLive(plan) ? live.get(name) : durable.get(name);
        const image = found === undefined ? undefined : images.get(found);
        if (image !== undefined) after.#tree.replace(path === '' ? name : `${path}/${name}`, image);
      }
    }
    return after;
  }

  /** Paths of all files, for tests that damage them. */
  files(): readonly string[] {
    return this.#tree.paths();
  }

  contentOf(path: string): Uint8Array {
    const inode = this.#tree.get(path);
    if (inode === undefined) throw new Error(`there is no file ${path}`);
    return inode.content.slice();
  }

  /** Sets a file's content as if it had always been there; null removes the file. */
  plant(path: string, content: Uint8Array | null): void {
    this.#tree.makeDirectory(parentOf(path));
    if (content === null) this.#tree.erase(path);
    else this.#tree.replace(path, Inode.of(content));
  }

  async #begin(
    kind: DiskOperation['kind'],
    path: string,
    offset = 0,
    bytes = new Uint8Array(0),
  ): Promise<void> {
    this.#check();
    await this.before?.({ kind, path: clean(path), offset, bytes });
    // Every operation is asynchronous.
    await Promise.resolve();
    this.#check();
  }

  #check(): void {
    if (this.#crashed) throw new Error('the machine has crashed');
  }
}

function survivor(inode: Inode, plan: CrashPlan, budget: { bytes: number }): Inode {
  const image = new Inode();
  image.durable = inode.durable.slice();
  for (const change of inode.pending) {
    for (const kept of keptParts(change, plan, budget)) image.durable = applied(image.durable, kept);
  }
  image.content = image.durable.slice();
  return image;
}

function keptParts(change: Change, plan: CrashPlan, budget: { bytes: number }): readonly Change[] {
  switch (plan.kind) {
    case 'synced-only':
      return [];
    case 'first-bytes': {
      if (change.kind === 'truncate') return [change];
      const kept = Math.min(change.bytes.length, budget.bytes);
      budget.bytes -= kept;
      return kept === 0 ? [] : [{ ...change, bytes: change.bytes.subarray(0, kept) }];
    }
    case 'random': {
      const parts = change.kind === 'write' ? sectors(change.offset, change.bytes) : [change];
      return parts.filter(() => plan.random.below(2) === 0);
    }
  }
}

function keepsLive(plan: CrashPlan): boolean {
  if (plan.kind === 'random') return plan.random.below(2) === 0;
  return plan.kind === 'first-bytes';
}

function sectors(offset: number, bytes: Uint8Array): readonly Change[] {
  const parts: Change[] = [];
  for (let at = 0; at < bytes.length;) {
    const end = Math.min(bytes.length, at + SECTOR_BYTES - ((offset + at) % SECTOR_BYTES));
    parts.push({ kind: 'write', offset: offset + at, bytes: bytes.subarray(at, end) });
    at = end;
  }
  return parts;
}

function applied(content: Uint8Array, change: Change): Uint8Array {
  if (change.kind === 'truncate') {
    const cut = new Uint8Array(change.size);
    cut.set(content.subarray(0, change.size));
    return cut;
  }
  const end = change.offset + change.bytes.length;
  // Written in place if it fits, because a log writes often and grows rarely.
  const target = end <= content.length ? content : grown(content, end);
  target.set(change.bytes, change.offset);
  return target;
}

function grown(content: Uint8Array, size: number): Uint8Array {
  const larger = new Uint8Array(size);
  larger.set(content);
  return larger;
}
