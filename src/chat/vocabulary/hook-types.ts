/** Types of webhooks. Their secrets are derived from the cluster key and not in the log. */
import type { AccountId, ConversationId } from './ids.ts';
import type { Button } from './message-types.ts';

/** Log index of its creation. */
export type HookId = number;

/** Connects a conversation with another program. `account` created it, or owns the group since the creator left. */
export interface HookView {
  readonly id: HookId;
  /** `in`: posts become messages. `out`: messages are posted to `url`. */
  readonly direction: 'in' | 'out';
  readonly account: AccountId;
  readonly conversation: ConversationId;
  /** Unique in its conversation. Incoming messages name it as their source. */
  readonly name: string;
  /** Null for incoming webhooks. */
  readonly url: string | null;
  readonly createdMs: number;
  /** Outgoing webhooks: sequence of the last delivered message. */
  readonly cursor: number;
  /** Failed attempts to deliver the next message. */
  readonly failures: number;
  /** Error of the newest attempt; empty if it succeeded. */
  readonly fault: string;
  /** Delivers nothing until its owner resumes it. */
  readonly suspended: boolean;
  /** Makes an outgoing webhook a bot, whose answers become messages. */
  readonly bot?: BotSettings;
}

export interface BotSettings {
  /** Its slash command in lower case, without the slash. Null: it gets all messages of people. */
  readonly command: string | null;
  readonly description: string;
  /** Of the requests that it gets. */
  readonly form: 'conclave' | 'slack';
}

/** What a bot's message has beside its text. */
export interface BotExtras {
  readonly buttons: readonly Button[];
  /** Root of the thread that it belongs to. */
  readonly thread: number | null;
  /** Sends the text as a direct message to this member instead. */
  readonly onlyFor: AccountId | null;
}

export type HookProgress = Pick<HookView, 'cursor' | 'failures' | 'fault' | 'suspended'> & {
  readonly hook: HookId;
};

export type HookReceipt =
  | { readonly kind: 'hook-created'; readonly hook: HookId }
  | { readonly kind: 'hook-removed'; readonly hook: HookId }
  | { readonly kind: 'hook-resumed'; readonly hook: HookId };
