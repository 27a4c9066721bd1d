/** Rows of accounts and of what belongs to them. */
import { type ByteReader, ByteWriter, MalformedBytes, readAll } from '../codecs/bytes.ts';
import { type Field, integer, positiveOrNull, text } from '../codecs/fields.ts';
import { derivedUuid } from '../names/uuid.ts';
import { type TokenId, type TokenScope, type TokenView, tokenScopes } from '../vocabulary/token-types.ts';
import type { Account, AccountId, AccountKind, AttemptKey } from '../vocabulary/types.ts';
import type { LastLogin } from '../vocabulary/view.ts';
import { rowPrefix } from './row-codec.ts';
import { type RowType, rowType } from './table.ts';

const accountVersion = 2;
/** Has neither kind, UUID nor profile: all accounts were members. */
const plainAccountVersion = 1;

/** The position in this list is the number in a row: append new kinds. */
const kinds: readonly AccountKind[] = ['member', 'guest', 'bearer'];

// Scratch space: `begin` starts every encoding afresh.
const writer = new ByteWriter();

export function encodeAccount(account: Account): Uint8Array {
  writer.begin(accountVersion);
  writer.text(account.name);
  writer.text(account.passwordHash);
  writer.integer(account.credential);
  writer.integer(account.createdMs);
  writer.byte(kinds.indexOf(account.kind));
  writer.text(account.uuid);
  // Neither is ever empty.
  writer.text(account.displayName ?? '');
  writer.text(account.email ?? '');
  return writer.take();
}

export function decodeAccount(id: AccountId, value: Uint8Array): Account | null {
  return readAll(value, (reader) => {
    const version = reader.byte();
    if (version !== accountVersion && version !== plainAccountVersion) {
      throw new MalformedBytes('unknown version');
    }
    const [name, passwordHash] = [reader.text(), reader.text()];
    const [credential, createdMs] = [reader.integer(), reader.integer()];
    const isPlain = version === plainAccountVersion;
    return {
      id,
      kind: isPlain ? 'member' : readKind(reader),
      name,
      passwordHash,
      credential,
      createdMs,
      uuid: isPlain ? derivedUuid(id, name) : reader.text(),
      displayName: isPlain ? null : reader.text() || null,
      email: isPlain ? null : reader.text() || null,
    };
  });
}

export const accountRow: RowType<string, Account> = {
  prefix: rowPrefix.account,
  idOf: ({ id }) => String(id),
  encode: encodeAccount,
  decode: (id, value) => decodeAccount(Number(id), value),
};

function readKind(reader: ByteReader): AccountKind {
  const kind = kinds[reader.byte()];
  if (kind === undefined) throw new MalformedBytes('unknown kind of account');
  return kind;
}

interface OfAccount {
  readonly account: AccountId;
}
const byAccount = {
  idOf: ({ account }: OfAccount) => account,
  parseId: (id: string): OfAccount => ({ account: Number(id) }),
};

/** The account is an administrator. */
export const administratorRow = rowType({ prefix: rowPrefix.administrator, ...byAccount, fields: {} });

/** The account is disabled: nobody can log in with it. */
export const disabledRow = rowType({ prefix: rowPrefix.disabled, ...byAccount, fields: {} });

/** A code with which the account's password can be set, once. */
export interface PasswordReset extends OfAccount {
  /** SHA-256 in hexadecimal. */
  readonly codeHash: string;
  /** Cluster time. */
  readonly untilMs: number;
}

export const resetRow: RowType<string, PasswordReset> = rowType({
  prefix: rowPrefix.reset,
  idOf: ({ account }: OfAccount) => String(account),
  parseId: byAccount.parseId,
  fields: { codeHash: text, untilMs: integer },
});

export interface LastSeen extends OfAccount {
  /** Wall time at which the account's last connection to a node closed. */
  readonly seenMs: number;
}

export const lastSeenRow: RowType<string, LastSeen> = rowType({
  prefix: rowPrefix.lastSeen,
  idOf: ({ account }: OfAccount) => String(account),
  parseId: byAccount.parseId,
  fields: { seenMs: integer },
});

/** The account of a person at an identity provider. */
export interface Identity extends OfAccount {
  readonly identity: string;
}

export const identityRow: RowType<string, Identity> = rowType({
  prefix: rowPrefix.identity,
  idOf: ({ identity }: { readonly identity: string }) => identity,
  parseId: (identity) => ({ identity }),
  fields: { account: integer },
});

/** A guest's lease on its name. */
export interface GuestLease extends OfAccount {
  /** Log index of the newest renewal. */
  readonly renewedIndex: number;
  /** Cluster time. */
  readonly untilMs: number;
}

export const guestLeaseRow: RowType<AccountId, GuestLease> = rowType({
  prefix: rowPrefix.guestLease,
  ...byAccount,
  fields: { renewedIndex: integer, untilMs: integer },
});

/** The newest login of an account. Kept only where each user may have a single session: it decides between simultaneous logins. */
export const lastLoginRow: RowType<AccountId, OfAccount & LastLogin> = rowType({
  prefix: rowPrefix.lastLogin,
  ...byAccount,
  fields: { index: integer, clusterMs: integer },
});

/** Id of a deleted account by its UUID, so that exports keep the UUID and imports find the account's conversations. */
export interface Tombstone extends OfAccount {
  readonly uuid: string;
}

export const tombstoneRow: RowType<string, Tombstone> = rowType({
  prefix: rowPrefix.tombstone,
  idOf: ({ uuid }: { readonly uuid: string }) => uuid,
  parseId: (uuid) => ({ uuid }),
  fields: { account: integer },
});

export interface InvitationData {
  /** SHA-256 in hexadecimal. */
  readonly codeHash: string;
  /** At least 1. */
  readonly usesLeft: number;
  /** Cluster time. */
  readonly untilMs: number;
}

export const invitationRow: RowType<string, InvitationData> = rowType({
  prefix: rowPrefix.invitation,
  idOf: ({ codeHash }: { readonly codeHash: string }) => codeHash,
  parseId: (codeHash) => ({ codeHash }),
  fields: { usesLeft: integer, untilMs: integer },
});

/** Whoever registers with the invitation becomes an administrator. */
export const administratorInvitationRow = rowType({
  prefix: rowPrefix.administratorInvitation,
  idOf: ({ codeHash }: { readonly codeHash: string }) => codeHash,
  parseId: (codeHash) => ({ codeHash }),
  fields: {},
});

/** Failed attempts at a password. */
export interface AttemptData {
  readonly attempted: AttemptKey;
  /** Log index of the newest failure. */
  readonly notedIndex: number;
  /** Failures since the last success. */
  readonly inARow: number;
  readonly windowFailures: number;
  /** Cluster time at which the window of `windowFailures` began. */
  readonly windowMs: number;
  /** Blocks since the last success. */
  readonly blocks: number;
  /** Cluster time at which the newest block ends. */
  readonly untilMs: number;
}

export const attemptRow: RowType<AttemptKey, AttemptData> = rowType({
  prefix: rowPrefix.attempt,
  idOf: ({ attempted }: { readonly attempted: AttemptKey }) => attempted,
  parseId: (attempted) => ({ attempted }),
  fields: {
    notedIndex: integer,
    inARow: integer,
    windowFailures: integer,
    windowMs: integer,
    blocks: integer,
    untilMs: integer,
  },
});

/** One bit for each scope. */
export const scopes: Field<readonly TokenScope[]> = {
  write(writer, given) {
    writer.integer(given.reduce((bits, scope) => bits | (1 << tokenScopes.indexOf(scope)), 0));
  },
  read(reader) {
    const bits = reader.integer();
    if (bits >= 1 << tokenScopes.length) throw new MalformedBytes('no such scope');
    return tokenScopes.filter((_, at) => (bits & (1 << at)) !== 0);
  },
  texts: (given) => [given.join(' ')],
};

export interface TokenData extends TokenView {
  /** Cluster time at which the token expires; null: never. */
  readonly untilMs: number | null;
}

export const tokenRow: RowType<TokenId, TokenData> = rowType({
  prefix: rowPrefix.token,
  idOf: ({ id }: { readonly id: TokenId }) => id,
  parseId: (id) => ({ id: Number(id) }),
  fields: {
    account: integer,
    hash: text,
    name: text,
    scopes,
    createdMs: integer,
    expiresMs: positiveOrNull,
    untilMs: positiveOrNull,
    usedMs: positiveOrNull,
  },
});
