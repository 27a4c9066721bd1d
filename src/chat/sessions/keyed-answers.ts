/**
 * Answers to requests that carried an idempotency key instead of a number, in log order. All are kept equally long, so the first one expires
 * first. None is deleted early: an account with too many is refused.
 */
import { limits } from '../../base/limits.ts';
import { integer } from '../codecs/fields.ts';
import { readResult, writeResult } from '../codecs/receipt-codec.ts';
import type { RecordedAnswer } from '../rows/answers-codec.ts';
import type { ChangeSet, Row } from '../rows/changes.ts';
import { rowPrefix } from '../rows/row-codec.ts';
import { type RowType, rowType, Table } from '../rows/table.ts';
import type { EntryMetadata } from '../vocabulary/entry-metadata.ts';
import type { AccountId, RejectionCode } from '../vocabulary/types.ts';

interface AnswerKey {
  readonly account: AccountId;
  readonly key: string;
}

export interface KeyedAnswer extends AnswerKey, RecordedAnswer {
  /** Log index of the request. */
  readonly index: number;
  /** Cluster time. */
  readonly untilMs: number;
}

export const keyedAnswerRow: RowType<string, KeyedAnswer> = rowType({
  prefix: rowPrefix.keyedAnswer,
  idOf: answerId,
  parseId(id): AnswerKey {
    const slash = id.indexOf('/');
    return { account: Number(id.slice(0, slash)), key: id.slice(slash + 1) };
  },
  fields: {
    index: integer,
    untilMs: integer,
    fingerprint: integer,
    result: { write: writeResult, read: readResult, texts: () => [] },
  },
});

function answerId({ account, key }: AnswerKey): string {
  return `${account}/${key}`;
}

/** All nodes of a cluster must have the same bounds, since answers depend on them. Tests lower them. */
export interface KeyedAnswerBounds {
  readonly keyedAnswers: number;
  readonly keyedAnswersPerAccount: number;
}

/** Bounds the work of one entry. Expired answers are ignored before they are removed. */
const expiriesPerEntry = 16;

export class KeyedAnswers {
  readonly #bounds: KeyedAnswerBounds;
  readonly #answers: Table<string, KeyedAnswer>;
  readonly #byAccount = new Map<AccountId, Set<string>>();

  constructor(changes: ChangeSet, bounds: Partial<KeyedAnswerBounds> = {}) {
    this.#answers = new Table(changes, keyedAnswerRow);
    this.#bounds = { ...limits, ...bounds };
  }

  answer(account: AccountId, key: string, clusterMs: number): RecordedAnswer | undefined {
    if (!this.#byAccount.has(account)) return undefined;
    const known = this.#answers.get(answerId({ account, key }));
    return known !== undefined && known.untilMs > clusterMs ? known : undefined;
  }

  /** Why the account may not send another request with a key; null when it may. */
  quotaError(account: AccountId): RejectionCode | null {
    const own = this.#byAccount.get(account)?.size ?? 0;
    if (own >= this.#bounds.keyedAnswersPerAccount) return 'TOO_MANY_IN_FLIGHT';
    return this.#answers.size >= this.#bounds.keyedAnswers ? 'LIMIT_REACHED' : null;
  }

  record(account: AccountId, key: string, answer: RecordedAnswer, entry: EntryMetadata): void {
    const untilMs = entry.clusterMs + limits.keyedAnswerMs;
    const kept = { account, key, index: entry.index, untilMs, ...answer };
    this.#index(kept);
    this.#answers.putLast(kept);
  }

  expire(clusterMs: number): void {
    if (this.#answers.size === 0) return;
    let left = expiriesPerEntry;
    for (const { data } of this.#answers.rows()) {
      if (left === 0 || data.untilMs > clusterMs) return;
      this.#remove(data);
      left -= 1;
    }
  }

  removeOf(account: AccountId): void {
    for (const id of this.#byAccount.get(account) ?? []) this.#answers.delete(id);
    this.#byAccount.delete(account);
  }

  restore(all: readonly KeyedAnswer[]): void {
    this.#answers.restore([...all].sort((a, b) => a.index - b.index));
    for (const answer of all) this.#index(answer);
  }

  rows(): Iterable<Row> {
    return this.#answers.rows();
  }

  clear(): void {
    this.#answers.clear();
    this.#byAccount.clear();
  }

  #index(answer: AnswerKey): void {
    const own = this.#byAccount.get(answer.account) ?? new Set();
    this.#byAccount.set(answer.account, own.add(answerId(answer)));
  }

  #remove(answer: AnswerKey): void {
    const id = answerId(answer);
    this.#answers.delete(id);
    const own = this.#byAccount.get(answer.account);
    own?.delete(id);
    if (own?.size === 0) this.#byAccount.delete(answer.account);
  }
}
