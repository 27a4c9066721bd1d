/** Webhooks by id and by conversation. They are deleted with their conversation. */
import { limits } from '../../base/limits.ts';
import type { ChangeSet, Row } from '../rows/changes.ts';
import { hookRow } from '../rows/conversation-rows.ts';
import { Table } from '../rows/table.ts';
import type { HookId, HookProgress, HookView } from '../vocabulary/hook-types.ts';
import type { AccountId, ConversationId } from '../vocabulary/types.ts';

const none: readonly HookView[] = [];
/** Part of the replicated state: all versions must write the same text. */
const ownerChanged = 'its maker has gone: resume it if its address is right';

/** A suspended bot may have passed to a new owner, who has not agreed to what it sends in their name. */
export function takesPosts({ direction, bot, suspended }: HookView): boolean {
  return direction === 'in' || (bot !== undefined && !suspended);
}

export class Hooks {
  readonly #hooks: Table<HookId, HookView>;
  readonly #byConversation = new Map<ConversationId, Set<HookId>>();

  constructor(changes: ChangeSet) {
    this.#hooks = new Table(changes, hookRow);
  }

  get size(): number {
    return this.#hooks.size;
  }

  byId(id: HookId): HookView | undefined {
    return this.#hooks.get(id);
  }

  /** Ascending by id, which is by age. Called for each message. */
  in(conversation: ConversationId): readonly HookView[] {
    const ids = this.#byConversation.get(conversation);
    if (ids === undefined) return none;
    const hooks = Array.from(ids, (id) => this.#hooks.get(id)).filter((hook) => hook !== undefined);
    return hooks.sort((a, b) => a.id - b.id);
  }

  all(): Iterable<HookView> {
    return this.#hooks.values();
  }

  add(hook: HookView): void {
    this.#index(hook);
    this.#hooks.put(hook);
  }

  /** Ignores a lower cursor: a former leader may report late. */
  setProgress(id: HookId, { cursor, failures, fault, suspended }: Omit<HookProgress, 'hook'>): void {
    const hook = this.#hooks.get(id);
    if (hook === undefined || cursor < hook.cursor) return;
    this.#hooks.put({ ...hook, cursor, failures, fault: fault.slice(0, limits.hookFaultChars), suspended });
  }

  /** Transfers the webhooks that `from` made there. Outgoing ones are suspended until the new owner has checked their URL. */
  transfer(conversation: ConversationId, from: AccountId, to: AccountId): void {
    for (const hook of this.in(conversation)) {
      if (hook.account !== from) continue;
      const suspension = hook.direction === 'out' ? { suspended: true, fault: ownerChanged } : {};
      this.#hooks.put({ ...hook, account: to, ...suspension });
    }
  }

  remove(id: HookId): void {
    const hook = this.#hooks.get(id);
    if (hook === undefined) return;
    this.#hooks.delete(id);
    const others = this.#byConversation.get(hook.conversation);
    others?.delete(id);
    if (others?.size === 0) this.#byConversation.delete(hook.conversation);
  }

  /** Removes all webhooks of the conversation, or only those that `account` made. */
  removeIn(conversation: ConversationId, account: AccountId | null = null): void {
    for (const hook of this.in(conversation)) {
      if (account === null || hook.account === account) this.remove(hook.id);
    }
  }

  removeOf(account: AccountId): void {
    for (const hook of this.all()) if (hook.account === account) this.remove(hook.id);
  }

  restore(all: readonly HookView[]): void {
    this.#hooks.restore(all);
    for (const hook of all) this.#index(hook);
  }

  rows(): Iterable<Row> {
    return this.#hooks.rows();
  }

  clear(): void {
    this.#hooks.clear();
    this.#byConversation.clear();
  }

  #index({ id, conversation }: HookView): void {
    const ids = this.#byConversation.get(conversation) ?? new Set();
    this.#byConversation.set(conversation, ids.add(id));
  }
}
