import { firstAbove } from '../../base/sorted.ts';
import { foldName, isName } from '../names/names.ts';
import { asciiSpellings, skeletonOf } from '../names/skeleton.ts';
import type { AccountId, ListedAccount } from '../vocabulary/types.ts';

/** The names of all accounts, sorted and found ignoring case. */
export class AccountNames {
  /** Sorted. Parallel to `#inOrder`. */
  readonly #folded: string[];
  readonly #inOrder: ListedAccount[];
  /** Counts the names that are not ASCII, by appearance. */
  readonly #appearances = new Map<string, number>();

  constructor(accounts: readonly ListedAccount[] = []) {
    const named = accounts.map((account) => ({ account, folded: foldName(account.name) }));
    named.sort((a, b) => (a.folded < b.folded ? -1 : 1));
    this.#folded = named.map(({ folded }) => folded);
    this.#inOrder = named.map(({ account }) => account);
    for (const { name } of accounts) this.#countAppearance(name, 1);
  }

  get inOrder(): readonly ListedAccount[] {
    return this.#inOrder;
  }

  idOf(folded: string): AccountId | undefined {
    const position = this.#positionOf(folded);
    return this.#folded[position] === folded ? this.#inOrder[position]?.id : undefined;
  }

  /** The names must exist. */
  inOrderOf(names: readonly string[]): readonly ListedAccount[] {
    const positions = names.map((name) => this.#positionOf(foldName(name))).sort((a, b) => a - b);
    return positions.flatMap((position) => this.#inOrder[position] ?? []);
  }

  /** Whether the name looks like an existing one. ASCII names never conflict with each other: `bob1` and `bobl` may both exist. */
  isConfusable(name: string): boolean {
    const isPlain = isName(name);
    if (isPlain && this.#appearances.size === 0) return false;
    const skeleton = skeletonOf(name);
    return this.#appearances.has(skeleton) || (!isPlain && this.#hasPlain(skeleton));
  }

  add({ id, name, displayName }: ListedAccount): void {
    const folded = foldName(name);
    const position = this.#positionOf(folded);
    this.#folded.splice(position, 0, folded);
    this.#inOrder.splice(position, 0, { id, name, displayName });
    this.#countAppearance(name, 1);
  }

  /** The name must exist. */
  replace({ id, name, displayName }: ListedAccount): void {
    this.#inOrder[this.#positionOf(foldName(name))] = { id, name, displayName };
  }

  /** The name must exist. */
  remove(name: string): void {
    const position = this.#positionOf(foldName(name));
    this.#folded.splice(position, 1);
    this.#inOrder.splice(position, 1);
    this.#countAppearance(name, -1);
  }

  /** Whether an ASCII name has the skeleton. `beginning` spells its first `length` characters; only beginnings of names are followed. */
  #hasPlain(skeleton: string, beginning = '', length = 0): boolean {
    const { name } = this.#inOrder[this.#positionOf(beginning)] ?? {};
    if (name === undefined || !foldName(name).startsWith(beginning)) return false;
    const next = skeleton[length];
    if (next === undefined) return isName(name) && skeletonOf(name) === skeleton;
    return asciiSpellings(next).some((spelling) =>
      this.#hasPlain(skeleton, beginning + spelling, length + 1),
    );
  }

  #countAppearance(name: string, by: 1 | -1): void {
    if (isName(name)) return;
    const skeleton = skeletonOf(name);
    const count = (this.#appearances.get(skeleton) ?? 0) + by;
    if (count > 0) this.#appearances.set(skeleton, count);
    else this.#appearances.delete(skeleton);
  }

  /** Of the first name that is not below `folded`. */
  #positionOf(folded: string): number {
    return firstAbove(this.#folded, (name) => name >= folded);
  }
}
