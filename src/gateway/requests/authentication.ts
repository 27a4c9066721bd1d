/**
 * Registration, login and change of a password. Passwords are hashed here and go no further. Lengths are checked before hashing, and an
 * unknown user takes as long as a wrong password.
 */

import type { Clock } from '../../base/clock.ts';
import type { ErrorCode } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { accountKey } from '../../chat/accounts/attempts.ts';
import { fingerprintTexts } from '../../chat/codecs/fingerprint.ts';
import type { Command } from '../../chat/commands/registry.ts';
import { foldName, isName } from '../../chat/names/names.ts';
import { isDisplayName, isEmail } from '../../chat/names/profile-fields.ts';
import type { TokenView } from '../../chat/vocabulary/token-types.ts';
import type { Account, AccountId, Numbering } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { ChangeRequest } from '../../protocol/operations.ts';
import type { Reply } from '../../protocol/requests.ts';
import type { AddressLimits } from '../connections/address-limits.ts';
import type { ConnectionContext } from '../connections/context.ts';
import type { Hasher } from '../secrets/hasher.ts';
import { isOutdated } from '../secrets/hasher-messages.ts';
import { hashSecret, newUuid, type SecureBytes } from '../secrets/identifiers.ts';
import { normalisedPassword, weaknessOf } from '../secrets/passwords.ts';
import { type GuessLimiter, limitedReply } from './guess-limiter.ts';
import { isAllowedName } from './name-preparation.ts';
import { type Policy, registrationFault } from './policy.ts';
import { answeredAs, type ProposeOwn, receipt, registrationLimited, rejection } from './replies.ts';
import { scopeFault } from './scopes.ts';

export type Propose = (
  context: ConnectionContext,
  command: Command,
  numbering: Numbering | null,
) => Promise<Reply>;

export interface AuthenticationOptions {
  readonly view: ChatView;
  readonly presence: { isOnline(account: number): boolean };
  readonly hasher: Pick<Hasher, 'hash' | 'verify'>;
  readonly policy: Policy;
  readonly guard: Pick<GuessLimiter, 'run'>;
  readonly addresses: Pick<AddressLimits, 'register' | 'unregister' | 'failed' | 'refusals'>;
  readonly secureBytes: SecureBytes;
  readonly barrier: () => Promise<void>;
  readonly clock: Pick<Clock, 'after'>;
  readonly clusterClock: { nowMs(): number };
  readonly propose: Propose;
  /** Proposes a command of the node itself, without an actor. */
  readonly proposeOwn: ProposeOwn;
  /** Records the use of an access token. */
  readonly tokenUsed: (token: TokenView) => void;
}

type Request<Op> = Extract<ChangeRequest, { op: Op }>;

/** Lets secret scanners recognise an access token. */
export const tokenPrefix = 'cvt_';
/** No account has this credential, so `apply` always refuses it. */
export const impossibleCredential = Number.MAX_SAFE_INTEGER;
const impossibleLogin = { kind: 'login', account: 0, credential: impossibleCredential } as const;
/** Presence reaches every node within this time. */
const presenceKnownMs = 500;
/** Too long for a hash, so `apply` always refuses it. */
const impossibleHash = 'x'.repeat(limits.passwordHashChars + 1);

export class Authentication {
  readonly #options: AuthenticationOptions;

  constructor(options: AuthenticationOptions) {
    this.#options = options;
  }

  async register(
    context: ConnectionContext,
    request: Request<'register'>,
    numbering: Numbering | null,
  ): Promise<Reply> {
    const { hasher, policy, secureBytes, barrier, propose, addresses } = this.#options;
    const { user: name, displayName, email } = request;
    if (numbering === null && context.identity !== null) return rejection('ALREADY_LOGGED_IN');
    const fault = this.#faultOf(request);
    if (fault !== null) return this.refuse(context, fault, numbering);
    const code = request.invitation ?? context.invitation;
    const closed = registrationFault(policy, code);
    if (closed !== null) return this.refuse(context, 'DENIED', numbering, closed);
    const password = normalisedPassword(request.password);
    if (password === null) return this.refuse(context, 'TOO_LONG', numbering);
    const weakness = weaknessOf(password, { name, ...request }, policy.passwords);
    if (weakness !== null) return this.refuse(context, 'WEAK_PASSWORD', numbering, weakness);
    await barrier();
    const command: Command = {
      kind: 'register',
      name,
      passwordHash: impossibleHash,
      uuid: newUuid(secureBytes),
      ...(displayName === undefined ? {} : { displayName }),
      ...(email === undefined ? {} : { email }),
      ...(code === null ? {} : { invitation: hashSecret(code) }),
      ...(isName(name) ? {} : { names: 'unicode' as const }),
    };
    if (this.isAnswered(numbering)) return propose(context, command, numbering);
    const taken = numbering === null ? this.#registrationFault(command) : null;
    if (taken !== null) return rejection(taken);
    const waitMs = addresses.register(context.address);
    if (waitMs !== null) return registrationLimited(waitMs);
    const passwordHash = await hasher.hash(password).catch((error: unknown) => {
      // The library repeats BUSY, and would use up the registrations of its address.
      addresses.unregister(context.address);
      throw error;
    });
    return propose(context, { ...command, passwordHash }, numbering);
  }

  async login(
    context: ConnectionContext,
    request: Request<'login'>,
    numbering: Numbering | null,
  ): Promise<Reply> {
    const reply = await this.#login(context, request, numbering);
    if (numbering === null || reply.kind !== 'rejection' || reply.code !== 'CONFLICT') return reply;
    // The command names the account by its id. So a retry differs if the account was created or deleted since the first attempt.
    const session = this.#options.view.session(numbering.session);
    const hasFailed = session === undefined || session.rejectionOf(numbering.sequence) === 'BAD_CREDENTIALS';
    return hasFailed ? rejection('BAD_CREDENTIALS') : reply;
  }

  async #login(
    context: ConnectionContext,
    request: Request<'login'>,
    numbering: Numbering | null,
  ): Promise<Reply> {
    const { view, hasher, policy, guard, barrier, propose, addresses } = this.#options;
    if (numbering === null && context.identity !== null) return rejection('ALREADY_LOGGED_IN');
    const password = normalisedPassword(request.password);
    if (password === null) return this.refuse(context, 'TOO_LONG', numbering);
    await barrier();
    const account = this.#memberBy(request.user);
    const refused: Command = { ...impossibleLogin, account: account?.id ?? 0, ...previousOf(request) };
    if (account !== undefined && this.isAnswered(numbering)) {
      const byToken = isToken(password) && this.#hasTokenSession(numbering);
      return byToken ? this.#enterToken(context, password, numbering) : propose(context, refused, numbering);
    }
    const token = isToken(password) ? view.tokenByHash(hashSecret(password)) : undefined;
    if (token !== undefined && token.account === account?.id) {
      return numbering === null
        ? this.#loginWithToken(context, account, token)
        : this.#enterToken(context, password, numbering);
    }
    const verdict = await guard.run(attemptKey(account, request.user), () =>
      // Whoever logs in through an identity provider has none.
      hasher.verify(account?.passwordHash || null, password),
    );
    if (verdict.kind === 'limited') {
      addresses.refusals.note('guessing', context.address ?? 'nowhere');
      return limitedReply(verdict);
    }
    if (account === undefined || verdict.kind === 'wrong') {
      addresses.failed(context.address);
      const code = account === undefined && policy.revealUnknownUser ? 'UNKNOWN_USER' : 'BAD_CREDENTIALS';
      return this.refuse(context, code, numbering, undefined, refused);
    }
    if (view.isDisabled(account.id)) {
      return this.refuse(context, 'ACCOUNT_DISABLED', numbering, undefined, refused);
    }
    const only = policy.singleSessions ? await this.#lastLoginOf(account.id) : {};
    if (policy.singleSessions && this.#isElsewhere(context, account.id)) {
      return this.refuse(context, 'LOGGED_IN_ELSEWHERE', numbering, undefined, refused);
    }
    const { id, credential, name } = account;
    if (isOutdated(account.passwordHash)) void this.#rehash(account, password);
    const command: Command = { kind: 'login', account: id, credential, ...previousOf(request), ...only };
    if (numbering !== null) return propose(context, command, numbering);
    // A line connection has no replicated session, so the login is proposed only if a concurrent one must be excluded.
    const reply: Reply =
      'lastLogin' in only
        ? await propose(context, command, null)
        : { kind: 'receipt', value: { op: 'login', user: name } };
    if (reply.kind !== 'receipt') return reply;
    // The account may have changed during verification.
    const isCurrent = view.accountById(id)?.credential === credential;
    context.identity = isCurrent ? { account: id, name, credential } : null;
    return isCurrent ? reply : rejection('BAD_CREDENTIALS');
  }

  /** Whoever logs in through an identity provider has no password, and line clients send nothing else. */
  #loginWithToken(context: ConnectionContext, { id, name }: Account, token: TokenView): Reply {
    const identity = { account: id, name, token };
    // Every line connection receives messages.
    const fault = scopeFault(identity, 'events');
    if (fault !== null) return fault;
    this.#options.tokenUsed(token);
    context.identity = identity;
    return receipt({ op: 'login', user: name });
  }

  /** Restricts the session to the token. */
  async #enterToken(context: ConnectionContext, token: string, numbering: Numbering | null): Promise<Reply> {
    const command = { kind: 'enter-token', hash: hashSecret(token) } as const;
    return answeredAs('login', await this.#options.propose(context, command, numbering));
  }

  #hasTokenSession(numbering: Numbering | null): boolean {
    const session = numbering === null ? undefined : this.#options.view.session(numbering.session);
    return session !== undefined && session.token !== null;
  }

  async changePassword(
    context: ConnectionContext,
    request: Request<'change-password'>,
    numbering: Numbering | null,
  ): Promise<Reply> {
    const { view, hasher, policy, guard, barrier, propose } = this.#options;
    const [current, password] = [request.current ?? '', request.password].map(normalisedPassword);
    if (current == null || password == null) return rejection('TOO_LONG');
    if (context.identity === null) return rejection('AUTH_REQUIRED');
    const { account: id } = context.identity;
    await barrier();
    const refused = { kind: 'change-password', credential: impossibleCredential, passwordHash: '' } as const;
    // A retry after success would fail, since the password has changed: `apply` returns the first answer.
    if (this.isAnswered(numbering) || this.#isKeyAnswered(context)) {
      return propose(context, refused, numbering);
    }
    const account = view.accountById(id);
    if (account?.kind !== 'member') return rejection('DENIED');
    const weakness = weaknessOf(password, account, policy.passwords);
    if (weakness !== null) return rejection('WEAK_PASSWORD', weakness);
    const verdict = await guard.run(accountKey(id), () =>
      hasher.verify(account.passwordHash || null, current),
    );
    if (verdict.kind === 'limited') return limitedReply(verdict);
    // Proposed nevertheless, since a first attempt may have succeeded meanwhile.
    if (verdict.kind === 'wrong') {
      const isOnce = numbering === null && !context.mayRepeat;
      return isOnce ? rejection('DENIED') : propose(context, refused, numbering);
    }
    const passwordHash = await hasher.hash(password);
    const command = { kind: 'change-password', credential: account.credential, passwordHash } as const;
    return propose(context, command, numbering);
  }

  /** Sets a new password with a code of an administrator. */
  async resetPassword(
    context: ConnectionContext,
    { code, password: typed }: Request<'reset-password'>,
    numbering: Numbering | null,
  ): Promise<Reply> {
    const { view, hasher, policy, barrier, addresses } = this.#options;
    if (numbering === null && context.identity !== null) return rejection('ALREADY_LOGGED_IN');
    const password = normalisedPassword(typed);
    if (password === null) return this.refuse(context, 'TOO_LONG', numbering);
    await barrier();
    const codeHash = hashSecret(code);
    const refused = { kind: 'reset-password', account: 0, codeHash, passwordHash: '' } as const;
    // A retry gets its first answer from `apply`: by then the code is used.
    if (this.isAnswered(numbering)) return this.#reset(context, refused, numbering);
    const account = view.accountById(view.resetByHash(codeHash)?.account ?? 0);
    if (account === undefined) {
      addresses.failed(context.address);
      return this.refuse(context, 'CODE_INVALID', numbering);
    }
    const weakness = weaknessOf(password, account, policy.passwords);
    if (weakness !== null) return this.refuse(context, 'WEAK_PASSWORD', numbering, weakness);
    const passwordHash = await hasher.hash(password);
    return this.#reset(context, { ...refused, account: account.id, passwordHash }, numbering);
  }

  async #reset(
    context: ConnectionContext,
    command: Extract<Command, { kind: 'reset-password' }>,
    numbering: Numbering | null,
  ): Promise<Reply> {
    return answeredAs('reset-password', await this.#options.propose(context, command, numbering));
  }

  /** The account of the session, if this request was answered already. */
  answeredFor(numbering: Numbering): AccountId | null {
    return this.isAnswered(numbering)
      ? (this.#options.view.session(numbering.session)?.account ?? null)
      : null;
  }

  /**
   * Rejects a request. Request 1 must open its session all the same, or later requests would count as expired: it is proposed as a login
   * that cannot succeed.
   */
  async refuse(
    context: ConnectionContext,
    code: ErrorCode,
    numbering: Numbering | null,
    text?: string,
    command: Command = impossibleLogin,
  ): Promise<Reply> {
    if (numbering?.sequence !== 1) return rejection(code, text);
    const reply = await this.#options.propose(context, command, numbering);
    const answered = reply.kind === 'rejection' && reply.code === 'BAD_CREDENTIALS';
    return answered ? rejection(code, text) : reply;
  }

  /** Updates an outdated hash while the password is known. If it fails, the next login tries again. */
  async #rehash(account: Account, password: string): Promise<void> {
    const { hasher, proposeOwn } = this.#options;
    const passwordHash = await hasher.hash(password).catch(() => null);
    if (passwordHash === null) return;
    const { id, credential } = account;
    await proposeOwn({ kind: 'rehash', account: id, credential, passwordHash });
  }

  /**
   * A retry gets its first answer from `apply`, without hashing and without limits. The command that is proposed for it must be one that
   * fails, in case the answer has expired.
   */
  isAnswered(numbering: Numbering | null): boolean {
    if (numbering === null) return false;
    const session = this.#options.view.session(numbering.session);
    return session?.secretHash === numbering.secretHash && session.answered(numbering.sequence);
  }

  #isKeyAnswered({ identity, httpRequest }: ConnectionContext): boolean {
    if (identity === null || httpRequest === null || httpRequest.key === null) return false;
    return this.#options.view.hasKeyedAnswer(identity.account, httpRequest.key);
  }

  /** Saves the hash for a registration that `apply` would refuse. Not for numbered requests, which may be retries. */
  #registrationFault({ name, email, invitation }: Extract<Command, { kind: 'register' }>): ErrorCode | null {
    const { view } = this.#options;
    if (holdsName(view.accountByName(name))) return 'NAME_TAKEN';
    if (email !== undefined && view.accountByEmail(email) !== undefined) return 'EMAIL_TAKEN';
    return invitation !== undefined && !view.hasInvitation(invitation) ? 'INVITATION_INVALID' : null;
  }

  #faultOf({ user, displayName, email }: Request<'register'>): ErrorCode | null {
    const { view, policy } = this.#options;
    if (!isAllowedName(user, policy.names)) return view.isConfusable(user) ? 'NAME_CONFUSABLE' : 'BAD_NAME';
    if (displayName !== undefined && !isDisplayName(displayName)) return 'BAD_DISPLAY_NAME';
    return email !== undefined && !isEmail(email) ? 'BAD_EMAIL' : null;
  }

  /** Only members have a password. */
  #memberBy(user: string): Account | undefined {
    const { view } = this.#options;
    const account = user.includes('@') ? view.accountByEmail(user) : view.accountByName(user);
    return account?.kind === 'member' ? account : undefined;
  }

  /** To be called before the check of presence: `apply` refuses the login if there was a later one. Empty before format 3. */
  async #lastLoginOf(account: AccountId): Promise<{ readonly lastLogin?: number }> {
    const { view, clock, clusterClock, proposeOwn } = this.#options;
    // After a restart the format is known once an entry is applied.
    if (view.format === 0) await proposeOwn({ kind: 'note-attempts', attempts: [] });
    const last = view.lastLogin(account);
    const waitMs = last === undefined ? 0 : last.clusterMs + presenceKnownMs - clusterClock.nowMs();
    if (waitMs > 0) await new Promise<void>((resolve) => clock.after(waitMs, resolve));
    return view.format < 3 ? {} : { lastLogin: last?.index ?? 0 };
  }

  /** False for a session that belongs to the account already: it repeats its login. */
  #isElsewhere(context: ConnectionContext, account: number): boolean {
    const { view, presence } = this.#options;
    const own = context.session === null ? undefined : view.session(context.session);
    return presence.isOnline(account) && own?.account !== account;
  }
}

function isToken(password: string): boolean {
  return password.startsWith(tokenPrefix);
}

/** Not for guests: their lease may have expired, which only `apply` decides. */
export function holdsName(account: Account | undefined): boolean {
  return account !== undefined && account.kind !== 'guest';
}

/** Unknown names are hashed, since people type passwords into the wrong field. */
function attemptKey(account: Account | undefined, user: string): string {
  return account === undefined
    ? `n:${fingerprintTexts(foldName(user)).toString(36)}`
    : accountKey(account.id);
}

function previousOf({ previous, previousSecret }: Request<'login'>) {
  if (previous === undefined || previousSecret === undefined) return {};
  return { previous: { session: previous, secretHash: hashSecret(previousSecret) } };
}
