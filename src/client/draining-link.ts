import type { NativeFrame } from '../protocol/native.ts';
import type { Link } from './link.ts';
import { timings } from './timings.ts';

/**
 * The previous connection after a planned move. Its receipts are about to arrive, while those of the repeated messages take a whole round of
 * consensus. Everything is repeated all the same, so nothing depends on this connection.
 */
export class DrainingLink {
  #link: Link | null = null;
  #closeAtMs: number | null = null;

  /** When to call `work`. */
  get dueMs(): number | null {
    return this.#closeAtMs;
  }

  keep(link: Link, nowMs: number): void {
    this.close();
    this.#link = link;
    this.#closeAtMs = nowMs + timings.drainMs;
  }

  /** Only receipts of messages: other replies may come in parts, or change the state of their connection. */
  accepts(link: Link, frame: NativeFrame): boolean {
    return link === this.#link && 'n' in frame && 'value' in frame && frame.value.op === 'send';
  }

  work(nowMs: number): void {
    if (this.#closeAtMs !== null && this.#closeAtMs <= nowMs) this.close();
  }

  close(): void {
    this.#link?.close();
    this.#link = null;
    this.#closeAtMs = null;
  }
}
