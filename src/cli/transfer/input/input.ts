/** The files of an import, whether they are named one by one, in folders, or in ZIP, tar and gzip archives. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { appendFile, stat } from 'node:fs/promises';
import { dirname, join, posix, resolve, sep } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { CodedError } from '../../../base/errors.ts';
import { gunzipped, tarEntries } from './archives.ts';
import { type Bytes, FileList, type InputFile, type ListedFile } from './file-list.ts';
import { localBytes } from './local-bytes.ts';
import { PackedJson } from './packed-json.ts';
import { scratchError } from './scratch-error.ts';
import { unzipped, type ZipPlace, zipEntries } from './zip.ts';

export type { Bytes, InputFile };

/** Half-open. */
export type StashedRange = readonly [start: number, end: number];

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
  readonly #files = new FileList();
  /** Paths that were read or attached. */
  readonly #used = new PackedJson<true>();
  /** What the command line names. */
  readonly #named = new Set<string>();
  readonly #stashPath: string;
  #stashedBytes = 0;
  readonly #addToStash = this.#files.source((ranges: readonly StashedRange[]) => this.#readStash(ranges));
  /** The place is the path on this machine, if that is spelled differently. */
  readonly #addLocal = this.#files.source((local: string | null, path) => localBytes(local ?? path));
  readonly #addNamed = this.#files.source((local: string) => gunzipped(localBytes(local)));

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

  get fileCount(): number {
    return this.#files.size;
  }

  /** Those whose paths begin with the prefix, sorted by path. */
  files(prefix = ''): Iterable<InputFile> {
    return this.#files.startingWith(prefix);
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
    return this.#files.get(path);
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
        this.#used.set(found.path, true);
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
    this.#used.set(file.path, true);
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

  *unused(): Iterable<InputFile> {
    for (const file of this.files()) if (this.#used.get(file.path) === undefined) yield file;
  }

  /** Copies bytes that can be read only once to the scratch directory. One call at a time. */
  async stash(pieces: Bytes | Iterable<Uint8Array>): Promise<StashedRange> {
    const start = this.#stashedBytes;
    for await (const piece of pieces) {
      await appendFile(this.#stashPath, piece).catch((error: unknown) => {
        throw scratchError(this.#stashPath, error);
      });
      this.#stashedBytes += piece.length;
    }
    return [start, this.#stashedBytes];
  }

  /** Adds a file that consists of stashed ranges. */
  addStashed(path: string, modifiedMs: number, ranges: readonly StashedRange[]): void {
    this.#add(this.#addToStash, { path, modifiedMs, place: ranges });
  }

  #add<Place>(add: (file: ListedFile<Place>) => void, file: ListedFile<Place>): void {
    if (this.#files.size >= maxFiles)
      throw new CodedError('USAGE', `more than ${maxFiles} files: import them in parts`);
    if (!clutter.test(file.path)) add(file);
  }

  async *#readStash(ranges: readonly StashedRange[]): Bytes {
    for (const [start, end] of ranges) yield* localBytes(this.#stashPath, start, end);
  }

  /** Does not follow symbolic links. */
  async #openFolder(folder: string): Promise<void> {
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      // Lets signal handlers run.
      await nextTurn();
      const local = join(folder, entry.name);
      if (entry.isDirectory()) await this.#openFolder(local);
      else if (entry.isFile()) {
        const file = described(local);
        this.#add(this.#addLocal, { ...file, place: local === file.path ? null : local });
      }
    }
  }

  async #openFile(named: string): Promise<void> {
    const file = { ...described(named), read: () => gunzipped(localBytes(named)) };
    const head = await headOf(file);
    if (head.toString('latin1', 0, 4) === 'PK\x03\x04') {
      const add = this.#files.source((place: ZipPlace) => unzipped(named, place));
      for await (const entry of zipEntries(named, file.path)) this.#add(add, entry);
    } else if (head.toString('latin1', 257, 262) === 'ustar') {
      for await (const { name, modifiedMs, content } of tarEntries(file.read()))
        this.addStashed(posix.join(file.path, name), modifiedMs, [await this.stash(content)]);
    } else {
      this.#add(this.#addNamed, { ...file, place: named });
    }
  }
}

function inputPath(path: string): string {
  return posix.join(path.replaceAll(sep, '/'), '.');
}

function described(local: string): Omit<InputFile, 'read'> {
  return { path: inputPath(local), modifiedMs: Math.floor(statSync(local).mtimeMs) };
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
