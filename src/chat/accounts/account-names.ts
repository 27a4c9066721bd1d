import { limits } from '../../base/limits.ts';
import { firstAbove } from '../../base/sorted.ts';
import { isGlob, matchesGlob } from '../names/glob.ts';
import { foldName, isName } from '../names/names.ts';
import { skeletonOf } from '../names/skeleton.ts';
import type { AccountId, NamedAccount } from '../vocabulary/types.ts';

/** The names of all accounts, sorted and found ignoring case. */
export class AccountNames {
  /** Sorted. Parallel to `#inOrder`. */
  readonly #folded: string[];
  readonly #inOrder: NamedAccount[];
  /** Counts the names of each appearance: ASCII ones and others. Null until it is needed for a name that is not ASCII. */
  #appearances: Map<string, { plain: number; other: number }> | null = null;

  constructor(accounts: readonly NamedAccount[] = []) {
    const named = accounts.map((account) => ({ account, folded: foldName(account.name) }));
    named.sort((a, b) => (a.folded < b.folded ? -1 : 1));
    this.#folded = named.map(({ folded }) => folded);
    this.#inOrder = named.map(({ account }) => account);
    for (const { name } of accounts) this.#prepareFor(name);
  }

  get inOrder(): readonly NamedAccount[] {
    return this.#inOrder;
  }

  idOf(folded: string): AccountId | undefined {
    const position = this.#positionOf(folded);
    return this.#folded[position] === folded ? this.#inOrder[position]?.id : undefined;
  }

  /** Whether the name looks like an existing one. ASCII names never conflict with each other: `bob1` and `bobl` may both exist. */
  isConfusable(name: string): boolean {
    this.#prepareFor(name);
    const alike = this.#appearances?.get(skeletonOf(name));
    if (alike === undefined) return false;
    return alike.other > 0 || (alike.plain > 0 && !isName(name));
  }

  search(pattern: string): readonly NamedAccount[] {
    if (pattern.length > limits.searchPatternChars) return [];
    const folded = foldName(pattern);
    if (isGlob(folded)) return this.#inOrder.filter((_, at) => matchesGlob(this.#folded[at] ?? '', folded));
    const from = this.#positionOf(folded);
    let to = from;
    while (this.#folded[to]?.startsWith(folded)) to++;
    return this.#inOrder.slice(from, to);
  }

  add({ id, name }: NamedAccount): void {
    this.#prepareFor(name);
    const folded = foldName(name);
    const position = this.#positionOf(folded);
    this.#folded.splice(position, 0, folded);
    this.#inOrder.splice(position, 0, { id, name });
    this.#countAppearance(name, 1);
  }

  /** The name must exist. */
  remove(name: string): void {
    const position = this.#positionOf(foldName(name));
    this.#folded.splice(position, 1);
    this.#inOrder.splice(position, 1);
    this.#countAppearance(name, -1);
  }

  #prepareFor(name: string): void {
    if (this.#appearances !== null || isName(name)) return;
    this.#appearances = new Map();
    for (const account of this.#inOrder) this.#countAppearance(account.name, 1);
  }

  #countAppearance(name: string, by: 1 | -1): void {
    if (this.#appearances === null) return;
    const skeleton = skeletonOf(name);
    const alike = this.#appearances.get(skeleton) ?? { plain: 0, other: 0 };
    if (isName(name)) alike.plain += by;
    else alike.other += by;
    if (alike.plain + alike.other > 0) this.#appearances.set(skeleton, alike);
    else this.#appearances.delete(skeleton);
  }

  /** Of the first name that is not below `folded`. */
  #positionOf(folded: string): number {
    return firstAbove(this.#folded, (name) => name >= folded);
  }
}
