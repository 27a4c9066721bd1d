import type { Clock, Timer } from '../../base/clock.ts';
import { Listeners } from '../../base/listeners.ts';
import type { TurnBudget } from '../../base/turn-budget.ts';
import type { Account, AccountId, NamedAccount } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import { type Presence, returnMs } from '../../delivery/presence.ts';
import { nickOf } from '../../protocol/irc/identifiers.ts';
import type { Tags } from '../../protocol/irc/message.ts';
import { preparedName } from '../requests/name-preparation.ts';
import { LobbyNames } from './lobby-names.ts';
import type { UserNotes } from './user-notes.ts';

export interface DirectoryOptions {
  readonly clock: Clock;
  readonly view: ChatView;
  readonly presence: Presence;
  readonly notes: UserNotes;
  /** Thousands go offline at once after their node has failed. */
  readonly budget: TurnBudget;
  readonly host: string;
}

/** Clients assume this length when they split long messages. */
const userChars = 10;

/** The `user` of `nick!user@host`, made from any text. */
export function toUserPart(text: string): string {
  return text.replace(/[^\w.-]/g, '').slice(0, userChars) || 'user';
}

/** Accounts as IRC shows them. They go offline `returnMs` late, so that a failover stays invisible. */
export class Directory {
  readonly notes: UserNotes;
  readonly presenceChanges = new Listeners<[account: AccountId]>();
  readonly lobby = new LobbyNames({ find: (id) => this.#named(id), mask: (account) => this.mask(account) });
  readonly #options: DirectoryOptions;
  /** With the timer of those who have no connection left. */
  readonly #online = new Map<AccountId, Timer | null>();
  /** Of those who are online and were listed. */
  readonly #names = new Map<AccountId, NamedAccount>();
  /** Online accounts with the mode `+i`. */
  readonly #invisible = new Set<AccountId>();
  readonly #unsubscribe: () => void;
  #peak = 0;

  constructor(options: DirectoryOptions) {
    const { presence } = options;
    this.#options = options;
    this.notes = options.notes;
    this.notes.listingChanges.add((account) => this.#relist(account));
    this.#unsubscribe = presence.onChange((accounts) => {
      const changed = accounts ?? [
        ...this.#online.keys(),
        ...presence.online().map(({ account }) => account),
      ];
      for (const account of changed) this.#observe(account);
    });
  }

  /** `peak`: the most who were online since this node started. */
  count(): { readonly online: number; readonly invisible: number; readonly peak: number } {
    return { online: this.#online.size, invisible: this.#invisible.size, peak: this.#peak };
  }

  find(nick: string): Account | undefined {
    return this.#options.view.accountByName(preparedName(nick));
  }

  isOnline({ id }: Account): boolean {
    return this.#online.has(id);
  }

  online(): readonly NamedAccount[] {
    const online: NamedAccount[] = [];
    for (const id of this.#online.keys()) {
      const named = this.#named(id);
      if (named !== undefined) online.push(named);
    }
    return online;
  }

  /** Undefined for somebody who is not away. */
  awayText(account: Account): string | undefined {
    return this.isOnline(account) ? this.notes.of(account.id).away || undefined : 'offline';
  }

  userPart({ id, name }: Pick<Account, 'id' | 'name'>): string {
    return this.notes.of(id).user || toUserPart(name);
  }

  realName({ id, name, displayName }: Account): string {
    return displayName ?? (this.notes.of(id).realName || name);
  }

  mask(account: Pick<Account, 'id' | 'name'>): string {
    return `${nickOf(account.name)}!${this.userPart(account)}@${this.#options.host}`;
  }

  /** Source and account tag of a line from this user, who may have been deleted. */
  sender(name: string): { readonly source: string; readonly tags: Tags } {
    const account = this.#options.view.accountByName(name);
    const isLoggedIn = account !== undefined && account.kind !== 'guest';
    return { source: this.mask(account ?? { id: 0, name }), tags: isLoggedIn ? { account: name } : {} };
  }

  /** Takes an account offline at once. Returns whether it was online. */
  remove(account: AccountId): boolean {
    this.#online.get(account)?.cancel();
    this.#names.delete(account);
    this.lobby.remove(account);
    this.#invisible.delete(account);
    return this.#online.delete(account);
  }

  stop(): void {
    this.#unsubscribe();
    this.notes.stop();
    for (const timer of this.#online.values()) timer?.cancel();
  }

  #named(id: AccountId): NamedAccount | undefined {
    const known = this.#names.get(id);
    if (known !== undefined) return known;
    const account = this.#options.view.accountById(id);
    if (account !== undefined) this.#names.set(id, { id, name: account.name });
    return account;
  }

  #relist(account: AccountId): void {
    if (!this.#online.has(account)) return;
    this.lobby.update(account);
    if (this.notes.of(account).isInvisible) this.#invisible.add(account);
    else this.#invisible.delete(account);
  }

  #observe(account: AccountId): void {
    const { presence, clock, budget } = this.#options;
    const timer = this.#online.get(account);
    if (presence.isOnline(account)) {
      timer?.cancel();
      this.#online.set(account, null);
      this.#peak = Math.max(this.#peak, this.#online.size);
      if (timer !== undefined) return;
      this.#relist(account);
      this.presenceChanges.notify(account);
    } else if (timer === null) {
      const goOffline = (): void => {
        if (this.#online.get(account) !== leaving) return;
        this.remove(account);
        this.presenceChanges.notify(account);
      };
      const leaving = clock.after(returnMs, () => void budget.run(this, goOffline));
      this.#online.set(account, leaving);
    }
  }
}
