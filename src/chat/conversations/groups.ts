/** Groups by id, port and name (ignoring case), and their members sorted by name. */

import { foldName } from '../names/names.ts';
import type { AccountId, ConversationId, NamedAccount } from '../vocabulary/types.ts';
import type { Group } from './conversation.ts';
import type { Members } from './members.ts';

export class Groups {
  readonly #byId = new Map<ConversationId, Group>();
  readonly #byFoldedName = new Map<string, Group>();
  readonly #byPort = new Map<number, Group>();
  /** Cache; null after a change. */
  #inOrder: readonly Group[] | null = null;
  readonly #membersInOrder = new Map<ConversationId, readonly NamedAccount[]>();

  get size(): number {
    return this.#byId.size;
  }

  byId(id: ConversationId): Group | undefined {
    return this.#byId.get(id);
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

  inOrder(): readonly Group[] {
    this.#inOrder ??= [...this.#byId.values()].sort((a, b) => (a.folded < b.folded ? -1 : 1));
    return this.#inOrder;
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
    this.#byId.set(group.id, group);
    for (const name of namesOf(group)) this.#byFoldedName.set(name, group);
    if (group.listenerPort !== null) this.#byPort.set(group.listenerPort, group);
    this.#inOrder = null;
  }

  change(group: Group, change: (group: Group) => void): void {
    for (const name of namesOf(group)) this.#byFoldedName.delete(name);
    if (group.listenerPort !== null) this.#byPort.delete(group.listenerPort);
    change(group);
    this.add(group);
  }

  remove(group: Group): void {
    this.#byId.delete(group.id);
    for (const name of namesOf(group)) this.#byFoldedName.delete(name);
    if (group.listenerPort !== null) this.#byPort.delete(group.listenerPort);
    this.#membersInOrder.delete(group.id);
    this.#inOrder = null;
  }

  clear(): void {
    this.#byId.clear();
    this.#byFoldedName.clear();
    this.#byPort.clear();
    this.#membersInOrder.clear();
    this.#inOrder = null;
  }
}

/** Returns folded names. */
function namesOf({ folded, alias }: Group): readonly string[] {
  return alias === null ? [folded] : [folded, foldName(alias)];
}
