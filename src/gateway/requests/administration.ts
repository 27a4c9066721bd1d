/** Administration of accounts, groups and invitations. Callers have authorized the request. */

import type { Clock } from '../../base/clock.ts';
import { CodedError } from '../../base/errors.ts';
import { firstAbove } from '../../base/sorted.ts';
import { accountKey, groupKey } from '../../chat/accounts/attempts.ts';
import type { Command } from '../../chat/commands/registry.ts';
import { foldName } from '../../chat/names/names.ts';
import type { Account, AttemptKey } from '../../chat/vocabulary/types.ts';
import type { ChatView, GroupView } from '../../chat/vocabulary/view.ts';
import type { Reply } from '../../protocol/requests.ts';
import type { Policy } from './policy.ts';
import { type ProposeOwn, rejection, settled } from './replies.ts';

export interface AdministrationOptions {
  readonly view: ChatView;
  readonly presence: { isOnline(account: number): boolean };
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly clusterClock: { nowMs(): number };
  readonly barrier: () => Promise<void>;
  readonly proposeOwn: ProposeOwn;
  readonly policy: Pick<Policy, 'nodePorts'>;
}

/** An account as administrators see it, without credentials. */
export interface AccountEntry {
  readonly name: string;
  readonly kind: Account['kind'];
  readonly displayName: string | null;
  readonly email: string | null;
  readonly uuid: string;
  readonly createdMs: number;
  readonly online: boolean;
  readonly administrator: boolean;
  /** Nobody can log in with it. */
  readonly disabled: boolean;
  /** When the account was last online; null: never, or unknown. */
  readonly seenMs: number | null;
  /** `limited`: no login for `retryAfterMs`; `locked`: until an administrator unlocks it. */
  readonly access: 'open' | 'limited' | 'locked';
  readonly retryAfterMs: number | null;
}

/** A group as administrators see it. */
export interface OperatorGroupEntry {
  readonly name: string;
  /** Null: announced from another server, or the owner was deleted. */
  readonly owner: string | null;
  readonly members: number;
  readonly messages: number;
  readonly closed: boolean;
  /** The group's own port on every node. */
  readonly port: number | null;
  readonly createdMs: number;
}

interface Named {
  readonly name: string;
}
type Refused = Exclude<Reply, { kind: 'receipt' }>;
export type Administered<T> = { readonly kind: 'done'; readonly value: T } | Refused;

export class Administration {
  readonly #options: AdministrationOptions;

  constructor(options: AdministrationOptions) {
    this.#options = options;
  }

  /** Sorted by name, at most `limit` entries after `after`. */
  async users(
    after: string,
    limit: number,
  ): Promise<Administered<{ readonly users: readonly AccountEntry[]; readonly more: boolean }>> {
    const refused = await this.#catchUp();
    if (refused !== null) return refused;
    const { view } = this.#options;
    const all = view.accountNames();
    const folded = foldName(after);
    const from = firstAbove(all, ({ name }) => foldName(name) > folded);
    const page = all.slice(from, from + limit);
    const users = page.flatMap(({ id }) => view.accountById(id) ?? []).map((account) => this.#entry(account));
    return { kind: 'done', value: { users, more: from + limit < all.length } };
  }

  /** Sorted by name, at most `limit` entries after `after`. */
  async groups(
    after: string,
    limit: number,
  ): Promise<Administered<{ readonly groups: readonly OperatorGroupEntry[]; readonly more: boolean }>> {
    const refused = await this.#catchUp();
    if (refused !== null) return refused;
    const { view } = this.#options;
    const found = view.groupsVisibleTo(null, after, limit + 1);
    const groups = found.slice(0, limit).map((group) => groupEntry(view, group));
    return { kind: 'done', value: { groups, more: found.length > limit } };
  }

  /** Idempotent. Guests cannot be administrators. */
  setRole(name: string, administrator: boolean): Promise<Administered<Named>> {
    return this.#change(name, ({ id }) => ({ kind: 'set-role', account: id, administrator }));
  }

  /** Idempotent. Disabling ends everything that is logged in as the account, its access tokens and its webhooks. */
  setAccess(name: string, disabled: boolean): Promise<Administered<Named>> {
    return this.#change(name, ({ id }) => ({ kind: 'set-access', account: id, disabled }));
  }

  endSessions(name: string): Promise<Administered<Named>> {
    return this.#change(name, ({ id }) => ({ kind: 'end-sessions', account: id }));
  }

  remove(name: string): Promise<Administered<Named>> {
    return this.#change(name, ({ id }) => ({ kind: 'remove-account', account: id }));
  }

  /** Takes the hash of the code with which a new password can be set. */
  allowReset(name: string, codeHash: string, lifetimeMs: number): Promise<Administered<Named>> {
    return this.#change(name, ({ id }) => ({ kind: 'create-reset', account: id, codeHash, lifetimeMs }));
  }

  addMember(group: string, name: string): Promise<Administered<Named>> {
    return this.#change(name, ({ id }) => ({ kind: 'admit-member', name: group, account: id }));
  }

  /** Proposes a change of the account with this name or e-mail address. */
  async #change(name: string, commandFor: (account: Account) => Command): Promise<Administered<Named>> {
    const refused = await this.#catchUp();
    if (refused !== null) return refused;
    const account = this.#accountBy(name);
    if (account === undefined) return rejection('UNKNOWN_USER');
    const answer = settled(await this.#options.proposeOwn(commandFor(account)));
    return answer.kind === 'applied' ? { kind: 'done', value: { name: account.name } } : answer;
  }

  #accountBy(name: string): Account | undefined {
    const { view } = this.#options;
    return view.accountByName(name) ?? view.accountByEmail(name);
  }

  /** Resets the failed attempts at the account's password, and its attempts at passwords of groups. */
  async unlock(name: string): Promise<Administered<{ readonly name: string; readonly forgotten: number }>> {
    const { view, proposeOwn } = this.#options;
    const refused = await this.#catchUp();
    if (refused !== null) return refused;
    const account = this.#accountBy(name);
    if (account === undefined) return rejection('UNKNOWN_USER');
    const keys = this.#keysOf(account).filter((key) => view.attempt(key) !== undefined);
    if (keys.length === 0) return { kind: 'done', value: { name: account.name, forgotten: 0 } };
    const attempts = keys.map((key) => ({ key, failures: 0, cleared: true }));
    const answer = settled(await proposeOwn({ kind: 'note-attempts', attempts }));
    if (answer.kind !== 'applied') return answer;
    return { kind: 'done', value: { name: account.name, forgotten: keys.length } };
  }

  /** Takes the hash of the code. Idempotent for the same hash. */
  async invite(
    codeHash: string,
    uses: number,
    lifetimeMs: number,
    makesAdministrators = false,
  ): Promise<Administered<{ readonly uses: number; readonly lifetimeMs: number }>> {
    const answer = settled(
      await this.#options.proposeOwn({
        kind: 'create-invitation',
        codeHash,
        uses,
        lifetimeMs,
        ...(makesAdministrators ? { administrator: 'yes' } : {}),
      }),
    );
    return answer.kind === 'applied' ? { kind: 'done', value: { uses, lifetimeMs } } : answer;
  }

  /** Opens the port on every node and closes the group's former one; null only closes. Idempotent. */
  async listen(
    group: string,
    port: number | null,
  ): Promise<Administered<{ readonly group: string; readonly port: number | null }>> {
    const { policy, proposeOwn } = this.#options;
    if (port !== null && policy.nodePorts.has(port)) {
      return rejection('CONFLICT', `Port ${port} is a node's own.`);
    }
    const answer = settled(await proposeOwn({ kind: 'set-group-listener', name: group, port }));
    if (answer.kind === 'rejection' && answer.code === 'CONFLICT') {
      return rejection('CONFLICT', `Port ${port} is another group's.`);
    }
    return answer.kind === 'applied' ? { kind: 'done', value: { group, port } } : answer;
  }

  /** Read barrier. Null: passed. */
  async #catchUp(): Promise<Refused | null> {
    try {
      await this.#options.barrier();
      return null;
    } catch (error) {
      if (error instanceof CodedError) return rejection(error.code, error.message);
      throw error;
    }
  }

  #keysOf({ id }: Account): readonly AttemptKey[] {
    return [accountKey(id), ...this.#options.view.groups().map((group) => groupKey(group.id, id))];
  }

  #entry(account: Account): AccountEntry {
    const { view, presence, clock, clusterClock } = this.#options;
    const { id, name, kind, displayName, email, uuid, createdMs } = account;
    const attempt = view.attempt(accountKey(id));
    const leftMs = (attempt?.untilMs ?? 0) - clusterClock.nowMs();
    const isLimited = attempt !== undefined && leftMs > 0 && !attempt.isLocked;
    return {
      name,
      kind,
      displayName,
      email,
      uuid,
      createdMs,
      online: presence.isOnline(id),
      administrator: view.isAdministrator(id),
      disabled: view.isDisabled(id),
      seenMs: presence.isOnline(id) ? clock.wallMs() : view.lastSeenMs(id),
      access: attempt?.isLocked ? 'locked' : isLimited ? 'limited' : 'open',
      retryAfterMs: isLimited ? Math.ceil(leftMs) : null,
    };
  }
}

function groupEntry(view: ChatView, group: GroupView): OperatorGroupEntry {
  const { name, owner, memberCount, lastSequence, passwordHash, listenerPort, createdMs } = group;
  return {
    name,
    owner: owner === null ? null : (view.accountById(owner)?.name ?? null),
    members: memberCount,
    messages: lastSequence,
    closed: passwordHash !== null,
    port: listenerPort,
    createdMs,
  };
}
