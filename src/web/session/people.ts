/** The directory of people, presence and typing notices. */

import type { Clock, Timer } from '../../base/clock.ts';
import type { Random } from '../../base/prng.ts';
import type { Client } from '../../client/client.ts';
import type { ClientEvent, RequestOf } from '../../client/types.ts';
import type { PersonEntry } from '../../protocol/requests.ts';
import { deletedAccountName } from '../../protocol/requests.ts';
import type { AppState } from '../model/app-state.ts';
import { isLargeTeam, withPeople } from '../model/directory.ts';
import { addTyping, applyPresence, removeTyping } from '../model/presence.ts';
import type { Store } from './store.ts';
import { isUnsupported } from './unsupported.ts';

/** How long a typing notice is shown. */
const typingMs = 5_000;
/** Minimum interval between own typing notices. */
const minNoticeMs = 2_500;
/** People loaded at the start; others are added when they appear or are searched for. */
const maxListed = 10_000;
/** After a failover, the pages of a large team load the directory again within this time, not all at once. */
const reloadSpreadMs = 30 * 60_000;
/** Unknown people whose profiles one event may request. */
const maxLookups = 20;
/** Limits a search by prefix, which matches everybody in a team whose names all begin alike. */
const maxFound = 200;

type PeopleClient = Pick<Client, 'onEvent' | 'watch' | 'typing' | 'search' | 'ask'>;

export class People {
  readonly #client: PeopleClient;
  readonly #store: Store<AppState>;
  readonly #clock: Clock;
  readonly #timers = new Map<string, Timer>();
  readonly #random: Random;
  readonly #unsubscribe: () => void;
  #reload: Timer | null = null;
  /** Another conversation brings other contacts. Null while everybody is watched. */
  #watchedConversations: number | null = null;
  #noticeSentMs = Number.NEGATIVE_INFINITY;

  constructor(
    client: PeopleClient,
    store: Store<AppState>,
    { clock, random }: { readonly clock: Clock; readonly random: Random },
  ) {
    this.#random = random;
    this.#unsubscribe = store.subscribe(() => {
      if (this.#watchedConversations !== null) void this.#watch();
    });
    this.#client = client;
    this.#store = store;
    this.#clock = clock;
    client.onEvent((event) => this.#received(event));
  }

  async start(): Promise<void> {
    this.#reload?.cancel();
    const load = (): Promise<void> => this.#load({ limit: maxListed });
    if (isLargeTeam(this.#store.state.people))
      this.#reload = this.#clock.after(this.#random.below(reloadSpreadMs), () => void load());
    else await load();
    await this.#watch();
  }

  async #watch(): Promise<void> {
    const { people, conversations } = this.#store.state;
    if (isLargeTeam(people)) {
      // The client repeats the request on each new connection.
      if (this.#watchedConversations === conversations.size) return;
      this.#watchedConversations = conversations.size;
      if ((await this.#client.ask({ op: 'watch', contacts: true })).kind === 'receipt') return;
    }
    this.#watchedConversations = null;
    await this.#client.watch();
  }

  stop(): void {
    this.#unsubscribe();
    this.#reload?.cancel();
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

  /** Adds the people whose user names begin so to the directory. */
  async find(beginning: string): Promise<void> {
    const pattern = beginning.replace(/[*?@#]/g, '');
    if (pattern === '') return;
    let outcome = await this.#client.ask({ op: 'search', pattern, limit: maxFound });
    // A node of an earlier version knows no limit.
    if (isUnsupported(outcome)) outcome = await this.#client.search(pattern);
    if (outcome.kind === 'receipt') this.learn(outcome.value.users.map(({ name }) => name));
  }

  /** Adds people who registered after the directory was loaded. */
  learn(names: readonly string[]): void {
    const { people } = this.#store.state;
    const unknown = names
      .filter((name) => name !== deletedAccountName && !people.has(name.toLowerCase()))
      .slice(0, maxLookups);
    this.#add(unknown.map((name) => ({ name })));
    for (const user of unknown) void this.#load({ user });
  }

  async #load(range: Omit<RequestOf<'people'>, 'op'>): Promise<void> {
    const before = this.#store.state.people;
    const outcome = await this.#client.ask({ op: 'people', ...range });
    if (outcome.kind !== 'receipt') return;
    const { people } = this.#store.state;
    // An event that arrived during the request is newer than the response.
    this.#add(
      outcome.value.people.filter(
        ({ name }) => people.get(name.toLowerCase()) === before.get(name.toLowerCase()),
      ),
    );
  }

  #add(people: readonly PersonEntry[]): void {
    if (people.length > 0) this.#store.set({ people: withPeople(this.#store.state.people, people) });
  }

  #received(event: ClientEvent): void {
    if (event.ev === 'presence') {
      const { users, complete = false } = event;
      this.#store.update((state) => ({ ...state, online: applyPresence(state.online, users, complete) }));
      this.learn(users.map(({ name }) => name));
    } else if (event.ev === 'changed' && event.what === 'person') {
      this.#add([event.person]);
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
