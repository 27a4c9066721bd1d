/**
 * Delivers messages to one subscriber: first from the store, then live, without gaps or duplicates, and only as fast as the sink accepts
 * them. Undelivered messages are in the window (handed to the sink), in the backlog (live events behind a full window) or, when that
 * overflows, in the store.
 */

import type { Clock, Timer } from '../base/clock.ts';
import type { ErrorCode } from '../base/errors.ts';
import { limits } from '../base/limits.ts';
import type { StateChange } from '../chat/vocabulary/change-types.ts';
import type { GroupEvent } from '../chat/vocabulary/group-types.ts';
import type { AccountId, ConversationId, CursorAdvance, DeliveryReceipt } from '../chat/vocabulary/types.ts';
import type { StateStore } from '../store/state-store.ts';
import { readMissed, type SkipListener, type Start } from './catch-up.ts';
import type { Hub } from './hub.ts';
import type { AmendmentPush, DeliveryView, Push, Sink } from './ports.ts';
import { withoutDeleted } from './present-form.ts';
import type { RecentMessages } from './recent-messages.ts';
import type { SharedPushes } from './shared-pushes.ts';
import type { SharedReads } from './shared-reads.ts';
import type { Subscriber } from './subscriber.ts';

/** Live events that may wait behind a full window. Beyond it they are read from the store. */
export const backlogMessages = 4_096;
/** With more waiting events, the subscriber counts towards a flood. */
export const toleratedBacklog = 128;
/** Disconnects a client that accepts nothing from a full window for this long. */
export const stallMs = 1_000;
/** Replaces `stallMs` until the client has its missed messages. A slow network needs many seconds for a window, on any connection. */
export const catchUpStallMs = 60_000;
/** If so many clients stall at once, the cause is probably a link that they share. They get `catchUpStallMs`: reconnecting would add to its load. */
export const congestedReaders = 8;
/** Poll interval for a client that has missed hints. Replies can fill its connection too, and `taken` does not report when they are sent. */
export const missedCheckMs = 250;
const pauseMs = 5;

export interface OutboxPorts {
  readonly hub: Hub;
  readonly view: DeliveryView;
  readonly store: Pick<StateStore, 'readStream'>;
  readonly sharedReads?: SharedReads;
  readonly sharedPushes?: SharedPushes;
  readonly recent?: RecentMessages;
  readonly clock: Clock;
}

/** Optional notifications; see `Subscriber`. A slow client gets only the receipts, which are few. */
export interface Hints {
  readonly advanced?: (advance: CursorAdvance) => void;
  readonly receipt?: (receipt: DeliveryReceipt) => void;
  readonly group?: (event: GroupEvent) => void;
  readonly changed?: (change: StateChange) => void;
  /** Hints may have been skipped. Called when the client has room again. */
  readonly missed?: () => void;
}

export interface OutboxOptions {
  readonly account: AccountId;
  readonly start: Start;
  readonly sink: Sink;
  readonly hints?: Hints;
  readonly accountDeleted: () => void;
  /** For tests. */
  readonly backlogMessages?: number;
}

function indexOf(push: Push | AmendmentPush): number {
  return push.kind === 'message' ? push.message.index : push.entry.index;
}

export class Outbox implements Subscriber {
  readonly account: AccountId;
  readonly #ports: OutboxPorts;
  readonly #sink: Sink;
  readonly #hints: Hints | undefined;
  readonly #accountDeleted: () => void;
  readonly #backlogMessages: number;
  readonly #unsubscribe: () => void;
  /** Everything up to this log index was delivered or does not concern this subscriber. */
  #position = 0;
  #window = 0;
  /** Live events above `#position`. Complete from the end of the last read of the store. */
  #backlog: (Push | AmendmentPush)[] = [];
  #backlogAt = 0;
  /** The backlog is incomplete: read what is above `#position` from the store. */
  #behind = true;
  #overflowed = false;
  #reading = false;
  /** The sink is accepting a message: `taken` must not start the next one. */
  #isDelivering = false;
  /** The window was empty after the first catch-up. */
  #isLive = false;
  /** It has stalled together with others since the window was last empty. */
  #isCongested = false;
  #closed = false;
  /** False once it is closed, or passes on hints only. */
  #isPushing = true;
  #stall: Timer | null = null;
  #missedCheck: Timer | null = null;
  /** Resumes reading from the store when the window has room or the outbox closes. */
  #wake: (() => void) | null = null;

  constructor(ports: OutboxPorts, options: OutboxOptions) {
    this.#ports = ports;
    this.#sink = options.sink;
    this.#hints = options.hints;
    this.#accountDeleted = options.accountDeleted;
    this.#backlogMessages = options.backlogMessages ?? backlogMessages;
    this.account = options.account;
    if (options.start.kind === 'after') this.#position = options.start.index;
    this.#unsubscribe = ports.hub.subscribe(this);
    void this.#catchUp(options.start, this.#sink.maySkip ? (id) => this.#skipped(id) : undefined);
  }

  /** Log index up to which everything was delivered. */
  get position(): number {
    return this.#position;
  }

  get wantsEveryReaction(): boolean {
    return this.#sink.wantsEveryReaction === true;
  }

  get isBacklogged(): boolean {
    const hasFallenBehind = this.#overflowed || (this.#isLive && this.#behind);
    return this.#isPushing && (hasFallenBehind || this.#waiting() > toleratedBacklog);
  }

  message(push: Push): void {
    this.#accept(push);
  }

  amended(push: AmendmentPush): void {
    const isWanted = push.isSuperseded !== true || this.wantsEveryReaction;
    if (this.#sink.amended !== undefined && isWanted) this.#accept(push);
  }

  #accept(push: Push | AmendmentPush): void {
    if (!this.#isPushing || indexOf(push) <= this.#position) return;
    const waits = this.#behind || this.#waiting() > 0 || this.#window >= limits.outboxBytes;
    if (!waits) {
      this.#deliver(push);
      return;
    }
    if (this.#overflowed) return;
    this.#backlog.push(push);
    if (this.#waiting() > this.#backlogMessages) this.#dropBacklog();
    this.#watchStall();
  }

  advanced(advance: CursorAdvance): void {
    if (this.#acceptsHints) this.#hints?.advanced?.(advance);
    else this.#reportMissed();
  }

  receipt(receipt: DeliveryReceipt): void {
    // Skipping it would delay it until the next connection; `limits.receiptsPerAccount` bounds them.
    if (!this.#closed) this.#hints?.receipt?.(receipt);
  }

  group(event: GroupEvent): void {
    if (this.#acceptsHints) this.#hints?.group?.(event);
    else this.#reportMissed();
  }

  changed(change: StateChange): void {
    if (this.#acceptsHints) this.#hints?.changed?.(change);
    else this.#reportMissed();
  }

  accountDeleted(): void {
    if (!this.#closed) this.#accountDeleted();
  }

  reset(): void {
    if (this.#closed) return;
    this.#dropBacklog();
    this.#reportMissed();
    this.#pump();
  }

  stalled(): void {
    this.#cut('UNAVAILABLE');
  }

  /** The sink's transport has sent this many of the bytes that `push` returned. */
  taken(bytes: number): void {
    if (bytes === 0) return;
    this.#window -= bytes;
    this.#endStall();
    if (this.#isDelivering) return;
    if (this.#missedCheck !== null) this.#reportMissed();
    this.#pump();
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#unsubscribe();
    this.#missedCheck?.cancel();
    this.endPushes();
  }

  /** Stops messages and amendments; hints continue. */
  endPushes(): void {
    this.#isPushing = false;
    this.#endStall();
    this.#backlog = [];
    this.#wakeReader();
  }

  get #acceptsHints(): boolean {
    return !this.#closed && this.#window < limits.outboxBytes && !this.#sink.lags;
  }

  #reportMissed(): void {
    if (this.#closed) return;
    if (this.#acceptsHints) {
      this.#missedCheck?.cancel();
      this.#missedCheck = null;
      this.#hints?.missed?.();
      return;
    }
    this.#missedCheck ??= this.#ports.clock.after(missedCheckMs, () => {
      this.#missedCheck = null;
      this.#reportMissed();
    });
  }

  #waiting(): number {
    return this.#backlog.length - this.#backlogAt;
  }

  #deliver(push: Push | AmendmentPush): void {
    const sink = this.#sink;
    this.#position = indexOf(push);
    this.#isDelivering = true;
    const bytes = push.kind === 'message' ? sink.push(push) : (sink.amended?.(push) ?? 0);
    this.#isDelivering = false;
    this.#window += bytes;
  }

  /** For a push that has waited: its message may have been deleted meanwhile. */
  #deliverWaiting(push: Push | AmendmentPush): void {
    this.#deliver(push.kind === 'message' ? withoutDeleted(this.#ports.view, push) : push);
  }

  #dropBacklog(): void {
    this.#backlog = [];
    this.#backlogAt = 0;
    this.#overflowed = true;
    this.#ports.hub.countOverflow();
    this.#behind = true;
  }

  #pump(): void {
    if (!this.#isPushing) return;
    if (this.#reading) {
      if (this.#window < limits.outboxBytes) this.#wakeReader();
      this.#watchStall();
      return;
    }
    while (!this.#behind && this.#waiting() > 0 && this.#window < limits.outboxBytes) {
      const push = this.#backlog[this.#backlogAt];
      this.#backlogAt += 1;
      if (push !== undefined && indexOf(push) > this.#position) this.#deliverWaiting(push);
    }
    // Free delivered events even if the backlog never becomes empty.
    if (this.#backlogAt > this.#waiting()) {
      this.#backlog = this.#backlog.slice(this.#backlogAt);
      this.#backlogAt = 0;
    }
    if (this.#behind) void this.#catchUp({ kind: 'after', index: this.#position });
    this.#watchStall();
  }

  async #catchUp(start: Start, onSkipped?: SkipListener): Promise<void> {
    this.#reading = true;
    try {
      await this.#readRounds(start, onSkipped);
    } catch (error) {
      // The store is damaged or a read failed: the client resumes on another node.
      this.#cut('INTERNAL', error);
    }
    this.#reading = false;
    this.#pump();
  }

  /** Each round reads up to the hub's index at its start; newer events wait in the backlog. Repeats until the backlog does not overflow. */
  async #readRounds(start: Start, onSkipped?: SkipListener): Promise<void> {
    const pause = (): Promise<void> => new Promise((resolve) => this.#ports.clock.after(pauseMs, resolve));
    const ports = { pause, ...this.#ports };
    let from = start;
    do {
      this.#backlog = [];
      this.#backlogAt = 0;
      this.#overflowed = false;
      const told = this.#ports.hub.index;
      // A login reads all messages in their current form, so it needs no earlier amendments.
      const behind = from.kind === 'after' ? from.index : told;
      const amendedAfter = this.#sink.amended === undefined ? null : behind;
      const onSkippedNow = from === start ? onSkipped : undefined;
      for await (const push of readMissed(ports, this.account, from, amendedAfter, onSkippedNow, told)) {
        if (this.#window >= limits.outboxBytes) await this.#waitForWindow();
        if (!this.#isPushing) return;
        this.#deliverWaiting(push);
      }
      if (!this.#isPushing) return;
      this.#position = Math.max(this.#position, told);
      from = { kind: 'after', index: this.#position };
    } while (this.#overflowed);
    this.#behind = false;
    this.#sink.caughtUp(this.#position);
  }

  #skipped(conversation: ConversationId): void {
    if (this.#isPushing) this.#sink.skipped?.(conversation);
  }

  async #waitForWindow(): Promise<void> {
    while (this.#window >= limits.outboxBytes && this.#isPushing) {
      this.#watchStall();
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  #wakeReader(): void {
    this.#wake?.();
    this.#wake = null;
  }

  /** Runs while the window is full and something waits behind it. */
  #watchStall(): void {
    this.#isLive ||= !this.#behind && this.#window === 0;
    this.#isCongested &&= this.#window > 0;
    const stuck = this.#window >= limits.outboxBytes && (this.#behind || this.#waiting() > 0);
    if (!stuck || this.#stall !== null || !this.#isPushing) return;
    const { hub, clock } = this.#ports;
    hub.stalledReaders += 1;
    this.#isCongested ||= hub.stalledReaders >= congestedReaders;
    const isPatient = !this.#isLive || this.#isCongested;
    this.#stall = clock.after(isPatient ? catchUpStallMs : (this.#sink.stallMs ?? stallMs), () => {
      const getsMoreTime =
        this.#sink.awaitsFlush === true || (!isPatient && hub.stalledReaders >= congestedReaders);
      this.#endStall();
      if (getsMoreTime) this.#watchStall();
      else this.#cut('SLOW_READER');
    });
  }

  #endStall(): void {
    if (this.#stall === null) return;
    this.#stall.cancel();
    this.#stall = null;
    this.#ports.hub.stalledReaders -= 1;
  }

  #cut(code: ErrorCode, cause?: unknown): void {
    if (this.#closed) return;
    this.close();
    this.#sink.cut(code, cause);
  }
}
