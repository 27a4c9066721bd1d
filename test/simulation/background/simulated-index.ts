/** A real search index with delays and faults. Its file is read and written synchronously, so runs stay deterministic. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { Clock } from '../../../src/base/clock.ts';
import { CodedError } from '../../../src/base/errors.ts';
import type { Random } from '../../../src/base/prng.ts';
import type { SearchIndex } from '../../../src/search/ports.ts';
import { LocalIndex } from '../../search/support/index.ts';

/** The index on one disk. It outlives processes. */
export class StoredIndex extends LocalIndex {
  constructor() {
    super(join(mkdtempSync(join(tmpdir(), 'conclave-simulated-index-')), 'index.db'));
  }

  /** The next call finds an empty index, as after damage. */
  async remove(): Promise<void> {
    await this.stop();
    rmSync(dirname(this.path), { recursive: true, force: true });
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
  const work = async <Value>(action: () => Promise<Value>): Promise<Value> => {
    const delay = () =>
      new Promise<void>((resolve) => clock.after(random.below(happens(40) ? 3_000 : 20), resolve));
    await delay();
    if (happens(200)) await stored.remove();
    if (happens(60)) throw new Error('the process ended before the request');
    const value = await action();
    await delay();
    if (happens(60)) throw new Error('the process ended before its answer');
    return value;
  };
  const request = <Value>(action: () => Promise<Value>): Promise<Value> => {
    const answer = previous.then(() => work(action));
    previous = answer.catch(() => undefined);
    return answer.catch((cause: unknown) => {
      throw new CodedError('UNAVAILABLE', String(cause));
    });
  };
  return {
    readProgress: () => request(() => stored.readProgress()),
    write: (batch) => request(() => stored.write(batch)),
    find: (question) => request(() => stored.find(question)),
    stop: () => Promise.resolve(),
  };
}
