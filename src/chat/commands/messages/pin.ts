import { limits } from '../../../base/limits.ts';
import { messageReference } from '../../codecs/amendment-codec.ts';
import { flag } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';
import { amendableIn } from './amendment.ts';

/** Pins or unpins a message. For every member of its conversation but guests. */
export const pin = command({
  kind: 'pin',
  tag: 131,
  since: 5,
  by: 'account',
  fields: { message: messageReference, pinned: flag() },
  apply(context, { message, pinned }) {
    const {
      actor,
      entry,
      tables: { details },
    } = context;
    const found = amendableIn(context, actor, message);
    if (typeof found === 'string') return reject(found);
    if (actor.kind === 'guest') return reject('DENIED');
    const { conversation, sequence } = message;
    const { pins } = details.of(conversation);
    if (pins.some((known) => known.sequence === sequence) === pinned) return accept({ kind: 'noted' });
    if (pinned && pins.length >= limits.pinsPerConversation) return reject('LIMIT_REACHED');
    if (pinned)
      details.change(conversation, { pins: [...pins, { sequence, by: actor.id, pinnedMs: entry.wallMs }] });
    else details.unpin(conversation, sequence);
    context.emit({ kind: 'changed', change: { what: 'pin', conversation, sequence, pinned, by: actor.id } });
    return accept({ kind: 'noted' });
  },
});
