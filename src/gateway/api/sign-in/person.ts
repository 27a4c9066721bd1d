/** What a provider's claims say about a person, in the form of the command `enter-identity`. */

import { limits } from '../../../base/limits.ts';
import type { SignInConfig } from '../../../base/sign-in-config.ts';
import { isName } from '../../../chat/names/names.ts';
import { isDisplayName, isEmail } from '../../../chat/names/profile-fields.ts';

export type Claims = Readonly<Record<string, unknown>>;

export interface Person {
  readonly identity: string;
  readonly name: string;
  readonly displayName?: string;
  /** Verified by the provider. */
  readonly email?: string;
  readonly role?: Role;
}

type Role = 'administrator' | 'member';

/** Some providers put a claim into the ID token only, others into the user info only; the latter is newer. */
export function personOf(
  idToken: Claims & { readonly iss: string; readonly sub: string },
  userInfo: Claims,
  config: Pick<SignInConfig, 'groupsClaim' | 'administrators'>,
): Person {
  const claims: Claims = { ...idToken, ...userInfo };
  // Amazon Cognito sends the verification as a text in the user info, and properly in the ID token.
  const isRepeated = userInfo.email === idToken.email && userInfo.email_verified === 'true';
  const email = isRepeated ? emailIn(idToken) : (emailIn(userInfo) ?? emailIn(idToken));
  const displayName = textIn(claims, 'name').trim();
  const role = roleOf(claims[config.groupsClaim], config.administrators);
  return {
    identity: `${idToken.iss} ${idToken.sub}`,
    name: nameOf([textIn(claims, 'preferred_username'), email?.address ?? '', displayName]),
    ...(isDisplayName(displayName) ? { displayName } : {}),
    ...(email?.isVerified === true && isEmail(email.address) ? { email: email.address } : {}),
    ...(role === null ? {} : { role }),
  };
}

/** Address and verification belong together, so both come from the same source. */
function emailIn(claims: Claims): { readonly address: string; readonly isVerified: boolean } | null {
  const address = textIn(claims, 'email');
  return address === '' ? null : { address, isVerified: claims.email_verified === true };
}

function textIn(claims: Claims, claim: string): string {
  const value = claims[claim];
  return typeof value === 'string' ? value : '';
}

/** The first candidate that leaves a valid name. Of an e-mail address only the local part counts. */
function nameOf(candidates: readonly string[]): string {
  const names = candidates.map((text) => {
    const [local = ''] = text.split('@');
    // Accents become characters of their own, which are dropped.
    const letters = local.normalize('NFKD').replace(/[^A-Za-z0-9]/g, '');
    return letters.slice(0, limits.nameMaxChars);
  });
  return names.find(isName) ?? 'user';
}

/** Providers leave the claim out for whoever is in no group. */
function roleOf(groups: unknown, administrators: readonly string[] | undefined): Role | null {
  if (administrators === undefined) return null;
  const own: readonly unknown[] = Array.isArray(groups) ? groups : [groups];
  return own.some((group) => typeof group === 'string' && administrators.includes(group))
    ? 'administrator'
    : 'member';
}
