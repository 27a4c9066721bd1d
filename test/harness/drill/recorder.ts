import { isGroupAddress } from '../../../src/base/addresses.ts';
import type { Reply } from '../../../src/protocol/requests.ts';
import type { HistoryEvent } from '../../checkers/history.ts';

/** The parts of a message that the checkers need. */
export interface SeenMessage {
  readonly conversation: string;
  readonly sequence: number;
  readonly index: number;
  readonly text: string;
}

/** A few hundred bytes each. A longer run is refused instead of being truncated. */
const mostEvents = 5_000_000;

export const eventsPerBlock = 128;

/** Records what the clients of one process do and see, in order. */
export class Recorder {
  readonly acknowledgedAt = new Map<string, number[]>();
  readonly #conversations = new Map<string, string>();
  readonly #highestRead = new Map<string, number>();
  /** Start time of the newest acknowledged send, by writer. */
  readonly #newestBegun = new Map<string, number>();
  /** Older events, as JSON outside the heap. Collecting a heap with all of them pauses the writers, which would count as an outage. */
  readonly #blocks: Buffer[] = [];
  #newest: HistoryEvent[] = [];

  /** Decodes all events: call it after the measurement. */
  history(): HistoryEvent[] {
    const older = this.#blocks.flatMap((block) => JSON.parse(block.toString()) as HistoryEvent[]);
    return older.concat(this.#newest);
  }

  /** Runs one send and records its start and its outcome. */
  async send(client: string, n: number, to: string, text: string, run: () => Promise<Reply>): Promise<void> {
    const begunMs = performance.now();
    this.#add({ kind: 'invoke', client, n, to, text, atMs: begunMs });
    const reply = await run();
    const atMs = performance.now();
    if (reply.kind === 'unknown') {
      this.#add({ kind: 'unknown', client, n, atMs });
    } else if (reply.kind === 'rejection') {
      this.#add({ kind: 'rejected', client, n, code: reply.code, atMs });
    } else if (reply.value.op === 'send') {
      const { conversation, sequence } = reply.value;
      this.#add({ kind: 'ack', client, n, conversation, sequence, atMs });
      const times = this.acknowledgedAt.get(client) ?? [];
      times.push(atMs);
      this.acknowledgedAt.set(client, times);
      if (!isGroupAddress(to)) this.#conversations.set(client, conversation);
      this.#newestBegun.set(client, Math.max(begunMs, this.#newestBegun.get(client) ?? 0));
    }
  }

  read(reader: string, message: SeenMessage): void {
    const { conversation, sequence, index, text } = message;
    this.#add({
      kind: 'read',
      reader,
      conversation,
      sequence,
      payload: text,
      index,
      atMs: performance.now(),
    });
    const key = `${reader}\n${conversation}`;
    this.#highestRead.set(key, Math.max(sequence, this.#highestRead.get(key) ?? 0));
  }

  begin(reader: string, conversation: string): void {
    this.#add({ kind: 'begin', reader, conversation, atMs: performance.now() });
  }

  complete(reader: string, conversation: string): void {
    this.#add({ kind: 'complete', reader, conversation, atMs: performance.now() });
  }

  /** Whether a send that began after `sinceMs` was acknowledged. */
  acknowledgedSince(client: string, sinceMs: number): boolean {
    return (this.#newestBegun.get(client) ?? Number.NEGATIVE_INFINITY) > sinceMs;
  }

  /** The direct conversation that a client has written in. */
  conversationOf(client: string): string | undefined {
    return this.#conversations.get(client);
  }

  highestRead(reader: string, conversation: string): number {
    return this.#highestRead.get(`${reader}\n${conversation}`) ?? 0;
  }

  #add(event: HistoryEvent): void {
    if (this.#blocks.length * eventsPerBlock >= mostEvents)
      throw new Error(`more than ${mostEvents} events: a shorter run, please`);
    if (this.#newest.push(event) < eventsPerBlock) return;
    this.#blocks.push(Buffer.from(JSON.stringify(this.#newest)));
    this.#newest = [];
  }
}
