/** Accounts by id, name and e-mail address. They stay encoded, and only those in use are also kept as objects. */
import { assert } from '../../base/assert.ts';
import type { PackedMap } from '../../base/packed-map.ts';
import { foldName } from '../names/names.ts';
import { accountRow } from '../rows/account-rows.ts';
import type { ChangeSet, Row } from '../rows/changes.ts';
import { type PackedRows, PackedTable } from '../rows/packed-table.ts';
import type { Account, AccountId, ListedAccount, NamedAccount } from '../vocabulary/types.ts';
import { AccountNames } from './account-names.ts';
import { EmailIndex } from './email-index.ts';

/** Size of the cache of decoded accounts: more than the people of a crowded node. A full cache is emptied. */
export const decodedAccounts = 16_384;

/** A rough cost of decoding and sorting an account, in checks of a membership. For a large set, filtering all names is cheaper. */
const checksPerDecoding = 64;

interface AccountSet {
  readonly size: number;
  has(id: AccountId): boolean;
  accounts(): readonly AccountId[];
}

/** Names and e-mail addresses of the stored accounts. Collected while their rows are checked, so that a start decodes them once. */
export class AccountKeys {
  readonly names: ListedAccount[] = [];
  readonly emails = new EmailIndex();

  add({ id, name, displayName, email }: Account): void {
    this.names.push({ id, name, displayName });
    if (email !== null) this.emails.add(email, id);
  }
}

/** Two reads of an account may return different objects. */
export class Accounts {
  readonly #rows: PackedTable<Account>;
  #names = new AccountNames();
  #emails = new EmailIndex();
  readonly #decodedById = new Map<AccountId, Account>();
  readonly #decodedByName = new Map<string, Account>();
  /** For imports; null until one needs it, and after a deletion. */
  #byUuid: Map<string, NamedAccount> | null = null;

  constructor(changes: ChangeSet) {
    this.#rows = new PackedTable(changes, accountRow);
  }

  get names(): Pick<AccountNames, 'inOrder' | 'isConfusable'> {
    return this.#names;
  }

  byId(id: AccountId): Account | undefined {
    return this.#decodedById.get(id) ?? this.#decode(id);
  }

  byName(name: string): Account | undefined {
    const folded = foldName(name);
    return this.#decodedByName.get(folded) ?? this.#decode(this.#names.idOf(folded));
  }

  byEmail(email: string): Account | undefined {
    const id = this.#emails.candidateFor(email);
    const account = id === undefined ? undefined : this.byId(id);
    return foldName(account?.email ?? '') === foldName(email) ? account : undefined;
  }

  /** If several accounts have the UUID, the first by name. */
  idOfUuid(uuid: string): AccountId | undefined {
    if (this.#byUuid === null) {
      this.#byUuid = new Map();
      for (const account of this.#rows.values()) this.#noteUuid(account);
    }
    return this.#byUuid.get(uuid)?.id;
  }

  /** Sorted by name. */
  namesAmong(some: AccountSet): readonly NamedAccount[] {
    const all = this.#names.inOrder;
    if (some.size * checksPerDecoding > all.length) return all.filter(({ id }) => some.has(id));
    return this.#names.inOrderOf(some.accounts().flatMap((id) => this.byId(id)?.name ?? []));
  }

  /** Sorted by name. Later changes do not affect it. */
  frozen(): Iterable<Account> {
    return accountsIn(this.#rows.copy(), [...this.#names.inOrder]);
  }

  add(account: Account): void {
    this.#names.add(account);
    this.#noteUuid(account);
    this.#put(account);
  }

  replace(account: Account): void {
    const before = this.byId(account.id);
    assert(before?.name === account.name && before.uuid === account.uuid, 'an account keeps name and UUID');
    if (account.displayName !== before.displayName) this.#names.replace(account);
    this.#forget(before);
    this.#put(account);
  }

  remove(id: AccountId): void {
    const account = this.byId(id);
    if (account === undefined) return;
    this.#forget(account);
    this.#names.remove(account.name);
    this.#byUuid = null;
    this.#rows.delete(String(id));
  }

  restore(rows: PackedMap, { names, emails }: AccountKeys): void {
    this.#rows.restore(rows);
    this.#names = new AccountNames(names);
    this.#emails = emails;
  }

  rows(): Iterable<Row> {
    return this.#rows.rows();
  }

  clear(): void {
    this.#rows.clear();
    this.#names = new AccountNames();
    this.#emails = new EmailIndex();
    this.#byUuid = null;
    this.#forgetDecoded();
  }

  #put(account: Account): void {
    if (account.email !== null) this.#emails.add(account.email, account.id);
    this.#rows.put(account);
  }

  #forget({ id, name, email }: Account): void {
    if (email !== null) this.#emails.remove(email);
    this.#decodedById.delete(id);
    this.#decodedByName.delete(foldName(name));
  }

  #decode(id: AccountId | undefined): Account | undefined {
    const account = id === undefined ? undefined : this.#rows.get(String(id));
    if (account === undefined) return undefined;
    if (this.#decodedById.size >= decodedAccounts) this.#forgetDecoded();
    this.#decodedById.set(account.id, account);
    this.#decodedByName.set(foldName(account.name), account);
    return account;
  }

  #forgetDecoded(): void {
    this.#decodedById.clear();
    this.#decodedByName.clear();
  }

  #noteUuid({ id, name, uuid }: Account): void {
    const known = this.#byUuid?.get(uuid);
    if (known === undefined || foldName(name) < foldName(known.name)) this.#byUuid?.set(uuid, { id, name });
  }
}

function* accountsIn(rows: PackedRows<Account>, names: readonly NamedAccount[]): Generator<Account> {
  for (const { id } of names) {
    const account = rows.get(String(id));
    assert(account !== undefined, 'every name is that of an account');
    yield account;
  }
}
