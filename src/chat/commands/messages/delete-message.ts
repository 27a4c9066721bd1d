import { messageReference } from '../../codecs/amendment-codec.ts';
import { command } from '../command.ts';
import { reject } from '../context.ts';
import { moderates } from '../groups/group-rights.ts';
import { commentOf, reason, sinceReason } from '../reason.ts';
import { amend, amendableIn, unchanged } from './amendment.ts';

/** For the author, the group's owner and moderators. The message keeps its sequence and loses its text, reactions, file and pin. */
export const deleteMessage = command({
  kind: 'delete-message',
  tag: 143,
  since: sinceReason(2),
  by: 'account',
  shorter: [{ tag: 91, fields: ['message'] }],
  fields: { message: messageReference, reason },
  apply(context, command) {
    const { message } = command;
    const { actor, tables } = context;
    const isMember = tables.conversations.byId(message.conversation)?.includes(actor.id) === true;
    const isDeleted = tables.amendments.of(message.conversation, message.sequence)?.isDeleted === true;
    if (isMember && isDeleted) return unchanged(context, message);
    const conversation = amendableIn(context, actor, message);
    if (typeof conversation === 'string') return reject(conversation);
    const isModerator = conversation.kind === 'group' && moderates(tables, conversation, actor);
    if (message.from !== actor.id && !isModerator) return reject('DENIED');
    tables.files.release(message.index);
    tables.details.unpin(conversation.id, message.sequence);
    return amend(context, message, actor, { kind: 'deleted' }, commentOf(command));
  },
});
