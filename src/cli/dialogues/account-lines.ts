import type { ClientRequest } from '../../protocol/operations.ts';
export const accountHelp: readonly string[] = [
  'me - show your account',
  'me|name|TEXT or me|mail|ADDRESS - set your display name or e-mail address; an empty value removes it',
  'p|current|new - change your password; ends your other logins',
];

/** Null: another command. The last field may contain `|`; the current password may not. */
export function parseAccountLine(line: string): ClientRequest | null {
  if (line === 'me') return { op: 'profile' };
  const [, field, value = ''] = /^me\|(name|mail)\|(.*)$/s.exec(line) ?? [];
  if (field === 'name') return { op: 'set-profile', displayName: value === '' ? null : value };
  if (field === 'mail') return { op: 'set-profile', email: value === '' ? null : value };
  const [, current, password] = /^p\|([^|]*)\|(.+)$/s.exec(line) ?? [];
  return current === undefined || password === undefined
    ? null
    : { op: 'change-password', current, password };
}

/** Such lines are not kept in the history. */
export function holdsPassword(line: string): boolean {
  return /^(?:[12p]\||reset |j\|[^|]*\||g\|[^|]*\|password\|)/.test(line);
}
