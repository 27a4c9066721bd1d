/** Read-only view of the applied state, for gateways and delivery. Valid until the next entry is applied. */
import type { ActionRecord } from './administration-types.ts';
import type { AmendedMessage, AmendmentHead } from './amendment-types.ts';
import type { FileId, FileReference, ManifestAddress, UploadLease } from './file-types.ts';
import type { FrozenState } from './frozen-state.ts';
import type { DetailsView, GroupAddress, Visibility } from './group-types.ts';
import type { HookId, HookView } from './hook-types.ts';
import type { ImportsView } from './import-types.ts';
import type { PreferencesView, ProfilesView } from './profile-types.ts';
import type { PushView } from './push-types.ts';
import type { RetentionData } from './retention-types.ts';
import type { ThreadsView } from './thread-types.ts';
import type { TokenId, TokenView } from './token-types.ts';
import type {
  Account,
  AccountId,
  AttemptKey,
  ConversationId,
  DeliveryReceipt,
  ListedAccount,
  MembershipData,
  NamedAccount,
  Numbering,
  RejectionCode,
  Result,
  SessionId,
} from './types.ts';

export interface ChatView {
  accountByName(name: string): Account | undefined;
  accountById(id: AccountId): Account | undefined;
  accountByEmail(email: string): Account | undefined;
  /** Deleted accounts whose UUID is known, unordered. Later changes do not affect it. */
  formerAccounts(): Iterable<{ readonly account: AccountId; readonly uuid: string }>;
  /** Whether the name looks like an existing one, with letters of another script. */
  isConfusable(name: string): boolean;
  /** Whether the invitation was valid at the newest applied entry. */
  hasInvitation(codeHash: string): boolean;
  /** Failed attempts since the last success. */
  attempt(key: AttemptKey): AttemptView | undefined;
  /** Undefined for a token that had expired at the newest applied entry. */
  tokenByHash(hash: string): TokenView | undefined;
  token(id: TokenId): TokenView | undefined;
  /** Valid tokens, oldest first. */
  tokensOf(account: AccountId): readonly TokenView[];
  isAdministrator(account: AccountId): boolean;
  /** Whether the account is linked to an identity provider. Linear in the number of links. */
  hasIdentity(account: AccountId): boolean;
  /** Whether an administrator has disabled it: nobody can log in with it. */
  isDisabled(account: AccountId): boolean;
  /** Wall time at which the account was last online, also while it is online again; null if unknown. */
  lastSeenMs(account: AccountId): number | null;
  /** A valid code for a new password. */
  resetByHash(codeHash: string): { readonly account: AccountId } | undefined;
  /** Whether the account has a valid code for a new password. */
  hasReset(account: AccountId): boolean;
  /** Administrative actions, oldest first. */
  actions(): readonly ActionRecord[];
  hook(id: HookId): HookView | undefined;
  /** Oldest first. */
  hooksIn(conversation: ConversationId): readonly HookView[];
  /** All webhooks of the cluster, unordered. */
  hooks(): Iterable<HookView>;
  /** Cluster time of the newest applied entry. */
  readonly clusterMs: number;
  /** Format of the cluster at the newest applied entry; 0: none since the start. */
  readonly format: number;
  /** Known only where each user may have a single session. */
  lastLogin(account: AccountId): LastLogin | undefined;
  /** Sorted by lower-cased name. */
  accountNames(): readonly ListedAccount[];
  /** In the same order. Can be read once, over several turns: later entries do not affect it. */
  accounts(): Iterable<Account>;
  session(id: SessionId): SessionView | undefined;
  /** For a request that needs an account, in a session that has none or has ended: its stored answer, or else a rejection. */
  answerWithoutLogin(numbering: Numbering, fingerprint: number): Result;
  /** Whether the answer to the account's request with that key is stored. A retry gets it. */
  hasKeyedAnswer(account: AccountId, key: string): boolean;
  conversation(id: ConversationId): ConversationView | undefined;
  /** Unordered. May be read over several turns; then it may also yield conversations that no longer exist. */
  conversationIds(): Iterable<ConversationId>;
  /**
   * Those that it has now, unordered; includes the lobby once it has messages. A bot can have a direct conversation with everybody, and each
   * is created and decoded when it is read: read them in slices.
   */
  conversationsOf(account: AccountId): Iterable<ConversationView>;
  /** Unordered. */
  groupsOf(account: AccountId): readonly GroupView[];
  /** The other ends of its direct conversations, unordered. Includes deleted accounts. */
  partnersOf(account: AccountId): readonly AccountId[];
  directConversation(a: AccountId, b: AccountId): ConversationId;
  /** Undefined if nothing was ever amended. */
  amendmentsOf(conversation: ConversationId): AmendmentHead | undefined;
  /** Undefined if the message was never amended. */
  amended(conversation: ConversationId, sequence: number): AmendedMessage | undefined;
  /** Undefined if nothing was set or recorded. */
  retentionOf(conversation: ConversationId): RetentionData | undefined;
  /** Whether `retain` would change something. */
  isRetentionDue(conversation: ConversationId, defaultMs: number | null, clusterMs: number): boolean;
  /** Takes time for each group, profile and receipt, and memory for them and for what changes later. */
  frozen(): FrozenState;
  groupByName(name: string): GroupView | undefined;
  /** The same, without groups that are hidden from the account. */
  groupFor(account: AccountId | null, name: string): GroupView | undefined;
  /** Sorted by lower-cased name, without the lobby. Later changes do not affect the list. */
  groups(): readonly GroupView[];
  /** The first `count` of them after a name that the account may see. Does not visit the others. */
  groupsVisibleTo(account: AccountId | null, after?: string, count?: number): readonly GroupView[];
  /** Groups with a port of their own on every node. */
  groupsWithPort(): readonly GroupView[];
  /** Sorted by lower-cased name. Cached until somebody joins or leaves. */
  membersInOrder(group: ConversationId): readonly NamedAccount[];
  /** Delivered and not yet confirmed by the sender, sorted by number. */
  receiptsOf(account: AccountId): readonly DeliveryReceipt[];
  readonly files: FilesView;
  readonly imports: ImportsView;
  readonly details: DetailsView;
  readonly threads: ThreadsView;
  readonly profiles: ProfilesView;
  readonly preferences: PreferencesView;
  readonly push: PushView;
  readonly purges: PurgesView;
}

export interface PurgesView {
  /** Any account or group whose deletion needs another entry. */
  next(): { readonly account: AccountId } | { readonly group: ConversationId } | undefined;
}

export interface LastLogin {
  /** Log index. */
  readonly index: number;
  readonly clusterMs: number;
}

export type ManifestList = Pick<readonly ManifestAddress[], 'length' | 'at'>;

export interface FilesView {
  /** The manifest of each message, oldest first. Later changes do not affect it. */
  referenced(): ManifestList;
  isReferenced(manifest: ManifestAddress): boolean;
  /** Manifests of unfinished uploads, each once. */
  leased(): Iterable<ManifestAddress>;
  /** False while the state is being replaced: do not delete files then. */
  readonly known: boolean;
  /** Whether a message or an upload needs the manifest. */
  has(manifest: ManifestAddress): boolean;
  /** Increases when a manifest gets its first message or upload, and when the state is replaced. Not replicated. */
  readonly additions: number;
  /** The manifests of later additions; null if they are too many, or the state was replaced. */
  addedSince(additions: number): readonly ManifestAddress[] | null;
  file(id: FileId): FileReference | undefined;
  lease(account: AccountId, manifest: ManifestAddress): UploadLease | undefined;
  leaseCount(account: AccountId): number;
  /** Bytes of the account's messages and uploads. */
  bytesOf(account: AccountId): number;
  readonly clusterBytes: number;
}

export interface AttemptView {
  /** Failures since the last block, within the window that began at `windowMs` (cluster time). */
  readonly windowFailures: number;
  readonly windowMs: number;
  readonly blocks: number;
  /** Cluster time at which the block ends. */
  readonly untilMs: number;
  /** Blocked until an administrator unlocks it. */
  readonly isLocked: boolean;
}

export interface SessionView {
  readonly id: SessionId;
  readonly secretHash: string;
  /** Null before login. */
  readonly account: AccountId | null;
  /** Log index and cluster time of its login; 0 before. */
  readonly boundIndex: number;
  readonly boundMs: number;
  /** The access token that opened it; null: a login. */
  readonly token: TokenId | null;
  /** The session that it was derived from, and ends with. */
  readonly parent: SessionId | null;
  /** Highest sequence used. */
  readonly highest: number;
  /** Whether the answer to that number is stored. A retry gets it. */
  answered(sequence: number): boolean;
  /** Null unless that answer is a rejection. */
  rejectionOf(sequence: number): RejectionCode | null;
}

export type ConversationView = DirectView | GroupView | LobbyView;

interface CommonView {
  readonly id: ConversationId;
  readonly lastSequence: number;
  readonly lastIndex: number;
  /** Sequence of the first message that retention has not deleted. */
  readonly firstSequence: number;
  includes(account: AccountId): boolean;
  /** All messages up to this sequence were delivered. In the lobby nothing is ever pending. */
  delivered(account: AccountId): number;
  /** Undefined if the account is not a member. */
  membership(account: AccountId): MembershipData | undefined;
  /** All messages up to this sequence were read. */
  read(account: AccountId): number;
  /** Last sequence before the account joined: delivery begins after it. */
  joinedBehind(account: AccountId): number;
  /** Also true for messages delivered out of order. */
  isDelivered(account: AccountId, sequence: number): boolean;
}

export interface DirectView extends CommonView {
  readonly kind: 'direct';
  /** Without deleted accounts. */
  readonly members: readonly AccountId[];
}

/** Everyone takes part in the lobby. Its messages are delivered only to those who are online. */
export interface LobbyView extends CommonView {
  readonly kind: 'lobby';
}

export interface GroupView extends CommonView {
  readonly kind: 'group';
  /** Without the `#`. */
  readonly name: string;
  /** Second name, from an import. */
  readonly alias: string | null;
  /** Null for an unnamed group, and for one that another server hosts. */
  readonly owner: AccountId | null;
  /** argon2id in PHC form; null: anyone may join. Only members can read a group with a password. */
  readonly passwordHash: string | null;
  /** Incremented by each password change. */
  readonly credential: number;
  readonly createdMs: number;
  readonly address: GroupAddress | null;
  readonly listenerPort: number | null;
  readonly memberCount: number;
  readonly visibility: Visibility;
  isVisibleTo(account: AccountId | null): boolean;
  /** In order of joining. */
  members(): readonly AccountId[];
}
