import { limits } from '../../../base/limits.ts';
import { flag, omitFromFingerprint, optionalText, text } from '../../codecs/fields.ts';
import { formatOfName, isName, isPreparedName, nameMaxChars } from '../../names/names.ts';
import { isDisplayName, isEmail } from '../../names/profile-fields.ts';
import { isUuid } from '../../names/uuid.ts';
import type { Account, RejectionCode } from '../../vocabulary/types.ts';
import { createAccount } from '../accounts/new-account.ts';
import { endAccess } from '../administration/end-access.ts';
import { command } from '../command.ts';
import { accept, type Context, reject } from '../context.ts';
import { endSession } from './end-session.ts';

/**
 * Logs in a person whom an identity provider has authenticated. The first login finds the account with the verified e-mail address, or creates
 * one; later ones find the account again by the provider's own id of the person.
 */
export const enterIdentity = command({
  kind: 'enter-identity',
  tag: 125,
  since: 4,
  by: 'anybody',
  opensSession: true,
  fields: {
    /** Issuer and subject, as one text. */
    identity: text,
    /** Proposed name; another one is made from it if it is taken. */
    name: omitFromFingerprint(text),
    displayName: omitFromFingerprint(optionalText),
    /** Verified by the provider. */
    email: omitFromFingerprint(optionalText),
    uuid: omitFromFingerprint(text),
    /** Whether a new account may be created. */
    mayRegister: omitFromFingerprint(flag()),
    /** The role that the provider's groups give; absent: it gives none and takes none. */
    role: omitFromFingerprint(optionalText),
  },
  apply(context, command) {
    const { actor, entry, session, tables } = context;
    if (actor !== null) return reject('ALREADY_LOGGED_IN');
    if (session === null || command.identity.length > limits.identityChars) return reject('BAD_REQUEST');
    const account = accountOf(context, command);
    if (typeof account === 'string') return reject(account);
    if (tables.disabled.has(account.id)) return reject('ACCOUNT_DISABLED');
    tables.identities.put({ identity: command.identity, account: account.id });
    if (command.role === 'administrator' && tables.administrators.size < limits.administrators) {
      tables.administrators.put({ account: account.id });
    }
    if (command.role === 'member') tables.administrators.delete(account.id);
    tables.sessions.bind(session, account.id, entry);
    const oldest = tables.sessions.oldestTooMany(account.id);
    if (oldest !== null) endSession(context, oldest);
    return accept({ kind: 'logged-in', account: account.id, name: account.name });
  },
});

/** Numbers that are tried behind a name that is taken. */
const suffixes = 98;

interface Person {
  readonly identity: string;
  readonly name: string;
  readonly displayName?: string;
  readonly email?: string;
  readonly uuid: string;
  readonly mayRegister: boolean;
}

function accountOf(context: Context, person: Person): Account | RejectionCode {
  const { accounts, identities } = context.tables;
  const known = accounts.byId(identities.accountOf(person.identity) ?? 0);
  if (known !== undefined) return known;
  const { displayName = null, email = null, uuid } = person;
  const linked = email === null ? undefined : accounts.byEmail(email);
  if (linked?.kind === 'member') return takeOver(context, linked);
  if (!person.mayRegister) return 'DENIED';
  if (displayName !== null && !isDisplayName(displayName)) return 'BAD_DISPLAY_NAME';
  if (email !== null && !isEmail(email)) return 'BAD_EMAIL';
  const name = freeName(context, person.name);
  if (name === null || !isUuid(uuid)) return 'BAD_NAME';
  return createAccount(context, { kind: 'member', name, passwordHash: '', uuid, displayName, email });
}

/** Somebody else could have registered with the address, which nobody had verified: whatever is logged in ends, and the password. */
function takeOver(context: Context, account: Account): Account {
  const { accounts, hooks } = context.tables;
  accounts.replace({ ...account, passwordHash: '' });
  endAccess(context, account, { endsTokens: true });
  hooks.removeOf(account.id);
  return account;
}

/** The name itself, or with a number behind it. */
function freeName({ entry, tables: { accounts } }: Context, name: string): string | null {
  const numbers = Array.from({ length: suffixes }, (_, at) => String(at + 2));
  for (const suffix of ['', ...numbers, String(entry.index)]) {
    const each = name.slice(0, nameMaxChars(entry.format) - suffix.length) + suffix;
    const isValid = (isName(each) || isPreparedName(each)) && formatOfName(each) <= entry.format;
    if (isValid && accounts.byName(each) === undefined && !accounts.names.isConfusable(each)) return each;
  }
  return null;
}
