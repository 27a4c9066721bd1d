/** The state at one log index, for readers that take many turns. Later entries do not affect it. */
import type { AmendedMessage } from './amendment-types.ts';
import type { ConversationDetails } from './group-types.ts';
import type { Preferences, ProfileData } from './profile-types.ts';
import type { RetentionData } from './retention-types.ts';
import type { Thread } from './thread-types.ts';
import type { AccountId, ConversationId, MembershipData, ReceiptData } from './types.ts';

export interface FrozenConversation {
  readonly id: ConversationId;
  readonly firstSequence: number;
  readonly lastSequence: number;
  /** Those of a group are in order of joining. */
  readonly memberships: readonly MembershipData[];
}

/** Memberships are looked up, not listed, since every account can have one. */
export interface FrozenLobby extends Omit<FrozenConversation, 'memberships'> {
  membership(account: AccountId): MembershipData | undefined;
}

/** What belongs to accounts, besides their own rows. */
export interface FrozenAccountDetails {
  sentBy(account: AccountId): number;
  /** Also of messages that are not delivered yet. Sorted by number. */
  receiptsOf(account: AccountId): readonly ReceiptData[];
  /** Undefined if nothing was ever set. */
  profileOf(account: AccountId): ProfileData | undefined;
  isDisabled(account: AccountId): boolean;
}

/** Decodes a conversation each time it is asked for. */
export interface FrozenList {
  at(position: number): FrozenConversation;
}

/** Decodes a conversation each time it is asked for. */
export interface FrozenDirects {
  readonly size: number;
  /** Unordered. */
  all(): Iterable<FrozenConversation>;
  byId(id: ConversationId): FrozenConversation;
}

/** Decodes a thread each time it is asked for. */
export interface FrozenThreads {
  /** Unordered. */
  in(conversation: ConversationId): Iterable<Thread>;
  of(conversation: ConversationId, root: number): Thread | undefined;
}

export interface FrozenState extends FrozenAccountDetails {
  /** In the order of `ChatView.groups`. */
  readonly groups: FrozenList;
  readonly lobby: FrozenLobby;
  readonly directs: FrozenDirects;
  readonly threads: FrozenThreads;
  amended(conversation: ConversationId, sequence: number): AmendedMessage | undefined;
  retentionOf(conversation: ConversationId): RetentionData | undefined;
  detailsOf(conversation: ConversationId): ConversationDetails;
  preferencesIn(
    conversation: ConversationId,
  ): Iterable<{ readonly account: AccountId; readonly preferences: Preferences }>;
}
