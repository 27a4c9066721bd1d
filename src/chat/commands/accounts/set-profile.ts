import { optionalTextOrNull } from '../../codecs/fields.ts';
import { isDisplayName, isEmail } from '../../names/profile-fields.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';

/** Sets display name and e-mail address. Absent: unchanged; null: removed. */
export const setProfile = command({
  kind: 'set-profile',
  tag: 63,
  by: 'account',
  fields: { displayName: optionalTextOrNull, email: optionalTextOrNull },
  apply(context, command) {
    const { actor, tables } = context;
    const { displayName = actor.displayName, email = actor.email } = command;
    if (displayName !== null && !isDisplayName(displayName)) return reject('BAD_DISPLAY_NAME');
    if (email !== null && !isEmail(email)) return reject('BAD_EMAIL');
    const holder = email === null ? undefined : tables.accounts.byEmail(email);
    if (holder !== undefined && holder.id !== actor.id) return reject('EMAIL_TAKEN');
    tables.accounts.replace({ ...actor, displayName, email });
    if (displayName !== actor.displayName) {
      context.emit({ kind: 'changed', change: { what: 'person', account: actor.id } });
    }
    return accept({ kind: 'profile-set' });
  },
});
