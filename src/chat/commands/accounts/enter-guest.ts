import { limits } from '../../../base/limits.ts';
import { omitFromFingerprint, optionalLiteral, text } from '../../codecs/fields.ts';
import { isUuid } from '../../names/uuid.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';
import { createAccount, nameError } from './new-account.ts';

/**
 * Creates an account that exists as long as its lease is renewed. Binds the session in the same entry, so that a retry finds both or
 * neither.
 */
export const enterGuest = command({
  kind: 'enter-guest',
  tag: 64,
  since: 2,
  by: 'anybody',
  opensSession: true,
  fields: {
    name: text,
    uuid: omitFromFingerprint(text),
    names: omitFromFingerprint(optionalLiteral('unicode')),
  },
  apply(context, command) {
    const { actor, entry, session, tables } = context;
    const { name, uuid } = command;
    if (actor !== null) return reject('ALREADY_LOGGED_IN');
    const error = nameError(context, name, command.names);
    if (error !== null) return reject(error);
    if (!isUuid(uuid)) return reject('BAD_REQUEST');
    if (tables.leases.size >= limits.guests) return reject('LIMIT_REACHED');
    const account = createAccount(context, { kind: 'guest', name, passwordHash: '', uuid });
    tables.leases.grant(account.id, entry);
    if (session !== null) tables.sessions.bind(session, account.id, entry);
    return accept({ kind: 'guest-entered', account: account.id, name });
  },
});
