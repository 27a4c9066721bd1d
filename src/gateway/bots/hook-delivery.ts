/** Delivers one message to one outgoing webhook, and reads a bot's answer. */
import { CodedError } from '../../base/errors.ts';
import { KIB, limits } from '../../base/limits.ts';
import { shortLine } from '../../base/shorten.ts';
import { decodeText } from '../../base/text-decoding.ts';
import { decodeMessage } from '../../chat/codecs/message-codec.ts';
import type { BotExtras, HookView } from '../../chat/vocabulary/hook-types.ts';
import type { ConversationId, Message } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import { addressOf } from '../../delivery/catch-up.ts';
import { nameOf, type PresentMessage, presentForms } from '../../delivery/present-form.ts';
import type { StateStore } from '../../store/state-store.ts';
import {
  faultOf,
  isSuccess,
  type OutboundAnswer,
  type OutboundCaller,
  type OutboundContent,
} from '../http/outbound-caller.ts';
import { charsetOf } from '../http/request-text.ts';
import { entryOf } from '../reads/entries.ts';
import { type HookEvent, type HookRequestOptions, hookRequest, type Trigger } from './hook-requests.ts';
import { readPayload } from './payloads/body.ts';
import { botExtrasOf } from './payloads/bot-extras.ts';
import { Payload } from './payloads/payload.ts';
import { chatText } from './payloads/translate.ts';

export interface HookDeliveryOptions extends HookRequestOptions {
  readonly view: ChatView;
  readonly store: Pick<StateStore, 'readStream'>;
  readonly caller: OutboundCaller;
  readonly counters: { hookDeliveries: number; hookFailures: number };
}

export type DeliveryOutcome =
  /** Delivered, or not meant for this webhook. */
  | { readonly kind: 'done' }
  | { readonly kind: 'answer'; readonly text: string; readonly extras: BotExtras }
  | { readonly kind: 'retry'; readonly answer: OutboundAnswer };

/** Retry delay for a record that the store has not staged yet. */
const pauseMs = 5;
/** Messages that `countSkippable` reads at once. */
const pageRecords = 256;
const answerBytes = 256 * KIB;
/** Nobody expects `/deploy` to run hours later, when a suspended bot is resumed. */
const maxCommandAgeMs = 600_000;

export class HookDelivery {
  readonly #options: HookDeliveryOptions;

  constructor(options: HookDeliveryOptions) {
    this.#options = options;
  }

  /** How many consecutive messages, from this sequence on, a bot with a command can skip. Much cheaper than `deliver` for each. */
  async countSkippable(hook: HookView, from: number): Promise<number> {
    const { bot, conversation } = hook;
    if (bot === undefined || bot.command === null) return 0;
    const range = { from, to: from + pageRecords - 1, limit: pageRecords };
    const records = await this.#options.store.readStream(conversation, range);
    for (const [at, { sequence, record }] of records.entries()) {
      const message = decodeMessage(conversation, sequence, record);
      const present = this.#mayTrigger(message) ? await this.#present(message) : null;
      if (present !== null && (await this.#triggerOf(hook, present)) !== null) return at;
    }
    return records.length;
  }

  /** Whether it could be a command or a press, also through an edit. */
  #mayTrigger({ conversation, sequence, body, replyTo }: Message): boolean {
    if (replyTo !== null || this.#options.view.amended(conversation, sequence) !== undefined) return true;
    return body.kind === 'text' && body.text.trimStart().startsWith('/');
  }

  /** Null if the message is not staged yet, was removed with its conversation, or the signal has aborted. */
  async deliver(hook: HookView, sequence: number, signal: AbortSignal): Promise<DeliveryOutcome | null> {
    const { view, caller, counters, clock } = this.#options;
    const present = await this.#read(hook.conversation, sequence);
    if (present === null || signal.aborted) return null;
    const trigger = await this.#triggerOf(hook, present);
    if (trigger === null) return { kind: 'done' };
    const { message, state } = present;
    // A press replies to the message with the button, and so is not itself in that message's thread.
    const thread =
      trigger.type === 'button' ? view.threads.rootOf(hook.conversation, message.replyTo ?? 0) : undefined;
    const placed = thread === undefined ? state : { ...state, thread };
    const entry = entryOf(message, nameOf(view, message.from), addressOf(view, message), placed);
    const event = { hook, trigger, entry, sender: message.from };
    // Somebody waits for the result, and decides whether to try again.
    const isInteractive = trigger.type !== 'message';
    if (isInteractive && clock.wallMs() - message.sentMs > maxCommandAgeMs) {
      return warning(event, 'A request waited for more than ten minutes and was not passed on.');
    }
    const answer = await caller.call(
      {
        ...hookRequest(this.#options, event),
        reusesConnection: !isInteractive,
        ...(hook.bot && { keepBytes: answerBytes }),
      },
      signal,
    );
    if (signal.aborted) return null;
    if (!isSuccess(answer)) {
      counters.hookFailures += 1;
      return isInteractive
        ? warning(event, `The bot did not confirm the request (${faultOf(answer)}).`)
        : { kind: 'retry', answer };
    }
    counters.hookDeliveries += 1;
    if (answer.kind === 'failed' || answer.content === undefined) return { kind: 'done' };
    return readAnswer(event, answer.content).catch((error: unknown) => {
      if (error instanceof CodedError)
        return warning(event, `The bot’s answer cannot be shown. ${error.message}`);
      throw error;
    });
  }

  async #triggerOf({ bot, name }: HookView, { message, state }: PresentMessage): Promise<Trigger | null> {
    const { body, conversation, replyTo } = message;
    if (bot === undefined) return { type: 'message' };
    const otherwise: Trigger | null = bot.command === null ? { type: 'message' } : null;
    if (body.kind !== 'text') return otherwise;
    // Bots get nothing from webhooks, so that they cannot answer each other for ever.
    if (body.via !== undefined || body.manner === 'notice' || state.deleted === true) return null;
    const text = body.text.trim();
    const parent = replyTo === null ? undefined : (await this.#read(conversation, replyTo))?.message.body;
    const buttons = parent?.kind === 'text' && parent.via === name ? parent.buttons : undefined;
    const button = buttons?.find(({ label }) => label === text);
    if (button !== undefined) return { type: 'button', button };
    const [first = ''] = text.split(/\s/, 1);
    if (bot.command === null || first.toLowerCase() !== `/${bot.command}`) return otherwise;
    return { type: 'command', command: bot.command, arguments: text.slice(first.length).trim() };
  }

  async #read(conversation: ConversationId, sequence: number): Promise<PresentMessage | null> {
    const [found] = await this.#options.store.readStream(conversation, {
      from: sequence,
      to: sequence,
      limit: 1,
    });
    return found === undefined ? null : this.#present(decodeMessage(conversation, sequence, found.record));
  }

  /** With edits and deletions applied. */
  async #present(message: Message): Promise<PresentMessage | null> {
    const { view, store, clock } = this.#options;
    const pause = (): Promise<void> => new Promise((resolve) => clock.after(pauseMs, resolve));
    const [present] = await presentForms({ view, store, pause }, [message]);
    return present ?? null;
  }
}

/** Rejects with `CodedError`. */
async function readAnswer(
  { trigger, entry, sender }: HookEvent,
  { body, headers, isComplete }: OutboundContent,
): Promise<DeliveryOutcome> {
  if (!isComplete) throw new CodedError('TOO_LONG', 'It is too long, or broke off.');
  const type = headers['content-type'];
  const raw = decodeText(body, charsetOf(type)).trim();
  // Plain text answers a command only: to anything else, receivers say "OK".
  const payload = raw.startsWith('{')
    ? await readPayload(body, type)
    : new Payload(trigger.type === 'command' ? { text: raw } : {});
  const extras = botExtrasOf(payload, sender, entry.thread ?? null);
  const text = chatText(payload) || extras.buttons.map(({ label }) => label).join(' · ');
  if (Buffer.byteLength(text) > limits.messageBytes)
    throw new CodedError('TOO_LONG', `Its text has more than ${limits.messageBytes} bytes.`);
  return text === '' ? { kind: 'done' } : { kind: 'answer', text, extras };
}

function warning({ entry }: HookEvent, text: string): DeliveryOutcome {
  return {
    kind: 'answer',
    text: `⚠️ ${shortLine(text, 300)}`,
    extras: { buttons: [], thread: entry.thread ?? null, onlyFor: null },
  };
}
