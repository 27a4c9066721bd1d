/** The members of a group or the lobby, as rows of numbers. Each read of a membership returns a new object. */
import { assert } from '../../base/assert.ts';
import { NumberTable } from '../../base/number-table.ts';
import type { Row } from '../rows/changes.ts';
import { encodeMembership, type MemberData, rowPrefix } from '../rows/row-codec.ts';
import type { AccountId, ConversationId, MembershipData } from '../vocabulary/types.ts';

const columns = { joinedIndex: 0, joinedBehind: 1, delivered: 2, read: 3 } as const;
const columnCount = Object.keys(columns).length;
const noAcks: readonly number[] = [];

export class Members {
  /** By account, in the order of joining. */
  #table: NumberTable;
  /** Of the few members who have any; null in most groups. */
  #outOfOrderAcks: Map<AccountId, readonly number[]> | null = null;

  /** `all`: in any order. */
  constructor(all: readonly MembershipData[] = []) {
    this.#table = new NumberTable(columnCount, all.length);
    for (const member of all.toSorted((a, b) => a.joinedIndex - b.joinedIndex || a.account - b.account))
      this.add(member);
  }

  get size(): number {
    return this.#table.size;
  }

  accounts(): readonly AccountId[] {
    return this.#table.keys();
  }

  has(account: AccountId): boolean {
    return this.#table.positionOf(account) >= 0;
  }

  get(account: AccountId): MembershipData | undefined {
    const table = this.#table;
    const position = table.positionOf(account);
    if (position < 0) return undefined;
    return {
      account,
      joinedIndex: table.get(position, columns.joinedIndex),
      joinedBehind: table.get(position, columns.joinedBehind),
      delivered: table.get(position, columns.delivered),
      read: table.get(position, columns.read),
      outOfOrderAcks: this.#outOfOrderAcks?.get(account) ?? noAcks,
    };
  }

  all(): readonly MembershipData[] {
    return this.accounts().flatMap((account) => this.get(account) ?? []);
  }

  add(member: MembershipData): void {
    assert(!this.has(member.account), 'an account is a member once');
    const position = this.#table.add(member.account);
    this.#table.set(position, columns.joinedIndex, member.joinedIndex);
    this.#table.set(position, columns.joinedBehind, member.joinedBehind);
    this.setCursors(member);
  }

  setCursors({ account, delivered, read, outOfOrderAcks }: MembershipData): void {
    const position = this.#table.positionOf(account);
    assert(position >= 0, 'only members have cursors');
    this.#table.set(position, columns.delivered, delivered);
    this.#table.set(position, columns.read, read);
    if (outOfOrderAcks.length === 0) {
      this.#outOfOrderAcks?.delete(account);
    } else {
      this.#outOfOrderAcks ??= new Map();
      this.#outOfOrderAcks.set(account, outOfOrderAcks);
    }
  }

  delete(account: AccountId): void {
    this.#table.delete(account);
    this.#outOfOrderAcks?.delete(account);
  }

  /** Later changes do not affect it. It shares the table until then. */
  copy(): Members {
    const copy = new Members();
    copy.#table = this.#table.copy();
    copy.#outOfOrderAcks = this.#outOfOrderAcks && new Map(this.#outOfOrderAcks);
    return copy;
  }
}

/** A member's own row, so that joining, leaving and reading cost one small row even in a large group. */
export function memberRow(conversation: ConversationId, member: MembershipData): Row {
  const key = `${rowPrefix.member}${conversation}/${member.account}`;
  return { key, noted: false, encode: () => encodeMembership(member) };
}

/** Collects the rows of all members during a start. */
export class StoredMembers {
  readonly #byConversation = new Map<ConversationId, Members>();
  /** Of one conversation, whose rows follow each other in the store. */
  #run: MemberData[] = [];

  push(member: MemberData): void {
    if (this.#run[0]?.conversation !== member.conversation) this.#endRun();
    this.#run.push(member);
  }

  byConversation(): ReadonlyMap<ConversationId, Members> {
    this.#endRun();
    return this.#byConversation;
  }

  #endRun(): void {
    const conversation = this.#run[0]?.conversation;
    if (conversation === undefined) return;
    assert(!this.#byConversation.has(conversation), 'rows are read in the order of their keys');
    this.#byConversation.set(conversation, new Members(this.#run));
    this.#run = [];
  }
}
