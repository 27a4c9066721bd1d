import { assert } from '../../base/assert.ts';
import { firstAbove } from '../../base/sorted.ts';
import type { Group } from './conversation.ts';

export function byName(a: Group, b: Group): number {
  return a.folded < b.folded ? -1 : 1;
}

/** Groups in the order of their folded names. A group must not be renamed while it is in the list. */
export class SortedGroups {
  readonly #groups: Group[];

  /** Takes over the array, which is sorted. */
  constructor(groups: Group[] = []) {
    this.#groups = groups;
  }

  /** A copy of at most `count` groups whose folded names are above `folded`. */
  after(folded: string, count = Number.POSITIVE_INFINITY): Group[] {
    const from = this.#above(folded);
    return this.#groups.slice(from, from + count);
  }

  add(group: Group): void {
    this.#groups.splice(this.#above(group.folded), 0, group);
  }

  remove(group: Group): void {
    const position = this.#groups.lastIndexOf(group, this.#above(group.folded) - 1);
    assert(position >= 0, 'the group is in the list');
    this.#groups.splice(position, 1);
  }

  #above(folded: string): number {
    return firstAbove(this.#groups, (group) => group.folded > folded);
  }
}
