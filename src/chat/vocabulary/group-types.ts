/** Types of groups. */
import type { AccountId, ConversationId } from './ids.ts';

/** Address of a group that another server hosts. */
export interface GroupAddress {
  readonly host: string;
  readonly port: number;
}

/** Only members know of a group that is not public. An unnamed one has no owner, gets no further members, and has a generated name. */
export type Visibility = 'public' | 'private' | 'unnamed';

/** The rarely changing part of a conversation. Direct conversations and the lobby have only pins and time peaks. */
export interface ConversationDetails {
  readonly conversation: ConversationId;
  readonly topic: string;
  /** Who set the topic, and the wall time; 0: unknown. */
  readonly topicBy: AccountId;
  readonly topicMs: number;
  readonly description: string;
  /** All are members. */
  readonly moderators: readonly AccountId[];
  /** Oldest first. */
  readonly pins: readonly { readonly sequence: number; readonly by: AccountId; readonly pinnedMs: number }[];
  /** Invitation links: SHA-256 (hex) of the code, and the cluster time of the expiry. */
  readonly links: readonly { readonly codeHash: string; readonly untilMs: number }[];
  /** Ascending sequences of messages that had the latest time so far when an import appended an older one. */
  readonly timePeaks: readonly number[];
}

export interface DetailsView {
  of(conversation: ConversationId): ConversationDetails;
}

/** Who made a change, and the reason that they gave. Announced, not stored. */
export interface Attribution {
  readonly byName?: string;
  readonly comment?: string;
}

/** `group-changed`: new name, password, port or owner. `name` is the current one. */
export interface GroupReceipt {
  readonly kind:
    | 'group-created'
    | 'group-announced'
    | 'group-joined'
    | 'group-left'
    | 'group-visited'
    | 'group-changed'
    | 'member-removed'
    | 'group-deleted';
  readonly group: ConversationId;
  readonly name: string;
}

/** Changes of a group. Sent to members who are online; not part of the history. */
export type GroupEvent = { readonly group: ConversationId; readonly name: string } & Attribution &
  (
    | { readonly kind: 'group-created'; readonly by: AccountId | null }
    | { readonly kind: 'member-joined'; readonly account: AccountId; readonly accountName: string }
    | {
        readonly kind: 'member-left';
        readonly account: AccountId;
        readonly accountName: string;
        /** `deleted`: the account was deleted. */
        readonly reason: 'left' | 'removed' | 'deleted';
      }
    | {
        readonly kind: 'member-entered' | 'member-exited';
        readonly account: AccountId;
        readonly accountName: string;
      }
    | { readonly kind: 'group-renamed'; readonly oldName: string }
    | { readonly kind: 'owner-changed'; readonly owner: AccountId; readonly ownerName: string }
    /** `members`: those before the deletion. */
    | { readonly kind: 'group-deleted'; readonly members: ReadonlySet<AccountId> }
  );
