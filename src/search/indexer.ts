import type { Clock, Timer } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import { inSlices } from '../base/slices.ts';
import { decodeAmendment } from '../chat/codecs/amendment-codec.ts';
import { decodeMessage } from '../chat/codecs/message-codec.ts';
import { amendmentStream } from '../chat/conversations/amendments.ts';
import type { ChatEvent, ConversationId, Message } from '../chat/vocabulary/types.ts';
import type { ChatView, ConversationView } from '../chat/vocabulary/view.ts';
import { presentForms } from '../delivery/present-form.ts';
import type { StateStore } from '../store/state-store.ts';
import { Backlog } from './backlog.ts';
import { Batch, batchMessages } from './batch.ts';
import type { IndexBatch, IndexProgress, ProgressById, SearchDocument, SearchIndex } from './ports.ts';
import { RecentMessages } from './recent-messages.ts';
import { fileScope, scopesOf, senderScope } from './scopes.ts';

export interface IndexerOptions {
  readonly view: ChatView;
  readonly store: Pick<StateStore, 'readStream'>;
  readonly index: SearchIndex;
  readonly clock: Clock;
  readonly logger: Logger;
  /** False while the disk is low on space. */
  readonly hasFreeSpace: () => boolean;
}

/** Pause after a full transaction. */
const pauseMs = 100;
/** Pause after any other, since each syncs the disk of the log; also while more messages a second arrive, to leave the CPU to the chat. */
const longPauseMs = 1_000;
const busyPerSecond = 1_000;
/** Delay after the start, unless somebody searches before. */
const startDelayMs = 120_000;
/** Retry delay, doubled after each failure up to the maximum. */
const retryMs = 1_000;
const maxRetryMs = 60_000;
/** Longer than a restart of the index's process takes. */
const failingMs = 15_000;

interface Waiter {
  readonly progressById: ReadonlyMap<ConversationId, IndexProgress>;
  readonly done: (complete: boolean) => void;
  readonly deadline: Timer;
}

/** Updates the index in the background: compares how far each conversation is indexed with the applied state. */
export class Indexer {
  readonly #options: IndexerOptions;
  /** How far each conversation is indexed; null until that is known, and after a failure. */
  #progressById: ProgressById | null = null;
  /** The progress is being compared with the state. */
  #isLooking = false;
  readonly #behind = new Backlog();
  /** Conversations that somebody searches. */
  readonly #urgent = new Set<ConversationId>();
  /** Conversations to remove from the index. One that exists is indexed anew afterwards. */
  readonly #gone = new Set<ConversationId>();
  readonly #waiters = new Set<Waiter>();
  /** Arrived since the last transaction began. */
  #recent = new RecentMessages(batchMessages);
  #timer: Timer | null = null;
  #running: Promise<void> | null = null;
  #failures = 0;
  #failed: { readonly firstMs: number; readonly lastMs: number } | null = null;
  #awaitsFirstMessage = false;
  #wasFull = false;
  /** Messages since the last transaction ended, at `#countedMs`. */
  #arrived = 0;
  #countedMs = 0;
  /** More than `busyPerSecond` arrived between the last two transactions. */
  #isBusy = false;
  #stopped = false;

  constructor(options: IndexerOptions) {
    this.#options = options;
  }

  /** The first transaction starts the search process, which a node without messages does not need. */
  start(): void {
    this.#timer = this.#options.clock.after(startDelayMs, () => {
      this.#timer = null;
      if (hasMessages(this.#options.view)) this.#schedule(0);
      else this.#awaitsFirstMessage = true;
    });
  }

  /** Resolves when the current transaction has ended. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#timer?.cancel();
    for (const waiter of this.#waiters) this.#answer(waiter, false);
    await this.#running;
  }

  /** Number of messages and amendments that are missing in the index; null while unknown. */
  get missing(): number | null {
    return this.#progressById === null ? null : this.#behind.total;
  }

  /** Updates have failed for `failingMs`. */
  get isFailing(): boolean {
    return this.#failed !== null && this.#failed.lastMs - this.#failed.firstMs >= failingMs;
  }

  applied(events: readonly ChatEvent[]): void {
    const isTracking = this.#progressById !== null || this.#isLooking;
    for (const event of events) {
      if (event.kind === 'message') {
        this.#arrived += 1;
        if (!isTracking) continue;
        this.#behind.add(event.message.conversation, 1);
        this.#recent.add(event.message);
      } else if (event.kind === 'amended') {
        if (isTracking) this.#behind.add(event.amendment.conversation, 1);
      } else if (event.kind === 'trimmed') {
        if (isTracking) this.#behind.add(event.conversation, 0);
      } else if (event.kind === 'group-deleted') {
        this.#gone.add(event.group);
      } else if (event.kind === 'direct-deleted') {
        this.#gone.add(event.conversation);
      }
    }
    const isFirst = this.#awaitsFirstMessage && this.#arrived > 0;
    if (isFirst || this.#behind.size > 0 || this.#gone.size > 0) this.#schedule(this.#pauseMs());
  }

  /** The state was replaced without events, or the index may have been. */
  reset(): void {
    if (this.#progressById !== null || this.#awaitsFirstMessage) this.#schedule(longPauseMs);
    this.#progressById = null;
    this.#isLooking = false;
  }

  /** Resolves with true once the index has all current messages of these conversations, or with false after `waitMs`. */
  async covers(conversations: readonly ConversationView[], waitMs: number): Promise<boolean> {
    const wanted = new Map<ConversationId, IndexProgress>();
    for await (const slice of inSlices(conversations, this.#options.clock))
      for (const { id } of slice) wanted.set(id, this.#lastOf(id) ?? notIndexed);
    if (this.#has(wanted)) return true;
    for (const id of wanted.keys()) this.#urgent.add(id);
    return await new Promise((resolve) => {
      const deadline = this.#options.clock.after(waitMs, () => this.#answer(waiter, false));
      const waiter: Waiter = { progressById: wanted, done: resolve, deadline };
      this.#waiters.add(waiter);
      // Retry at once after a failure.
      this.#timer?.cancel();
      this.#timer = null;
      this.#schedule(0);
    });
  }

  #has(wanted: ReadonlyMap<ConversationId, IndexProgress>): boolean {
    const progressById = this.#progressById;
    return (
      progressById !== null &&
      [...wanted].every(([id, last]) => !this.#gone.has(id) && !isBehind(progressById.get(id), last))
    );
  }

  /** The current end of a conversation; undefined if it does not exist. */
  #lastOf(id: ConversationId): IndexProgress | undefined {
    const { view } = this.#options;
    const conversation = view.conversation(id);
    if (conversation === undefined) return undefined;
    const { firstSequence: first, lastSequence: sequence } = conversation;
    return { first, sequence, revision: view.amendmentsOf(id)?.lastRevision ?? 0 };
  }

  #answer(waiter: Waiter, complete: boolean): void {
    if (!this.#waiters.delete(waiter)) return;
    waiter.deadline.cancel();
    waiter.done(complete);
  }

  #schedule(delayMs: number): void {
    if (this.#stopped || this.#timer !== null || this.#running !== null) return;
    this.#timer = this.#options.clock.after(delayMs, () => {
      this.#timer = null;
      this.#running = this.#round().then((hasWritten) => {
        this.#running = null;
        if (this.#failures > 0) this.#schedule(Math.min(maxRetryMs, retryMs * 2 ** (this.#failures - 1)));
        else if (this.#urgent.size > 0 && hasWritten) this.#schedule(0);
        else if (this.#progressById === null || this.#urgent.size + this.#behind.size + this.#gone.size > 0)
          this.#schedule(this.#pauseMs());
      });
    });
  }

  #pauseMs(): number {
    return this.#waiters.size > 0 || (this.#wasFull && !this.#isBusy) ? pauseMs : longPauseMs;
  }

  #measureArrivals(): void {
    const nowMs = this.#options.clock.monotonicMs();
    this.#isBusy = (1_000 * this.#arrived) / Math.max(pauseMs, nowMs - this.#countedMs) > busyPerSecond;
    this.#arrived = 0;
    this.#countedMs = nowMs;
  }

  /** Writes one transaction. Returns whether there was anything to write. Never rejects. */
  async #round(): Promise<boolean> {
    let hasWritten = false;
    this.#awaitsFirstMessage = false;
    try {
      if (!this.#options.hasFreeSpace()) throw new Error('the disk is low on space');
      const progressById = this.#progressById ?? (await this.#look());
      const batch = await this.#gather(progressById);
      if (batch !== null) {
        await this.#options.index.write(batch);
        for (const id of batch.gone) progressById.delete(id);
        for (const [id, progress] of batch.progressById) {
          progressById.set(id, progress);
          if (!this.#gone.has(id)) this.#behind.set(id, missingOf(progress, this.#lastOf(id)));
        }
        hasWritten = true;
      }
      this.#failures = 0;
      this.#failed = null;
      this.#measureArrivals();
    } catch (error) {
      this.reset();
      this.#failures += 1;
      const lastMs = this.#options.clock.monotonicMs();
      this.#failed = { firstMs: this.#failed?.firstMs ?? lastMs, lastMs };
      const cause = error instanceof Error ? error.message : String(error);
      this.#options.logger.warn({ cause }, 'the search index falls behind');
    }
    for (const waiter of [...this.#waiters]) if (this.#has(waiter.progressById)) this.#answer(waiter, true);
    return hasWritten;
  }

  /** Reads the progress from the index, and compares it with the state. */
  async #look(): Promise<ProgressById> {
    const { view, index, clock } = this.#options;
    const progressById = await index.readProgress();
    this.#behind.clear();
    this.#gone.clear();
    this.#isLooking = true;
    for await (const slice of inSlices(progressById, clock)) {
      for (const [id, progress] of slice) {
        const last = this.#lastOf(id);
        // An index that is ahead of the state belongs to another history, or its removal has begun.
        if (last === undefined || isBehind(last, progress)) this.#gone.add(id);
      }
    }
    for await (const slice of inSlices(view.conversationIds(), clock)) {
      for (const id of slice) {
        const progress = this.#gone.has(id) ? undefined : progressById.get(id);
        const last = this.#lastOf(id);
        if (isBehind(progress, last ?? notIndexed)) this.#behind.set(id, missingOf(progress, last));
      }
    }
    // The state was replaced meanwhile.
    if (!this.#isLooking) return await this.#look();
    this.#isLooking = false;
    this.#progressById = progressById;
    return progressById;
  }

  /** Null if there is nothing to write. */
  async #gather(progressById: ProgressById): Promise<IndexBatch | null> {
    const batch = new Batch(this.#recent);
    this.#recent = new RecentMessages(batchMessages);
    this.#removeGone(batch, progressById);
    for (const from of [this.#urgent, this.#behind]) {
      for (const id of from) {
        if (batch.remaining === 0) break;
        if (this.#gone.has(id)) continue;
        const stored = batch.gone.has(id) ? undefined : progressById.get(id);
        const progress = batch.progressById.get(id) ?? stored ?? notIndexed;
        const last = this.#lastOf(id);
        const reached = last === undefined ? progress : await this.#advance(batch, id, progress, last);
        if (reached !== progress) batch.progressById.set(id, reached);
        // If records are still missing, they are about to be stored.
        else if (last === undefined || !isBehind(progress, last)) from.delete(id);
      }
    }
    this.#wasFull = batch.isFull;
    return batch.isEmpty ? null : batch.take();
  }

  /** A long conversation takes several transactions. */
  #removeGone(batch: Batch, progressById: ProgressById): void {
    for (const id of this.#gone) {
      if (batch.isFull) return;
      const progress = progressById.get(id) ?? notIndexed;
      const first = batch.trim(progress, progress.sequence + 1);
      if (first > progress.sequence) {
        batch.gone.add(id);
        this.#gone.delete(id);
      } else {
        batch.progressById.set(id, { ...progress, first });
      }
    }
  }

  /** Adds the next messages, or once all are indexed, the next amendments. Returns the new progress. */
  async #advance(
    batch: Batch,
    id: ConversationId,
    from: IndexProgress,
    last: IndexProgress,
  ): Promise<IndexProgress> {
    const progress = this.#skipDeleted(batch, id, from, last);
    const { first, sequence, revision } = progress;
    if (sequence < last.sequence) {
      const to = Math.min(last.sequence, sequence + batch.remaining);
      const messages =
        batch.recent.read(id, sequence + 1, to) ?? (await this.#messages(id, sequence + 1, to));
      await this.#add(batch, messages);
      const end = messages.at(-1)?.sequence ?? sequence;
      // New messages are indexed in their current form, with all amendments.
      const isNew = from.sequence === 0;
      return end === sequence
        ? progress
        : { first, sequence: end, revision: isNew ? last.revision : revision };
    }
    if (revision >= last.revision) return progress;
    const to = Math.min(last.revision, revision + batch.remaining);
    const range = { from: revision + 1, to, limit: batchMessages };
    const amendments = await this.#options.store.readStream(amendmentStream(id), range);
    const changed = new Set<number>();
    for (const { sequence, record } of amendments) {
      const amendment = decodeAmendment(id, sequence, record);
      if (amendment.change.kind !== 'reaction') changed.add(amendment.sequence);
    }
    for (const sequence of changed) await this.#add(batch, await this.#messages(id, sequence, sequence));
    const end = amendments.at(-1)?.sequence ?? revision;
    return end === revision ? progress : { first, sequence, revision: end };
  }

  /** Skips messages and amendments that were deleted because of their age. */
  #skipDeleted(batch: Batch, id: ConversationId, from: IndexProgress, last: IndexProgress): IndexProgress {
    const { firstRevision = 1 } = this.#options.view.retentionOf(id) ?? {};
    const progress = {
      first: batch.trim(from, last.first),
      sequence: Math.max(from.sequence, last.first - 1),
      revision: Math.max(from.revision, firstRevision - 1),
    };
    return isBehind(from, progress) ? progress : from;
  }

  async #messages(id: ConversationId, from: number, to: number): Promise<readonly Message[]> {
    const records = await this.#options.store.readStream(id, { from, to, limit: batchMessages });
    return records.map(({ sequence, record }) => decodeMessage(id, sequence, record));
  }

  async #add(batch: Batch, messages: readonly Message[]): Promise<void> {
    const { view, store, clock } = this.#options;
    const pause = (): Promise<void> =>
      new Promise((resolve) => {
        clock.after(1, resolve);
      });
    for (const { message, state } of await presentForms({ view, store, pause }, messages)) {
      if (state.deleted === true) batch.remove(message.index);
      else batch.add(documentOf(message));
    }
  }
}

const notIndexed: IndexProgress = { first: 1, sequence: 0, revision: 0 };

function isBehind(progress: IndexProgress | undefined, last: IndexProgress): boolean {
  const { first, sequence, revision } = progress ?? notIndexed;
  return first < last.first || sequence < last.sequence || revision < last.revision;
}

/** Number of messages and amendments between the two positions. */
function missingOf(progress = notIndexed, last = notIndexed): number {
  return Math.max(0, last.sequence - progress.sequence) + Math.max(0, last.revision - progress.revision);
}

function hasMessages(view: ChatView): boolean {
  for (const id of view.conversationIds()) if ((view.conversation(id)?.lastSequence ?? 0) > 0) return true;
  return false;
}

function documentOf(message: Message): SearchDocument {
  const { index: id, conversation, sequence, from, body, sentMs } = message;
  const text = body.kind === 'text' ? body.text : body.file.name;
  const scopes = [...scopesOf(conversation), senderScope(from), ...(body.kind === 'file' ? [fileScope] : [])];
  return { id, conversation, sequence, sentMs, text, scopes };
}
