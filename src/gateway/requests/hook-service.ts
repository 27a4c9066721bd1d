/** Creates and lists webhooks, posts their messages, and presses their buttons. */

import { groupMark } from '../../base/addresses.ts';
import { CodedError } from '../../base/errors.ts';
import type { BotExtras, BotSettings, HookView } from '../../chat/vocabulary/hook-types.ts';
import type { AccountId, Numbering } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { ChangeRequest } from '../../protocol/operations.ts';
import { deletedAccountName, type HookEntry, type Reply } from '../../protocol/requests.ts';
import { ConnectionContext } from '../connections/context.ts';
import type { HistoryReader } from '../reads/history.ts';
import type { HookSecrets } from '../secrets/hook-secrets.ts';
import { addressFault } from './address-fault.ts';
import type { Propose } from './authentication.ts';
import { type HookAddressRules, urlFault } from './hook-address.ts';
import { answeredAs, receipt, rejection } from './replies.ts';

export interface HookServiceOptions {
  readonly view: ChatView;
  readonly propose: Propose;
  readonly history: HistoryReader;
  readonly barrier: () => Promise<void>;
  /** Null without a cluster key: there are no webhooks. */
  readonly hooks: { readonly secrets: HookSecrets; readonly rules: HookAddressRules } | null;
}

type CreateRequest = Extract<ChangeRequest, { op: 'create-hook' }>;

/** Of a command's description, and of the ids in a press. */
const fieldChars = 200;

export class HookService {
  readonly #options: HookServiceOptions;

  constructor(options: HookServiceOptions) {
    this.#options = options;
  }

  /** Sends the text as a message. The caller has checked the webhook's secret. `key`: the idempotency key. */
  async post(
    hook: HookView,
    text: string,
    key: string | null,
    address: string,
    extras?: BotExtras,
  ): Promise<Reply> {
    const { view, propose } = this.#options;
    const name = view.accountById(hook.account)?.name ?? deletedAccountName;
    const context = new ConnectionContext(null, address, { key });
    context.identity = { account: hook.account, name, hook: hook.id };
    const reply = await propose(
      context,
      { kind: 'post-to-hook', hook: hook.id, text, ...(extras && { extras }) },
      null,
    );
    const present = view.hook(hook.id);
    // Refused because the webhook has passed to the group's new owner.
    const hasPassed = reply.kind === 'rejection' && reply.code === 'AUTH_REQUIRED';
    if (!hasPassed || present === undefined || present.account === hook.account) return reply;
    return this.post(present, text, key, address, extras);
  }

  /** An unknown button is proposed nevertheless: only `apply` knows the answer of a first attempt. */
  async press(
    context: ConnectionContext,
    { op, conversation, sequence, button }: Extract<ChangeRequest, { op: 'press-button' }>,
    numbering: Numbering | null,
  ): Promise<Reply> {
    const { view, history, barrier, propose } = this.#options;
    if (conversation.length > fieldChars || button.length > fieldChars) return rejection('TOO_LONG');
    await barrier();
    const [message] =
      view.conversation(conversation) === undefined ? [] : await history.pick(conversation, [sequence]);
    const label = message?.buttons?.find(({ id }) => id === button)?.label ?? null;
    const command = { kind: op, conversation, sequence, button, label, via: message?.via ?? null };
    return answeredAs(op, await propose(context, command, numbering));
  }

  /** Empty for a conversation of others. */
  commands(
    account: AccountId,
    conversation: string,
  ): readonly { readonly name: string; readonly description: string }[] {
    const { view } = this.#options;
    if (view.conversation(conversation)?.includes(account) !== true) return [];
    return view
      .hooksIn(conversation)
      .flatMap(({ bot }) => (bot?.command ? { name: bot.command, description: bot.description } : []));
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
    request: CreateRequest,
    numbering: Numbering | null,
  ): Promise<Reply> {
    const { hooks, propose } = this.#options;
    if (hooks === null) return rejection('NOT_IMPLEMENTED', 'This node has no cluster key.');
    const { to, name, url = null } = request;
    const bot = botOf(request);
    const fault = addressFault(to);
    if (fault !== null) return rejection(fault);
    const wrong = url === null ? null : urlFault(url, hooks.rules);
    if (wrong !== null) return rejection('BAD_REQUEST', wrong);
    const reply = await propose(
      context,
      { kind: 'create-hook', to, name, url, ...(bot && { bot }) },
      numbering,
    );
    if (reply.kind !== 'receipt' || reply.value.op !== 'create-hook') return reply;
    const { id } = reply.value;
    const path = url === null || bot !== null ? { path: hooks.secrets.pathOf(id) } : {};
    return receipt({ op: 'create-hook', id, secret: hooks.secrets.secretOf(id), ...path });
  }

  #entry(hook: HookView): HookEntry {
    const { id, direction, name, url, createdMs, failures, fault, suspended, cursor, bot } = hook;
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
      ...(bot && { answers: true }),
      ...(bot?.command && { command: bot.command }),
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

/** Null for a webhook that is no bot. Throws `CodedError`. */
function botOf({ url, answers, command: given, description = '', form }: CreateRequest): BotSettings | null {
  if (answers !== true && given === undefined && form === undefined) return null;
  if (url === undefined || answers === false)
    throw new CodedError('BAD_REQUEST', 'A bot has a url, and its answers become messages.');
  const command = given?.replace(/^\//, '').toLowerCase() ?? null;
  if (command !== null && !/^[\p{L}\p{N}_-]{1,32}$/u.test(command))
    throw new CodedError('BAD_REQUEST', 'A command has 1 to 32 letters, digits, hyphens and underscores.');
  if (description.length > fieldChars)
    throw new CodedError('TOO_LONG', `A description has at most ${fieldChars} characters.`);
  return { command, description, form: form ?? 'conclave' };
}
