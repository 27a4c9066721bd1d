/** What IRC users tell about themselves and to each other. It travels beside presence and is not replicated. */
import { type Static, Type } from '@sinclair/typebox';
import { Value } from '@sinclair/typebox/value';
import type { Clock, Timer } from '../../base/clock.ts';
import { Listeners } from '../../base/listeners.ts';
import type { AccountId } from '../../chat/vocabulary/types.ts';
import type { Presence } from '../../delivery/presence.ts';

const stateSchema = Type.Object({
  account: Type.Integer(),
  /** The latest state wins. */
  changedMs: Type.Number(),
  /** Each text is empty unless a command has set it. */
  user: Type.String({ pattern: '^[\\w.-]{0,32}$' }),
  realName: Type.String(),
  away: Type.String(),
  quitReason: Type.String(),
  isInvisible: Type.Boolean(),
});
const invitationSchema = Type.Object({ from: Type.String(), to: Type.Integer(), channel: Type.String() });
const noteSchema = Type.Object({
  states: Type.Optional(Type.Array(stateSchema)),
  invitation: Type.Optional(invitationSchema),
});

export type UserState = Static<typeof stateSchema>;
export type Invitation = Static<typeof invitationSchema>;
type Note = Static<typeof noteSchema>;

/** Datagrams may be lost, so each node repeats the states of its users. A state that nobody repeats expires. */
export const repeatMs = 30_000;
const expiryMs = 3 * repeatMs;
const noteStates = 32;
const blank = { changedMs: 0, user: '', realName: '', away: '', quitReason: '', isInvisible: false };

export class UserNotes {
  readonly awayChanges = new Listeners<[account: AccountId]>();
  /** An account's `user` or `isInvisible` has changed. */
  readonly listingChanges = new Listeners<[account: AccountId]>();
  readonly invitations = new Listeners<[invitation: Invitation]>();
  readonly #clock: Clock;
  readonly #presence: Presence;
  readonly #localAccounts: () => Iterable<AccountId>;
  readonly #states = new Map<AccountId, { readonly state: UserState; readonly heardMs: number }>();
  readonly #unsubscribe: () => void;
  #timer: Timer | null = null;
  #isStopped = false;

  /** `localAccounts`: those with an IRC connection to this node. */
  constructor(clock: Clock, presence: Presence, localAccounts: () => Iterable<AccountId>) {
    this.#clock = clock;
    this.#presence = presence;
    this.#localAccounts = localAccounts;
    this.#unsubscribe = presence.onNote((note) => {
      if (Value.Check(noteSchema, note)) this.#receive(note);
    });
  }

  of(account: AccountId): UserState {
    return this.#states.get(account)?.state ?? { account, ...blank };
  }

  update(account: AccountId, change: Partial<Omit<UserState, 'account' | 'changedMs'>>): void {
    const known = this.of(account);
    const changedMs = Math.max(this.#clock.wallMs(), known.changedMs + 1);
    this.#publish({ states: [{ ...known, ...change, changedMs }] });
  }

  invite(invitation: Invitation): void {
    this.#publish({ invitation });
  }

  /** Sends the states of this node's users again. */
  repeat(): void {
    const states = Array.from(this.#localAccounts(), (account) => this.of(account));
    for (let from = 0; from < states.length; from += noteStates) {
      this.#publish({ states: states.slice(from, from + noteStates) });
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#unsubscribe();
    this.#timer?.cancel();
  }

  #publish(note: Note): void {
    if (this.#isStopped) return;
    this.#presence.announceNote(note);
    this.#receive(note);
  }

  #receive({ states = [], invitation }: Note): void {
    if (invitation !== undefined) this.invitations.notify(invitation);
    for (const state of states) {
      const known = this.of(state.account);
      if (state.changedMs < known.changedMs) continue;
      this.#states.set(state.account, { state, heardMs: this.#clock.monotonicMs() });
      this.#reportChanges(known);
    }
    this.#schedule();
  }

  #reportChanges(before: UserState): void {
    const { account, user, isInvisible, away } = this.of(before.account);
    if (user !== before.user || isInvisible !== before.isInvisible) this.listingChanges.notify(account);
    if (away !== before.away) this.awayChanges.notify(account);
  }

  #schedule(): void {
    if (this.#states.size === 0) return;
    this.#timer ??= this.#clock.after(repeatMs, () => {
      this.#timer = null;
      this.repeat();
      for (const [account, { state, heardMs }] of this.#states) {
        if (this.#clock.monotonicMs() - heardMs < expiryMs) continue;
        this.#states.delete(account);
        this.#reportChanges(state);
      }
      this.#schedule();
    });
  }
}
