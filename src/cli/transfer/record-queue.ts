/** Sends idempotent records in batches, in order, and repeats a batch until each of its outcomes is known. */
import { KIB } from '../../base/limits.ts';
import type { ImportAnswer, WireRecord } from '../../gateway/transfer/file-importer.ts';
import { ImportStopped, maxAttempts, type Target } from './target.ts';

export type Outcome = Exclude<ImportAnswer, { kind: 'unknown' }>;

export const batchRecords = 500;
/** In UTF-16 units, each of which takes at most three bytes of a request. */
export const batchChars = 256 * KIB;
/** The node hashes each password. */
const batchPasswords = 40;
/** The network may have reordered two batches, which a repetition cures; or an earlier record was refused, which it does not. */
const staleAttempts = 3;

export class RecordQueue {
  readonly #target: Pick<Target, 'send' | 'pause'>;
  #batch: { readonly record: WireRecord; readonly settle: (outcome: Outcome) => void }[] = [];
  #chars = 0;
  #passwords = 0;

  constructor(target: Pick<Target, 'send' | 'pause'>) {
    this.#target = target;
  }

  /** `settle` is called during a later `add` or `flush`. */
  async add(record: WireRecord, settle: (outcome: Outcome) => void): Promise<void> {
    const chars = JSON.stringify(record).length;
    if (
      this.#batch.length >= batchRecords ||
      this.#chars + chars > batchChars ||
      this.#passwords >= batchPasswords
    )
      await this.flush();
    this.#batch.push({ record, settle });
    this.#chars += chars;
    if ('password' in record) this.#passwords += 1;
  }

  /** Rejects with `ImportStopped`. */
  async flush(): Promise<void> {
    let batch = this.#batch;
    [this.#batch, this.#chars, this.#passwords] = [[], 0, 0];
    for (let attempt = 1; batch.length > 0; attempt++) {
      const answers = await this.#target.send(batch.map(({ record }) => record));
      let settled = 0;
      for (const answer of answers) {
        if (answer.kind === 'unknown' || isTransient(answer) || (isStale(answer) && attempt < staleAttempts))
          break;
        batch[settled++]?.settle(answer);
      }
      batch = batch.slice(settled);
      if (batch.length === 0) return;
      if (settled > 0) attempt = 1;
      if (attempt === maxAttempts) throw stalled(answers[settled]);
      await this.#target.pause(attempt);
    }
  }
}

export function isTransient(answer: ImportAnswer): boolean {
  return (
    answer.kind === 'unknown' || (answer.kind === 'refused' && ['UNAVAILABLE', 'BUSY'].includes(answer.code))
  );
}

export function isStale(answer: ImportAnswer): boolean {
  return answer.kind === 'refused' && answer.code === 'STALE_SEQUENCE';
}

export function stalled(last: ImportAnswer | undefined): ImportStopped {
  const cause =
    last?.kind !== 'refused'
      ? 'The cluster does not answer.'
      : isStale(last)
        ? 'Others keep writing to the same conversation.'
        : last.text;
  return new ImportStopped({ kind: 'unknown', text: `The import makes no progress. ${cause}` });
}
