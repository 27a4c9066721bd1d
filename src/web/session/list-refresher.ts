/** Refreshes the list of conversations, periodically and after changes of a group or a partner. Where one conversation is enough, it loads only that. */

import type { Timer } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import type { ClientEvent } from '../../client/types.ts';
import { type AppState, changeConversation } from '../model/app-state.ts';
import { findByAddress, latestProgress } from '../model/conversations.ts';
import type { SessionPorts } from './ports.ts';
import type { Reader } from './reader.ts';
import type { ReloadEvents } from './reload-events.ts';
import { Reloader } from './reloader.ts';
import type { Store } from './store.ts';
import { isUnsupported } from './unsupported.ts';

const refreshMs = 10_000;
/** For each connection of a crowded node, a refresh comes up to this much later. */
const perConnectionMs = 4;
/**
 * On a crowded node or with a long list, one of so many refreshes is of the whole list. It only repairs missed events, and nearly every page
 * has something unread.
 */
export const refreshesPerList = 20;
export const longListConversations = 250;
/** The list is loaded this often in any case: only it tells which messages retention has removed. */
export const expiryCheckMs = 3_600_000;

export interface ListRefresherOptions extends Pick<SessionPorts, 'clock' | 'random'> {
  readonly client: Pick<Client, 'ask' | 'crowd'>;
  readonly events: Pick<ReloadEvents, 'onEvent'>;
  readonly store: Store<AppState>;
  readonly reader: Pick<Reader, 'list' | 'refresh' | 'awaitedGroup' | 'hasEstimatedCounts'>;
}

export class ListRefresher {
  readonly #options: ListRefresherOptions;
  /** Groups whose read progress the next load is for. */
  readonly #outdated = new Set<string>();
  readonly #progress = new Reloader(() => this.#loadProgress());
  #timer: Timer | null = null;
  #refreshes = 0;
  #expiryCheckedMs: number;

  constructor(options: ListRefresherOptions) {
    this.#options = options;
    this.#expiryCheckedMs = options.clock.monotonicMs();
    options.events.onEvent((event) => this.#received(event));
  }

  start(): void {
    const { client, clock, random } = this.#options;
    this.stop();
    this.#timer = clock.after(refreshMs + client.crowd * perConnectionMs * random.fraction(), () => {
      this.start();
      this.#refresh();
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #refresh(): void {
    const { client, store, reader, clock } = this.#options;
    if (store.state.node === null) return;
    if (clock.monotonicMs() - this.#expiryCheckedMs >= expiryCheckMs) {
      this.#expiryCheckedMs = clock.monotonicMs();
      void reader.list();
      return;
    }
    this.#refreshes += 1;
    const isCheap = client.crowd === 0 && store.state.conversations.size < longListConversations;
    const isNeeded = !store.state.isListLoaded || reader.hasEstimatedCounts;
    if (isCheap || isNeeded || this.#refreshes % refreshesPerList === 0) reader.refresh();
    else if (reader.awaitedGroup !== null) this.#reloadProgress(reader.awaitedGroup);
  }

  #received(event: ClientEvent): void {
    const { store, reader } = this.#options;
    const isDeletion = event.ev === 'changed' && event.what === 'deleted-account';
    if (isDeletion && findByAddress(store.state.conversations, event.user) !== null) void reader.list();
    if (event.ev !== 'group') return;
    // All members get a group's events at once. Another member changes only the read progress, unless the group is named after its members.
    const isNamed = store.state.conversations.get(event.conversation)?.people === null;
    if (isNamed && 'user' in event && event.user !== store.state.me) this.#reloadProgress(event.conversation);
    else void reader.list();
  }

  #reloadProgress(conversation: string): void {
    this.#outdated.add(conversation);
    void this.#progress.run();
  }

  async #loadProgress(): Promise<void> {
    const { client, store, reader } = this.#options;
    for (const conversation of [...this.#outdated]) {
      this.#outdated.delete(conversation);
      const outcome = await client.ask({ op: 'conversations', conversation });
      if (isUnsupported(outcome)) void reader.list();
      const [entry] = outcome.kind === 'receipt' ? outcome.value.conversations : [];
      if (entry === undefined) continue;
      store.update((state) =>
        changeConversation(state, conversation, (known) => ({
          ...known,
          others: latestProgress(known.others, entry.others),
        })),
      );
    }
  }
}
