/** Who is online, and typing notices. */

import type { Clock, Timer } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import type { ClientEvent } from '../../client/types.ts';
import type { AppState } from '../model/app-state.ts';
import { addTyping, applyPresence, removeTyping } from '../model/presence.ts';
import type { Store } from './store.ts';
import { isUnsupported } from './unsupported.ts';

/** How long a typing notice is shown. */
const typingMs = 5_000;
/** Minimum interval between own typing notices. */
const minNoticeMs = 2_500;

type PresenceClient = Pick<Client, 'onEvent' | 'watch' | 'typing' | 'ask'>;

export class Presence {
  readonly #client: PresenceClient;
  readonly #store: Store<AppState>;
  readonly #clock: Clock;
  readonly #timers = new Map<string, Timer>();
  readonly #unsubscribe: () => void;
  /** Another conversation brings other contacts. Null unless contacts are watched. */
  #watchedConversations: number | null = null;
  #noticeSentMs = Number.NEGATIVE_INFINITY;

  constructor(client: PresenceClient, store: Store<AppState>, clock: Clock) {
    this.#unsubscribe = store.subscribe(() => {
      if (this.#watchedConversations !== null) void this.watch();
    });
    this.#client = client;
    this.#store = store;
    this.#clock = clock;
    client.onEvent((event) => this.#received(event));
  }

  /** Call after `isLargeTeam` is set. */
  async watch(): Promise<void> {
    const { isLargeTeam, conversations } = this.#store.state;
    if (isLargeTeam) {
      const watched = this.#watchedConversations;
      // The client repeats the request on each new connection.
      if (watched === conversations.size) return;
      this.#watchedConversations = conversations.size;
      const outcome = await this.#client.ask({ op: 'watch', contacts: true });
      if (outcome.kind === 'receipt') return;
      this.#watchedConversations = watched;
      // Watching everybody is for older nodes only: it would add to the load of one that is too busy to answer.
      if (!isUnsupported(outcome)) return;
    }
    this.#watchedConversations = null;
    await this.#client.watch();
  }

  stop(): void {
    this.#unsubscribe();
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
