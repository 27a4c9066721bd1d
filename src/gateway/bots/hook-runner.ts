/**
 * Delivers messages to outgoing webhooks, on the leader: to each webhook one at a time, in the order of the conversation. Progress is
 * replicated with a short delay; the next leader resumes there, so messages may be repeated, with the same id, but are never skipped.
 */

import type { Clock, Timer } from '../../base/clock.ts';
import { limits } from '../../base/limits.ts';
import type { Logger } from '../../base/logger.ts';
import type { Random } from '../../base/prng.ts';
import { decodeMessage } from '../../chat/codecs/message-codec.ts';
import type { Command } from '../../chat/commands/registry.ts';
import type { HookId, HookProgress, HookView } from '../../chat/vocabulary/hook-types.ts';
import type { ChatEvent, ConversationId } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import { addressOf } from '../../delivery/catch-up.ts';
import { Coalescer } from '../../delivery/coalescer.ts';
import { type PresentMessage, type PresentPorts, presentForms } from '../../delivery/present-form.ts';
import { deletedAccountName } from '../../protocol/requests.ts';
import type { StateStore } from '../../store/state-store.ts';
import type { OutboundAnswer, OutboundCaller } from '../http/outbound-caller.ts';
import { entryOf } from '../reads/entries.ts';
import type { HookSecrets } from '../secrets/hook-secrets.ts';

export interface HookRunnerOptions {
  readonly cluster: string;
  readonly view: ChatView;
  readonly store: Pick<StateStore, 'readStream'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly counters: { hookDeliveries: number; hookFailures: number };
  readonly secrets: HookSecrets;
  readonly caller: OutboundCaller;
  /** Rejects without a majority. */
  readonly barrier: () => Promise<void>;
  /** Active format of the cluster. */
  readonly format: () => number;
  readonly proposeOwn: (command: Command) => Promise<{ readonly kind: string }>;
}

/** Progress that is not in the replicated state yet. */
interface LocalProgress extends Omit<HookProgress, 'hook'> {
  /** Monotonic time of the next attempt. */
  readonly dueMs: number;
}

/** Retry delay for a record that the store has not staged yet. */
const pauseMs = 5;
const progressMs = 1_000;
const scanMs = 1_000;
/** Webhooks served concurrently. */
const concurrency = 8;
const firstRetryMs = 1_000;
const maxRetryMs = 300_000;
/** Upper limit for a receiver's `Retry-After`. */
const maxRetryAfterMs = 86_400_000;
/** Consecutive failures until suspension, after about an hour and a half. */
const maxFailures = 24;
const httpGone = 410;

export class HookRunner {
  readonly #options: HookRunnerOptions;
  readonly #present: PresentPorts;
  readonly #progress: Coalescer<HookProgress>;
  readonly #locals = new Map<HookId, LocalProgress>();
  readonly #waiting = new Set<HookId>();
  readonly #running = new Set<HookId>();
  #term: AbortController | null = null;
  /** The progress of earlier leaders is applied here. */
  #isCaughtUp = false;
  #scan: Timer | null = null;

  constructor(options: HookRunnerOptions) {
    this.#options = options;
    const { view, store, clock } = options;
    this.#present = { view, store, pause: () => new Promise((resolve) => clock.after(pauseMs, resolve)) };
    this.#progress = new Coalescer({
      clock,
      propose: (hooks) => this.#recordProgress(hooks),
      keyOf: ({ hook }) => String(hook),
      // A failed proposal returns its facts, which may be older than newer ones.
      join: (known, fact) => (isNewer(fact, known) ? fact : null),
      flushMs: progressMs,
      batchFacts: limits.hooks,
      waitingFacts: limits.hooks,
    });
  }

  setLeading(isLeader: boolean): void {
    if (isLeader === (this.#term !== null)) return;
    if (isLeader) {
      this.#term = new AbortController();
      void this.#begin(this.#term);
    } else {
      this.#end();
    }
  }

  applied(events: readonly ChatEvent[]): void {
    if (this.#term === null) return;
    for (const event of events) if (event.kind === 'message') this.#touch(event.message.conversation);
    this.#work();
  }

  alarms(): readonly string[] {
    let count = 0;
    for (const { suspended } of this.#options.view.hooks()) if (suspended) count += 1;
    return count === 0 ? [] : [`webhooks suspended: ${count}`];
  }

  flush(): Promise<void> {
    return this.#progress.flush();
  }

  stop(): void {
    this.#end();
    this.#progress.stop();
  }

  /** Waits until the progress of earlier leaders is applied, so that few messages are repeated. */
  async #begin(term: AbortController): Promise<void> {
    const { barrier, clock } = this.#options;
    while (!term.signal.aborted) {
      const isCaughtUp = await barrier().then(
        () => true,
        () => false,
      );
      if (term.signal.aborted) return;
      if (isCaughtUp) break;
      await new Promise<void>((resolve) => clock.after(firstRetryMs, resolve));
    }
    this.#isCaughtUp = true;
    this.#scanAll(term);
  }

  #end(): void {
    this.#term?.abort();
    this.#term = null;
    this.#isCaughtUp = false;
    this.#scan?.cancel();
    this.#scan = null;
    this.#waiting.clear();
    this.#locals.clear();
  }

  /** Finds webhooks that were resumed or are due for a retry. */
  #scanAll(term: AbortController): void {
    if (term.signal.aborted) return;
    const { view, clock } = this.#options;
    for (const id of this.#locals.keys()) if (view.hook(id) === undefined) this.#locals.delete(id);
    for (const { id, direction } of view.hooks()) if (direction === 'out') this.#waiting.add(id);
    this.#scan = clock.after(scanMs, () => this.#scanAll(term), scanMs / 2);
    this.#work();
  }

  #touch(conversation: ConversationId): void {
    for (const { id, direction } of this.#options.view.hooksIn(conversation)) {
      if (direction === 'out') this.#waiting.add(id);
    }
  }

  #work(): void {
    const term = this.#term;
    if (term === null || !this.#isCaughtUp) return;
    for (const id of this.#waiting) {
      if (this.#running.size >= concurrency) return;
      if (this.#running.has(id)) continue;
      this.#waiting.delete(id);
      if (!this.#isDue(id)) continue;
      this.#running.add(id);
      void this.#serve(id, term).finally(() => {
        this.#running.delete(id);
        this.#work();
      });
    }
  }

  #isDue(id: HookId): boolean {
    const hook = this.#options.view.hook(id);
    if (hook === undefined || hook.suspended) return false;
    const { cursor, dueMs, suspended } = this.#progressOf(hook);
    const last = this.#options.view.conversation(hook.conversation)?.lastSequence ?? 0;
    return !suspended && last > cursor && dueMs <= this.#options.clock.monotonicMs();
  }

  /** Sends one message, so that webhooks take turns. */
  async #serve(id: HookId, term: AbortController): Promise<void> {
    const { view, logger } = this.#options;
    const hook = view.hook(id);
    if (hook === undefined) return;
    // Skips messages that retention has removed.
    const { firstSequence = 1 } = view.conversation(hook.conversation) ?? {};
    const next = Math.max(this.#progressOf(hook).cursor + 1, firstSequence);
    try {
      const message = await this.#read(hook.conversation, next);
      // Not staged yet, or removed with its conversation: the next scan tries again.
      if (message === null || term.signal.aborted) return;
      const answer = await this.#send(hook, message, term.signal);
      if (term.signal.aborted) return;
      this.#note(id, next, answer);
      this.#waiting.add(id);
    } catch (error) {
      logger.error({ hook: id, cause: String(error) }, 'a webhook could not be served');
    }
  }

  /** In its current form, with edits and deletions applied. */
  async #read(conversation: ConversationId, sequence: number): Promise<PresentMessage | null> {
    const range = { from: sequence, to: sequence, limit: 1 };
    const [found] = await this.#options.store.readStream(conversation, range);
    if (found === undefined) return null;
    const sent = decodeMessage(conversation, sequence, found.record);
    const [present] = await presentForms(this.#present, [sent]);
    return present ?? null;
  }

  #send(hook: HookView, { message, state }: PresentMessage, signal: AbortSignal): Promise<OutboundAnswer> {
    const { view, secrets, caller, clock } = this.#options;
    const from = view.accountById(message.from)?.name ?? deletedAccountName;
    const entry = entryOf(message, from, addressOf(view, message), state);
    const timestamp = String(Math.floor(clock.wallMs() / 1_000));
    const body = JSON.stringify({
      type: 'message',
      timestamp: new Date(message.sentMs).toISOString(),
      data: { hook: hook.id, ...entry },
    });
    const id = this.#idOf(hook, message);
    const headers = {
      'content-type': 'application/json',
      'user-agent': 'conclave-webhook/1',
      'idempotency-key': id,
      'webhook-id': id,
      'webhook-timestamp': timestamp,
      'webhook-signature': secrets.sign(hook.id, { id, timestamp, body }),
    };
    return caller.call({ url: hook.url ?? '', headers, body }, signal);
  }

  /**
   * Identifies a message to its receiver: the same for every repetition, on any node, and unique. It contains the time, since a cluster
   * that was restored from a backup uses sequences a second time. Nodes of format 2 leave the time out.
   */
  #idOf(hook: HookView, { sequence, sentMs }: PresentMessage['message']): string {
    const { cluster, format } = this.#options;
    const time = format() < 3 ? '' : `${sentMs.toString(36)}-`;
    return `${cluster}-${hook.id}-${time}${sequence}`;
  }

  #note(id: HookId, sequence: number, answer: OutboundAnswer): void {
    const { view, clock, random, counters, logger } = this.#options;
    const hook = view.hook(id);
    if (hook === undefined) return;
    if (answer.kind === 'answered' && answer.status >= 200 && answer.status < 300) {
      counters.hookDeliveries += 1;
      this.#keep(id, { cursor: sequence, failures: 0, fault: '', suspended: false, dueMs: 0 });
      return;
    }
    counters.hookFailures += 1;
    const standing = this.#progressOf(hook);
    const failures = standing.failures + 1;
    const fault = answer.kind === 'failed' ? answer.fault : `status ${answer.status}`;
    const isGone = answer.kind === 'answered' && answer.status === httpGone;
    const suspended = isGone || failures >= maxFailures;
    if (suspended) logger.warn({ hook: id, fault }, 'a webhook is suspended');
    const askedMs = answer.kind === 'answered' ? Math.min(answer.retryAfterMs ?? 0, maxRetryAfterMs) : 0;
    const dueMs = clock.monotonicMs() + Math.max(askedMs, retryMs(failures, random));
    this.#keep(id, { cursor: standing.cursor, failures, fault, suspended, dueMs });
  }

  #keep(id: HookId, local: LocalProgress): void {
    this.#locals.set(id, local);
    const { dueMs: _dueMs, ...progress } = local;
    this.#progress.add({ hook: id, ...progress });
    if (local.suspended) void this.#progress.flush();
  }

  async #recordProgress(hooks: readonly HookProgress[]): Promise<boolean> {
    const { kind } = await this.#options.proposeOwn({ kind: 'note-hooks', hooks });
    if (kind !== 'applied') return false;
    // A suspended webhook may be resumed, so from here on only the replicated state counts.
    for (const { hook } of hooks) if (this.#locals.get(hook)?.suspended === true) this.#locals.delete(hook);
    return true;
  }

  /** The newer of local and replicated progress. */
  #progressOf(hook: HookView): LocalProgress {
    const local = this.#locals.get(hook.id);
    return local !== undefined && local.cursor >= hook.cursor ? local : { ...hook, dueMs: 0 };
  }
}

function retryMs(failures: number, random: Random): number {
  const whole = Math.min(firstRetryMs * 2 ** (failures - 1), maxRetryMs);
  return whole / 2 + random.below(Math.floor(whole / 2) + 1);
}

function isNewer(a: HookProgress, b: HookProgress): boolean {
  return a.cursor === b.cursor ? a.failures > b.failures : a.cursor > b.cursor;
}
