/** Sends read marks and the acknowledgement of delivered messages, batched. A new connection repeats what its node may have lost. */
import type { Clock } from '../base/clock.ts';
import type { Random } from '../base/prng.ts';

const batchMs = 100;
/** Conversations with an unsent read mark, and with an unconfirmed one. */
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
  readonly #readMarks = new Map<string, number>();
  /** Sent read marks. A node gathers marks before it replicates them, and does not confirm those that move nothing. */
  readonly #unconfirmed = new Map<string, number>();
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
    addMark(this.#readMarks, conversation, sequence);
    this.#hasPromptMark ||= !mayWait;
    if (this.#readMarks.size >= maxReadMarks) this.flush();
    this.#schedule(mayWait);
  }

  /** The cluster has stored the user's read mark. */
  confirmed(conversation: string, sequence: number): void {
    if (sequence >= (this.#unconfirmed.get(conversation) ?? 0)) this.#unconfirmed.delete(conversation);
  }

  /** The sender of the message at this log index sees when it is delivered. */
  expectPromptly(index: number): void {
    this.#promptIndex = index;
  }

  messageHandled(): void {
    if (this.#options.handledIndex() > this.#sentIndex) this.#schedule(this.#promptIndex <= this.#sentIndex);
  }

  /** The session continues on a new connection: the last acknowledgement and read marks may not have arrived. */
  resumed(): void {
    this.#sentIndex = 0;
    for (const [conversation, sequence] of this.#unconfirmed)
      addMark(this.#readMarks, conversation, sequence);
    this.#unconfirmed.clear();
    if (this.#options.handledIndex() > 0 || this.#readMarks.size > 0) this.#schedule(!this.#hasPromptMark);
  }

  /** Another session begins. */
  reset(): void {
    this.#readMarks.clear();
    this.#unconfirmed.clear();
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
    for (const [conversation, sequence] of this.#readMarks)
      addMark(this.#unconfirmed, conversation, sequence);
    // `clear` allocates a new table, in the old generation.
    if (this.#readMarks.size > 0) this.#readMarks.clear();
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

/** Keeps the higher sequence, and drops the oldest mark above the limit. */
function addMark(marks: Map<string, number>, conversation: string, sequence: number): void {
  const highest = Math.max(sequence, marks.get(conversation) ?? 0);
  marks.delete(conversation);
  marks.set(conversation, highest);
  if (marks.size <= maxReadMarks) return;
  const [oldest = ''] = marks.keys();
  marks.delete(oldest);
}
