import { flag, integer, optional, text } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';

/** Follows a thread, stops following it, or moves a follower's read cursor forward. A new follower has read all earlier replies. */
export const markThread = command({
  kind: 'mark-thread',
  tag: 132,
  since: 5,
  by: 'account',
  fields: {
    conversation: text,
    sequence: integer,
    read: optional('read', integer),
    follow: optional('follow', flag()),
  },
  apply(context, { conversation, sequence, read: wanted = 0, follow }) {
    const {
      actor: { id: account },
      tables: { conversations, threads },
    } = context;
    const last = threads.of(conversation, sequence)?.replies.at(-1);
    const isMember = conversations.byId(conversation)?.includes(account) === true;
    if (last === undefined || !isMember) return reject('UNKNOWN_MESSAGE');
    const known = threads.readBy(conversation, sequence, account);
    const following = follow ?? known !== undefined;
    const read = Math.min(last, Math.max(known ?? last, wanted));
    if (known !== (following ? read : undefined)) {
      threads.follow(conversation, sequence, account, following ? read : null);
      context.emit({
        kind: 'changed',
        change: { what: 'thread', account, conversation, sequence, read, following },
      });
    }
    return accept({ kind: 'noted' });
  },
});
