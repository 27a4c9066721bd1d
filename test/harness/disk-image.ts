/**
 * A real file system in an image file, whose power can be cut. The image has only what the kernel has written to the device, so a copy of it
 * lacks what is still in the page cache. Needs Linux and root.
 */
import { execFile, spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, open, readdir, readFile, rename, truncate, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import type { Random } from '../../src/base/prng.ts';
import { until } from './until.ts';

/** With their Debian packages. */
export const fileSystems = { ext4: 'e2fsprogs', xfs: 'xfsprogs', btrfs: 'btrfs-progs' } as const;
export type FileSystem = keyof typeof fileSystems;

/** The image is sparse. */
const imageBytes = 8 * 1024 ** 3;
const patienceMs = 60_000;

async function run(program: string, ...args: readonly string[]): Promise<string> {
  return (await promisify(execFile)(program, args)).stdout.trim();
}

/** What this machine lacks for an image; null if nothing. */
export function lackingFor(fileSystem: FileSystem): string | null {
  // In a container, root may lack either.
  const mayMount = spawnSync('unshare', ['--mount', 'true']).status === 0;
  const device = mayMount ? spawnSync('losetup', ['--find'], { encoding: 'utf8' }).stdout : null;
  if (!device || !existsSync(device.trim())) return 'Linux, root and a loop device';
  const isKnown =
    readFileSync('/proc/filesystems', 'utf8').includes(fileSystem) ||
    spawnSync('modinfo', [fileSystem]).status === 0;
  if (!isKnown) return `a kernel with ${fileSystem}`;
  return spawnSync(`mkfs.${fileSystem}`, ['-V']).error ? `the package ${fileSystems[fileSystem]}` : null;
}

export class DiskImage {
  readonly #path: string;
  readonly #image: string;
  #cutting: Promise<void> | null = null;
  #isClosed = false;
  readonly #unmountLazily = (): void => void spawnSync('umount', ['--lazy', this.#path]);

  private constructor(path: string) {
    this.#path = path;
    this.#image = `${path}.img`;
  }

  /** Mounts an empty file system at `path`. Its image is `<path>.img`. Always call `close`. */
  static async create(path: string, fileSystem: FileSystem): Promise<DiskImage> {
    const disk = new DiskImage(path);
    await mkdir(path, { recursive: true });
    await writeFile(disk.#image, '', { flag: 'wx' });
    await truncate(disk.#image, imageBytes);
    await run(`mkfs.${fileSystem}`, '-q', disk.#image);
    await disk.#mount();
    process.once('exit', disk.#unmountLazily);
    return disk;
  }

  /** Syncs up to `most` random files or directories, since the kernel may write any of them early. */
  async syncSome(random: Random, most: number): Promise<void> {
    for (let left = random.below(most + 1); left > 0; left--) {
      const handle = await open(await randomPath(this.#path, random));
      await handle.sync().finally(() => handle.close());
    }
  }

  /** Loses what is not on the device, and mounts the rest. All processes that use the file system must have ended. */
  cutPower(): Promise<void> {
    if (this.#isClosed) return Promise.reject(new Error(`${this.#path} is closed`));
    this.#cutting = this.#replaceByCopy();
    return this.#cutting;
  }

  /** The image stays. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled([this.#cutting]);
    process.removeListener('exit', this.#unmountLazily);
    this.#unmountLazily();
  }

  async #replaceByCopy(): Promise<void> {
    const copy = `${this.#image}.cut`;
    const device = await run('findmnt', '--noheadings', '--output', 'SOURCE', '--mountpoint', this.#path);
    const counters = (): Promise<string> => readFile(`/sys/block/${basename(device)}/stat`, 'utf8');
    // A copy during which the kernel has written would mix two moments.
    await until(`${device} is idle`, patienceMs, async () => {
      const before = await counters();
      await run('cp', '--sparse=always', this.#image, copy);
      return before === (await counters());
    });
    await run('umount', this.#path);
    await rename(copy, this.#image);
    await this.#mount();
  }

  async #mount(): Promise<void> {
    await run('mount', '-o', 'loop', this.#image, this.#path);
  }
}

async function randomPath(directory: string, random: Random): Promise<string> {
  const entries = await readdir(directory, { withFileTypes: true });
  const entry = entries[random.below(entries.length + 1)];
  if (entry === undefined) return directory;
  const path = join(directory, entry.name);
  return entry.isDirectory() ? randomPath(path, random) : path;
}
