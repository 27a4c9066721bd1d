import { flag, omitFromFingerprint, text } from '../../codecs/fields.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';

const maxSubscriptions = 100_000;
/** A further one replaces the oldest. */
const maxPerAccount = 16;

/** An endpoint is one browser, and belongs to whoever subscribed there last. */
export const subscribePush = command({
  kind: 'subscribe-push',
  tag: 164,
  since: 5,
  by: 'account',
  fields: { id: text, sealed: omitFromFingerprint(text), hasContent: flag() },
  apply({ actor, entry, session, tables: { push } }, { id, sealed, hasContent }) {
    if (session === null) return reject('DENIED');
    const known = push.byId(id);
    if (known === undefined && push.size >= maxSubscriptions) return reject('LIMIT_REACHED');
    // Each tab derives a session from the login.
    const login = session.parent ?? session.id;
    const index = known?.session === login ? known.index : entry.index;
    push.put({ id, account: actor.id, session: login, sealed, hasContent, index });
    for (const oldest of push.of(actor.id).slice(0, -maxPerAccount)) push.remove(oldest.id);
    return accept({ kind: 'noted' });
  },
});
