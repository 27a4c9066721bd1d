/** Who is online, and typing notices. */

import type { Clock, Timer } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import type { ClientEvent } from '../../client/types.ts';
import type { AppState } from '../model/app-state.ts';
import { isStored } from '../model/conversations.ts';
import { addTyping, applyPresence, removeTyping } from '../model/presence.ts';
import { Reloader } from './reloader.ts';
import type { Store } from './store.ts';
import { isUnsupported } from './unsupported.ts';

/** How long a typing notice is shown. */
const typingMs = 5_000;
/** Minimum interval between own typing notices. */
const minNoticeMs = 2_500;
/** How long the members of groups are still followed after a view has shown them. */
export const lingerMs = 60_000;

type PresenceClient = Pick<Client, 'onEvent' | 'watch' | 'typing' | 'ask'>;

export class Presence {
  readonly #client: PresenceClient;
  readonly #store: Store<AppState>;
  readonly #clock: Clock;
  readonly #timers = new Map<string, Timer>();
  readonly #unsubscribe: () => void;
  /** One at a time: a repeated request could replace a later one. */
  readonly #requests = new Reloader(() => this.#request());
  /** Null unless contacts are watched. Another conversation brings other contacts. */
  #watched: { readonly conversations: ReadonlySet<string>; readonly direct: boolean } | null = null;
  #watchesEverybody = false;
  #groupViews = 0;
  #linger: Timer | null = null;
  #noticeSentMs = Number.NEGATIVE_INFINITY;

  constructor(client: PresenceClient, store: Store<AppState>, clock: Clock) {
    this.#unsubscribe = store.subscribe(() => this.#update());
    this.#client = client;
    this.#store = store;
    this.#clock = clock;
    client.onEvent((event) => this.#received(event));
  }

  /** Call after `isLargeTeam` is set. */
  watch(): Promise<void> {
    return this.#requests.run();
  }

  /** For a view that shows the presence of people without a direct conversation. Returns the function to call when it is gone. */
  followGroups(): () => void {
    this.#groupViews += 1;
    this.#update();
    return () => {
      this.#groupViews -= 1;
      this.#linger?.cancel();
      this.#linger = this.#clock.after(lingerMs, () => {
        this.#linger = null;
        this.#update();
      });
    };
  }

  #update(): void {
    if (this.#watched !== null && !this.#isCurrent) void this.watch();
  }

  get #isCurrent(): boolean {
    const watched = this.#watched;
    return (
      watched?.direct === this.#isDirectEnough && this.#storedIds.every((id) => watched.conversations.has(id))
    );
  }

  /** A conversation brings a contact only once the cluster has it, which is after its first message. */
  get #storedIds(): readonly string[] {
    return [...this.#store.state.conversations.values()].filter(isStored).map(({ id }) => id);
  }

  get #isDirectEnough(): boolean {
    return this.#groupViews === 0 && this.#linger === null;
  }

  /** The client repeats the last request on each new connection. */
  async #request(): Promise<void> {
    const { isLargeTeam } = this.#store.state;
    if (isLargeTeam) {
      if (this.#isCurrent) return;
      const before = this.#watched;
      const direct = this.#isDirectEnough;
      this.#watched = { conversations: new Set(this.#storedIds), direct };
      const outcome = await this.#client.ask({ op: 'watch', contacts: true, direct });
      if (outcome.kind === 'receipt') return;
      this.#watched = before;
      // Watching everybody is for older nodes only: it would add to the load of one that is too busy to answer.
      if (!isUnsupported(outcome)) return;
    } else if (this.#watchesEverybody) return;
    this.#watched = null;
    this.#watchesEverybody = (await this.#client.watch()).kind === 'receipt' && !isLargeTeam;
  }

  stop(): void {
    this.#unsubscribe();
    this.#linger?.cancel();
    for (const timer of this.#timers.values()) timer.cancel();
    this.#timers.clear();
  }

  /** Tells the others in the conversation that the user is typing. */
  sendTyping(address: string): void {
    const now = this.#clock.monotonicMs();
    if (now - this.#noticeSentMs < minNoticeMs || this.#store.state.node === null) return;
    this.#noticeSentMs = now;
    void this.#client.typing(address);
  }

  #received(event: ClientEvent): void {
    if (event.ev === 'presence') {
      const { users, complete = false } = event;
      this.#store.update((state) => ({ ...state, online: applyPresence(state.online, users, complete) }));
    } else if (event.ev === 'typing' && event.user !== this.#store.state.me) {
      this.#showTyping(event.conversation, event.user);
    }
  }

  #showTyping(conversation: string, user: string): void {
    const key = `${conversation} ${user}`;
    this.#timers.get(key)?.cancel();
    const expire = (): void => {
      this.#timers.delete(key);
      this.#store.update((state) => ({ ...state, typing: removeTyping(state.typing, conversation, user) }));
    };
    this.#timers.set(key, this.#clock.after(typingMs, expire));
    this.#store.update((state) => ({ ...state, typing: addTyping(state.typing, conversation, user) }));
  }
}
