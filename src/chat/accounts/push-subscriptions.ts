/** Subscriptions to Web Push by id and by account, and how far notifications were sent. */
import { flag, integer, text } from '../codecs/fields.ts';
import type { ChangeSet, Row } from '../rows/changes.ts';
import { rowPrefix } from '../rows/row-codec.ts';
import { type RowType, rowType, Table } from '../rows/table.ts';
import type { PushSubscription, PushView } from '../vocabulary/push-types.ts';
import type { AccountId } from '../vocabulary/types.ts';

interface PushCursor {
  readonly index: number;
}

const cursorId = 'cursor';

export const pushSubscriptionRow: RowType<string, PushSubscription> = rowType({
  prefix: rowPrefix.pushSubscription,
  idOf: ({ id }: { readonly id: string }) => id,
  parseId: (id) => ({ id }),
  fields: { account: integer, session: text, sealed: text, hasContent: flag(), index: integer },
});

export const pushCursorRow: RowType<string, PushCursor> = rowType({
  prefix: rowPrefix.pushCursor,
  idOf: () => cursorId,
  parseId: () => ({}),
  fields: { index: integer },
});

export class PushSubscriptions implements PushView {
  readonly #subscriptions: Table<string, PushSubscription>;
  readonly #cursor: Table<string, PushCursor>;
  readonly #byAccount = new Map<AccountId, readonly PushSubscription[]>();

  constructor(changes: ChangeSet) {
    this.#subscriptions = new Table(changes, pushSubscriptionRow);
    this.#cursor = new Table(changes, pushCursorRow);
  }

  get size(): number {
    return this.#subscriptions.size;
  }

  get cursor(): number {
    return this.#cursor.get(cursorId)?.index ?? 0;
  }

  byId(id: string): PushSubscription | undefined {
    return this.#subscriptions.get(id);
  }

  of(account: AccountId): readonly PushSubscription[] {
    return this.#byAccount.get(account) ?? [];
  }

  accounts(): Iterable<AccountId> {
    return this.#byAccount.keys();
  }

  /** Ignores a lower index: a former leader may report late. */
  advance(index: number): void {
    if (index > this.cursor) this.#cursor.put({ index });
  }

  put(subscription: PushSubscription): void {
    this.#unindex(subscription.id);
    this.#subscriptions.put(subscription);
    this.#index(subscription);
  }

  remove(id: string): void {
    this.#unindex(id);
    this.#subscriptions.delete(id);
  }

  removeOf(account: AccountId): void {
    for (const { id } of this.of(account)) this.remove(id);
  }

  restore(subscriptions: readonly PushSubscription[], cursors: readonly PushCursor[]): void {
    this.#subscriptions.restore(subscriptions);
    this.#cursor.restore(cursors);
    for (const subscription of subscriptions) this.#index(subscription);
  }

  *rows(): Iterable<Row> {
    yield* this.#subscriptions.rows();
    yield* this.#cursor.rows();
  }

  clear(): void {
    this.#subscriptions.clear();
    this.#cursor.clear();
    this.#byAccount.clear();
  }

  #index(subscription: PushSubscription): void {
    // A spread would reserve room for 17.
    const own = this.of(subscription.account).concat(subscription);
    own.sort((a, b) => a.index - b.index);
    this.#byAccount.set(subscription.account, own);
  }

  #unindex(id: string): void {
    const account = this.byId(id)?.account;
    if (account === undefined) return;
    const others = this.of(account).filter((other) => other.id !== id);
    if (others.length === 0) this.#byAccount.delete(account);
    else this.#byAccount.set(account, others);
  }
}
