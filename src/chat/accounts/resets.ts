/** Codes for a new password, by account and by hash. They stay encoded, since an import makes one for each account. */
import { PackedMap } from '../../base/packed-map.ts';
import { type PasswordReset, resetRow } from '../rows/account-rows.ts';
import type { ChangeSet, Row } from '../rows/changes.ts';
import { PackedTable } from '../rows/packed-table.ts';
import type { AccountId } from '../vocabulary/types.ts';

/** The index holds only this many characters of a hash; the whole hash is compared with the row. */
const indexedChars = 6;
const noValue = new Uint8Array(0);

/** The index of the stored codes. Collected while their rows are checked. */
export class ResetKeys {
  readonly byHash = new PackedMap();

  add(reset: PasswordReset): void {
    this.byHash.set(keyOf(reset), noValue);
  }
}

export class Resets {
  readonly #rows: PackedTable<PasswordReset>;
  #byHash = new PackedMap();

  constructor(changes: ChangeSet) {
    this.#rows = new PackedTable(changes, resetRow);
  }

  of(account: AccountId): PasswordReset | undefined {
    return this.#rows.get(String(account));
  }

  /** Also expired ones. */
  withHash(codeHash: string): readonly PasswordReset[] {
    const prefix = prefixOf(codeHash);
    return [...this.#byHash.entries(prefix)]
      .flatMap(([key]) => this.#rows.get(key.slice(prefix.length)) ?? [])
      .filter((reset) => reset.codeHash === codeHash);
  }

  /** Replaces the account's earlier code. */
  put(reset: PasswordReset): void {
    this.#unindex(reset.account);
    this.#rows.put(reset);
    this.#byHash.set(keyOf(reset), noValue);
  }

  delete(account: AccountId): void {
    this.#unindex(account);
    this.#rows.delete(String(account));
  }

  restore(rows: PackedMap, { byHash }: ResetKeys): void {
    this.#rows.restore(rows);
    this.#byHash = byHash;
  }

  rows(): Iterable<Row> {
    return this.#rows.rows();
  }

  clear(): void {
    this.#rows.clear();
    this.#byHash = new PackedMap();
  }

  #unindex(account: AccountId): void {
    const known = this.of(account);
    if (known !== undefined) this.#byHash.delete(keyOf(known));
  }
}

function prefixOf(codeHash: string): string {
  return `${codeHash.slice(0, indexedChars)}/`;
}

function keyOf({ codeHash, account }: PasswordReset): string {
  return prefixOf(codeHash) + account;
}
