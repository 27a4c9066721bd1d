import { text } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept } from '../context.ts';

/** Has no effect on an unknown subscription, or on that of another account. */
export const unsubscribePush = command({
  kind: 'unsubscribe-push',
  tag: 165,
  since: 5,
  by: 'account',
  fields: { id: text },
  apply({ actor, tables: { push } }, { id }) {
    if (push.byId(id)?.account === actor.id) push.remove(id);
    return accept({ kind: 'noted' });
  },
});
