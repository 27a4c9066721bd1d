/** Types of actors, receipts and events. Plain data: the codecs encode it for the log and for other nodes. */

import type { AdministrationReceipt } from './administration-types.ts';
import type { AmendmentEvent, AmendmentReceipt } from './amendment-types.ts';
import type { StateChange } from './change-types.ts';
import type { FileReceipt } from './file-types.ts';
import type { GroupEvent, GroupReceipt } from './group-types.ts';
import type { HookId, HookReceipt } from './hook-types.ts';
import type { AccountId, AttemptKey, ConversationId, SessionId } from './ids.ts';
import type { ImportReceipt } from './import-types.ts';
import type { Message } from './message-types.ts';
import type { RetentionReceipt, TrimEvent } from './retention-types.ts';
import type { TokenEvent, TokenId, TokenReceipt } from './token-types.ts';

export type { AccountId, AttemptKey, ConversationId, SessionId } from './ids.ts';
export type { Message, MessageBody } from './message-types.ts';

/**
 * `member`: registered, with a password. `guest`: a name under a lease, deleted with its connection. `bearer`: an account of the registry
 * dialect, identified by a secret.
 */
export type AccountKind = 'member' | 'guest' | 'bearer';

export interface Account {
  readonly id: AccountId;
  readonly kind: AccountKind;
  /** As registered; unique ignoring case. */
  readonly name: string;
  /** A member's argon2id hash in PHC form; the SHA-256 (hex) of a bearer's secret; empty for a guest. */
  readonly passwordHash: string;
  /** Incremented by each password change. Rejects a login that was verified against an older hash. */
  readonly credential: number;
  readonly createdMs: number;
  /** Version 4 UUID for other systems, never reused. The gateway generates it, since `apply` has no randomness. */
  readonly uuid: string;
  /** Shown beside the name; need not be unique. */
  readonly displayName: string | null;
  /** Unique ignoring case; can replace the name at login. Shown only to its owner. */
  readonly email: string | null;
}

export type NamedAccount = Pick<Account, 'id' | 'name'>;
/** What lists of people need, without decoding every account. */
export type ListedAccount = Pick<Account, 'id' | 'name' | 'displayName'>;

/** The account that makes a request. The gateway has authenticated it; `apply` checks that its credential is still valid. */
export interface Actor {
  readonly account: AccountId;
  /** Raw line connections: the credential that the login verified. */
  readonly credential?: number;
  /** The access token used instead of a session. */
  readonly token?: TokenId;
  /** The incoming webhook that a message was posted to. */
  readonly hook?: HookId;
  /** Null for raw line connections, access tokens and webhooks. */
  readonly session: SessionId | null;
}

/** Position of a request in its session: a retry carries the same `sequence` and gets the first answer. Raw line connections have none. */
export interface Numbering {
  readonly session: SessionId;
  /** SHA-256 (hex) of the session's secret. Set by the first request, required by all others. */
  readonly secretHash: string;
  readonly sequence: number;
  /** Lowest sequence that the client still waits for: answers below it are deleted. */
  readonly lowest: number;
}

/** Failures that a node counted for one target. */
export interface AttemptNote {
  readonly key: AttemptKey;
  readonly failures: number;
  /** Resets the earlier count. */
  readonly cleared: boolean;
}

export interface CursorAdvance {
  readonly account: AccountId;
  readonly conversation: ConversationId;
  /** All messages up to this sequence were delivered; 0: unchanged. */
  readonly delivered: number;
  /** All messages up to this sequence were read; 0: unchanged. */
  readonly read: number;
}

/** One message was delivered, possibly out of order. */
export interface MessageAcknowledgement {
  readonly account: AccountId;
  readonly conversation: ConversationId;
  readonly sequence: number;
}

/** The sender knows that its message with this number was delivered. */
export interface ReceiptConfirmation {
  readonly account: AccountId;
  readonly number: number;
}

/** Tells the sender of a direct message that it was delivered. Kept until the sender confirms it. */
export interface DeliveryReceipt {
  readonly from: AccountId;
  readonly number: number;
  readonly to: AccountId;
  readonly conversation: ConversationId;
  readonly sequence: number;
}

export interface ReceiptData extends DeliveryReceipt {
  /** The message was delivered, and the sender has not confirmed the receipt. */
  readonly due: boolean;
}

/** An account's membership in a conversation, with its cursors. */
export interface MembershipData {
  readonly account: AccountId;
  /** Log index of the join; 0 in direct conversations. */
  readonly joinedIndex: number;
  /** Last sequence before the join. Delivery begins after it. */
  readonly joinedBehind: number;
  readonly delivered: number;
  readonly read: number;
  /** Delivered out of order, ascending; all above `delivered`. */
  readonly outOfOrderAcks: readonly number[];
}

export type AccountReceipt =
  | { readonly kind: 'password-changed' }
  | { readonly kind: 'profile-set' }
  | { readonly kind: 'guest-entered'; readonly account: AccountId; readonly name: string }
  | { readonly kind: 'bearer-registered'; readonly account: AccountId; readonly name: string }
  /** The answer to commands that have nothing to report. */
  | { readonly kind: 'noted' };

export type Receipt =
  | { readonly kind: 'registered'; readonly account: AccountId; readonly name: string }
  | { readonly kind: 'logged-in'; readonly account: AccountId; readonly name: string }
  | { readonly kind: 'logged-out' }
  | { readonly kind: 'account-deleted'; readonly account: AccountId; readonly name: string }
  | {
      readonly kind: 'sent';
      readonly conversation: ConversationId;
      readonly sequence: number;
      readonly index: number;
      readonly to: AccountId | null;
      readonly number: number;
      readonly sentMs: number;
    }
  | FileReceipt
  | { readonly kind: 'cursors-advanced' }
  | GroupReceipt
  | AmendmentReceipt
  | RetentionReceipt
  | ImportReceipt
  | TokenReceipt
  | AdministrationReceipt
  | { readonly kind: 'session-derived'; readonly session: SessionId }
  | HookReceipt
  | AccountReceipt;

export type RejectionCode =
  | 'BAD_REQUEST'
  | 'BAD_NAME'
  | 'TOO_LONG'
  | 'NAME_TAKEN'
  | 'BAD_CREDENTIALS'
  | 'AUTH_REQUIRED'
  | 'ALREADY_LOGGED_IN'
  | 'DENIED'
  | 'UNKNOWN_USER'
  | 'CONFLICT'
  | 'STALE_SEQUENCE'
  | 'SESSION_EXPIRED'
  | 'TOO_MANY_IN_FLIGHT'
  | 'TOO_LARGE'
  | 'QUOTA_EXCEEDED'
  | 'BAD_EMAIL'
  | 'EMAIL_TAKEN'
  | 'BAD_DISPLAY_NAME'
  | 'INVITATION_INVALID'
  | 'NAME_CONFUSABLE'
  | 'LIMIT_REACHED'
  | 'UNKNOWN_GROUP'
  | 'BAD_GROUP_NAME'
  | 'GROUP_TAKEN'
  | 'GROUP_PASSWORD_WRONG'
  | 'ALREADY_MEMBER'
  | 'NOT_A_MEMBER'
  | 'GROUP_FULL'
  | 'TOO_MANY_GROUPS'
  | 'TOO_MANY_PENDING'
  | 'UNKNOWN_MESSAGE'
  | 'UNKNOWN_UPLOAD'
  | 'UPLOAD_INCOMPLETE'
  | 'UNKNOWN_TOKEN'
  | 'TOKEN_INVALID'
  | 'TOO_MANY_REACTIONS'
  | 'UNKNOWN_HOOK'
  | 'LOGGED_IN_ELSEWHERE'
  | 'ACCOUNT_DISABLED'
  | 'CODE_INVALID'
  | 'BAD_PICTURE';

export type Result =
  { readonly ok: true; readonly receipt: Receipt } | { readonly ok: false; readonly code: RejectionCode };

export type ChatEvent =
  | {
      readonly kind: 'message';
      readonly message: Message;
      readonly fromName: string;
      readonly toName: string;
    }
  | { readonly kind: 'account-registered'; readonly account: AccountId; readonly name: string }
  | { readonly kind: 'account-deleted'; readonly account: AccountId; readonly name: string }
  /** The accounts at both of its ends are deleted. */
  | { readonly kind: 'direct-deleted'; readonly conversation: ConversationId }
  /** The password changed. Connections that logged in with an older one end, except session `by`. */
  | { readonly kind: 'credential-changed'; readonly account: AccountId; readonly by: SessionId | null }
  | { readonly kind: 'session-ended'; readonly session: SessionId }
  | { readonly kind: 'cursor-advanced'; readonly advance: CursorAdvance }
  /** A message was delivered whose sender requested a receipt. */
  | { readonly kind: 'receipt'; readonly receipt: DeliveryReceipt }
  | { readonly kind: 'changed'; readonly change: StateChange }
  | TokenEvent
  | GroupEvent
  | AmendmentEvent
  | TrimEvent;
