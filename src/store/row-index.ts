import { PackedMap } from '../base/packed-map.ts';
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

// Scratch space: saves a buffer for each row.
const scratch = Buffer.alloc(4);

/**
 * Checksums of all rows, kept in memory to update the digest when a row is replaced. A row lost by `level` changes the
 * digest, which is checked at startup.
 */
export class RowIndex {
  readonly #checksums = new PackedMap();
  readonly #digest = new RunningDigest();

  get digest(): RowDigest {
    return this.#digest.value;
  }

  put(key: string, checksum: number): void {
    this.#subtract(key);
    this.add(key, checksum);
  }

  /** For a key that is not in the index. */
  add(key: string, checksum: number): void {
    scratch.writeUInt32LE(checksum);
    this.#checksums.set(key, scratch);
    this.#digest.add(checksum);
  }

  delete(key: string): void {
    this.#subtract(key);
    this.#checksums.delete(key);
  }

  #subtract(key: string): void {
    const before = this.#checksums.get(key);
    if (before === undefined) return;
    scratch.set(before);
    this.#digest.remove(scratch.readUInt32LE());
  }
}

export function sameDigest(a: RowDigest, b: RowDigest): boolean {
  return a.count === b.count && a.xor === b.xor && a.sum === b.sum;
}

export function checkRows(found: RowDigest, written: RowDigest): void {
  if (sameDigest(found, written)) return;
  throw new StateDamage('hole', `The state has ${found.count} rows instead of ${written.count}.`);
}
