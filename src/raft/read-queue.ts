import type { MemberId, Message } from './types.ts';

interface PendingRead {
  readonly request: Message;
  readonly index: number;
  readonly contextKey: string;
  readonly acks: Set<MemberId>;
}

/** A read for which a quorum confirmed the leader. */
export interface ConfirmedRead {
  readonly request: Message;
  readonly index: number;
}

/** Maximum number of pending reads. Further reads are dropped, and the client must retry. */
export const MAX_PENDING_READS = 4096;

/**
 * Reads that wait until a quorum confirms this leader (thesis §6.4). Each gets a new ticket. Heartbeats carry the newest
 * one; its confirmation also confirms all older reads.
 *
 * The caller's context cannot serve as the ticket: a request may be repeated, and a late answer to the heartbeat for its
 * first copy says nothing about the reads that have arrived since.
 */
export class ReadQueue {
  /** By ticket, in order of arrival. */
  readonly #reads = new Map<string, PendingRead>();
  readonly #contextKeys = new Set<string>();
  #tickets = 0;
  #newest: Uint8Array | null = null;

  get size(): number {
    return this.#reads.size;
  }

  /** Adds a read unless its context is already pending. Returns the newest ticket, or null if the queue is full. */
  add(context: Uint8Array, index: number, request: Message): Uint8Array | null {
    const contextKey = keyOf(context);
    if (this.#contextKeys.has(contextKey)) return this.#newest;
    if (this.#reads.size >= MAX_PENDING_READS) return null;
    // A byte for each decimal digit.
    this.#newest = Uint8Array.from(String(++this.#tickets), Number);
    this.#reads.set(keyOf(this.#newest), { request, index, contextKey, acks: new Set() });
    this.#contextKeys.add(contextKey);
    return this.#newest;
  }

  /** Records a confirmation. Returns all members that confirmed this read, or null if it is not pending. */
  acknowledge(from: MemberId, ticket: Uint8Array): ReadonlySet<MemberId> | null {
    const read = this.#reads.get(keyOf(ticket));
    if (read === undefined) return null;
    read.acks.add(from);
    return read.acks;
  }

  /** Removes and returns the read with this ticket and all older ones. */
  release(ticket: Uint8Array): readonly ConfirmedRead[] {
    const last = keyOf(ticket);
    const released: ConfirmedRead[] = [];
    if (!this.#reads.has(last)) return released;
    for (const [key, read] of this.#reads) {
      this.#reads.delete(key);
      this.#contextKeys.delete(read.contextKey);
      released.push(read);
      if (key === last) break;
    }
    if (this.#reads.size === 0) this.#newest = null;
    return released;
  }

  newestTicket(): Uint8Array | null {
    return this.#newest;
  }

  clear(): void {
    this.#reads.clear();
    this.#contextKeys.clear();
    this.#newest = null;
  }
}

function keyOf(bytes: Uint8Array): string {
  let key = '';
  for (const byte of bytes) key += String.fromCharCode(byte);
  return key;
}
