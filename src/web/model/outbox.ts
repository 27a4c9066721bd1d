/**
 * Messages that the cluster has not confirmed. They survive a lost connection and a reload: a message that was sent keeps its request
 * number and is repeated under it, so it is stored once.
 */

import type { ErrorCode } from '../../base/errors.ts';
import type { Conversations, Renames } from './conversations.ts';

export type OutboxBody =
  | {
      readonly kind: 'text';
      readonly text: string;
      readonly replyTo: number | null;
      readonly manner?: 'action';
      /** Waits for the files before it. */
      readonly isCaption?: boolean;
    }
  | {
      readonly kind: 'file';
      readonly name: string;
      readonly bytes: number;
      /** Bytes stored on a majority of nodes. */
      readonly done: number;
    };

export type OutboxState =
  /** Not sent yet. */
  | { readonly kind: 'waiting' }
  /** Sent at least once, not answered. */
  | { readonly kind: 'sent' }
  /** Committed under this sequence. Removed once the message appears in the conversation. */
  | { readonly kind: 'committed'; readonly conversation: string; readonly sequence: number }
  | { readonly kind: 'refused'; readonly code: ErrorCode; readonly text: string }
  /** The session ended before the answer: the message may exist. */
  | { readonly kind: 'unknown' };

export interface Destination {
  readonly to: string;
  /** Sequence of the root, for a reply in a thread. */
  readonly thread?: number;
}

export interface OutboxEntry extends Destination {
  /** Unique on this device. */
  readonly key: string;
  readonly body: OutboxBody;
  readonly madeMs: number;
  /** Request number in the session, once sent. */
  readonly number: number | null;
  /** The address in the request with that number. A repetition must be equal, although `to` follows a renamed group. */
  readonly sentTo?: string;
  readonly state: OutboxState;
  /** Sequence of a received message that is probably this one, before its answer arrives. */
  readonly claimed: number | null;
}

export type Outbox = readonly OutboxEntry[];

/** Limit of unconfirmed messages. */
export const maxOutbox = 500;

export function updateEntry(outbox: Outbox, key: string, change: Partial<OutboxEntry>): Outbox {
  return outbox.map((entry) => (entry.key === key ? { ...entry, ...change } : entry));
}

export function removeEntry(outbox: Outbox, key: string): Outbox {
  return outbox.filter((entry) => entry.key !== key);
}

/** Only the user can resolve it: by sending it again, or discarding it. */
export function hasFailed({ state }: OutboxEntry): boolean {
  return state.kind === 'refused' || state.kind === 'unknown';
}

export function applyRenames(outbox: Outbox, renames: Renames): Outbox {
  return outbox.map((entry) => ({ ...entry, to: renames.get(entry.to) ?? entry.to }));
}

/** Requests of a lost session will not be answered. An incomplete upload has made no request yet, so it can be repeated. */
export function applySessionLoss(outbox: Outbox): Outbox {
  return outbox.map((entry) => {
    const { state, body } = entry;
    if (state.kind !== 'sent') return entry;
    const isUploading = body.kind === 'file' && body.done < body.bytes;
    return { ...entry, number: null, claimed: null, state: { kind: isUploading ? 'waiting' : 'unknown' } };
  });
}

/** Entries to send automatically: numbered ones first, in order. */
export function entriesToSend(outbox: Outbox): Outbox {
  const open = outbox.filter(({ state }) => state.kind === 'waiting' || state.kind === 'sent');
  const numbered = open.filter(({ number }) => number !== null);
  return [
    ...numbered.sort((a, b) => (a.number ?? 0) - (b.number ?? 0)),
    ...open.filter(({ number }) => number === null),
  ];
}

interface OwnMessage extends Destination {
  readonly conversation: string;
  readonly sequence: number;
  readonly text: string;
  readonly file?: { readonly bytes: number };
}

/**
 * An own message arrived in the conversation: removes its entry. If the answer has not arrived yet, claims the oldest entry with the same text
 * instead, which is then hidden.
 */
export function applyOwnMessage(outbox: Outbox, message: OwnMessage): Outbox {
  const held = outbox.find(({ state }) => isAt(state, message));
  if (held !== undefined) return removeEntry(outbox, held.key);
  if (outbox.some(({ to, claimed }) => to === message.to && claimed === message.sequence)) return outbox;
  const same = outbox.find(
    ({ to, thread, state, body, claimed }) =>
      to === message.to &&
      thread === message.thread &&
      claimed === null &&
      state.kind === 'sent' &&
      (body.kind === 'file' ? body.bytes === message.file?.bytes : body.text === message.text),
  );
  return same === undefined ? outbox : updateEntry(outbox, same.key, { claimed: message.sequence });
}

/** `isShown`: whether the message has already arrived in the conversation. */
export function applyReceipt(
  outbox: Outbox,
  key: string,
  position: { readonly conversation: string; readonly sequence: number },
  isShown: boolean,
): Outbox {
  if (isShown) return removeEntry(outbox, key);
  return updateEntry(outbox, key, { claimed: null, state: { kind: 'committed', ...position } });
}

/** Removes committed messages that their conversation already counts. They may have been delivered to an earlier page. */
export function withoutListed(outbox: Outbox, conversations: Conversations): Outbox {
  return outbox.filter(
    ({ state }) =>
      state.kind !== 'committed' ||
      state.sequence > (conversations.get(state.conversation)?.lastSequence ?? 0),
  );
}

function isAt(state: OutboxState, { conversation, sequence }: OwnMessage): boolean {
  return state.kind === 'committed' && state.conversation === conversation && state.sequence === sequence;
}

/** Only texts: the content of files is lost with the page. Committed entries need no repetition. */
export function encodeOutbox(session: string, outbox: Outbox): string {
  const entries = outbox.filter(({ body, state }) => body.kind === 'text' && state.kind !== 'committed');
  return JSON.stringify({ v: 1, session, entries });
}

/** Reads the entries of the previous page. In another session, sent ones have an unknown outcome. */
export function decodeOutbox(text: string | null, session: string): Outbox {
  if (text === null) return [];
  try {
    const kept = JSON.parse(text) as { v?: number; session?: string; entries?: OutboxEntry[] };
    if (kept.v !== 1 || !Array.isArray(kept.entries)) return [];
    const entries = kept.entries
      .slice(0, maxOutbox)
      .map((entry): OutboxEntry => ({ ...entry, claimed: null }));
    return kept.session === session ? entries : applySessionLoss(entries);
  } catch {
    return [];
  }
}
