/** Creates and lists webhooks, and posts their messages. */

import { groupMark } from '../../base/addresses.ts';
import type { HookView } from '../../chat/vocabulary/hook-types.ts';
import type { AccountId, Numbering } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { ChangeRequest } from '../../protocol/operations.ts';
import { deletedAccountName, type HookEntry, type Reply } from '../../protocol/requests.ts';
import { ConnectionContext } from '../connections/context.ts';
import type { HookSecrets } from '../secrets/hook-secrets.ts';
import { addressFault } from './address-fault.ts';
import type { Propose } from './authentication.ts';
import { type HookAddressRules, urlFault } from './hook-address.ts';
import { receipt, rejection } from './replies.ts';

export interface HookServiceOptions {
  readonly view: ChatView;
  readonly propose: Propose;
  /** Null without a cluster key: there are no webhooks. */
  readonly hooks: { readonly secrets: HookSecrets; readonly rules: HookAddressRules } | null;
}

export class HookService {
  readonly #options: HookServiceOptions;

  constructor(options: HookServiceOptions) {
    this.#options = options;
  }

  /** Sends the text as a message. The caller has checked the webhook's secret. `key`: the idempotency key. */
  async post(hook: HookView, text: string, key: string | null, address: string): Promise<Reply> {
    const { view, propose } = this.#options;
    const name = view.accountById(hook.account)?.name ?? deletedAccountName;
    const context = new ConnectionContext(null, address, { key });
    context.identity = { account: hook.account, name, hook: hook.id };
    const reply = await propose(context, { kind: 'post-to-hook', hook: hook.id, text }, null);
    const present = view.hook(hook.id);
    // Refused because the webhook has passed to the group's new owner.
    const hasPassed = reply.kind === 'rejection' && reply.code === 'AUTH_REQUIRED';
    if (!hasPassed || present === undefined || present.account === hook.account) return reply;
    return this.post(present, text, key, address);
  }

  /** The account's own webhooks, and those in groups that it owns, oldest first. */
  list(account: AccountId): readonly HookEntry[] {
    const { view } = this.#options;
    const own = [...view.hooks()].filter((hook) => {
      const group = view.conversation(hook.conversation);
      return hook.account === account || (group?.kind === 'group' && group.owner === account);
    });
    return own.sort((a, b) => a.id - b.id).map((hook) => this.#entry(hook));
  }

  async create(
    context: ConnectionContext,
    { to, name, ...rest }: Extract<ChangeRequest, { op: 'create-hook' }>,
    numbering: Numbering | null,
  ): Promise<Reply> {
    const { hooks, propose } = this.#options;
    if (hooks === null) return rejection('NOT_IMPLEMENTED', 'This node has no cluster key.');
    const url = rest.url ?? null;
    const fault = addressFault(to);
    if (fault !== null) return rejection(fault);
    const wrong = url === null ? null : urlFault(url, hooks.rules);
    if (wrong !== null) return rejection('BAD_REQUEST', wrong);
    const reply = await propose(context, { kind: 'create-hook', to, name, url }, numbering);
    if (reply.kind !== 'receipt' || reply.value.op !== 'create-hook') return reply;
    const { id } = reply.value;
    const path = url === null ? { path: hooks.secrets.pathOf(id) } : {};
    return receipt({ op: 'create-hook', id, secret: hooks.secrets.secretOf(id), ...path });
  }

  #entry(hook: HookView): HookEntry {
    const { id, direction, name, url, createdMs, failures, fault, suspended, cursor } = hook;
    const { view } = this.#options;
    const last = view.conversation(hook.conversation)?.lastSequence ?? cursor;
    return {
      id,
      direction,
      name,
      to: this.#addressOf(hook),
      by: view.accountById(hook.account)?.name ?? deletedAccountName,
      url,
      createdMs,
      pending: direction === 'in' ? 0 : last - cursor,
      failures,
      fault,
      suspended,
    };
  }

  #addressOf({ conversation: id, account }: HookView): string {
    const { view } = this.#options;
    const group = view.conversation(id);
    if (group?.kind === 'group') return groupMark + group.name;
    const [, ...sides] = id.split(':').map(Number);
    const other = sides.find((side) => side !== account) ?? account;
    return view.accountById(other)?.name ?? deletedAccountName;
  }
}
