import { integer, list, record, text } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept } from '../context.ts';

/** The leader's progress, and the subscriptions that it found to have ended. */
export const notePush = command({
  kind: 'note-push',
  tag: 166,
  since: 5,
  by: 'node',
  fields: { cursor: integer, ended: list(record({ id: text, index: integer })) },
  apply({ tables: { push } }, { cursor, ended }) {
    push.advance(cursor);
    // With another index, the browser has subscribed again meanwhile.
    for (const { id, index } of ended) if (push.byId(id)?.index === index) push.remove(id);
    return accept({ kind: 'noted' });
  },
});
