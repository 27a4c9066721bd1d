/** Appends the messages of webhooks. */
import { groupMark } from '../../../base/addresses.ts';
import { limits } from '../../../base/limits.ts';
import { exceedsBytes } from '../../codecs/bytes.ts';
import { type Field, positiveOrNull, record } from '../../codecs/fields.ts';
import { buttons } from '../../codecs/message-codec.ts';
import type { BotExtras, HookView } from '../../vocabulary/hook-types.ts';
import type { AccountId, ConversationId, Result } from '../../vocabulary/types.ts';
import { type Context, reject } from '../context.ts';
import { append } from '../messages/send.ts';

export const botExtras: Field<BotExtras> = record({
  buttons,
  thread: positiveOrNull,
  onlyFor: positiveOrNull,
});

const noExtras: BotExtras = { buttons: [], thread: null, onlyFor: null };

/** On behalf of the webhook's owner. */
export function appendFromHook(context: Context, hook: HookView, text: string, extras = noExtras): Result {
  const { accounts, conversations, disabled } = context.tables;
  const owner = accounts.byId(hook.account);
  if (owner === undefined || disabled.has(owner.id)) return reject('ACCOUNT_DISABLED');
  if (text.length === 0) return reject('BAD_REQUEST');
  if (exceedsBytes(text, limits.messageBytes)) return reject('TOO_LONG');
  const body = { kind: 'text', text, via: hook.name } as const;
  const plain = { body, replyTo: null, wantsReceipt: false };
  if (extras.onlyFor !== null) {
    const reader = accounts.byId(extras.onlyFor);
    const isMember = conversations.byId(hook.conversation)?.includes(extras.onlyFor) === true;
    return reader !== undefined && isMember
      ? append(context, owner, { ...plain, to: reader.name })
      : reject('UNKNOWN_USER');
  }
  const to = addressFor(context, hook.conversation, owner.id);
  if (to === null) return reject('UNKNOWN_USER');
  return append(context, owner, {
    ...plain,
    to,
    ...(extras.buttons.length === 0 ? {} : { body: { ...body, buttons: extras.buttons } }),
    ...(extras.thread === null ? {} : { replyTo: extras.thread, thread: { rootAuthor: 0, mentioned: [] } }),
  });
}

/** Of a group or a direct conversation. Null if the other account was deleted. */
export function addressFor({ tables }: Context, conversation: ConversationId, own: AccountId): string | null {
  const group = tables.conversations.byId(conversation);
  if (group?.kind === 'group') return groupMark + group.name;
  const [, ...sides] = conversation.split(':').map(Number);
  const other = sides.find((id) => id !== own) ?? own;
  return tables.accounts.byId(other)?.name ?? null;
}
