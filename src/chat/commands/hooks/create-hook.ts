import { groupNameIn, lobbyName } from '../../../base/addresses.ts';
import { limits } from '../../../base/limits.ts';
import { optional, text, textOrNull } from '../../codecs/fields.ts';
import type { Conversation } from '../../conversations/conversation.ts';
import { directConversationId } from '../../conversations/conversation.ts';
import { foldName } from '../../names/names.ts';
import { isDisplayName } from '../../names/profile-fields.ts';
import { botSettings } from '../../rows/conversation-rows.ts';
import type { Account, RejectionCode } from '../../vocabulary/types.ts';
import { command } from '../command.ts';
import { accept, type Context, reject } from '../context.ts';
import { ownedGroup } from '../groups/group-rights.ts';

/** For the owner of a group, or either side of a direct conversation. A repetition returns the same webhook. */
export const createHook = command({
  kind: 'create-hook',
  tag: 160,
  since: ({ bot }) => (bot === undefined ? 2 : 5),
  by: 'account',
  fields: {
    /** As in `send`. */
    to: text,
    name: text,
    /** Null for an incoming webhook. */
    url: textOrNull,
    bot: optional('bot', botSettings),
  },
  shorter: [{ tag: 105, fields: ['to', 'name', 'url'] }],
  apply(context, command) {
    const { actor, entry, tables } = context;
    const { to, name, url, bot } = command;
    if (actor.kind === 'guest') return reject('DENIED');
    if (!isDisplayName(name)) return reject('BAD_DISPLAY_NAME');
    if (url !== null && url.length > limits.hookUrlChars) return reject('TOO_LONG');
    const target = targetOf(context, actor, to);
    if (typeof target === 'string') return reject(target);
    const others = tables.hooks.in(target.id);
    const namesake = others.find((other) => other.name === name);
    if (namesake !== undefined) {
      const isSame =
        namesake.account === actor.id &&
        namesake.url === url &&
        namesake.bot?.command === bot?.command &&
        namesake.bot?.form === bot?.form;
      return isSame ? accept({ kind: 'hook-created', hook: namesake.id }) : reject('NAME_TAKEN');
    }
    if (bot?.command && others.some((other) => other.bot?.command === bot.command))
      return reject('NAME_TAKEN');
    const isFull = others.length >= limits.hooksPerConversation || tables.hooks.size >= limits.hooks;
    if (isFull) return reject('LIMIT_REACHED');
    tables.hooks.add({
      id: entry.index,
      direction: url === null ? 'in' : 'out',
      account: actor.id,
      conversation: target.id,
      name,
      url,
      createdMs: entry.wallMs,
      cursor: target.lastSequence,
      failures: 0,
      fault: '',
      suspended: false,
      ...(bot && { bot }),
    });
    return accept({ kind: 'hook-created', hook: entry.index });
  },
});

type Target = Pick<Conversation, 'id' | 'lastSequence'>;

/** The conversation may not exist yet: its first message creates it. */
function targetOf(context: Context, actor: Account, to: string): Target | RejectionCode {
  const { accounts, conversations } = context.tables;
  const group = groupNameIn(to);
  // The lobby has no webhooks.
  if (group !== null) return foldName(group) === lobbyName ? 'DENIED' : ownedGroup(context, group);
  const other = accounts.byName(to);
  if (other === undefined) return 'UNKNOWN_USER';
  const id = directConversationId(actor.id, other.id);
  return conversations.byId(id) ?? { id, lastSequence: 0 };
}
