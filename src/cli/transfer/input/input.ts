/** The files of an import, whether they are named one by one, in folders, or in ZIP, tar and gzip archives. */
import { existsSync } from 'node:fs';
import { appendFile, readdir, stat } from 'node:fs/promises';
import { dirname, join, posix, resolve, sep } from 'node:path';
import { CodedError } from '../../../base/errors.ts';
import { gunzipped, tarEntries, ZipArchive } from './archives.ts';
import { LocalFile } from './local-file.ts';

export type Bytes = AsyncIterable<Uint8Array>;

export interface InputFile {
  /** With forward slashes. An archive counts as a folder. */
  readonly path: string;
  readonly modifiedMs: number;
  /** From the beginning at each call. */
  read(): Bytes;
}

export interface InputOptions {
  /** An empty directory, which the caller removes. */
  readonly scratch: string;
  readonly encoding: string | undefined;
  readonly withFiles: boolean;
}

/** Slack writes a file for each channel and day. */
const maxFiles = 2_000_000;
const headBytes = 16 * 1_024;
/** What macOS, Windows and Git add to folders. */
const clutter = /(?:^|\/)(?:__MACOSX\/|\.git\/|\._|\.DS_Store$|Thumbs\.db$|desktop\.ini$)/;

export class Input {
  readonly options: InputOptions;
  readonly #files = new Map<string, InputFile>();
  /** Paths that were read or attached. */
  readonly #used = new Set<string>();
  /** What the command line names. */
  readonly #named = new Set<string>();
  readonly #archives: ZipArchive[] = [];
  readonly #stashPath: string;
  #stashedBytes = 0;

  constructor(options: InputOptions) {
    this.options = options;
    this.#stashPath = join(options.scratch, 'stash');
  }

  /** Rejects with CodedError USAGE. */
  async open(named: string): Promise<void> {
    this.#named.add(inputPath(named));
    try {
      const state = await stat(named);
      if (state.isDirectory()) await this.#openFolder(named);
      else if (state.isFile()) await this.#openFile(named);
      else throw new Error('it is neither a file nor a folder');
    } catch (error) {
      throw unreadable(named, error);
    }
  }

  /** Sorted by path. */
  files(): readonly InputFile[] {
    return [...this.#files.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
  }

  /** Levels below the folder or archive that was named; 0 for a file that was named itself. */
  depthOf(file: InputFile): number {
    let depth = 0;
    for (
      let path = file.path;
      !this.#named.has(path) && path !== posix.dirname(path);
      path = posix.dirname(path)
    )
      depth += 1;
    return depth;
  }

  file(path: string): InputFile | undefined {
    return this.#files.get(path.normalize('NFC'));
  }

  beside(file: InputFile, relative: string): InputFile | undefined {
    return this.file(posix.join(posix.dirname(file.path), relative.replaceAll('\\', '/')));
  }

  /** The path of the first candidate that is part of the input. An export cannot make the import read any other file of this machine. */
  attachment(file: InputFile, ...candidates: readonly string[]): string | undefined {
    if (!this.options.withFiles) return undefined;
    for (const relative of candidates.filter((each) => each !== '')) {
      const found = this.beside(file, relative);
      if (found !== undefined) {
        this.#used.add(found.path);
        return found.path;
      }
      const folder = resolve(dirname(file.path));
      const local = resolve(folder, relative);
      if (this.#named.has(file.path) && local.startsWith(folder + sep) && existsSync(local)) {
        const remedy = 'import the folder that holds both, or use --without-files';
        throw new CodedError(
          'USAGE',
          `${file.path} has attachments beside it, such as ${relative}: ${remedy}`,
        );
      }
    }
    return undefined;
  }

  /** Rejects with CodedError USAGE. */
  async *read(file: InputFile): Bytes {
    this.#used.add(file.path);
    try {
      yield* file.read();
    } catch (error) {
      throw unreadable(file.path, error);
    }
  }

  /** Reads a file that may be compressed by itself, as rotated logs are. */
  unpacked(file: InputFile): Bytes {
    return this.read(decompressed(file));
  }

  unused(): readonly InputFile[] {
    return this.files().filter(({ path }) => !this.#used.has(path));
  }

  /** Copies bytes that can be read only once to the scratch directory. One call at a time. */
  async stash(pieces: Bytes | Iterable<Uint8Array>, path = '', modifiedMs = 0): Promise<InputFile> {
    const start = this.#stashedBytes;
    for await (const piece of pieces) {
      await appendFile(this.#stashPath, piece);
      this.#stashedBytes += piece.length;
    }
    return new LocalFile(path, modifiedMs, this.#stashPath, start, this.#stashedBytes);
  }

  add(file: InputFile): void {
    if (this.#files.size >= maxFiles)
      throw new CodedError('USAGE', `more than ${maxFiles} files: import them in parts`);
    if (!clutter.test(file.path)) this.#files.set(file.path.normalize('NFC'), file);
  }

  close(): void {
    for (const archive of this.#archives) archive.close();
  }

  /** Does not follow symbolic links. */
  async #openFolder(folder: string): Promise<void> {
    for (const entry of await readdir(folder, { withFileTypes: true })) {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) await this.#openFolder(path);
      else if (entry.isFile()) this.add(await localFile(path));
    }
  }

  async #openFile(named: string): Promise<void> {
    const local = await localFile(named);
    const file = { path: local.path, modifiedMs: local.modifiedMs, read: () => gunzipped(local.read()) };
    const head = await headOf(file);
    if (head.toString('latin1', 0, 4) === 'PK\x03\x04') {
      const archive = await ZipArchive.open(named);
      this.#archives.push(archive);
      for await (const entry of archive.files(file.path)) this.add(entry);
    } else if (head.toString('latin1', 257, 262) === 'ustar') {
      for await (const { name, modifiedMs, content } of tarEntries(file.read())) {
        this.add(await this.stash(content, posix.join(file.path, name), modifiedMs));
      }
    } else {
      this.add(file);
    }
  }
}

function inputPath(path: string): string {
  return posix.join(path.replaceAll(sep, '/'), '.');
}

async function localFile(path: string): Promise<InputFile> {
  const modifiedMs = Math.floor((await stat(path)).mtimeMs);
  return new LocalFile(inputPath(path), modifiedMs, path);
}

function decompressed(file: InputFile): InputFile {
  const { path, modifiedMs } = file;
  return path.endsWith('.gz') ? { path, modifiedMs, read: () => gunzipped(file.read()) } : file;
}

export async function headOf(file: InputFile): Promise<Buffer> {
  let head = Buffer.alloc(0);
  try {
    for await (const piece of decompressed(file).read()) {
      head = Buffer.concat([head, piece.subarray(0, headBytes - head.length)]);
      if (head.length === headBytes) break;
    }
  } catch (error) {
    throw unreadable(file.path, error);
  }
  return head;
}

function unreadable(path: string, error: unknown): unknown {
  if (error instanceof CodedError || !(error instanceof Error)) return error;
  return new CodedError('USAGE', `${path} cannot be read: ${error.message}`, { cause: error });
}
