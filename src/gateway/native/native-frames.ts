/** Builds the native protocol's replies, events and close reasons. */
import { errorTable } from '../../base/errors.ts';
import type { StateChange } from '../../chat/vocabulary/change-types.ts';
import type { GroupEvent } from '../../chat/vocabulary/group-types.ts';
import type { CursorAdvance } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { Hints } from '../../delivery/outbox.ts';
import type { AmendmentPush, Push } from '../../delivery/ports.ts';
import type { PlainMessage } from '../../protocol/compact-frames.ts';
import type { Correlation, NativeEvent, NativeReply } from '../../protocol/native.ts';
import { deletedAccountName, type Reply } from '../../protocol/requests.ts';
import { changeNoticeOf, entryOf, noticeOf } from '../reads/entries.ts';
import type { EventKey } from './shared-events.ts';

export type ClosingCode = Extract<NativeEvent, { ev: 'closing' }>['code'];

export function causeOf(error: unknown): string | null {
  return error instanceof Error ? error.message : null;
}

/** Marks a reply that may be stale. */
export function staleMarkOf({ stale }: { readonly stale?: boolean }): { readonly stale?: true } {
  return stale === true ? { stale } : {};
}

/** Receipts avoid object spreads, since they are the most frequent reply. */
export function replyFor(correlation: Correlation, reply: Reply): NativeReply {
  switch (reply.kind) {
    case 'receipt': {
      const { value } = reply;
      if (reply.stale === true) return { ...correlation, ok: true, value, stale: true };
      return 'n' in correlation
        ? { n: correlation.n, ok: true, value }
        : { q: correlation.q, ok: true, value };
    }
    case 'rejection': {
      const { kind: _kind, ...reason } = reply;
      return { ...correlation, ok: false, ...reason };
    }
    case 'unknown':
      return { ...correlation, unknown: true, text: reply.text };
  }
}

/** How far another member of a direct conversation has received and read. */
function advancedEvents(
  view: Pick<ChatView, 'accountById'>,
  { account, conversation, delivered, read }: CursorAdvance,
): readonly NativeEvent[] {
  const by = view.accountById(account)?.name ?? deletedAccountName;
  const events: NativeEvent[] = [];
  if (delivered > 0) events.push({ ev: 'delivered', conversation, sequence: delivered, by });
  if (read > 0) events.push({ ev: 'read', conversation, sequence: read, by });
  return events;
}

interface EventOutput {
  write(event: NativeEvent): void;
  /** For an event that is the same for many connections. */
  writeShared(key: EventKey, build: () => NativeEvent): void;
}

/** Converts what delivery reports beside messages to events. */
export class EventHints implements Hints {
  readonly #view: Pick<ChatView, 'accountById' | 'profiles'>;
  readonly #output: EventOutput;

  constructor(view: Pick<ChatView, 'accountById' | 'profiles'>, output: EventOutput) {
    this.#view = view;
    this.#output = output;
  }

  advanced(advance: CursorAdvance): void {
    for (const event of advancedEvents(this.#view, advance)) this.#output.write(event);
  }

  group(event: GroupEvent): void {
    this.#output.writeShared(event, () => ({ ev: 'group', ...noticeOf(event) }));
  }

  changed(change: StateChange): void {
    const build = (): NativeEvent => ({ ev: 'changed', ...changeNoticeOf(this.#view, change) });
    if (change.what === 'person' || 'by' in change) this.#output.writeShared(change, build);
    else this.#output.write(build());
  }

  missed(): void {
    this.#output.write({ ev: 'missed' });
  }
}

export function encodeMessage({ message, fromName, toName, state }: Push): string {
  const entry = entryOf(message, fromName, toName, state);
  // Concatenation avoids copying the entry of the most frequent frame.
  return `{"ev":"message",${JSON.stringify(entry).slice(1)}`;
}

/** Null unless the message is a text and nothing else. */
export function plainMessageOf({ message, fromName: from, toName: to, state }: Push): PlainMessage | null {
  const { conversation, sequence, index, number, replyTo, body, sentMs } = message;
  if (body.kind !== 'text' || (body.via ?? body.manner ?? replyTo) !== null) return null;
  if (Object.keys(state).length > 0) return null;
  return { ev: 'message', conversation, sequence, index, from, to, number, text: body.text, sentMs };
}

export function encodeAmendment({ entry }: AmendmentPush): string {
  return JSON.stringify({ ev: 'amended', ...entry } satisfies NativeEvent);
}

export function textOf(code: ClosingCode): string {
  if (code === 'GOING_AWAY') return 'The node is stopping.';
  return code === 'SESSION_ENDED' ? 'The session has ended.' : errorTable[code].text;
}

/** RFC 6455, section 7.4.1: 1000 normal, 1001 going away, 1008 policy violation, 1013 try again later. */
export function closeCodeOf(code: ClosingCode): number {
  if (code === 'GOING_AWAY') return 1001;
  if (code === 'SESSION_ENDED') return 1000;
  return errorTable[code].retry ? 1013 : 1008;
}
