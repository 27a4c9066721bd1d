/** What imports from other systems remember. Messages need no rows: an import finds them in the history. */
import type { PackedMap } from '../../base/packed-map.ts';
import { integer, list, text } from '../codecs/fields.ts';
import type { ChangeSet, Row } from '../rows/changes.ts';
import { PackedTable } from '../rows/packed-table.ts';
import { rowPrefix } from '../rows/row-codec.ts';
import { type RowType, rowType, Table } from '../rows/table.ts';
import type { ImportsView, Origin } from '../vocabulary/import-types.ts';

const maxOrigins = 1_000_000;
const onlyRow = 'last';

interface LastTicket {
  readonly ticket: number;
}

export const originRow: RowType<string, Origin> = rowType({
  prefix: rowPrefix.origin,
  idOf: ({ origin }: Pick<Origin, 'origin'>) => origin,
  parseId: (origin) => ({ origin }),
  fields: { account: integer, conversation: text, members: list(integer) },
});

export const importTicketRow: RowType<string, LastTicket> = rowType({
  prefix: rowPrefix.importTicket,
  idOf: () => onlyRow,
  parseId: () => ({}),
  fields: { ticket: integer },
});

export class Imports implements ImportsView {
  readonly #origins: PackedTable<Origin>;
  readonly #tickets: Table<string, LastTicket>;

  constructor(changes: ChangeSet) {
    this.#origins = new PackedTable(changes, originRow);
    this.#tickets = new Table(changes, importTicketRow);
  }

  origins(): Iterable<Origin> {
    return this.#origins.copy().values();
  }

  canLink(origin: string): boolean {
    return this.#origins.has(origin) || this.#origins.size < maxOrigins;
  }

  /** Members accumulate as long as the conversation is the same. */
  link({ origin, account, conversation, members }: Origin): void {
    const known = this.#origins.get(origin);
    const earlier = known?.conversation === conversation ? known.members : [];
    this.#origins.put({ origin, account, conversation, members: [...new Set([...earlier, ...members])] });
  }

  /** The ticket of the message that was imported last; 0: none. */
  get lastTicket(): number {
    return this.#tickets.get(onlyRow)?.ticket ?? 0;
  }

  setLastTicket(ticket: number): void {
    this.#tickets.put({ ticket });
  }

  restore(origins: PackedMap, tickets: readonly LastTicket[]): void {
    this.#origins.restore(origins);
    this.#tickets.restore(tickets);
  }

  *rows(): Iterable<Row> {
    yield* this.#origins.rows();
    yield* this.#tickets.rows();
  }

  clear(): void {
    this.#origins.clear();
    this.#tickets.clear();
  }
}
