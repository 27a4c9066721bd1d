/**
 * Records of an import, with this cluster's ids. Exports have names of their own (docs/export.md). Applying a record twice changes nothing,
 * so an interrupted import can be repeated as a whole.
 */

import type { Reaction } from './amendment-types.ts';
import type { ManifestAddress } from './file-types.ts';
import type { GroupAddress } from './group-types.ts';
import type { AccountId, ConversationId } from './ids.ts';
import type { MessageBody } from './message-types.ts';

export interface ImportedMembership {
  readonly account: AccountId;
  readonly joinedBehind: number;
  readonly delivered: number;
  readonly read: number;
  /** Messages delivered out of order, ascending; all above `delivered`. */
  readonly singles: readonly number[];
}

export type ImportRecord =
  | {
      readonly kind: 'account';
      readonly accountKind: 'member' | 'bearer';
      readonly uuid: string;
      readonly name: string;
      readonly displayName: string | null;
      readonly email: string | null;
      readonly passwordHash: string;
      readonly createdMs: number;
      /** Messages it has sent. */
      readonly sent: number;
    }
  /** Reserves an id for a deleted account that messages refer to. */
  | { readonly kind: 'deleted-account'; readonly uuid: string }
  | {
      readonly kind: 'group';
      readonly name: string;
      /** A second name, from the system that the group comes from. */
      readonly alias?: string;
      readonly owner: AccountId | null;
      readonly passwordHash: string | null;
      readonly createdMs: number;
      readonly address: GroupAddress | null;
    }
  /** `ends` may include deleted accounts, `places` does not. */
  | {
      readonly kind: 'direct';
      readonly ends: readonly [AccountId, AccountId];
      readonly places: readonly ImportedMembership[];
    }
  /** Reserves space for a file's content until its messages are imported. */
  | { readonly kind: 'file'; readonly manifest: ManifestAddress; readonly bytes: number }
  /** A member of a group or the lobby. Records come in the order of joining. */
  | { readonly kind: 'member'; readonly conversation: ConversationId; readonly place: ImportedMembership }
  /** The conversation's next message. */
  | {
      readonly kind: 'message';
      readonly conversation: ConversationId;
      readonly sequence: number;
      readonly from: AccountId;
      readonly to: AccountId | null;
      readonly number: number;
      readonly replyTo: number | null;
      readonly body: MessageBody;
      readonly sentMs: number;
    }
  /** Retention period (null: as configured; 0: forever), and the first sequence that is left. */
  | {
      readonly kind: 'kept';
      readonly conversation: ConversationId;
      readonly ageMs: number | null;
      readonly first: number;
    }
  /** State of an amended message. Its `message` record already has the current text. */
  | {
      readonly kind: 'amended';
      readonly conversation: ConversationId;
      readonly sequence: number;
      readonly deleted: boolean;
      /** 0: never edited. */
      readonly editedMs: number;
      readonly reactions: readonly Reaction[];
    }
  | {
      readonly kind: 'receipt';
      readonly from: AccountId;
      readonly number: number;
      readonly to: AccountId;
      readonly conversation: ConversationId;
      readonly sequence: number;
      readonly due: boolean;
    };

/** Ids that the record has in this cluster. */
export interface ImportReceipt {
  readonly kind: 'imported';
  readonly account: AccountId | null;
  readonly conversation: ConversationId | null;
}

/** What a person or conversation of another system has become here. */
export interface Origin {
  /** A UUID, derived from the system and its own id. */
  readonly origin: string;
  /** 0 for a conversation. */
  readonly account: AccountId;
  /** Empty for a person. */
  readonly conversation: ConversationId;
  /** Whom imports have added to the conversation, so that they add nobody again who has left. */
  readonly members: readonly AccountId[];
}

export interface ImportsView {
  /** Unordered. Includes those of deleted accounts and groups. */
  origins(): Iterable<Origin>;
}
