/** Creates accounts, for the commands that register them. */
import { formatOfName, isName, isPreparedName } from '../../names/names.ts';
import type { Account, RejectionCode } from '../../vocabulary/types.ts';
import type { Context } from '../context.ts';

/** Credential of an account's first password. */
export const firstCredential = 1;

/** Why the name cannot be registered; null if it can. */
export function nameError(
  { entry: { format }, tables: { accounts } }: Context,
  name: string,
  names?: 'unicode',
): RejectionCode | null {
  if (!isName(name) && !(names === 'unicode' && isPreparedName(name))) return 'BAD_NAME';
  if (formatOfName(name) > format) return 'BAD_NAME';
  if (accounts.byName(name) !== undefined) return 'NAME_TAKEN';
  return accounts.names.isConfusable(name) ? 'NAME_CONFUSABLE' : null;
}

type NewAccount = Pick<Account, 'kind' | 'name' | 'passwordHash' | 'uuid'> &
  Partial<Pick<Account, 'displayName' | 'email'>>;

export function createAccount(context: Context, data: NewAccount): Account {
  const { index: id, wallMs: createdMs } = context.entry;
  const { kind, name, passwordHash, uuid, displayName = null, email = null } = data;
  const account: Account = {
    id,
    kind,
    name,
    passwordHash,
    credential: firstCredential,
    createdMs,
    uuid,
    displayName,
    email,
  };
  context.tables.accounts.add(account);
  context.emit({ kind: 'account-registered', account: id, name });
  if (displayName !== null) context.emit({ kind: 'changed', change: { what: 'person', account: id } });
  return account;
}
