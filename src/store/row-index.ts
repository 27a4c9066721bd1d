import { firstAbove } from '../base/sorted.ts';
import { StateDamage } from './damage.ts';
import type { RowDigest } from './head.ts';

/**
 * Count and order-independent checksums of a set of values. Uses plain numbers because it is updated for every written
 * value.
 */
export class RunningDigest {
  #count = 0;
  #xor = 0;
  #sum = 0;

  get value(): RowDigest {
    return { count: this.#count, xor: this.#xor >>> 0, sum: this.#sum >>> 0 };
  }

  add(checksum: number): void {
    this.#count++;
    this.#xor ^= checksum;
    this.#sum = (this.#sum + checksum) | 0;
  }

  remove(checksum: number): void {
    this.#count--;
    this.#xor ^= checksum;
    this.#sum = (this.#sum - checksum) | 0;
  }
}

/**
 * Checksums of all rows, kept in memory to update the digest when a row is replaced. A row lost by `level` changes the
 * digest, which is checked at startup.
 */
export class RowIndex {
  /** Rows that changed since the start; null: deleted. */
  readonly #changed = new Map<string, number | null>();
  readonly #restored = new SortedChecksums();
  readonly #digest = new RunningDigest();

  get digest(): RowDigest {
    return this.#digest.value;
  }

  /** Adds a stored row, before any change. Fast for ascending keys. */
  restore(key: string, checksum: number): void {
    this.#digest.add(checksum);
    // `level` sorts by UTF-8, which differs for a few characters.
    if (!this.#restored.append(key, checksum)) this.#changed.set(key, checksum);
  }

  put(key: string, checksum: number): void {
    this.#subtract(key);
    this.#changed.set(key, checksum);
    this.#digest.add(checksum);
  }

  delete(key: string): void {
    this.#subtract(key);
    if (this.#restored.get(key) === null) this.#changed.delete(key);
    else this.#changed.set(key, null);
  }

  #subtract(key: string): void {
    const changed = this.#changed.get(key);
    const before = changed === undefined ? this.#restored.get(key) : changed;
    if (before !== null) this.#digest.remove(before);
  }
}

const BLOCK_KEYS = 32;
const SEPARATOR = '\n';

/** Checksums by ascending keys, which are joined in blocks: needs neither a hash nor a string for each key. */
class SortedChecksums {
  readonly #checksums: number[] = [];
  readonly #blocks: { readonly last: string; readonly keys: string }[] = [];
  #unjoined: string[] = [];
  #last = '';

  /** False if the key cannot be stored. */
  append(key: string, checksum: number): boolean {
    if (key <= this.#last || key.includes(SEPARATOR)) return false;
    this.#last = key;
    this.#checksums.push(checksum);
    if (this.#unjoined.push(key) === BLOCK_KEYS) {
      this.#blocks.push({ last: key, keys: this.#unjoined.join(SEPARATOR) });
      this.#unjoined = [];
    }
    return true;
  }

  get(key: string): number | null {
    const block = firstAbove(this.#blocks, ({ last }) => last >= key);
    const at = (this.#blocks[block]?.keys.split(SEPARATOR) ?? this.#unjoined).indexOf(key);
    return at < 0 ? null : (this.#checksums[block * BLOCK_KEYS + at] ?? null);
  }
}

export function sameDigest(a: RowDigest, b: RowDigest): boolean {
  return a.count === b.count && a.xor === b.xor && a.sum === b.sum;
}

export function checkRows(found: RowDigest, written: RowDigest): void {
  if (sameDigest(found, written)) return;
  throw new StateDamage('hole', `The state has ${found.count} rows instead of ${written.count}.`);
}
