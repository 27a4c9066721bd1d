/** The members of a group or the lobby. Those that a start loads stay encoded until their cursors are used: that takes a third of the memory. */
import { assert } from '../../base/assert.ts';
import { ByteReader, ByteWriter } from '../codecs/bytes.ts';
import type { Row } from '../rows/changes.ts';
import {
  encodeMembership,
  type MemberData,
  readCursors,
  rowPrefix,
  writeCursors,
} from '../rows/row-codec.ts';
import type { AccountId, ConversationId, MembershipData } from '../vocabulary/types.ts';
import { Membership } from './membership.ts';

const noBytes = new Uint8Array(0);

/** A member's own row, so that joining, leaving and reading cost one small row even in a large group. */
class MemberRow extends Membership implements Row {
  readonly #conversation: ConversationId;
  noted = false;

  constructor(conversation: ConversationId, data: MembershipData) {
    super(data);
    this.#conversation = conversation;
  }

  get key(): string {
    return `${rowPrefix.member}${this.#conversation}/${this.account}`;
  }

  encode(): Uint8Array {
    return encodeMembership(this);
  }
}

export class Members {
  readonly #conversation: ConversationId;
  /** In the order of joining. A number is the offset of an unchanged membership in `#encoded`. */
  readonly #byAccount = new Map<AccountId, MemberRow | number>();
  #encoded: Uint8Array = noBytes;

  constructor(conversation: ConversationId) {
    this.#conversation = conversation;
  }

  get size(): number {
    return this.#byAccount.size;
  }

  accounts(): Iterable<AccountId> {
    return this.#byAccount.keys();
  }

  has(account: AccountId): boolean {
    return this.#byAccount.has(account);
  }

  get(account: AccountId): MemberRow | undefined {
    const member = this.#byAccount.get(account);
    if (typeof member !== 'number') return member;
    const row = new MemberRow(this.#conversation, membershipAt(this.#encoded, member));
    this.#byAccount.set(account, row);
    return row;
  }

  *rows(): Iterable<Row> {
    for (const member of this.#byAccount.values()) {
      yield typeof member === 'number'
        ? new MemberRow(this.#conversation, membershipAt(this.#encoded, member))
        : member;
    }
  }

  add(data: MembershipData): MemberRow {
    assert(!this.has(data.account), 'an account is a member once');
    const row = new MemberRow(this.#conversation, data);
    this.#byAccount.set(data.account, row);
    return row;
  }

  delete(account: AccountId): void {
    this.#byAccount.delete(account);
  }

  restore(stored: StoredMembers): void {
    this.#encoded = stored.encoded;
    for (const { account, offset } of stored.of(this.#conversation)) this.#byAccount.set(account, offset);
  }

  /** Writes the members without decoding any. Returns the function that reads them again. */
  freeze(writer: ByteWriter): (reader: ByteReader) => readonly MembershipData[] {
    writer.integer(this.size);
    for (const member of this.#byAccount.values()) {
      writer.integer(typeof member === 'number' ? member + 1 : 0);
      if (typeof member !== 'number') writeMembership(member, writer);
    }
    const encoded = this.#encoded;
    return (reader) =>
      Array.from({ length: reader.integer() }, () => {
        const offset = reader.integer() - 1;
        return offset < 0 ? readMembership(reader) : membershipAt(encoded, offset);
      });
  }
}

/** Collects the rows of all members during a start. */
export class StoredMembers {
  /** Account, log index of joining, and offset of each member, one after the other. */
  readonly #byConversation = new Map<ConversationId, number[]>();
  readonly #writer = new ByteWriter();
  #encoded: Uint8Array | null = null;

  /** Read it after the last row. */
  get encoded(): Uint8Array {
    this.#encoded ??= this.#writer.take().slice();
    return this.#encoded;
  }

  push(member: MemberData): void {
    const numbers = this.#byConversation.get(member.conversation) ?? [];
    if (numbers.length === 0) this.#byConversation.set(member.conversation, numbers);
    numbers.push(member.account, member.joinedIndex, this.#writer.length);
    writeMembership(member, this.#writer);
  }

  conversations(): Iterable<ConversationId> {
    return this.#byConversation.keys();
  }

  /** In the order of joining. */
  of(conversation: ConversationId): readonly { readonly account: AccountId; readonly offset: number }[] {
    const numbers = this.#byConversation.get(conversation) ?? [];
    const members = [];
    for (let at = 0; at < numbers.length; at += 3)
      members.push({
        account: numbers[at] ?? 0,
        joinedIndex: numbers[at + 1] ?? 0,
        offset: numbers[at + 2] ?? 0,
      });
    return members.sort((a, b) => a.joinedIndex - b.joinedIndex || a.account - b.account);
  }
}

function writeMembership(membership: MembershipData, writer: ByteWriter): void {
  writer.integer(membership.account);
  writer.integer(membership.joinedIndex);
  writer.integer(membership.joinedBehind);
  writeCursors(membership, writer);
}

function readMembership(reader: ByteReader): MembershipData {
  const [account, joinedIndex, joinedBehind] = [reader.integer(), reader.integer(), reader.integer()];
  const { delivered, read, outOfOrderAcks } = readCursors(reader);
  return { account, joinedIndex, joinedBehind, delivered, read, outOfOrderAcks };
}

function membershipAt(encoded: Uint8Array, offset: number): MembershipData {
  return readMembership(new ByteReader(encoded.subarray(offset)));
}
