import { NumberTable } from '../../base/number-table.ts';
import { fingerprintTexts } from '../codecs/fingerprint.ts';
import { foldName } from '../names/names.ts';
import type { AccountId } from '../vocabulary/types.ts';

/** Accounts by e-mail address, ignoring case. Of most addresses it keeps only a hash, which takes a fifth of the memory. */
export class EmailIndex {
  readonly #byHash = new NumberTable(1);
  /** Addresses whose hash was taken when they were added. */
  readonly #colliding = new Map<string, AccountId>();

  /** The only account that can have the address. It may have another one. */
  candidateFor(email: string): AccountId | undefined {
    const position = this.#byHash.positionOf(hashOf(email));
    return this.#colliding.get(foldName(email)) ?? (position < 0 ? undefined : this.#byHash.get(position, 0));
  }

  /** The address must be new. */
  add(email: string, account: AccountId): void {
    const hash = hashOf(email);
    if (this.#byHash.positionOf(hash) >= 0) this.#colliding.set(foldName(email), account);
    else this.#byHash.set(this.#byHash.add(hash), 0, account);
  }

  /** The address must exist. */
  remove(email: string): void {
    if (!this.#colliding.delete(foldName(email))) this.#byHash.delete(hashOf(email));
  }
}

/** Small enough for the narrow cells of a `NumberTable`. */
function hashOf(email: string): number {
  return fingerprintTexts(foldName(email)) % 2 ** 31;
}
