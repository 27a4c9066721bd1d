/**
 * Deleted accounts and groups that have more rows than one entry may remove: all nodes would stall at the same time. The leader proposes
 * further entries for the rest.
 */
import type { ChangeSet, Row } from '../rows/changes.ts';
import { rowPrefix } from '../rows/row-codec.ts';
import { type RowType, rowType, Table } from '../rows/table.ts';
import type { AccountId, ConversationId } from '../vocabulary/types.ts';
import type { PurgesView } from '../vocabulary/view.ts';

export interface PurgeBounds {
  /** Applies separately to an account's direct conversations, to its threads, and to a group's files. */
  readonly purgedPerEntry: number;
}

export const defaultPurgeBounds: PurgeBounds = { purgedPerEntry: 256 };

/** The first format that deletes in several entries. */
export const purgeFormat = 9;

interface AccountPurge {
  readonly account: AccountId;
}

interface GroupPurge {
  readonly group: ConversationId;
}

export const accountPurgeRow: RowType<AccountId, AccountPurge> = rowType({
  prefix: rowPrefix.accountPurge,
  idOf: ({ account }: AccountPurge) => account,
  parseId: (id) => ({ account: Number(id) }),
  fields: {},
});

export const groupPurgeRow: RowType<ConversationId, GroupPurge> = rowType({
  prefix: rowPrefix.groupPurge,
  idOf: ({ group }: GroupPurge) => group,
  parseId: (group) => ({ group }),
  fields: {},
});

export class Purges implements PurgesView {
  /** Deleted accounts that are still in the rows of direct conversations or threads. */
  readonly accounts: Table<AccountId, AccountPurge>;
  /** Deleted groups that still have references to files. */
  readonly groups: Table<ConversationId, GroupPurge>;
  readonly #bounds: PurgeBounds;

  constructor(changes: ChangeSet, bounds: PurgeBounds) {
    this.accounts = new Table(changes, accountPurgeRow);
    this.groups = new Table(changes, groupPurgeRow);
    this.#bounds = bounds;
  }

  /** Older formats remove everything at once. */
  perEntry(format: number): number {
    return format < purgeFormat ? Number.POSITIVE_INFINITY : this.#bounds.purgedPerEntry;
  }

  next(): AccountPurge | GroupPurge | undefined {
    if (this.groups.size + this.accounts.size === 0) return undefined;
    return this.groups.values().next().value ?? this.accounts.values().next().value;
  }

  *rows(): Iterable<Row> {
    yield* this.accounts.rows();
    yield* this.groups.rows();
  }

  clear(): void {
    this.accounts.clear();
    this.groups.clear();
  }
}
