/** The files of an import by their paths, without an object for each: Slack writes a file for each conversation and day. */
import { PackedJson } from './packed-json.ts';

export type Bytes = AsyncIterable<Uint8Array>;

export interface InputFile {
  /** With forward slashes. An archive counts as a folder. */
  readonly path: string;
  readonly modifiedMs: number;
  /** From the beginning at each call. */
  read(): Bytes;
}

/** A file of a folder or archive. `place` is JSON that tells where in it the content is. */
export interface ListedFile<Place> extends Omit<InputFile, 'read'> {
  readonly place: Place;
}

type Read<Place> = (place: Place, path: string) => Bytes;

/** `path`: only if it is not the key. */
type Stored = readonly [reader: number, modifiedMs: number, place: unknown, path?: string];

export class FileList {
  /** By the path in composed form, since macOS decomposes accents. */
  readonly #files = new PackedJson<Stored>();
  readonly #readers: Read<never>[] = [];

  get size(): number {
    return this.#files.size;
  }

  /** Returns the function that adds the files of one folder or archive. A later file replaces one of the same path. */
  source<Place>(read: Read<Place>): (file: ListedFile<Place>) => void {
    const reader = this.#readers.push(read) - 1;
    return ({ path, modifiedMs, place }) => {
      const key = path.normalize('NFC');
      this.#files.set(key, key === path ? [reader, modifiedMs, place] : [reader, modifiedMs, place, path]);
    };
  }

  get(path: string): InputFile | undefined {
    const key = path.normalize('NFC');
    const stored = this.#files.get(key);
    return stored && this.#fileOf(key, stored);
  }

  /** Sorted by path. */
  *startingWith(prefix: string): Generator<InputFile> {
    for (const [key, stored] of this.#files.entries(prefix.normalize('NFC'))) yield this.#fileOf(key, stored);
  }

  #fileOf(key: string, [reader, modifiedMs, place, path = key]: Stored): InputFile {
    // `source` has stored the place together with its reader.
    const read = this.#readers[reader] as Read<unknown>;
    return { path, modifiedMs, read: () => read(place, path) };
  }
}
