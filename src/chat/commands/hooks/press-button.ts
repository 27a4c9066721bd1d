import { integer, omitFromFingerprint, text, textOrNull } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { reject } from '../context.ts';
import { append } from '../messages/send.ts';
import { addressFor } from './hook-message.ts';

/** A press is a reply with the button's label: everybody sees who decided, and it reaches the bot as reliably as any message. */
export const pressButton = command({
  kind: 'press-button',
  tag: 163,
  since: 5,
  by: 'account',
  fields: {
    conversation: text,
    sequence: integer,
    button: text,
    /** Found by the gateway, since `apply` reads no records. Null: there is no such button. */
    label: omitFromFingerprint(textOrNull),
    /** Name of the message's webhook, found likewise. */
    via: omitFromFingerprint(textOrNull),
  },
  apply(context, { conversation, sequence, label, via }) {
    const { actor, tables } = context;
    const isMember = tables.conversations.byId(conversation)?.includes(actor.id) === true;
    const isDeleted = tables.amendments.of(conversation, sequence)?.isDeleted === true;
    if (!isMember || isDeleted || label === null) return reject('UNKNOWN_MESSAGE');
    if (!tables.hooks.in(conversation).some(({ name, bot }) => name === via && bot !== undefined))
      return reject('UNKNOWN_HOOK');
    const to = addressFor(context, conversation, actor.id);
    if (to === null) return reject('UNKNOWN_USER');
    return append(context, actor, {
      to,
      body: { kind: 'text', text: label },
      replyTo: sequence,
      wantsReceipt: false,
    });
  },
});
