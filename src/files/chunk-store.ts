/** Chunks on one node's disk, as `files/<two digits>/<address>`. The address is the SHA-256 of the content, which every read verifies. */
import { codedDisk } from '../base/coded-disk.ts';
import { DigestTable, isDigest } from '../base/digest-table.ts';
import type { Disk } from '../base/disk.ts';
import { CodedError } from '../base/errors.ts';
import { Semaphore } from '../base/semaphore.ts';
import { errorCodeOf } from '../base/system-error.ts';
import { type ChunkAddress, manifestBytes } from '../protocol/manifest.ts';
import { addressOf } from './digest.ts';

const root = 'files';
/** Other names are left alone: `lost+found`, or what the directory held before a node got it. */
const ownDirectory = /^[0-9a-f]{2}$/;
const ownFile = /^[0-9a-f]{64}(\.tmp)?$/;
/** Each write syncs the disk, which delays the log. Concurrent writes would not be faster. */
const maxWrites = 1;
const maxWaitingWrites = 256;
/** A start lists this many directories at once: as many as Node.js has threads for them. */
const concurrentListings = 4;

export interface ChunkStoreOptions {
  readonly disk: Disk;
  /** Whether there is enough disk space for another chunk. */
  readonly hasFreeSpace: () => Promise<boolean>;
  /** A stored chunk was damaged or missing, and was removed. */
  readonly onLost: (address: ChunkAddress) => void;
}

/** Null if the path is no directory. It is then removed, and its chunks are fetched from other nodes. */
async function listed(disk: Disk, directory: string): Promise<readonly string[] | null> {
  try {
    return await codedDisk(disk).list(directory);
  } catch (error) {
    if (!(error instanceof CodedError) || error.code !== 'DATA_DAMAGED') throw error;
    await disk.remove(directory);
    return null;
  }
}

/** In order, while the next ones are being listed. */
async function* listings(
  disk: Disk,
  directories: readonly string[],
): AsyncGenerator<readonly [directory: string, names: readonly string[] | null]> {
  const begun: Promise<readonly string[] | null>[] = [];
  for (const [at, directory] of directories.entries()) {
    for (const next of directories.slice(at + begun.length, at + concurrentListings)) {
      const listing = listed(disk, `${root}/${next}`);
      // It is not awaited if an earlier one fails.
      listing.catch(() => undefined);
      begun.push(listing);
    }
    yield [directory, (await begun.shift()) ?? null];
  }
}

export class ChunkStore {
  readonly #options: ChunkStoreOptions;
  readonly #held: DigestTable;
  readonly #directories: Set<string>;
  readonly #writes = new Semaphore(maxWrites, maxWaitingWrites);
  /** The latest pending change of each address. */
  readonly #changing = new Map<ChunkAddress, Promise<void>>();
  #relisting: Promise<void> | null = null;

  private constructor(options: ChunkStoreOptions, held: DigestTable, directories: Set<string>) {
    this.#options = options;
    this.#held = held;
    this.#directories = directories;
  }

  /** Lists the stored chunks, and removes files of interrupted writes. Does not verify contents. */
  static async open(options: ChunkStoreOptions): Promise<ChunkStore> {
    const { disk } = options;
    const held = new DigestTable();
    const directories = new Set<string>();
    const own = ((await listed(disk, root)) ?? []).filter((name) => ownDirectory.test(name));
    for await (const [directory, names] of listings(disk, own)) {
      if (names === null) continue;
      directories.add(directory);
      for (const name of names) {
        if (isDigest(name) && name.startsWith(directory)) held.set(name);
        else if (ownFile.test(name)) await disk.remove(`${root}/${directory}/${name}`);
      }
    }
    return new ChunkStore(options, held, directories);
  }

  get count(): number {
    return this.#held.size;
  }

  has(address: ChunkAddress): boolean {
    return this.#held.has(address);
  }

  hasFreeSpace(): Promise<boolean> {
    return this.#options.hasFreeSpace();
  }

  /** In order, from the first one above `after`. The store may change meanwhile. */
  addresses(after = ''): Iterable<ChunkAddress> {
    return this.#held.digests(after);
  }

  /** Durable once resolved. Rejects with BAD_REQUEST if the content has another address, or with LOW_SPACE. */
  put(address: ChunkAddress, content: Uint8Array): Promise<void> {
    if (content.length > manifestBytes || addressOf(content) !== address) {
      return Promise.reject(new CodedError('BAD_REQUEST', 'The content does not have this SHA-256.'));
    }
    return this.#change(address, async () => {
      if (this.has(address)) return;
      if (!(await this.hasFreeSpace())) throw new CodedError('LOW_SPACE');
      await this.#write(address, content).catch(async (error: unknown) => {
        if (errorCodeOf(error) !== 'ENOENT') throw error;
        // Another program has deleted the directory.
        await this.#relist();
        this.#directories.delete(directoryOf(address));
        await this.#write(address, content);
      });
      this.#held.set(address);
    });
  }

  async #write(address: ChunkAddress, content: Uint8Array): Promise<void> {
    const directory = directoryOf(address);
    if (!this.#directories.has(directory)) {
      await this.#options.disk.makeDirectory(`${root}/${directory}`).catch(throwLowSpace);
      this.#directories.add(directory);
    }
    await this.#writes.run(() => this.#options.disk.replace(pathOf(address), content).catch(throwLowSpace));
  }

  /** Null if the chunk is missing. A damaged chunk is removed, so that it is fetched again. */
  async read(address: ChunkAddress): Promise<Uint8Array | null> {
    // After reading a manifest, callers ask which of its chunks are held.
    if (this.#relisting !== null) await this.#relisting;
    if (!this.has(address)) return null;
    const content = await this.#options.disk.read(pathOf(address)).catch(ifUnreadable);
    if (content instanceof Uint8Array && addressOf(content) === address) return content;
    // The chunk was removed while it was read.
    if (!this.has(address)) return null;
    await this.remove(address);
    this.#options.onLost(address);
    if (content === null) await this.#relist();
    return null;
  }

  /** A program that has deleted one chunk has probably deleted more. An upload must not count those as stored. */
  #relist(): Promise<void> {
    this.#relisting ??= this.#forgetDeleted().finally(() => {
      this.#relisting = null;
    });
    return this.#relisting;
  }

  async #forgetDeleted(): Promise<void> {
    const { disk, onLost } = this.#options;
    for (const directory of [...this.#directories]) {
      const expected: ChunkAddress[] = [];
      for (const address of this.addresses(directory)) {
        if (!address.startsWith(directory)) break;
        expected.push(address);
      }
      const names = new Set(await disk.list(`${root}/${directory}`).catch(() => expected));
      for (const address of expected) {
        if (names.has(address) || !this.has(address)) continue;
        this.#held.delete(address);
        onLost(address);
      }
    }
  }

  /** `has` returns false at once, before the file is removed. */
  remove(address: ChunkAddress): Promise<void> {
    this.#held.delete(address);
    return this.#change(address, async () => {
      // A pending write may have added it again.
      this.#held.delete(address);
      await this.#options.disk.remove(pathOf(address));
    });
  }

  async #change(address: ChunkAddress, change: () => Promise<void>): Promise<void> {
    const before = this.#changing.get(address) ?? Promise.resolve();
    // The caller of the previous change handles its error.
    const running = before.catch(() => undefined).then(change);
    this.#changing.set(address, running);
    try {
      await running;
    } finally {
      if (this.#changing.get(address) === running) this.#changing.delete(address);
    }
  }
}

/** Treats a read error of the disk like a damaged chunk. */
function ifUnreadable(error: unknown): 'unreadable' {
  if (errorCodeOf(error) === 'EIO') return 'unreadable';
  throw error;
}

/** Converts the errors of a full disk. */
function throwLowSpace(error: unknown): never {
  const code = errorCodeOf(error);
  if (code === 'ENOSPC' || code === 'EDQUOT') throw new CodedError('LOW_SPACE', undefined, { cause: error });
  throw error;
}

function directoryOf(address: ChunkAddress): string {
  return address.slice(0, 2);
}

export function pathOf(address: ChunkAddress): string {
  return `${root}/${directoryOf(address)}/${address}`;
}
