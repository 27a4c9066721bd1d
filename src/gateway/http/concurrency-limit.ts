import type { ServerResponse } from 'node:http';
import type { AccountId } from '../../chat/vocabulary/types.ts';

/** A client that neither sends nor accepts anything for this long is disconnected. Node.js may need twice as long to notice. */
const defaultStallMs = 120_000;

/** Limits how many operations of a kind run at once, on the node and for one account. */
export class ConcurrencyLimit {
  readonly #most: number;
  readonly #mostOfAccount: number;
  readonly #inside = new Map<AccountId, number>();
  #count = 0;

  constructor(most: number, mostOfAccount: number) {
    this.#most = most;
    this.#mostOfAccount = mostOfAccount;
  }

  get count(): number {
    return this.#count;
  }

  /** Returns a function that releases it, which may be called repeatedly; null at the limit. */
  acquire(account: AccountId): (() => void) | null {
    const own = this.#inside.get(account) ?? 0;
    if (this.#count >= this.#most || own >= this.#mostOfAccount) return null;
    this.#count += 1;
    this.#inside.set(account, own + 1);
    let isHeld = true;
    return () => {
      if (isHeld) this.#release(account);
      isHeld = false;
    };
  }

  /** Released when the response closes. False at the limit. */
  acquireFor(account: AccountId, response: ServerResponse, stallMs = defaultStallMs): boolean {
    const release = this.acquire(account);
    if (release === null) return false;
    // The client may have gone during authentication, in which case there is no further event.
    if (response.destroyed) release();
    else response.once('close', release).setTimeout(stallMs, () => response.destroy());
    return true;
  }

  #release(account: AccountId): void {
    this.#count -= 1;
    const left = (this.#inside.get(account) ?? 1) - 1;
    if (left > 0) this.#inside.set(account, left);
    else this.#inside.delete(account);
  }
}
