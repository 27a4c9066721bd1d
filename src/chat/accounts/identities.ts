/** The accounts of people at identity providers. They stay encoded, since a company has one for each account. */
import { NumberTable } from '../../base/number-table.ts';
import { PackedMap } from '../../base/packed-map.ts';
import { type Identity, identityRow } from '../rows/account-rows.ts';
import type { ChangeSet, Row } from '../rows/changes.ts';
import { PackedTable } from '../rows/packed-table.ts';
import type { AccountId } from '../vocabulary/types.ts';

/** The accounts that have an identity. Collected while the rows are checked. */
export class IdentityKeys {
  readonly accounts = new NumberTable(0);

  add({ account }: Identity): void {
    if (!this.has(account)) this.accounts.add(account);
  }

  has(account: AccountId): boolean {
    return this.accounts.positionOf(account) >= 0;
  }
}

/** An identity stays with its account until that is deleted. */
export class Identities {
  readonly #rows: PackedTable<Identity>;
  #keys = new IdentityKeys();

  constructor(changes: ChangeSet) {
    this.#rows = new PackedTable(changes, identityRow);
  }

  accountOf(identity: string): AccountId | undefined {
    return this.#rows.get(identity)?.account;
  }

  hasAny(account: AccountId): boolean {
    return this.#keys.has(account);
  }

  put(identity: Identity): void {
    this.#rows.put(identity);
    this.#keys.add(identity);
  }

  /** Reads all rows if the account has one: an index would triple their memory and their time at a start. */
  removeOf(account: AccountId): void {
    if (!this.#keys.accounts.delete(account)) return;
    for (const identity of this.#rows.idsLike({ identity: '', account })) this.#rows.delete(identity);
  }

  restore(rows: PackedMap, keys: IdentityKeys): void {
    this.#rows.restore(rows);
    this.#keys = keys;
  }

  rows(): Iterable<Row> {
    return this.#rows.rows();
  }

  clear(): void {
    this.restore(new PackedMap(), new IdentityKeys());
  }
}
