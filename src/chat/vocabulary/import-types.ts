/**
 * Records of an import, with this cluster's ids. Exports have names of their own (docs/export.md). Applying a record twice changes nothing,
 * so an interrupted import can be repeated as a whole.
 */

import type { Reaction } from './amendment-types.ts';
import type { ManifestAddress } from './file-types.ts';
import type { ConversationDetails, GroupAddress, Visibility } from './group-types.ts';
import type { AccountId, ConversationId } from './ids.ts';
import type { MessageBody } from './message-types.ts';
import type { Preferences, ProfileData } from './profile-types.ts';
import type { Thread } from './thread-types.ts';

export interface ImportedMembership {
  readonly account: AccountId;
  readonly joinedBehind: number;
  readonly delivered: number;
  readonly read: number;
  /** Messages delivered out of order, ascending; all above `delivered`. */
  readonly singles: readonly number[];
}

/** For systems that number a sender's messages and confirm their delivery. `due`: delivered, and the sender has not seen the receipt. */
export interface ImportedDelivery {
  readonly number: number;
  readonly state: 'pending' | 'due' | 'confirmed';
}

export type RecordOf<Kind extends ImportRecord['kind']> = Extract<ImportRecord, { kind: Kind }>;

interface MessagePosition {
  readonly conversation: ConversationId;
  readonly sequence: number;
}

interface MessageFields extends MessagePosition {
  readonly from: AccountId;
  readonly to: AccountId | null;
  readonly replyTo: number | null;
  /** A reply in the thread of `replyTo`. */
  readonly inThread?: true;
  /** The message before it is one of the conversation's `timePeaks`. */
  readonly stepsBack?: true;
  readonly body: MessageBody;
  readonly sentMs: number;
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
      /** Absent: public. */
      readonly visibility?: Visibility;
      /** Linked in the same entry that creates the group. */
      readonly origin?: string;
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
  | ({ readonly kind: 'message'; readonly number: number } & MessageFields)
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
    }
  /** `picture`: in base64, or empty. */
  | ({ readonly kind: 'profile'; readonly picture: string } & Omit<ProfileData, 'picture'>)
  /** After the group's members. */
  | ({ readonly kind: 'details' } & Omit<ConversationDetails, 'pins' | 'links' | 'timePeaks'>)
  | ({ readonly kind: 'pin'; readonly by: AccountId; readonly pinnedMs: number } & MessagePosition)
  /** After the replies. `sequence`: of the root. */
  | ({ readonly kind: 'thread' } & MessagePosition & Pick<Thread, 'followers'>)
  | ({
      readonly kind: 'preferences';
      readonly conversation: ConversationId;
      readonly account: AccountId;
    } & Preferences)
  | ({ readonly kind: 'origin' } & Origin)
  /**
   * A message of another system, for a conversation that may be in use. Applied only if `sequence` is the next one and, unless `after` is 0,
   * the post with the ticket `after` was applied last: so a batch stops at its first conflict, and no reply gets the wrong parent.
   */
  | ({
      readonly kind: 'post';
      readonly ticket: number;
      readonly after: number;
      readonly delivery?: ImportedDelivery;
    } & MessageFields)
  /** Edits and reactions of a posted message. `text`: null if the message has its current text. */
  | ({
      readonly kind: 'revision';
      readonly by: AccountId;
      readonly text: string | null;
      readonly editedMs: number;
      readonly reactions: readonly Reaction[];
    } & MessagePosition)
  /** Posted messages are not news to the members who had seen everything before them. */
  | {
      readonly kind: 'seen';
      readonly conversation: ConversationId;
      readonly first: number;
      readonly last: number;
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
  /** Sorted, with those of deleted accounts and groups. Can be read once; later changes do not affect it. */
  origins(): Iterable<Origin>;
}
