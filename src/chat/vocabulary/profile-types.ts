/** Types of what an account shows to others beside its names, and of what it keeps for itself. */
import type { AccountId, ConversationId } from './ids.ts';

/** Empty texts and 0 mean none. */
export interface ProfileData {
  readonly account: AccountId;
  readonly statusText: string;
  readonly statusEmoji: string;
  /** Wall time at which "do not disturb" ends. */
  readonly quietUntilMs: number;
  /** Log index at which the picture was set. */
  readonly picture: number;
}

export interface ProfilesView {
  of(account: AccountId): ProfileData;
  /** Log index up to which the device has received its messages. */
  deviceCursor(account: AccountId, device: string): number | undefined;
}

/** `default`: every message of direct and unnamed conversations; elsewhere mentions and followed threads. */
export type NotifyLevel = 'default' | 'all' | 'mentions' | 'none';

/** One account's settings for one conversation. */
export interface Preferences {
  readonly notify: NotifyLevel;
  readonly favourite: boolean;
  /** Heading under which clients list it; empty: none. */
  readonly section: string;
  /** Hidden until the conversation reaches this sequence. */
  readonly hiddenAt: number;
  /** Marked unread from this sequence on, since the read cursor never decreases; 0: not marked. */
  readonly unreadFrom: number;
}

export interface PreferencesView {
  /** Undefined if all have their default. */
  of(account: AccountId, conversation: ConversationId): Preferences | undefined;
}
