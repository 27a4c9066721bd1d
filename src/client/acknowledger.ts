/** Sends read marks and the acknowledgement of delivered messages, batched. A new connection repeats the acknowledgement. */
import type { Clock } from '../base/clock.ts';
import type { Random } from '../base/prng.ts';

const batchMs = 100;
/** Above this, unsent read marks are dropped; the next mark of a conversation covers the earlier ones. */
const maxReadMarks = 1_024;

export interface AcknowledgerOptions {
  readonly clock: Clock;
  /** Log index of the last message that the handler finished. */
  readonly handledIndex: () => number;
  readonly send: (parts: readonly string[]) => void;
  /** Average extra delay of what may wait, on a crowded node; 0 on others. */
  readonly slackMs: () => number;
  readonly random: Random;
  readonly isReady: () => boolean;
  /** Call `flush` at this time. */
  readonly wake: (atMs: number) => void;
}

export class Acknowledger {
  readonly #options: AcknowledgerOptions;
  /** Unsent read marks: conversation → sequence. */
  #readMarks = new Map<string, number>();
  #hasPromptMark = false;
  #sentIndex = 0;
  #promptIndex = 0;
  #isPostponed = false;
  #flushAtMs: number | null = null;

  constructor(options: AcknowledgerOptions) {
    this.#options = options;
  }

  get flushAtMs(): number | null {
    return this.#flushAtMs;
  }

  markRead(conversation: string, sequence: number, mayWait: boolean): void {
    if (sequence < (this.#readMarks.get(conversation) ?? 1)) return;
    this.#readMarks.set(conversation, sequence);
    this.#hasPromptMark ||= !mayWait;
    if (this.#readMarks.size >= maxReadMarks) this.flush();
    if (this.#readMarks.size >= maxReadMarks) this.#readMarks.clear();
    this.#schedule(mayWait);
  }

  /** The sender of the message at this log index sees when it is delivered. */
  expectPromptly(index: number): void {
    this.#promptIndex = index;
  }

  messageHandled(): void {
    if (this.#options.handledIndex() > this.#sentIndex) this.#schedule(this.#promptIndex <= this.#sentIndex);
  }

  /** The session continues on a new connection: the last acknowledgement may not have arrived. */
  resumed(): void {
    this.#sentIndex = 0;
    if (this.#options.handledIndex() > 0 || this.#readMarks.size > 0) this.#schedule(!this.#hasPromptMark);
  }

  /** Another session begins. */
  reset(): void {
    this.#readMarks.clear();
    this.#hasPromptMark = false;
    this.#promptIndex = 0;
    this.#sentIndex = 0;
    this.#flushAtMs = null;
  }

  flush(): void {
    this.#flushAtMs = null;
    if (!this.#options.isReady()) return;
    const parts = Array.from(this.#readMarks, ([conversation, sequence]) =>
      JSON.stringify({ op: 'read', conversation, sequence }),
    );
    this.#readMarks.clear();
    this.#hasPromptMark = false;
    const index = this.#options.handledIndex();
    if (index > this.#sentIndex) {
      this.#sentIndex = index;
      parts.push(`{"op":"ack","index":${index}}`);
    }
    if (parts.length > 0) this.#options.send(parts);
  }

  #schedule(mayWait: boolean): void {
    if (this.#flushAtMs !== null && (mayWait || !this.#isPostponed)) return;
    const { clock, random, slackMs, wake } = this.#options;
    this.#isPostponed = mayWait && slackMs() > 0;
    // Random, since the members of a group receive a message at the same time.
    const extraMs = this.#isPostponed ? random.below(2 * slackMs()) : 0;
    this.#flushAtMs = clock.monotonicMs() + batchMs + extraMs;
    wake(this.#flushAtMs);
  }
}
