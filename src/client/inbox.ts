/**
 * Queues messages and amendments for the program, which receives them one at a time, in log order. Nodes deliver at least once; the inbox
 * drops repetitions, by sequence for messages and by revision for amendments.
 */
import type { AmendedEntry, MessageEntry } from '../protocol/requests.ts';
import { throwUncaught } from './listeners.ts';

/**
 * May return a promise: the next message waits until it is fulfilled. An error surfaces as an uncaught exception or unhandled rejection,
 * and the next message follows. The failed message is acknowledged only with the next one, so a program that exits by the error receives it
 * again.
 */
export type MessageHandler = (message: MessageEntry) => void | Promise<void>;

type QueuedEvent =
  | { readonly kind: 'message'; readonly entry: MessageEntry }
  | { readonly kind: 'amended'; readonly entry: AmendedEntry };

/** Limit of queued messages. The client requests the rest again once the queue is empty. */
export const maxQueuedEvents = 1_024;
/** Limit of conversations whose last sequence is known; in others, the log index identifies repetitions. */
export const maxKnownConversations = 10_000;

export interface InboxOptions {
  /** A message can be acknowledged, or all pending ones have been received. */
  readonly onHandled: () => void;
  /** Called after the handler finished the preceding message. */
  readonly onAmended: (entry: AmendedEntry) => void;
  /** Further events of this connection will be dropped. */
  readonly onOverflow: () => void;
  /** The queue is empty again after messages were dropped: deliver again from `received`. */
  readonly onDrained: () => void;
  /** Runs the action in a later turn of the event loop. */
  readonly later: (action: () => void) => void;
}

export class Inbox {
  readonly #options: InboxOptions;
  #handler: MessageHandler | null = null;
  /** In log order. */
  #queue: QueuedEvent[] = [];
  /** Being handled. */
  #current: QueuedEvent | null = null;
  /** The handler failed at the last message. */
  #hasFailed = false;
  /** An event was dropped. So are all later ones of this connection: the cursor must not pass it. */
  #hasOverflowed = false;
  /** `onDrained` was called for this overflow. */
  #awaitsRestart = false;
  /** Conversation → highest sequence received. */
  #seen = new Map<string, number>();
  /** Conversation → highest revision received. */
  #seenRevisions = new Map<string, number>();
  #received: number | undefined;
  /** Where delivery began: an earlier process handled everything up to this log index. */
  #startIndex: number | undefined;
  #handled = 0;
  #hasReceivedPending = false;
  /** Conversation, and sequence before its last gap. */
  #lastGap = '';

  constructor(options: InboxOptions) {
    this.#options = options;
  }

  /** Log index of the last event received, from which delivery continues. Undefined: from the account's cursors. */
  get received(): number | undefined {
    return this.#received;
  }

  /** Log index of the last message handled; 0 before the first one. */
  get handled(): number {
    return this.#handled;
  }

  /** Log index up to which everything is handled, for a later resumption. */
  get cursor(): number | undefined {
    const isComplete = this.#isEmpty && !this.#hasOverflowed && !this.#hasFailed;
    return isComplete ? this.#received : this.#handled || this.#startIndex;
  }

  /** Whether everything that was pending when delivery began is handled. Without a handler: received, as far as the queue holds it. */
  get caughtUp(): boolean {
    if (this.#handler === null) return this.#hasReceivedPending || this.#hasOverflowed;
    return this.#hasReceivedPending && this.#isEmpty && !this.#hasOverflowed;
  }

  get #isEmpty(): boolean {
    return this.#queue.length === 0 && this.#current === null;
  }

  setHandler(handler: MessageHandler | null): void {
    this.#handler = handler;
    this.#drain();
  }

  /** The handler gives up its current message: the next handler receives it. */
  returnCurrent(): void {
    if (this.#current === null) return;
    this.#queue.unshift(this.#current);
    this.#resume();
  }

  /** Another session begins. */
  reset(after: number | undefined): void {
    this.#queue = [];
    this.#current = null;
    this.#hasFailed = false;
    this.#seen.clear();
    this.#seenRevisions.clear();
    this.#received = after;
    this.#startIndex = after;
    this.#handled = 0;
    this.deliveryBegins();
  }

  /** A connection begins to deliver, and will report when it has sent everything that was pending. */
  deliveryBegins(): void {
    this.#hasReceivedPending = false;
    this.#hasOverflowed = false;
    this.#awaitsRestart = false;
  }

  /** The next message of the conversation may have any sequence. */
  forget(conversation: string): void {
    this.#seen.delete(conversation);
  }

  receiveMessage(message: MessageEntry): void {
    if (this.#hasOverflowed || this.#isRepetition(this.#seen, message, message.sequence)) return;
    if (this.#queue.length >= maxQueuedEvents || this.#opensGap(message)) {
      this.#overflow();
      return;
    }
    remember(this.#seen, message.conversation, message.sequence);
    this.#enqueue({ kind: 'message', entry: message });
  }

  receiveAmendment(entry: AmendedEntry): void {
    const { conversation, revision } = entry;
    if (this.#hasOverflowed || this.#isRepetition(this.#seenRevisions, entry, revision)) return;
    if (this.#queue.length >= maxQueuedEvents) {
      this.#overflow();
      return;
    }
    remember(this.#seenRevisions, conversation, revision);
    this.#enqueue({ kind: 'amended', entry });
  }

  #overflow(): void {
    this.#hasOverflowed = true;
    this.#options.onOverflow();
    if (this.caughtUp) this.#options.onHandled();
    this.#drain();
  }

  #enqueue(event: QueuedEvent): void {
    this.#received = Math.max(this.#received ?? 0, event.entry.index);
    this.#queue.push(event);
    this.#drain();
  }

  caughtUpTo(index: number): void {
    if (this.#hasOverflowed) return;
    this.#received = Math.max(this.#received ?? 0, index);
    this.#hasReceivedPending = true;
    if (this.caughtUp) this.#options.onHandled();
  }

  /**
   * Whether messages before this one are missing, which no correct node lets happen. Delivery then restarts once at the gap; if they are
   * still missing, they are considered lost.
   */
  #opensGap({ conversation, sequence }: MessageEntry): boolean {
    const seen = this.#seen.get(conversation);
    if (seen === undefined || sequence <= seen + 1) return false;
    const gap = `${conversation} ${seen}`;
    const isNew = gap !== this.#lastGap;
    this.#lastGap = gap;
    return isNew;
  }

  /** `number`: the sequence or revision, whichever `seen` holds. */
  #isRepetition(
    seen: ReadonlyMap<string, number>,
    { conversation, index }: QueuedEvent['entry'],
    number: number,
  ): boolean {
    const highest = seen.get(conversation);
    if (highest !== undefined) return number <= highest;
    return seen.size >= maxKnownConversations && index <= (this.#received ?? 0);
  }

  /** Amendments need no message handler. */
  get #canDeliver(): boolean {
    return this.#handler !== null || this.#queue[0]?.kind === 'amended';
  }

  #drain(): void {
    if (this.#current !== null || !this.#canDeliver) return;
    while (this.#canDeliver) {
      const event = this.#queue.shift();
      if (event === undefined) break;
      this.#current = event;
      if (!this.#deliver(event)) return;
    }
    this.#options.onHandled();
    if (!this.#hasOverflowed || this.#awaitsRestart || this.#queue.length > 0) return;
    this.#awaitsRestart = true;
    this.#options.onDrained();
  }

  /** False: the next event must wait. */
  #deliver(event: QueuedEvent): boolean {
    try {
      const answer: unknown =
        event.kind === 'message' ? this.#handler?.(event.entry) : this.#options.onAmended(event.entry);
      if (!isPromise(answer)) return this.#finish(event);
      answer.then(
        () => {
          if (this.#finish(event)) this.#resume();
        },
        (error: unknown) => {
          this.#failed(event);
          // Left unhandled, so that the program sees it.
          throw error;
        },
      );
    } catch (error) {
      throwUncaught(error);
      this.#failed(event);
    }
    return false;
  }

  /** False: the event was returned, or its session ended. */
  #finish(event: QueuedEvent): boolean {
    if (event !== this.#current) return false;
    this.#current = null;
    this.#handled = event.entry.index;
    this.#hasFailed = false;
    return true;
  }

  /** Continues in a later turn, so that an error which ends the program does so before the next message. */
  #failed(event: QueuedEvent): void {
    this.#options.later(() => {
      if (event !== this.#current) return;
      this.#hasFailed = true;
      this.#resume();
    });
  }

  #resume(): void {
    this.#current = null;
    this.#options.onHandled();
    this.#drain();
  }
}

/** Handlers in plain JavaScript may return anything, such as the new length of an array. */
function isPromise(answer: unknown): answer is PromiseLike<unknown> {
  return typeof answer === 'object' && answer !== null && 'then' in answer;
}

/** Forgets the oldest conversation above the limit. */
function remember(seen: Map<string, number>, conversation: string, value: number): void {
  if (!seen.has(conversation) && seen.size >= maxKnownConversations) {
    const [oldest] = seen.keys();
    if (oldest !== undefined) seen.delete(oldest);
  }
  seen.set(conversation, value);
}
