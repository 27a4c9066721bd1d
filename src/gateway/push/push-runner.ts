import { setMaxListeners } from 'node:events';
import type { Clock, Timer } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { inSlices } from '../../base/slices.ts';
import { TurnQueue } from '../../base/turn-queue.ts';
import type { Command } from '../../chat/commands/registry.ts';
import type { ChatEvent, ConversationId } from '../../chat/vocabulary/types.ts';
import type { ChatView, ConversationView } from '../../chat/vocabulary/view.ts';
import type { Audience, Notification, Span } from './audience.ts';
import { concurrency, PushQueue } from './push-queue.ts';
import type { PushOutcome, PushSender } from './push-sender.ts';

export interface PushRunnerOptions {
  readonly view: ChatView;
  readonly audience: Audience;
  readonly sender: Pick<PushSender, 'send'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly proposeOwn: (command: Command) => Promise<{ readonly kind: string }>;
}

/** Time in which a reader who looks at a conversation marks a message as read, and is not notified. */
const roundMs = 2_000;
/** Delay after an election, so that reconnecting clients are served first. */
const resumeMs = 1_000;
const endedPerCommand = 500;
/** Notifications that are no longer wanted are cheap: this many take one turn. */
const skipsPerTurn = 64;

/** Sends notifications during one term of this node as the leader, beginning at the replicated cursor. Has no timer while nothing is to do. */
export class PushRunner {
  readonly #options: PushRunnerOptions;
  readonly #queue: PushQueue;
  /** Encrypting blocks the event loop, so each notification has a turn of its own. */
  readonly #turns: TurnQueue;
  #skips = 0;
  readonly #term = new AbortController();
  /** Subscriptions to remove: log index by id. */
  readonly #ended = new Map<string, number>();
  /** Messages for the next round, and the highest log index of all so far. */
  #arrived = new Map<ConversationId, Span>();
  #arrivedIndex = 0;
  /** Notifications up to this log index have been queued. */
  #queuedIndex = 0;
  #round: Timer | null = null;

  constructor(options: PushRunnerOptions) {
    this.#options = options;
    this.#queue = new PushQueue((notification) => this.#send(notification), options.clock, options.logger);
    this.#turns = new TurnQueue(options.clock);
    // Requests that are closing still listen.
    setMaxListeners(2 * concurrency, this.#term.signal);
  }

  /** Entries that this node has yet to apply follow as events. */
  start(): void {
    const { view, clock } = this.#options;
    if (view.push.size > 0) this.#round = clock.after(resumeMs, () => void this.#resume());
  }

  applied(events: readonly ChatEvent[]): void {
    if (this.#options.view.push.size === 0) return;
    for (const event of events) {
      if (event.kind !== 'message') continue;
      const { conversation, sequence, index } = event.message;
      this.#note(conversation, sequence, sequence, index);
    }
    this.#schedule();
  }

  /** Resolves when the progress is recorded, or could not be. */
  stop(): Promise<void> {
    const recorded = this.#record();
    this.#term.abort();
    this.#round?.cancel();
    this.#queue.clear();
    return recorded;
  }

  /** Finds what earlier leaders have left. No round runs meanwhile, since it would move the cursor past that. */
  async #resume(): Promise<void> {
    const { view, clock } = this.#options;
    for await (const accounts of inSlices(view.push.accounts(), clock)) {
      for (const { id, index, session } of accounts.flatMap((account) => view.push.of(account))) {
        if (view.session(session) === undefined) this.#ended.set(id, index);
      }
    }
    for await (const conversations of inSlices(subscribedConversations(view), clock)) {
      if (this.#term.signal.aborted) return;
      for (const { id, firstSequence, lastSequence, lastIndex } of conversations) {
        if (lastIndex > view.push.cursor) this.#note(id, firstSequence, lastSequence, lastIndex);
      }
    }
    this.#round = null;
    this.#schedule();
  }

  #note(id: ConversationId, first: number, last: number, index: number): void {
    const known = this.#arrived.get(id) ?? { first, last };
    this.#arrived.set(id, { first: Math.min(first, known.first), last: Math.max(last, known.last) });
    this.#arrivedIndex = Math.max(this.#arrivedIndex, index);
  }

  #schedule(): void {
    const { view, clock } = this.#options;
    if (this.#round !== null || this.#term.signal.aborted) return;
    if (this.#arrivedIndex <= view.push.cursor && this.#ended.size === 0) return;
    const [spans, index] = [this.#arrived, this.#arrivedIndex];
    this.#arrived = new Map();
    this.#round = clock.after(roundMs, () => void this.#run(spans, index));
  }

  async #run(spans: ReadonlyMap<ConversationId, Span>, index: number): Promise<void> {
    const { clock, logger } = this.#options;
    try {
      for await (const slice of inSlices(spans, clock)) await this.#enqueue(slice);
      if (this.#term.signal.aborted) return;
      this.#queuedIndex = index;
      this.#queue.flush();
      await this.#record();
    } catch (error) {
      logger.error({ cause: String(error) }, 'push notifications are delayed');
      for (const [id, { first, last }] of spans) this.#note(id, first, last, index);
    }
    this.#round = null;
    this.#schedule();
  }

  async #enqueue(spans: readonly (readonly [ConversationId, Span])[]): Promise<void> {
    const { view, audience } = this.#options;
    const after = Math.max(this.#queuedIndex, view.push.cursor);
    for (const [id, span] of spans) {
      if (this.#term.signal.aborted) return;
      for await (const notification of audience.find(id, span, after)) this.#queue.add(notification);
    }
  }

  /** With the subscription as it is now; null if the notification is no longer wanted. */
  #current({ subscription: { id, index }, message }: Notification): Notification | null {
    const { view, audience, clock } = this.#options;
    const subscription = view.push.byId(id);
    if (this.#term.signal.aborted || subscription?.index !== index) return null;
    return audience.isDue(subscription.account, message, clock.wallMs()) ? { subscription, message } : null;
  }

  async #send(queued: Notification): Promise<PushOutcome> {
    const { view, sender } = this.#options;
    if (this.#current(queued) !== null || ++this.#skips % skipsPerTurn === 0) await this.#turns.wait();
    const notification = this.#current(queued);
    if (notification === null) return { kind: 'done' };
    const { id, index, session } = notification.subscription;
    const outcome: PushOutcome =
      view.session(session) === undefined
        ? { kind: 'ended' }
        : await sender.send(notification, this.#term.signal);
    if (outcome.kind === 'ended') this.#ended.set(id, index);
    return outcome;
  }

  async #record(): Promise<void> {
    const { view, proposeOwn } = this.#options;
    const cursor = Math.min(this.#queuedIndex, this.#queue.oldestIndex() - 1);
    const ended = [...this.#ended].slice(0, endedPerCommand).map(([id, index]) => ({ id, index }));
    if (cursor <= view.push.cursor && ended.length === 0) return;
    const { kind } = await proposeOwn({ kind: 'note-push', cursor, ended });
    if (kind === 'applied') for (const { id } of ended) this.#ended.delete(id);
  }
}

/** Yields a conversation once for each of its subscribers. */
function* subscribedConversations(view: ChatView): Iterable<ConversationView> {
  for (const account of view.push.accounts()) yield* view.conversationsOf(account);
}
