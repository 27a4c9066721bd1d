/** All conversations, by id and by member. */
import { assert } from '../../base/assert.ts';
import { PackedMap } from '../../base/packed-map.ts';
import type { ChangeSet, Row } from '../rows/changes.ts';
import type { ConversationData, GroupData } from '../rows/row-codec.ts';
import type { EntryMetadata } from '../vocabulary/entry-metadata.ts';
import type { FrozenState } from '../vocabulary/frozen-state.ts';
import type { AccountId, ConversationId, MembershipData, Message } from '../vocabulary/types.ts';
import type { ConversationView, DirectView } from '../vocabulary/view.ts';
import {
  type Conversation,
  DirectConversation,
  directConversationId,
  Group,
  Lobby,
  lobbyId,
} from './conversation.ts';
import { type DirectBounds, DirectConversations, type Fronts } from './direct-conversations.ts';
import { frozenGroups, frozenLobby } from './frozen-conversations.ts';
import { Groups } from './groups.ts';
import type { DeletedAccounts } from './live-direct.ts';
import type { Members } from './members.ts';
import { OwnConversations } from './own-conversations.ts';

/** The lobby, and the stored direct conversations by member. Collected while their rows are checked, so that a start decodes them once. */
export class ConversationKeys {
  readonly own = new OwnConversations();
  lobby = emptyLobby();

  add(data: ConversationData): void {
    if (data.id === lobbyId) this.lobby = new Lobby(data);
    else this.own.addDirect(data.id, data.memberships);
  }
}

/** Commands get conversations that they may change until their entry ends. Readers get views. */
export class Conversations {
  readonly #changes: ChangeSet;
  readonly #fronts: Fronts;
  readonly #groups = new Groups();
  readonly #direct: DirectConversations;
  /** Without the lobby. */
  #own = new OwnConversations();
  #lobby = emptyLobby();
  /** A sender's messages come in runs, so this saves building and hashing the same id. */
  #lastDirect: {
    readonly a: AccountId;
    readonly b: AccountId;
    readonly version: number;
    readonly conversation: DirectConversation;
  } | null = null;

  constructor(changes: ChangeSet, fronts: Fronts, deleted: DeletedAccounts, bounds: DirectBounds) {
    this.#changes = changes;
    this.#fronts = fronts;
    this.#direct = new DirectConversations(fronts, deleted, bounds);
  }

  /** Read-only: groups change through this class, which records the changes. */
  get groups(): Pick<Groups, 'byName' | 'visibleTo' | 'byPort' | 'size' | 'inOrder' | 'membersInOrder'> {
    return this.#groups;
  }

  get lobby(): Lobby {
    return this.#lobby;
  }

  byId(id: ConversationId): Conversation | undefined {
    if (id === lobbyId) return this.#lobby;
    return this.#groups.byId(id) ?? this.#direct.open(id);
  }

  view(id: ConversationId): ConversationView | undefined {
    if (id === lobbyId) return this.#lobby;
    return this.#groups.byId(id) ?? (this.#direct.has(id) ? this.#direct.view(id) : undefined);
  }

  /** Unordered. */
  *ids(): Iterable<ConversationId> {
    yield lobbyId;
    yield* this.#direct.ids();
    for (const { id } of this.#groups.all()) yield id;
  }

  /** See `ChatView.conversationsOf`. */
  of(account: AccountId): Iterable<ConversationView> {
    const shared = [...this.groupsOf(account), ...(this.lobby.lastSequence === 0 ? [] : [this.lobby])];
    const partners = this.partnersOf(account);
    const viewOf = (other: AccountId): DirectView => this.#direct.view(directConversationId(account, other));
    return { [Symbol.iterator]: () => Iterator.concat(shared, partners.values().map(viewOf)) };
  }

  groupsOf(account: AccountId): readonly Group[] {
    return this.#own.groupsOf(account).map((index) => {
      const group = this.#groups.byCreationIndex(index);
      assert(group !== undefined, 'a deleted group has no members');
      return group;
    });
  }

  partnersOf(account: AccountId): readonly AccountId[] {
    return this.#own.partnersOf(account);
  }

  /** See `ChatView.groupsVisibleTo`. */
  groupsVisibleTo(account: AccountId | null, after: string, count: number): readonly Group[] {
    return this.#groups.listed(account === null ? [] : this.groupsOf(account), after, count);
  }

  /** `fronts`: a copy that later changes do not affect. */
  frozen(fronts: Fronts): Pick<FrozenState, 'groups' | 'lobby' | 'directs'> {
    return {
      groups: frozenGroups(this.#groups.inOrder()),
      lobby: frozenLobby(this.#lobby),
      directs: this.#direct.frozen(fronts),
    };
  }

  /** Call it between entries. */
  closeOldest(): void {
    this.#direct.closeOldest();
  }

  knownDirect(a: AccountId, b: AccountId): DirectConversation | undefined {
    const last = this.#lastDirect;
    if (last?.a === a && last.b === b && last.version === this.#direct.version) return last.conversation;
    const conversation = this.#direct.open(directConversationId(a, b));
    if (conversation !== undefined) this.#lastDirect = { a, b, version: this.#direct.version, conversation };
    return conversation;
  }

  /** Creates the conversation if there is none. */
  direct(a: AccountId, b: AccountId): DirectConversation {
    const known = this.knownDirect(a, b);
    if (known !== undefined) return known;
    const members = a === b ? [a] : [Math.min(a, b), Math.max(a, b)];
    return this.#openDirect(
      a,
      b,
      members.map((account) => newMembership(account, 0, 0)),
    );
  }

  /** Imports a direct conversation with the memberships of accounts that still exist. */
  openDirect(a: AccountId, b: AccountId, memberships: readonly MembershipData[]): DirectConversation {
    const inOrder = [...memberships].sort((one, other) => one.account - other.account);
    const opened = this.#openDirect(a, b, inOrder);
    this.#changes.put(opened);
    return opened;
  }

  /** Adds the membership of a restored account. */
  returnTo(conversation: DirectConversation, membership: MembershipData): void {
    conversation.enter(membership);
    this.#own.addDirect(conversation.id, [membership]);
    this.#changes.put(conversation);
  }

  addGroup(data: GroupData): Group {
    const group = new Group(data);
    this.#groups.add(group);
    this.#changes.put(group);
    return group;
  }

  /** Applies `change` and records the group's row. */
  changeGroup(group: Group, change: (group: Group) => void): void {
    this.#groups.change(group, change);
    this.#changes.put(group);
  }

  /** Accounts that join in one entry must do so in the order of their ids, which `restore` reproduces. */
  join(group: Group, account: AccountId, entry: EntryMetadata): void {
    this.enter(group, newMembership(account, group.lastSequence, entry.index));
  }

  /** Adds a member to a group or the lobby. */
  enter(conversation: Group | Lobby, membership: MembershipData): void {
    conversation.enter(this.#changes, membership);
    if (conversation.kind === 'lobby') return;
    this.#groups.forgetOrder(conversation);
    this.#own.addGroup(conversation.id, membership.account);
  }

  leave(group: Group, account: AccountId): void {
    if (!group.leave(this.#changes, account)) return;
    this.#groups.forgetOrder(group);
    this.#own.removeGroup(group.id, account);
  }

  /** Deletes the group with its members and messages. */
  removeGroup(group: Group): void {
    for (const account of group.members()) this.leave(group, account);
    this.#groups.remove(group);
    this.#changes.delete(group);
    this.#changes.dropStream(group.id);
  }

  /** Appends the next message and, if `marksRead`, moves the sender's read cursor to it. */
  append(
    conversation: Conversation,
    message: Pick<Message, 'sequence' | 'index' | 'from'>,
    record: Uint8Array,
    marksRead = true,
  ): void {
    conversation.append(message.sequence, message.index);
    this.#changes.append(conversation.id, message.sequence, record);
    this.#changes.put(conversation);
    const { from, sequence } = message;
    if (marksRead)
      conversation.moveCursors(this.#changes, from, (sender) => sender.markRead(sequence, sequence));
  }

  /** For an imported conversation whose first messages were deleted. */
  beginAt(conversation: Conversation, first: number): void {
    conversation.beginAt(first);
    this.#changes.put(conversation);
    this.trim(conversation.id, first);
  }

  /** Deletes the stream's records below that sequence. */
  trim(stream: string, below: number): void {
    this.#changes.trimStream(stream, below);
  }

  /** Moves cursors forward. Returns which ones moved, or null. */
  advance(
    id: ConversationId,
    account: AccountId,
    to: { readonly delivered: number; readonly read: number },
  ): { readonly delivered: boolean; readonly read: boolean } | null {
    const conversation = this.byId(id);
    if (conversation === undefined) return null;
    if (conversation.kind === 'lobby') this.#enterLobby(account, to.read);
    const moved = { delivered: false, read: false };
    const hasMoved = conversation.moveCursors(this.#changes, account, (membership) => {
      moved.delivered = membership.deliver(to.delivered, conversation.lastSequence);
      moved.read = membership.markRead(to.read, conversation.lastSequence);
      return moved.delivered || moved.read;
    });
    return hasMoved ? moved : null;
  }

  /** False if the message was already acknowledged or does not exist. */
  acknowledge(id: ConversationId, account: AccountId, sequence: number): boolean {
    const conversation = this.byId(id);
    if (conversation === undefined || conversation.kind === 'lobby') return false;
    return conversation.moveCursors(this.#changes, account, (membership) =>
      membership.acknowledge(sequence, conversation.lastSequence),
    );
  }

  /** Removes an account from `count` of its direct conversations, and deletes those without members. Returns the other ends. */
  leaveDirects(account: AccountId, count: number): readonly AccountId[] {
    const partners = this.#own.takePartners(account, count);
    for (const other of partners) {
      const conversation = this.knownDirect(account, other);
      if (conversation === undefined) continue;
      conversation.leave(account);
      if (conversation.members.length > 0) {
        this.#changes.put(conversation);
      } else {
        this.#direct.delete(conversation.id);
        this.#changes.delete(conversation);
        this.#changes.dropStream(conversation.id);
      }
    }
    return partners;
  }

  hasDirects(account: AccountId): boolean {
    return this.#own.hasPartners(account);
  }

  leaveLobby(account: AccountId): void {
    this.#lobby.leave(this.#changes, account);
  }

  /** `rows`: those of the direct conversations and the lobby. */
  restore(
    rows: PackedMap,
    keys: ConversationKeys,
    groups: readonly GroupData[],
    members: ReadonlyMap<ConversationId, Members>,
  ): void {
    rows.delete(lobbyId);
    this.#direct.restore(rows);
    this.#own = keys.own;
    this.#lobby = keys.lobby;
    this.#groups.restore(groups.map((data) => new Group(data)));
    for (const large of [this.#lobby, ...this.#groups.all()]) {
      large.cutFront(this.#fronts.get(large.id)?.firstSequence ?? 1);
      large.memberRows = members.get(large.id) ?? large.memberRows;
    }
    this.#own.restoreGroups([...this.#groups.all()]);
  }

  *rows(): Iterable<Row> {
    for (const id of this.#direct.ids()) {
      const conversation = this.#direct.peek(id);
      if (conversation !== undefined) yield conversation;
    }
    if (this.#lobby.lastSequence > 0) yield this.#lobby;
    yield* this.#lobby.rowsOfMembers();
    for (const group of this.#groups.all()) {
      yield group;
      yield* group.rowsOfMembers();
    }
  }

  clear(): void {
    this.#direct.restore(new PackedMap());
    this.#own = new OwnConversations();
    this.#groups.clear();
    this.#lobby = emptyLobby();
  }

  #openDirect(a: AccountId, b: AccountId, memberships: readonly MembershipData[]): DirectConversation {
    const id = directConversationId(a, b);
    const opened = new DirectConversation({ id, memberships, lastSequence: 0, lastIndex: 0 });
    this.#direct.add(opened);
    this.#own.addDirect(id, memberships);
    return opened;
  }

  /** Everyone is in the lobby, but has a membership only after reading in it. */
  #enterLobby(account: AccountId, read: number): void {
    if (read >= 1 && read <= this.#lobby.lastSequence && !this.#lobby.memberRows.has(account))
      this.enter(this.#lobby, newMembership(account, 0, 0));
  }
}

function emptyLobby(): Lobby {
  return new Lobby({ id: lobbyId, lastSequence: 0, lastIndex: 0 });
}

function newMembership(account: AccountId, sequence: number, joinedIndex: number): MembershipData {
  const [joinedBehind, delivered, read] = [sequence, sequence, sequence];
  return { account, joinedIndex, joinedBehind, delivered, read, outOfOrderAcks: [] };
}
