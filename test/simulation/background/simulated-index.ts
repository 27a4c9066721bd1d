/** The port of the search index on a real `IndexFile`. Its calls are synchronous, so runs stay deterministic. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Clock } from '../../../src/base/clock.ts';
import { CodedError } from '../../../src/base/errors.ts';
import type { Random } from '../../../src/base/prng.ts';
import { IndexFile } from '../../../src/search/index-file.ts';
import type { SearchIndex } from '../../../src/search/ports.ts';
import { ProgressTable } from '../../../src/search/progress-table.ts';

/** The index on one disk. It outlives processes. */
export class StoredIndex {
  readonly #root = mkdtempSync(join(tmpdir(), 'conclave-simulated-index-'));
  #file: IndexFile | null = null;

  get file(): IndexFile {
    this.#file ??= new IndexFile(join(this.#root, 'index.db'));
    return this.#file;
  }

  /** The next call finds an empty index, as after damage. */
  remove(): void {
    this.#file?.close();
    this.#file = null;
    rmSync(this.#root, { recursive: true, force: true });
  }
}

export interface IndexPlace {
  readonly stored: StoredIndex;
  readonly clock: Clock;
  readonly random: Random;
  readonly hasFaults: () => boolean;
}

/** Like the search process, it works and answers in the order of the requests. */
export function simulatedIndex({ stored, clock, random, hasFaults }: IndexPlace): SearchIndex {
  const happens = (oneIn: number): boolean => hasFaults() && random.below(oneIn) === 0;
  let previous: Promise<unknown> = Promise.resolve();
  const work = async <Value>(action: (file: IndexFile) => Value): Promise<Value> => {
    const delay = () =>
      new Promise<void>((resolve) => clock.after(random.below(happens(40) ? 3_000 : 20), resolve));
    await delay();
    if (happens(200)) stored.remove();
    if (happens(60)) throw new Error('the process ended before the request');
    const value = action(stored.file);
    await delay();
    if (happens(60)) throw new Error('the process ended before its answer');
    return value;
  };
  const request = <Value>(action: (file: IndexFile) => Value): Promise<Value> => {
    const answer = previous.then(() => work(action));
    previous = answer.catch(() => undefined);
    return answer.catch((cause: unknown) => {
      throw new CodedError('UNAVAILABLE', String(cause));
    });
  };
  return {
    readProgress: () =>
      request((file) => {
        const table = new ProgressTable();
        for (const [id, progress] of file.readProgress()) table.set(id, progress);
        return table;
      }),
    write: (batch) => request((file) => file.write(batch)),
    find: (question) => request((file) => file.find(question)),
    stop: () => Promise.resolve(),
  };
}
