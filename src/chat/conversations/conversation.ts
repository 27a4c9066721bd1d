/** The three kinds of conversation. Messages are in the store, not here. */
import { assert } from '../../base/assert.ts';
import { foldName } from '../names/names.ts';
import type { ChangeSet, Row } from '../rows/changes.ts';
import {
  type ConversationData,
  decodeConversation,
  encodeConversation,
  encodeGroup,
  type GroupData,
  rowPrefix,
} from '../rows/row-codec.ts';
import type { GroupAddress, Visibility } from '../vocabulary/group-types.ts';
import type { AccountId, ConversationId, MembershipData } from '../vocabulary/types.ts';
import type { DirectView, GroupView, LobbyView } from '../vocabulary/view.ts';
import { Members, memberRow } from './members.ts';
import { Membership, wasDelivered } from './membership.ts';

export const lobbyId: ConversationId = 'lobby';

/** Returns whether it has moved a cursor. */
type Move = (membership: Membership) => boolean;

abstract class BaseConversation {
  readonly id: ConversationId;
  noted = false;
  #lastSequence: number;
  #lastIndex: number;
  #firstSequence = 1;

  constructor(data: Pick<ConversationData, 'id' | 'lastSequence' | 'lastIndex'>) {
    this.id = data.id;
    this.#lastSequence = data.lastSequence;
    this.#lastIndex = data.lastIndex;
  }

  get lastSequence(): number {
    return this.#lastSequence;
  }

  get lastIndex(): number {
    return this.#lastIndex;
  }

  /** Sequence of the first message that retention has not deleted. */
  get firstSequence(): number {
    return this.#firstSequence;
  }

  /** At most the last sequence + 1. */
  cutFront(first: number): void {
    assert(first >= this.#firstSequence && first <= this.#lastSequence + 1, 'a front is cut off once');
    this.#firstSequence = first;
  }

  /** For an imported conversation whose first messages were deleted. */
  beginAt(first: number): void {
    assert(this.#lastSequence === 0, 'a conversation begins once');
    this.#lastSequence = first - 1;
    this.#firstSequence = first;
  }

  append(sequence: number, index: number): void {
    assert(sequence === this.#lastSequence + 1, 'sequences of a conversation have no gaps');
    assert(index > this.#lastIndex, 'messages of a conversation ascend by log index');
    this.#lastSequence = sequence;
    this.#lastIndex = index;
  }

  /** Undefined if the account is not a member. */
  abstract membership(account: AccountId): MembershipData | undefined;

  /** Applies `move` and records the change for the store. False if nothing moved, or the account is not a member. */
  abstract moveCursors(changes: ChangeSet, account: AccountId, move: Move): boolean;

  /** Deleted messages count as delivered and read. */
  delivered(account: AccountId): number {
    return Math.max(this.membership(account)?.delivered ?? 0, this.#firstSequence - 1);
  }

  read(account: AccountId): number {
    return Math.max(this.membership(account)?.read ?? 0, this.#firstSequence - 1);
  }

  joinedBehind(account: AccountId): number {
    return Math.max(this.membership(account)?.joinedBehind ?? 0, this.#firstSequence - 1);
  }

  isDelivered(account: AccountId, sequence: number): boolean {
    if (sequence < this.#firstSequence) return true;
    const membership = this.membership(account);
    return membership !== undefined && wasDelivered(membership, sequence);
  }
}

/** One or two members, stored in the conversation's own row. */
export class DirectConversation extends BaseConversation implements DirectView, ConversationData, Row {
  readonly kind = 'direct';
  /** In the order of their ids. Two fields take less memory than an array. */
  #first: Membership | undefined;
  #second: Membership | undefined;

  constructor(data: ConversationData) {
    super(data);
    for (const membership of data.memberships) this.enter(membership);
  }

  get key(): string {
    return rowPrefix.conversation + this.id;
  }

  get memberships(): readonly Membership[] {
    if (this.#first === undefined) return [];
    return this.#second === undefined ? [this.#first] : [this.#first, this.#second];
  }

  get members(): readonly AccountId[] {
    return this.memberships.map(({ account }) => account);
  }

  includes(account: AccountId): boolean {
    return this.membership(account) !== undefined;
  }

  membership(account: AccountId): Membership | undefined {
    if (this.#first?.account === account) return this.#first;
    return this.#second?.account === account ? this.#second : undefined;
  }

  moveCursors(changes: ChangeSet, account: AccountId, move: Move): boolean {
    const membership = this.membership(account);
    if (membership === undefined || !move(membership)) return false;
    changes.put(this);
    return true;
  }

  enter(data: MembershipData): void {
    assert(!this.includes(data.account), 'an account is a member once');
    assert(this.#second === undefined, 'a direct conversation has two ends');
    const added = new Membership(data);
    if (this.#first !== undefined && this.#first.account < added.account) {
      this.#second = added;
    } else {
      this.#second = this.#first;
      this.#first = added;
    }
  }

  leave(account: AccountId): void {
    assert(this.includes(account), 'only members leave a conversation');
    if (this.#first?.account === account) this.#first = this.#second;
    this.#second = undefined;
  }

  encode(): Uint8Array {
    return encodeConversation(this);
  }
}

/** A conversation with any number of members. */
abstract class LargeConversation extends BaseConversation {
  /** Replaced only by a start. */
  memberRows = new Members();

  get memberCount(): number {
    return this.memberRows.size;
  }

  /** In the order of joining. Later changes do not affect it. */
  members(): readonly AccountId[] {
    return this.memberRows.accounts();
  }

  membership(account: AccountId): MembershipData | undefined {
    return this.memberRows.get(account);
  }

  moveCursors(changes: ChangeSet, account: AccountId, move: Move): boolean {
    const data = this.membership(account);
    const membership = data && new Membership(data);
    if (membership === undefined || !move(membership)) return false;
    this.memberRows.setCursors(membership);
    changes.put(memberRow(this.id, membership));
    return true;
  }

  /** The caller adds members in the order of joining. */
  enter(changes: ChangeSet, data: MembershipData): void {
    this.memberRows.add(data);
    changes.put(memberRow(this.id, data));
  }

  /** False if the account is not a member. */
  leave(changes: ChangeSet, account: AccountId): boolean {
    const data = this.membership(account);
    if (data === undefined) return false;
    this.memberRows.delete(account);
    changes.delete(memberRow(this.id, data));
    return true;
  }

  rowsOfMembers(): readonly Row[] {
    return this.memberRows.all().map((data) => memberRow(this.id, data));
  }
}

export class Group extends LargeConversation implements GroupView, GroupData, Row {
  readonly kind = 'group';
  readonly key: string;
  readonly createdMs: number;
  readonly address: GroupAddress | null;
  #name: string;
  #folded: string;
  #alias: string | null;
  #owner: AccountId | null;
  #passwordHash: string | null;
  #credential: number;
  #listenerPort: number | null;
  #visibility: Visibility;

  constructor(data: GroupData) {
    super(data);
    this.key = rowPrefix.group + data.id;
    this.createdMs = data.createdMs;
    this.address = data.address;
    this.#name = data.name;
    this.#folded = foldName(data.name);
    this.#alias = data.alias;
    this.#owner = data.owner;
    this.#passwordHash = data.passwordHash;
    this.#credential = data.credential;
    this.#listenerPort = data.listenerPort;
    this.#visibility = data.visibility ?? 'public';
  }

  get name(): string {
    return this.#name;
  }

  get folded(): string {
    return this.#folded;
  }

  get alias(): string | null {
    return this.#alias;
  }

  get owner(): AccountId | null {
    return this.#owner;
  }

  get passwordHash(): string | null {
    return this.#passwordHash;
  }

  get credential(): number {
    return this.#credential;
  }

  get listenerPort(): number | null {
    return this.#listenerPort;
  }

  includes(account: AccountId): boolean {
    return this.memberRows.has(account);
  }

  get visibility(): Visibility {
    return this.#visibility;
  }

  isVisibleTo(account: AccountId | null): boolean {
    return this.#visibility === 'public' || (account !== null && this.includes(account));
  }

  setVisibility(visibility: Visibility): void {
    this.#visibility = visibility;
  }

  setListenerPort(port: number | null): void {
    this.#listenerPort = port;
  }

  setName(name: string): void {
    this.#name = name;
    this.#folded = foldName(name);
    if (this.#alias !== null && foldName(this.#alias) === this.folded) this.#alias = null;
  }

  setOwner(owner: AccountId): void {
    assert(this.includes(owner), 'an owner is a member');
    this.#owner = owner;
  }

  setPassword(passwordHash: string | null): void {
    this.#passwordHash = passwordHash;
    this.#credential += 1;
  }

  encode(): Uint8Array {
    return encodeGroup(this);
  }
}

/** Everyone takes part. Only accounts that have read in it have a row, for their cursor. */
export class Lobby extends LargeConversation implements LobbyView, ConversationData, Row {
  readonly kind = 'lobby';
  readonly key = rowPrefix.conversation + lobbyId;
  readonly memberships = [];

  includes(): boolean {
    return true;
  }

  override delivered(): number {
    return this.lastSequence;
  }

  override isDelivered(): boolean {
    return true;
  }

  encode(): Uint8Array {
    return encodeConversation(this);
  }
}

export type Conversation = DirectConversation | Group | Lobby;

/** The id of the group that the log entry with this index creates. */
export function groupId(index: number): ConversationId {
  return `g:${index}`;
}

export function isGroupId(id: ConversationId): boolean {
  return id.startsWith('g:');
}

export function creationIndexOf(group: ConversationId): number {
  return Number(group.slice('g:'.length));
}

/** The same for both sides: the smaller id comes first. */
export function directConversationId(a: AccountId, b: AccountId): ConversationId {
  return a <= b ? `d:${a}:${b}` : `d:${b}:${a}`;
}

/** Both accounts of a direct conversation, from its id; the same one twice in a conversation with oneself. */
export function endsOf(id: ConversationId): readonly [AccountId, AccountId] {
  const colon = id.lastIndexOf(':');
  return [Number(id.slice('d:'.length, colon)), Number(id.slice(colon + 1))];
}

/** The row of a direct conversation or the lobby. Null if it cannot be read. */
export function storedConversation(id: ConversationId, value: Uint8Array): ConversationData | null {
  const data = decodeConversation(id, value);
  if (data === null || id === lobbyId) return data;
  const ends = endsOf(id);
  const [first, second] = data.memberships;
  const isValid =
    data.memberships.length <= 2 &&
    (second === undefined || second.account !== first?.account) &&
    data.memberships.every(({ account }) => ends.includes(account));
  return isValid ? data : null;
}
