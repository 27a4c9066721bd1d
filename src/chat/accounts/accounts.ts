/** Accounts by id, name and e-mail address (ignoring case), and sorted by name. */
import { assert } from '../../base/assert.ts';
import { limits } from '../../base/limits.ts';
import { firstAbove } from '../../base/sorted.ts';
import { isGlob, matchesGlob } from '../names/glob.ts';
import { foldName, isName } from '../names/names.ts';
import { skeletonOf } from '../names/skeleton.ts';
import { encodeAccount } from '../rows/account-rows.ts';
import type { ChangeSet, Row } from '../rows/changes.ts';
import { rowPrefix } from '../rows/row-codec.ts';
import type { Account, AccountId } from '../vocabulary/types.ts';

export class Accounts {
  readonly #changes: ChangeSet;
  readonly #byId = new Map<AccountId, Account>();
  readonly #byFoldedName = new Map<string, Account>();
  readonly #byFoldedEmail = new Map<string, Account>();
  /** Counts the names of each appearance: ASCII ones and others. Null until a name is not ASCII. */
  #appearances: Map<string, { plain: number; other: number }> | null = null;
  /** Sorted. Parallel to `#inOrder`. */
  readonly #foldedNames: string[] = [];
  readonly #inOrder: Account[] = [];
  /** Cache for imports; null after a change. */
  #byUuid: ReadonlyMap<string, AccountId> | null = null;

  constructor(changes: ChangeSet) {
    this.#changes = changes;
  }

  byId(id: AccountId): Account | undefined {
    return this.#byId.get(id);
  }

  byName(name: string): Account | undefined {
    return this.#byFoldedName.get(foldName(name));
  }

  byEmail(email: string): Account | undefined {
    return this.#byFoldedEmail.get(foldName(email));
  }

  /** If several accounts have the UUID, the first by name. */
  idOfUuid(uuid: string): AccountId | undefined {
    this.#byUuid ??= new Map(this.#inOrder.toReversed().map((account) => [account.uuid, account.id]));
    return this.#byUuid.get(uuid);
  }

  /** Whether the name looks like an existing one. ASCII names never conflict with each other: `bob1` and `bobl` may both exist. */
  isConfusable(name: string): boolean {
    this.#prepareFor(name);
    const alike = this.#appearances?.get(skeletonOf(name));
    if (alike === undefined) return false;
    return alike.other > 0 || (alike.plain > 0 && !isName(name));
  }

  /** Sorted by folded name. */
  inOrder(): readonly Account[] {
    return this.#inOrder;
  }

  search(pattern: string): readonly Account[] {
    if (pattern.length > limits.searchPatternChars) return [];
    const folded = foldName(pattern);
    if (isGlob(folded)) {
      return this.#inOrder.filter((_, at) => matchesGlob(this.#foldedNames[at] ?? '', folded));
    }
    const from = this.#positionOf(folded);
    let to = from;
    while (this.#foldedNames[to]?.startsWith(folded)) to++;
    return this.#inOrder.slice(from, to);
  }

  add(account: Account): void {
    const folded = this.#index(account);
    const position = this.#positionOf(folded);
    this.#foldedNames.splice(position, 0, folded);
    this.#inOrder.splice(position, 0, account);
    this.#changes.put(rowOf(account));
  }

  /** Id and name must stay the same. */
  replace(account: Account): void {
    const before = this.#byId.get(account.id);
    assert(before?.name === account.name, 'an account keeps its id and its name');
    const folded = foldName(account.name);
    if (before.email !== null) this.#byFoldedEmail.delete(foldName(before.email));
    this.#set(account, folded);
    this.#inOrder[this.#positionOf(folded)] = account;
    this.#changes.put(rowOf(account));
  }

  remove(id: AccountId): void {
    const account = this.#byId.get(id);
    if (account === undefined) return;
    const folded = foldName(account.name);
    if (account.email !== null) this.#byFoldedEmail.delete(foldName(account.email));
    this.#byId.delete(id);
    this.#byFoldedName.delete(folded);
    this.#countAppearance(account, -1);
    this.#byUuid = null;
    const position = this.#positionOf(folded);
    this.#foldedNames.splice(position, 1);
    this.#inOrder.splice(position, 1);
    this.#changes.delete(rowOf(account));
  }

  restore(all: readonly Account[]): void {
    const named = all.map((account) => ({ account, folded: this.#index(account) }));
    named.sort((a, b) => (a.folded < b.folded ? -1 : 1));
    for (const { account, folded } of named) {
      this.#foldedNames.push(folded);
      this.#inOrder.push(account);
    }
  }

  rows(): Iterable<Row> {
    return this.#inOrder.map(rowOf);
  }

  clear(): void {
    this.#byId.clear();
    this.#byFoldedName.clear();
    this.#byFoldedEmail.clear();
    this.#appearances = null;
    this.#byUuid = null;
    this.#foldedNames.length = 0;
    this.#inOrder.length = 0;
  }

  /** Returns the folded name. */
  #index(account: Account): string {
    this.#prepareFor(account.name);
    const folded = foldName(account.name);
    this.#set(account, folded);
    this.#countAppearance(account, 1);
    this.#byUuid = null;
    return folded;
  }

  #set(account: Account, folded: string): void {
    this.#byId.set(account.id, account);
    this.#byFoldedName.set(folded, account);
    if (account.email !== null) this.#byFoldedEmail.set(foldName(account.email), account);
  }

  #prepareFor(name: string): void {
    if (this.#appearances !== null || isName(name)) return;
    this.#appearances = new Map();
    for (const account of this.#byId.values()) this.#countAppearance(account, 1);
  }

  #countAppearance(account: Account, by: 1 | -1): void {
    if (this.#appearances === null) return;
    const skeleton = skeletonOf(account.name);
    const alike = this.#appearances.get(skeleton) ?? { plain: 0, other: 0 };
    if (isName(account.name)) alike.plain += by;
    else alike.other += by;
    if (alike.plain + alike.other > 0) this.#appearances.set(skeleton, alike);
    else this.#appearances.delete(skeleton);
  }

  /** Of the first name that is not below `folded`. */
  #positionOf(folded: string): number {
    return firstAbove(this.#foldedNames, (name) => name >= folded);
  }
}

/** Accounts are immutable, so each change has a row of its own. */
function rowOf(account: Account): Row {
  return { key: rowPrefix.account + account.id, noted: false, encode: () => encodeAccount(account) };
}
