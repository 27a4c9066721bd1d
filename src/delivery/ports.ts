/** What delivery needs from its neighbours. The engine's bus and the store implement these structurally. */
import type { ErrorCode } from '../base/errors.ts';
import type { AmendmentChange } from '../chat/vocabulary/amendment-types.ts';
import type { ConversationId, CursorAdvance, Message } from '../chat/vocabulary/types.ts';
import type { ChatView } from '../chat/vocabulary/view.ts';
import type { AmendedEntry, MessageEntry } from '../protocol/requests.ts';

export type MessageState = Pick<
  MessageEntry,
  'editedMs' | 'deleted' | 'reactions' | 'revision' | 'pinned' | 'thread' | 'replies'
>;

/** Encoded forms by dialect, and their sizes. The first sink that needs one stores it for the others. */
export interface Forms {
  [dialect: string]: string | undefined;
  [size: symbol]: number | undefined;
}

/** A message for delivery, shared by all its readers. */
export interface Push {
  readonly kind: 'message';
  /** With its current body. */
  readonly message: Message;
  /** Display names: a group's with its `#`, a deleted account's as `deleted account`. */
  readonly fromName: string;
  readonly toName: string;
  /** Its amendments, pin and thread; empty for most. */
  readonly state: MessageState;
  readonly forms: Forms;
}

/** An amendment for delivery. */
export interface AmendmentPush {
  readonly kind: 'amendment';
  readonly entry: AmendedEntry;
  /** The difference; `entry` has the result. */
  readonly change: AmendmentChange;
  /** The reason given for a deletion, in live pushes only. */
  readonly comment?: string;
  /** A live reaction that a later one has followed: `entry` has the result of both. */
  readonly isSuperseded?: true;
  readonly forms: Forms;
}

/** A connection, as an outbox sees it. Methods must not throw. */
export interface Sink {
  /** The transport holds more unsent data than allowed. */
  readonly lags: boolean;
  /** Pushes wait for the node to write them, so the client cannot have read them. */
  readonly awaitsFlush?: boolean;
  /** Replaces the outbox's `stallMs`. */
  readonly stallMs?: number;
  /**
   * Delivers a message. Returns its size in bytes, to be reported to `Outbox.taken` once sent; 0 when this client does not get the message.
   */
  push(push: Push): number;
  /** The same for an amendment. Absent: this client gets none. */
  amended?(push: AmendmentPush): number;
  /** For clients that show single reactions instead of their sum. */
  readonly wantsEveryReaction?: boolean;
  /** The client loads history itself, so a long backlog may be left out when it connects. */
  readonly maySkip?: boolean;
  /** Called before the first push, for each conversation of which only the newest message follows. */
  skipped?(conversation: ConversationId): void;
  /** Everything up to this log index has been pushed. */
  caughtUp(index: number): void;
  /** The outbox is closed. The sink closes its connection and logs the cause, if there is one. */
  cut(code: ErrorCode, cause?: unknown): void;
}

export type DeliveryView = Pick<
  ChatView,
  | 'accountById'
  | 'amended'
  | 'amendmentsOf'
  | 'clusterMs'
  | 'conversation'
  | 'conversationsOf'
  | 'groupsOf'
  | 'retentionOf'
  | 'session'
  | 'token'
  | 'details'
  | 'threads'
  | 'profiles'
>;

/** Proposes a batch. Resolves true once it is applied, false if it was rejected or its outcome is unknown. Never rejects. */
export type ProposeCursors = (cursors: readonly CursorAdvance[]) => Promise<boolean>;
