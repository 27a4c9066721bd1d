/**
 * The chat as a deterministic state machine: the same entries in the same order give the same state, answers and events on every node.
 * Implements the replication layer's state machine port structurally.
 */

import type { Changes, StoredRows } from '../base/changes.ts';
import { fingerprintRow } from './codecs/fingerprint.ts';
import { removeAccount } from './commands/accounts/delete-account.ts';
import { EntryContext, type Tables } from './commands/context.ts';
import { purgeSomeOfGroup } from './commands/groups/purge-group.ts';
import { endToken } from './commands/tokens/revoke-token.ts';
import { directConversationId, isGroupId } from './conversations/conversation.ts';
import { execute } from './execute.ts';
import { RowLoader } from './row-loader.ts';
import type { PasswordReset, Tombstone } from './rows/account-rows.ts';
import { ChangeSet } from './rows/changes.ts';
import { answerWithoutLogin } from './sessions/exactly-once.ts';
import { createTables, freezeTables, restoreTables, type TableBounds } from './tables.ts';
import type { ActionRecord } from './vocabulary/administration-types.ts';
import type { AmendedMessage, AmendmentHead } from './vocabulary/amendment-types.ts';
import type { EntryMetadata } from './vocabulary/entry-metadata.ts';
import type { FrozenState } from './vocabulary/frozen-state.ts';
import type { HookId, HookView } from './vocabulary/hook-types.ts';
import type { RetentionData } from './vocabulary/retention-types.ts';
import type { TokenId, TokenView } from './vocabulary/token-types.ts';
import type {
  Account,
  AccountId,
  AttemptKey,
  ChatEvent,
  ConversationId,
  DeliveryReceipt,
  ListedAccount,
  NamedAccount,
  Numbering,
  Result,
  SessionId,
} from './vocabulary/types.ts';
import type {
  AttemptView,
  ChatView,
  ConversationView,
  GroupView,
  LastLogin,
  SessionView,
} from './vocabulary/view.ts';

/** A committed log entry: its index, the leader's timestamp and an encoded `Proposal`. */
export interface ChatEntry {
  readonly index: number;
  readonly time: { readonly wallMs: number; readonly clusterMs: number };
  /** Format of the cluster at this entry. Default: the newest. */
  readonly format?: number;
  readonly command: Uint8Array;
}

export interface ChatApplied {
  readonly result: Result;
  readonly events: readonly ChatEvent[];
}

export class ChatMachine implements ChatView {
  readonly files: ChatView['files'];
  readonly imports: ChatView['imports'];
  readonly details: ChatView['details'];
  readonly threads: ChatView['threads'];
  readonly profiles: ChatView['profiles'];
  readonly preferences: ChatView['preferences'];
  readonly push: ChatView['push'];
  readonly purges: ChatView['purges'];
  readonly #changes = new ChangeSet((stream) => this.#dropConversation(stream));
  readonly #tables: Tables;
  #clusterMs = 0;
  #format = 0;

  /** Only tests set `bounds`: those that affect the state must be the same on all nodes of a cluster. */
  constructor(bounds: TableBounds = {}) {
    this.#tables = createTables(this.#changes, bounds);
    this.files = this.#tables.files;
    this.imports = this.#tables.imports;
    this.details = this.#tables.details;
    this.threads = this.#tables.threads;
    this.profiles = this.#tables.profiles;
    this.preferences = this.#tables.preferences;
    this.push = this.#tables.push;
    this.purges = this.#tables.purges;
  }

  /** Answers any bytes. An exception is a bug and must stop the node. */
  apply({ index, time, command, format }: ChatEntry): ChatApplied {
    const entry: EntryMetadata = {
      index,
      // Rows store whole milliseconds, and a restored node must compute the same.
      clusterMs: Math.floor(time.clusterMs),
      wallMs: Math.floor(time.wallMs),
      format: format ?? Number.POSITIVE_INFINITY,
    };
    const events: ChatEvent[] = [];
    this.#clusterMs = entry.clusterMs;
    this.#format = entry.format;
    this.#tables.conversations.closeOldest();
    this.#tables.sessions.packSome(entry.clusterMs);
    for (const guest of this.#tables.leases.expired(entry.clusterMs)) {
      removeAccount(new EntryContext(entry, this.#tables, null, { account: guest, session: null }, events));
    }
    for (const { id, account } of this.#tables.tokens.expired(entry.clusterMs)) {
      endToken(new EntryContext(entry, this.#tables, null, null, events), account, id);
    }
    for (const session of this.#tables.sessions.expire(entry)) {
      events.push({ kind: 'session-ended', session: session.id });
    }
    this.#tables.files.expire(entry.clusterMs);
    this.#tables.keyedAnswers.expire(entry.clusterMs);
    return { result: execute(this.#tables, entry, command, events), events };
  }

  takeChanges(): Changes {
    return this.#changes.take();
  }

  /** Rejects with `CodedError` DATA_DAMAGED naming a row that cannot be read, and leaves the state empty. */
  async load(stored: StoredRows, clusterMs = 0): Promise<void> {
    this.#clear();
    this.#clusterMs = clusterMs;
    const loader = new RowLoader();
    for await (const page of stored) for (const [key, value] of page) loader.add(key, value);
    restoreTables(this.#tables, loader.finish());
  }

  get view(): ChatView {
    return this;
  }

  /** Checksum of the whole state, 16 hex digits: equal on nodes that applied the same entries. Linear in the state's size. */
  digest(): string {
    const rows = Object.values(this.#tables).flatMap((table) => [...table.rows()]);
    rows.sort((a, b) => (a.key < b.key ? -1 : 1));
    let digest = 0;
    for (const row of rows) digest = fingerprintRow(digest, row.key, row.encode());
    return digest.toString(16).padStart(16, '0');
  }

  accountByName(name: string): Account | undefined {
    return this.#tables.accounts.byName(name);
  }

  accountById(id: AccountId): Account | undefined {
    return this.#tables.accounts.byId(id);
  }

  isConfusable(name: string): boolean {
    return this.#tables.accounts.names.isConfusable(name);
  }

  accountByEmail(email: string): Account | undefined {
    return this.#tables.accounts.byEmail(email);
  }

  formerAccounts(): Iterable<Tombstone> {
    return this.#tables.tombstones.copy().values();
  }

  attempt(key: AttemptKey): AttemptView | undefined {
    return this.#tables.attempts.byKey(key);
  }

  hasInvitation(codeHash: string): boolean {
    return this.#tables.invitations.isValid(codeHash, this.#clusterMs);
  }

  tokenByHash(hash: string): TokenView | undefined {
    return this.#tables.tokens.byHash(hash, this.#clusterMs);
  }

  token(id: TokenId): TokenView | undefined {
    return this.#tables.tokens.byId(id, this.#clusterMs);
  }

  tokensOf(account: AccountId): readonly TokenView[] {
    return this.#tables.tokens.of(account).filter(({ id }) => this.token(id) !== undefined);
  }

  isAdministrator(account: AccountId): boolean {
    return this.#tables.administrators.has(account);
  }

  hasIdentity(account: AccountId): boolean {
    return this.#tables.identities.hasAny(account);
  }

  isDisabled(account: AccountId): boolean {
    return this.#tables.disabled.has(account);
  }

  lastSeenMs(account: AccountId): number | null {
    return this.#tables.lastSeen.get(String(account))?.seenMs ?? null;
  }

  resetByHash(codeHash: string): PasswordReset | undefined {
    return this.#tables.resets.withHash(codeHash).find(({ untilMs }) => untilMs > this.#clusterMs);
  }

  hasReset(account: AccountId): boolean {
    return (this.#tables.resets.of(account)?.untilMs ?? 0) > this.#clusterMs;
  }

  actions(): readonly ActionRecord[] {
    return [...this.#tables.actions.values()];
  }

  hook(id: HookId): HookView | undefined {
    return this.#tables.hooks.byId(id);
  }

  hooksIn(conversation: ConversationId): readonly HookView[] {
    return this.#tables.hooks.in(conversation);
  }

  hooks(): Iterable<HookView> {
    return this.#tables.hooks.all();
  }

  get clusterMs(): number {
    return this.#clusterMs;
  }

  get format(): number {
    return this.#format;
  }

  lastLogin(account: AccountId): LastLogin | undefined {
    return this.#tables.lastLogins.get(account);
  }

  accounts(): Iterable<Account> {
    return this.#tables.accounts.frozen();
  }

  accountNames(): readonly ListedAccount[] {
    return this.#tables.accounts.names.inOrder;
  }

  session(id: SessionId): SessionView | undefined {
    const { sessions } = this.#tables;
    const session = sessions.byId(id);
    const isOver = session === undefined || session.ended || sessions.isDue(session, this.#clusterMs);
    return isOver ? undefined : session;
  }

  answerWithoutLogin(numbering: Numbering, fingerprint: number): Result {
    return answerWithoutLogin(this.#tables.sessions, numbering, fingerprint, this.#clusterMs);
  }

  hasKeyedAnswer(account: AccountId, key: string): boolean {
    return this.#tables.keyedAnswers.answer(account, key, this.#clusterMs) !== undefined;
  }

  conversation(id: ConversationId): ConversationView | undefined {
    return this.#tables.conversations.view(id);
  }

  conversationIds(): Iterable<ConversationId> {
    return this.#tables.conversations.ids();
  }

  conversationsOf(account: AccountId): Iterable<ConversationView> {
    return this.#tables.conversations.of(account);
  }

  groupsOf(account: AccountId): readonly GroupView[] {
    return this.#tables.conversations.groupsOf(account);
  }

  partnersOf(account: AccountId): readonly AccountId[] {
    return this.#tables.conversations.partnersOf(account);
  }

  amendmentsOf(conversation: ConversationId): AmendmentHead | undefined {
    return this.#tables.amendments.headOf(conversation);
  }

  amended(conversation: ConversationId, sequence: number): AmendedMessage | undefined {
    return this.#tables.amendments.of(conversation, sequence);
  }

  retentionOf(conversation: ConversationId): RetentionData | undefined {
    return this.#tables.retention.get(conversation);
  }

  isRetentionDue(id: ConversationId, defaultMs: number | null, clusterMs: number): boolean {
    const { conversations, amendments, retention } = this.#tables;
    const conversation = defaultMs === null && !retention.has(id) ? undefined : conversations.view(id);
    if (conversation === undefined) return false;
    const revision = amendments.headOf(id)?.lastRevision ?? 0;
    return retention.isDue(id, { sequence: conversation.lastSequence, revision }, defaultMs, clusterMs);
  }

  frozen(): FrozenState {
    return freezeTables(this.#tables);
  }

  groupByName(name: string): GroupView | undefined {
    return this.#tables.conversations.groups.byName(name);
  }

  groupFor(account: AccountId | null, name: string): GroupView | undefined {
    return this.#tables.conversations.groups.visibleTo(account, name);
  }

  groups(): readonly GroupView[] {
    return this.#tables.conversations.groups.inOrder();
  }

  groupsVisibleTo(
    account: AccountId | null,
    after = '',
    count = Number.POSITIVE_INFINITY,
  ): readonly GroupView[] {
    return this.#tables.conversations.groupsVisibleTo(account, after, count);
  }

  groupsWithPort(): readonly GroupView[] {
    return [...this.#tables.conversations.groups.byPort().values()];
  }

  membersInOrder(group: ConversationId): readonly NamedAccount[] {
    const { accounts, conversations } = this.#tables;
    return conversations.groups.membersInOrder(group, (members) => accounts.namesAmong(members));
  }

  receiptsOf(account: AccountId): readonly DeliveryReceipt[] {
    return this.#tables.senders.dueOf(account);
  }

  directConversation(a: AccountId, b: AccountId): ConversationId {
    return directConversationId(a, b);
  }

  /** Called when the messages of a conversation are deleted. */
  #dropConversation(conversation: ConversationId): void {
    // Files of a direct conversation cannot wait: an import can create it again, under the same id.
    if (isGroupId(conversation)) purgeSomeOfGroup(this.#tables, conversation, this.#format);
    else this.#tables.files.releaseBelow(conversation, Number.POSITIVE_INFINITY);
    this.#tables.amendments.drop(conversation);
    this.#tables.retention.delete(conversation);
    this.#tables.details.delete(conversation);
    this.#tables.threads.drop(conversation);
  }

  #clear(): void {
    this.#changes.clear();
    for (const table of Object.values(this.#tables)) table.clear();
  }
}
