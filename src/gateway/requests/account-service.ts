/**
 * Profiles, guests, and bearer accounts, which are identified by a secret alone (the registry dialect). Renews the leases of guests while
 * they have a connection to this node.
 */

import type { Clock, Timer } from '../../base/clock.ts';
import { limits } from '../../base/limits.ts';
import { bearerName, isName } from '../../chat/names/names.ts';
import { isUuid } from '../../chat/names/uuid.ts';
import type { Account, AccountId, Receipt } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { Profile, Reply } from '../../protocol/requests.ts';
import type { AddressLimits } from '../connections/address-limits.ts';
import type { ConnectionContext } from '../connections/context.ts';
import { personOf } from '../reads/entries.ts';
import { hashSecret, newUuid, type SecureBytes } from '../secrets/identifiers.ts';
import { holdsName, type Propose } from './authentication.ts';
import { isAllowedName, preparedName } from './name-preparation.ts';
import { type Policy, registrationFault } from './policy.ts';
import {
  type ProposeOwn,
  type Rejection,
  receipt,
  registrationLimited,
  rejection,
  settled,
} from './replies.ts';

export interface AccountServiceOptions {
  readonly view: ChatView;
  readonly clock: Clock;
  readonly policy: Policy;
  readonly secureBytes: SecureBytes;
  readonly addresses: Pick<AddressLimits, 'register'>;
  readonly barrier: () => Promise<void>;
  readonly propose: Propose;
  /** Proposes a command of the node itself, without an actor. */
  readonly proposeOwn: ProposeOwn;
}

/** A new account of the registry dialect. The secret is returned once and not stored. */
export interface Bearer {
  readonly kind: 'bearer';
  /** A UUID of version 4. */
  readonly secret: string;
  readonly name: string;
}

/** The names of two secrets collide with a probability of 1 in 2^32. */
const bearerAttempts = 3;

export class AccountService {
  readonly #options: AccountServiceOptions;
  /** Connections of each guest to this node. */
  readonly #guests = new Map<AccountId, number>();
  /** Connections with a guest login in progress. A closed connection is removed. */
  readonly #entering = new Set<ConnectionContext>();
  #renewal: Timer | null = null;
  #stopped = false;

  constructor(options: AccountServiceOptions) {
    this.#options = options;
  }

  /** To be called after a read barrier. */
  profileOf(context: ConnectionContext): Reply {
    const profile = this.#profile(context);
    return profile === null ? rejection('AUTH_REQUIRED') : receipt({ op: 'profile', ...profile });
  }

  /** Refuses a new address for an account with a company sign-in: the real owner of the address would later sign in to the same account. */
  emailFault({ identity }: ConnectionContext, email: string | null | undefined): Rejection | null {
    const { view } = this.#options;
    if (identity === null || email == null || view.accountByEmail(email)?.id === identity.account)
      return null;
    return view.hasIdentity(identity.account)
      ? rejection('DENIED', 'An account that signs in through a provider cannot change its e-mail address.')
      : null;
  }

  /** Logs a line connection in under a free name, without a password. Whoever closes the connection calls `leaveGuest`. */
  async enterGuest(context: ConnectionContext, typed: string): Promise<Reply> {
    const name = preparedName(typed);
    if (context.identity !== null) return rejection('ALREADY_LOGGED_IN');
    const fault = this.guestFault(name);
    if (fault !== null) return fault;
    this.#entering.add(context);
    try {
      return await this.#enter(context, name);
    } finally {
      this.#entering.delete(context);
    }
  }

  /** Why the configuration does not admit a guest of this name; null: it does. */
  guestFault(name: string): Rejection | null {
    const { view, policy } = this.#options;
    if (!policy.guests) return rejection('DENIED', 'Guests are not admitted here.');
    if (isAllowedName(name, policy.names)) return null;
    return rejection(view.isConfusable(name) ? 'NAME_CONFUSABLE' : 'BAD_NAME');
  }

  async #enter(context: ConnectionContext, name: string): Promise<Reply> {
    const { view, secureBytes, proposeOwn, barrier, addresses } = this.#options;
    await barrier();
    if (holdsName(view.accountByName(name))) return rejection('NAME_TAKEN');
    const waitMs = addresses.register(context.address);
    if (waitMs !== null) return registrationLimited(waitMs);
    const names = isName(name) ? {} : { names: 'unicode' as const };
    const uuid = newUuid(secureBytes);
    const answer = settled(await proposeOwn({ kind: 'enter-guest', name, uuid, ...names }));
    if (answer.kind !== 'applied') return answer;
    const account = entered(answer.receipt);
    if (account === null) return rejection('INTERNAL');
    context.identity = { account, name };
    this.hold(account);
    if (!this.#entering.has(context)) await this.leaveGuest(context);
    return receipt({ op: 'login', user: name });
  }

  /** Deletes the guest's account after its connection closed. Does nothing for other accounts. Never rejects. */
  async leaveGuest(context: ConnectionContext): Promise<void> {
    const { identity } = context;
    this.#entering.delete(context);
    if (identity === null || !this.#guests.delete(identity.account)) return;
    // If this fails, the lease expires.
    await this.#options.propose(context, { kind: 'delete-account', name: identity.name }, null);
  }

  /** Renews a guest's lease while the account has a connection here. Does nothing for other accounts. */
  hold(account: AccountId): void {
    if (this.#options.view.accountById(account)?.kind !== 'guest') return;
    this.#guests.set(account, (this.#guests.get(account) ?? 0) + 1);
    this.#planRenewal();
  }

  /** After a connection closed. The guest may reconnect to any node until the lease expires. */
  release(account: AccountId): void {
    const connections = this.#guests.get(account) ?? 0;
    if (connections > 1) this.#guests.set(account, connections - 1);
    else this.#guests.delete(account);
  }

  async newBearer(context: ConnectionContext): Promise<Bearer | Exclude<Reply, { kind: 'receipt' }>> {
    const refusal = this.#bearerRefusal(context);
    if (refusal !== null) return refusal;
    for (let attempt = 1; ; attempt++) {
      const secret = newUuid(this.#options.secureBytes);
      const answer = await this.#registerBearer(context, secret);
      if (answer.kind === 'applied') return { kind: 'bearer', secret, name: bearerName(hashSecret(secret)) };
      const isTaken = answer.kind === 'rejection' && answer.code === 'NAME_TAKEN';
      if (!isTaken || attempt === bearerAttempts) return answer;
    }
  }

  /** Logs a line connection in by a bearer's secret, also one that is logged in as another bearer. */
  async loginBearer(context: ConnectionContext, secret: string): Promise<Reply> {
    const { barrier } = this.#options;
    if (!isUuid(secret)) return rejection('BAD_CREDENTIALS');
    await barrier();
    const account = this.#bearerBy(hashSecret(secret));
    if (account === undefined) return rejection('BAD_CREDENTIALS');
    if (this.#options.view.isDisabled(account.id)) return rejection('ACCOUNT_DISABLED');
    context.identity = { account: account.id, name: account.name, credential: account.credential };
    return receipt({ op: 'login', user: account.name });
  }

  /** The same for a secret that the client chose, which makes it idempotent: creates the account if there is none. */
  async enterBearer(context: ConnectionContext, secret: string): Promise<Reply> {
    const known = await this.loginBearer(context, secret);
    if (known.kind !== 'rejection' || known.code !== 'BAD_CREDENTIALS' || !isUuid(secret)) return known;
    const refusal = this.#bearerRefusal(context);
    if (refusal !== null) return refusal;
    const answer = await this.#registerBearer(context, secret);
    // NAME_TAKEN: another attempt was faster.
    const isThere =
      answer.kind === 'applied' || (answer.kind === 'rejection' && answer.code === 'NAME_TAKEN');
    return isThere ? this.loginBearer(context, secret) : answer;
  }

  stop(): void {
    this.#stopped = true;
    this.#renewal?.cancel();
  }

  #bearerRefusal({ invitation, address }: ConnectionContext): Rejection | null {
    const { addresses, policy } = this.#options;
    const closed = registrationFault(policy, invitation);
    if (closed !== null) return rejection('DENIED', closed);
    const waitMs = addresses.register(address);
    return waitMs === null ? null : registrationLimited(waitMs);
  }

  async #registerBearer(
    { invitation }: ConnectionContext,
    secret: string,
  ): Promise<ReturnType<typeof settled>> {
    const { secureBytes, proposeOwn } = this.#options;
    const uuid = newUuid(secureBytes);
    const shown = invitation === null ? {} : { invitation: hashSecret(invitation) };
    return settled(
      await proposeOwn({ kind: 'register-bearer', secretHash: hashSecret(secret), uuid, ...shown }),
    );
  }

  /** The name holds a part of the hash; the full hash is compared. */
  #bearerBy(secretHash: string): Account | undefined {
    const account = this.#options.view.accountByName(bearerName(secretHash));
    return account?.kind === 'bearer' && account.passwordHash === secretHash ? account : undefined;
  }

  #profile({ identity }: ConnectionContext): Profile | null {
    const account = identity === null ? undefined : this.#options.view.accountById(identity.account);
    if (account === undefined) return null;
    const { id, displayName, email, uuid, createdMs } = account;
    const { name, ...shown } = personOf(this.#options.view, id);
    return { user: name, ...shown, displayName, email, uuid, createdMs };
  }

  #planRenewal(): void {
    if (this.#renewal !== null || this.#stopped) return;
    this.#renewal = this.#options.clock.after(limits.guestLeaseMs / 3, () => {
      this.#renewal = null;
      void this.#renew();
    });
  }

  async #renew(): Promise<void> {
    const { view, proposeOwn } = this.#options;
    // Drops guests whose lease has expired.
    for (const guest of this.#guests.keys())
      if (view.accountById(guest) === undefined) this.#guests.delete(guest);
    if (this.#guests.size === 0) return;
    this.#planRenewal();
    await proposeOwn({ kind: 'renew-guests', accounts: [...this.#guests.keys()] });
  }
}

function entered(receipt: Receipt): AccountId | null {
  return receipt.kind === 'guest-entered' ? receipt.account : null;
}
