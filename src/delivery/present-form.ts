/**
 * Gives messages their current form. Amendments are in the view, edited texts in the conversation's second stream. A deleted message keeps
 * its sequence and has no content.
 */

import { decodeAmendment } from '../chat/codecs/amendment-codec.ts';
import { amendmentStream } from '../chat/conversations/amendments.ts';
import type {
  AmendedMessage,
  Amendment,
  AmendmentEvent,
  Reaction,
} from '../chat/vocabulary/amendment-types.ts';
import type { AccountId, ChatEvent, Message } from '../chat/vocabulary/types.ts';
import type { ChatView } from '../chat/vocabulary/view.ts';
import type { AmendedEntry, ReactionEntry } from '../protocol/requests.ts';
import { deletedAccountName, deletedMessageText } from '../protocol/requests.ts';
import type { StateStore } from '../store/state-store.ts';
import type { AmendmentPush, MessageState, Push } from './ports.ts';

type PresentView = Pick<ChatView, 'accountById' | 'amended' | 'conversation' | 'details' | 'threads'>;

export interface PresentPorts {
  readonly view: PresentView;
  readonly store: Pick<StateStore, 'readStream'>;
  /** Waits a little. Records may reach the store shortly after their effect is in the view. */
  readonly pause: () => Promise<void>;
}

export interface PresentMessage {
  readonly message: Message;
  readonly state: MessageState;
}

/** Attempts to read a record that must exist. */
export const readAttempts = 200;

/** Reads the store once for each edited message. */
export async function presentForms(
  ports: PresentPorts,
  messages: readonly Message[],
): Promise<readonly PresentMessage[]> {
  const present: PresentMessage[] = [];
  for (const message of messages) {
    const amended = ports.view.amended(message.conversation, message.sequence);
    const current =
      amended === undefined ? message : { ...message, body: await bodyOf(ports, message, amended) };
    // Keep the revision that belongs to the text: with a newer one, clients would ignore an edit that came during the read.
    present.push(deletedFormOf(ports.view, message) ?? formOf(ports.view, current, amended));
  }
  return present;
}

async function bodyOf(
  ports: PresentPorts,
  { conversation, sequence, body }: Message,
  { textRevision, isDeleted }: AmendedMessage,
): Promise<Message['body']> {
  if (isDeleted || textRevision === 0) return body;
  const stream = amendmentStream(conversation);
  for (let attempt = 0; attempt < readAttempts; attempt++) {
    const range = { from: textRevision, to: textRevision, limit: 1 };
    const [found] = await ports.store.readStream(stream, range);
    if (found !== undefined) {
      const { change } = decodeAmendment(conversation, textRevision, found.record);
      return change.kind === 'text' && body.kind === 'text' ? { ...body, text: change.text } : body;
    }
    // Deleted with its conversation or by retention.
    if (isGone(ports.view, conversation, sequence)) return body;
    await ports.pause();
  }
  throw new Error(`the store lacks amendment ${textRevision} of ${conversation}`);
}

function isGone(view: PresentView, conversation: string, sequence: number): boolean {
  return (view.conversation(conversation)?.firstSequence ?? Number.POSITIVE_INFINITY) > sequence;
}

/** Null unless the message is deleted by now. One that is gone counts as deleted: the view no longer tells whether it was. */
function deletedFormOf(view: PresentView, message: Message): PresentMessage | null {
  const { conversation, sequence } = message;
  const amended = view.amended(conversation, sequence);
  if (amended !== undefined) return amended.isDeleted ? formOf(view, message, amended) : null;
  return isGone(view, conversation, sequence)
    ? { message: { ...message, body: deletedBody }, state: { deleted: true } }
    : null;
}

/** `message` must have the text of `amended`. */
function formOf(view: PresentView, message: Message, amended: AmendedMessage | undefined): PresentMessage {
  const marks = marksOf(view, message);
  if (amended === undefined) return { message, state: marks };
  const shown = amended.isDeleted ? { ...message, body: deletedBody } : message;
  return { message: shown, state: { ...stateOf(view, amended), ...marks } };
}

function marksOf(view: PresentView, message: Message): MessageState {
  const { conversation, sequence } = message;
  const isPinned = view.details.of(conversation).pins.some((pin) => pin.sequence === sequence);
  const state = isPinned
    ? { ...threadStateOf(view, message), pinned: true as const }
    : threadStateOf(view, message);
  const thread = view.threads.of(conversation, sequence);
  if (thread === undefined) return state;
  const { replies, lastMs, authors } = thread;
  const users = authors.map((account) => nameOf(view, account));
  return { ...state, replies: { count: replies.length, last: replies.at(-1) ?? sequence, lastMs, users } };
}

export type MessageEvent = Extract<ChatEvent, { kind: 'message' }>;

export function messagePushOf(
  view: Pick<ChatView, 'threads'>,
  { message, fromName, toName }: MessageEvent,
): Push {
  return { kind: 'message', message, fromName, toName, state: threadStateOf(view, message), forms: {} };
}

/** All the state that a new message can have. */
function threadStateOf(
  view: Pick<ChatView, 'threads'>,
  { conversation, sequence, replyTo }: Message,
): MessageState {
  const thread = replyTo === null ? undefined : view.threads.rootOf(conversation, sequence);
  return thread === undefined ? {} : { thread };
}

const deletedBody = { kind: 'text', text: deletedMessageText } as const;

function stateOf(
  view: PresentView,
  { revision, editedMs, isDeleted, reactions }: AmendedMessage,
): MessageState {
  if (isDeleted) return { deleted: true, revision };
  return {
    revision,
    ...(editedMs === 0 ? {} : { editedMs }),
    ...(reactions.length === 0 ? {} : { reactions: reactionsOf(view, reactions) }),
  };
}

function reactionsOf(view: PresentView, reactions: readonly Reaction[]): readonly ReactionEntry[] {
  return reactions.map(({ reaction, accounts }) => ({
    reaction,
    users: accounts.map((account) => nameOf(view, account)),
  }));
}

/** For a push that has waited: its message may have been deleted meanwhile. */
export function withoutDeleted(view: PresentView, push: Push): Push {
  if (push.state.deleted === true) return push;
  const amended = view.amended(push.message.conversation, push.message.sequence);
  return amended?.isDeleted === true ? { ...push, ...formOf(view, push.message, amended), forms: {} } : push;
}

/** Null when a later amendment supersedes this one. */
export function amendmentPushOf(view: PresentView, amendment: Amendment): AmendmentPush | null {
  const entry = amendedEntryOf(view, amendment);
  return entry === null ? null : { kind: 'amendment', entry, change: amendment.change, forms: {} };
}

/** The same for an event, but a superseded reaction is marked instead of left out. */
export function livePushOf(view: PresentView, { amendment, comment }: AmendmentEvent): AmendmentPush | null {
  const push = amendmentPushOf(view, amendment);
  if (push !== null) return comment === undefined ? push : { ...push, comment };
  if (amendment.change.kind !== 'reaction') return null;
  const revision = view.amended(amendment.conversation, amendment.sequence)?.reactionRevision ?? 0;
  const newest = amendmentPushOf(view, { ...amendment, revision });
  return newest && { ...newest, isSuperseded: true };
}

export function amendedEntryOf(view: PresentView, amendment: Amendment): AmendedEntry | null {
  const { conversation, sequence, revision, index, amendedMs, change } = amendment;
  const amended = view.amended(conversation, sequence);
  if (amended === undefined) return null;
  const by = nameOf(view, amendment.by);
  const common = { conversation, sequence, revision, index, by, amendedMs };
  if (change.kind === 'deleted') return { ...common, deleted: true };
  if (amended.isDeleted) return null;
  switch (change.kind) {
    case 'text':
      if (amended.textRevision !== revision) return null;
      return { ...common, text: change.text, editedMs: amended.editedMs };
    case 'reaction':
      if (amended.reactionRevision !== revision) return null;
      return { ...common, reactions: reactionsOf(view, amended.reactions) };
  }
}

/** For display: deleted accounts have a common name. */
export function nameOf(view: Pick<ChatView, 'accountById'>, account: AccountId): string {
  return view.accountById(account)?.name ?? deletedAccountName;
}
