import { NumberTable } from '../../base/number-table.ts';
import { fingerprintTexts } from '../codecs/fingerprint.ts';
import { foldName } from '../names/names.ts';
import type { AccountId } from '../vocabulary/types.ts';

/** Accounts by e-mail address, ignoring case. To save memory, it stores only a hash of each address, unless two hashes collide. */
export class EmailIndex {
  readonly #byHash = new NumberTable(1);
  /** Addresses whose hash was taken when they were added. */
  readonly #colliding = new Map<string, AccountId>();

  /** The only account that can have this address. The caller must compare the two addresses, since only their hashes may match. */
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

/** 31 bits, so that `NumberTable` stores each number in four bytes. */
function hashOf(email: string): number {
  return fingerprintTexts(foldName(email)) % 2 ** 31;
}
