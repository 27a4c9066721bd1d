/** Groups by id, port and name (ignoring case), and their members sorted by name. */

import { foldName } from '../names/names.ts';
import type { AccountId, ConversationId, NamedAccount } from '../vocabulary/types.ts';
import { creationIndexOf, type Group } from './conversation.ts';
import type { Members } from './members.ts';
import { byName, SortedGroups } from './sorted-groups.ts';

export class Groups {
  readonly #byId = new Map<ConversationId, Group>();
  /** For listing an account's groups: building each id for `#byId` is several times slower. */
  readonly #byCreationIndex = new Map<number, Group>();
  readonly #byFoldedName = new Map<string, Group>();
  readonly #byPort = new Map<number, Group>();
  #sorted = new SortedGroups();
  /** In a large team, most groups are unnamed conversations, which a list must not have to skip. */
  #public = new SortedGroups();
  readonly #membersInOrder = new Map<ConversationId, readonly NamedAccount[]>();

  get size(): number {
    return this.#byId.size;
  }

  byId(id: ConversationId): Group | undefined {
    return this.#byId.get(id);
  }

  byCreationIndex(index: number): Group | undefined {
    return this.#byCreationIndex.get(index);
  }

  byName(name: string): Group | undefined {
    return this.#byFoldedName.get(foldName(name));
  }

  /** Undefined also for a group that is hidden from the account. */
  visibleTo(account: AccountId | null, name: string): Group | undefined {
    const group = this.byName(name);
    return group?.isVisibleTo(account) === true ? group : undefined;
  }

  /** Groups with a port of their own, which is unique. */
  byPort(): ReadonlyMap<number, Group> {
    return this.#byPort;
  }

  all(): Iterable<Group> {
    return this.#byId.values();
  }

  /** A copy. */
  inOrder(): readonly Group[] {
    return this.#sorted.after('');
  }

  /** The first `count` groups after a name, among the public ones and `own`. */
  listed(own: readonly Group[], after: string, count: number): readonly Group[] {
    const folded = foldName(after);
    const open = this.#public.after(folded, count);
    const hidden = own.filter((group) => !group.isVisibleTo(null) && group.folded > folded);
    return hidden.length === 0 ? open : open.concat(hidden).sort(byName).slice(0, count);
  }

  /** Cached until somebody joins or leaves: account names never change. */
  membersInOrder(
    id: ConversationId,
    sort: (members: Members) => readonly NamedAccount[],
  ): readonly NamedAccount[] {
    const known = this.#membersInOrder.get(id);
    if (known !== undefined) return known;
    const group = this.#byId.get(id);
    if (group === undefined) return [];
    const ordered = sort(group.memberRows);
    this.#membersInOrder.set(id, ordered);
    return ordered;
  }

  /** To be called when somebody joins or leaves. */
  forgetOrder(group: Group): void {
    this.#membersInOrder.delete(group.id);
  }

  add(group: Group): void {
    this.#index(group);
    this.#sorted.add(group);
    if (group.isVisibleTo(null)) this.#public.add(group);
  }

  change(group: Group, change: (group: Group) => void): void {
    this.#unindex(group);
    change(group);
    this.add(group);
  }

  remove(group: Group): void {
    this.#unindex(group);
    this.#byId.delete(group.id);
    this.#byCreationIndex.delete(creationIndexOf(group.id));
    this.#membersInOrder.delete(group.id);
  }

  restore(groups: readonly Group[]): void {
    for (const group of groups) this.#index(group);
    const sorted = groups.toSorted(byName);
    this.#public = new SortedGroups(sorted.filter((group) => group.isVisibleTo(null)));
    this.#sorted = new SortedGroups(sorted);
  }

  clear(): void {
    this.#byId.clear();
    this.#byCreationIndex.clear();
    this.#byFoldedName.clear();
    this.#byPort.clear();
    this.#membersInOrder.clear();
    this.restore([]);
  }

  #index(group: Group): void {
    this.#byId.set(group.id, group);
    this.#byCreationIndex.set(creationIndexOf(group.id), group);
    for (const name of namesOf(group)) this.#byFoldedName.set(name, group);
    if (group.listenerPort !== null) this.#byPort.set(group.listenerPort, group);
  }

  /** Of everything that a change of the group can affect. */
  #unindex(group: Group): void {
    for (const name of namesOf(group)) this.#byFoldedName.delete(name);
    if (group.listenerPort !== null) this.#byPort.delete(group.listenerPort);
    this.#sorted.remove(group);
    if (group.isVisibleTo(null)) this.#public.remove(group);
  }
}

/** Returns folded names. */
function namesOf({ folded, alias }: Group): readonly string[] {
  return alias === null ? [folded] : [folded, foldName(alias)];
}
