import { limits } from '../../../base/limits.ts';
import { accountKey } from '../../accounts/attempts.ts';
import { integer, omitFromFingerprint, text } from '../../codecs/fields.ts';
import { endAccess } from '../administration/end-access.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';

/** Sets a new password with a code from an administrator. Ends all sessions and tokens of the account, and its lock. */
export const resetPassword = command({
  kind: 'reset-password',
  tag: 122,
  since: 4,
  by: 'anybody',
  opensSession: true,
  fields: {
    /** Whose code it is, as the gateway found. */
    account: omitFromFingerprint(integer),
    codeHash: text,
    passwordHash: omitFromFingerprint(text),
  },
  apply(context, { account: id, codeHash, passwordHash }) {
    const { actor, entry, tables } = context;
    if (actor !== null) return reject('ALREADY_LOGGED_IN');
    if (passwordHash.length > limits.passwordHashChars) return reject('BAD_REQUEST');
    const reset = tables.resets.of(id);
    const account = tables.accounts.byId(id);
    const isValid = reset !== undefined && reset.codeHash === codeHash && reset.untilMs > entry.clusterMs;
    if (!isValid || account === undefined) return reject('CODE_INVALID');
    tables.resets.delete(id);
    tables.attempts.forget(accountKey(id));
    tables.accounts.replace({ ...account, passwordHash });
    endAccess(context, account, { endsTokens: true });
    return accept({ kind: 'registered', account: id, name: account.name });
  },
});
