/**
 * Delivers messages to outgoing webhooks, on the leader: to each webhook one at a time, in the order of the conversation. Progress is
 * replicated with a short delay; the next leader resumes there, so messages may be repeated, with the same id, but are never skipped.
 */

import { setMaxListeners } from 'node:events';
import type { Timer } from '../../base/clock.ts';
import { limits } from '../../base/limits.ts';
import type { Logger } from '../../base/logger.ts';
import type { Random } from '../../base/prng.ts';
import type { Command } from '../../chat/commands/registry.ts';
import type { HookId, HookProgress, HookView } from '../../chat/vocabulary/hook-types.ts';
import type { ChatEvent } from '../../chat/vocabulary/types.ts';
import { Coalescer } from '../../delivery/coalescer.ts';
import { faultOf, type OutboundAnswer } from '../http/outbound-caller.ts';
import { type DeliveryOutcome, HookDelivery, type HookDeliveryOptions } from './hook-delivery.ts';
import { concurrency, HookQueue } from './hook-queue.ts';

export interface HookRunnerOptions extends HookDeliveryOptions {
  readonly random: Random;
  readonly logger: Logger;
  /** Rejects without a majority. */
  readonly barrier: () => Promise<void>;
  readonly proposeOwn: (command: Command) => Promise<{ readonly kind: string }>;
}

/** Progress that is not in the replicated state yet. */
interface LocalProgress extends Omit<HookProgress, 'hook'> {
  /** Monotonic time of the next attempt. */
  readonly dueMs: number;
}

const progressMs = 1_000;
const scanMs = 1_000;
const firstRetryMs = 1_000;
const maxRetryMs = 300_000;
/** Upper limit for a receiver's `Retry-After`. */
const maxRetryAfterMs = 86_400_000;
/** Consecutive failures until suspension, after about an hour and a half. */
const maxFailures = 24;
const httpGone = 410;

export class HookRunner {
  readonly #options: HookRunnerOptions;
  readonly #delivery: HookDelivery;
  readonly #progress: Coalescer<HookProgress>;
  readonly #locals = new Map<HookId, LocalProgress>();
  readonly #queue = new HookQueue();
  #term: AbortController | null = null;
  /** The progress of earlier leaders is applied here. */
  #isCaughtUp = false;
  #scan: Timer | null = null;

  constructor(options: HookRunnerOptions) {
    this.#options = options;
    const { clock } = options;
    this.#delivery = new HookDelivery(options);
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
      // Requests that are closing still listen.
      setMaxListeners(2 * concurrency.all, this.#term.signal);
      void this.#begin(this.#term);
    } else {
      this.#end();
    }
  }

  applied(events: readonly ChatEvent[]): void {
    if (this.#term === null) return;
    for (const event of events)
      if (event.kind === 'message') this.#enqueue(this.#options.view.hooksIn(event.message.conversation));
    this.#work();
  }

  /** From the replicated progress, so the same on all nodes. */
  get failing(): number {
    let count = 0;
    for (const { failures } of this.#options.view.hooks()) if (failures > 0) count += 1;
    return count;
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
    this.#queue.clear();
    this.#locals.clear();
  }

  /** Finds webhooks that were resumed or are due for a retry. */
  #scanAll(term: AbortController): void {
    if (term.signal.aborted) return;
    const { view, clock } = this.#options;
    for (const id of this.#locals.keys()) if (view.hook(id) === undefined) this.#locals.delete(id);
    this.#enqueue(view.hooks());
    this.#scan = clock.after(scanMs, () => this.#scanAll(term), scanMs / 2);
    this.#work();
  }

  #enqueue(hooks: Iterable<HookView>): void {
    for (const hook of hooks) if (hook.direction === 'out' && this.#isDue(hook.id)) this.#queue.add(hook);
  }

  #work(): void {
    const term = this.#term;
    if (term === null || !this.#isCaughtUp) return;
    for (;;) {
      const id = this.#queue.take();
      if (id === undefined) return;
      if (!this.#isDue(id)) {
        this.#queue.finish(id);
        continue;
      }
      void this.#serve(id, term).finally(() => {
        this.#queue.finish(id);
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

  /** Sends at most one message, so that webhooks take turns. */
  async #serve(id: HookId, term: AbortController): Promise<void> {
    const { view, logger } = this.#options;
    const hook = view.hook(id);
    if (hook === undefined) return;
    // Skips messages that retention has removed.
    const { firstSequence = 1 } = view.conversation(hook.conversation) ?? {};
    const next = Math.max(this.#progressOf(hook).cursor + 1, firstSequence);
    try {
      const skipped = await this.#delivery.countSkippable(hook, next);
      const cursor = next + Math.max(0, skipped - 1);
      const outcome: DeliveryOutcome | null =
        skipped > 0 ? { kind: 'done' } : await this.#delivery.deliver(hook, next, term.signal);
      // The next scan tries again.
      if (outcome === null || term.signal.aborted) return;
      if (outcome.kind === 'retry') this.#noteFailure(id, outcome.answer);
      else if (outcome.kind === 'done')
        this.#keep(id, { cursor, failures: 0, fault: '', suspended: false, dueMs: 0 });
      else await this.#insist({ ...outcome, kind: 'answer-hook', hook: id, sequence: next }, term);
      this.#enqueue([hook]);
    } catch (error) {
      logger.error({ hook: id, cause: String(error) }, 'a webhook could not be served');
    }
  }

  /** Proposes an idempotent command until it is applied or the term ends. */
  async #insist(command: Command, term: AbortController): Promise<void> {
    const { proposeOwn, clock } = this.#options;
    while (!term.signal.aborted && (await proposeOwn(command)).kind !== 'applied') {
      await new Promise<void>((resolve) => clock.after(firstRetryMs, resolve));
    }
  }

  #noteFailure(id: HookId, answer: OutboundAnswer): void {
    const { view, clock, random, logger } = this.#options;
    const hook = view.hook(id);
    if (hook === undefined) return;
    const standing = this.#progressOf(hook);
    const failures = standing.failures + 1;
    const fault = faultOf(answer);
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
