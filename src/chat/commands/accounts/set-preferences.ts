import { limits } from '../../../base/limits.ts';
import { flag, integer, optional, record, text } from '../../codecs/fields.ts';
import { notifyLevel } from '../../conversations/preferences.ts';
import { isOneLine } from '../../names/profile-fields.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';

/** Changes the actor's settings for one of its conversations. Absent: unchanged. */
export const setPreferences = command({
  kind: 'set-preferences',
  tag: 129,
  since: 5,
  by: 'account',
  fields: {
    conversation: text,
    change: record({
      notify: optional('notify', notifyLevel),
      favourite: optional('favourite', flag()),
      section: optional('section', text),
      hiddenAt: optional('hidden', integer),
      unreadFrom: optional('unread', integer),
    }),
  },
  apply(context, { conversation, change }) {
    const {
      actor: { id: account },
      tables,
    } = context;
    if (tables.conversations.byId(conversation)?.includes(account) !== true) return reject('NOT_A_MEMBER');
    const { section = '' } = change;
    if (section.length > limits.displayNameChars) return reject('TOO_LONG');
    if (!isOneLine(section)) return reject('BAD_REQUEST');
    const preferences = tables.preferences.change(account, conversation, change);
    context.emit({ kind: 'changed', change: { what: 'preferences', account, conversation, preferences } });
    return accept({ kind: 'noted' });
  },
});
