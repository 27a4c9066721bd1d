import { integer, optional, text } from '../../codecs/fields.ts';
import { takesPosts } from '../../conversations/hooks.ts';
import { command } from '../command.ts';
import { reject } from '../context.ts';
import { appendFromHook, botExtras } from './hook-message.ts';

/** For incoming webhooks and bots. The gateway has verified the secret. */
export const postToHook = command({
  kind: 'post-to-hook',
  tag: 161,
  since: ({ extras }) => (extras === undefined ? 2 : 5),
  by: 'account',
  fields: { hook: integer, text, extras: optional('extras', botExtras) },
  shorter: [{ tag: 108, fields: ['hook', 'text'] }],
  apply(context, { hook: id, text, extras }) {
    const hook = context.tables.hooks.byId(id);
    if (hook === undefined || hook.account !== context.actor.id || !takesPosts(hook))
      return reject('UNKNOWN_HOOK');
    return appendFromHook(context, hook, text, extras);
  },
});
