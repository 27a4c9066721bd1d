/** Asks the node whether unread messages that the page has not seen mention its user. */

import type { Client } from '../../client/client.ts';
import { type AppState, changeConversation } from '../model/app-state.ts';
import { type Conversation, firstUnreadOf, sortConversations } from '../model/conversations.ts';
import { Reloader } from './reloader.ts';
import type { Store } from './store.ts';

export class MentionFinder {
  readonly #client: Pick<Client, 'ask'>;
  readonly #store: Store<AppState>;
  readonly #searches = new Reloader(() => this.#searchAll());
  /** One search of a conversation is enough: the page receives its later messages. */
  readonly #asked = new Set<string>();

  constructor(client: Pick<Client, 'ask'>, store: Store<AppState>) {
    this.#client = client;
    this.#store = store;
  }

  /** Call when the list is loaded. */
  search(): Promise<void> {
    return this.#searches.run();
  }

  searchAgain(id: string): Promise<void> {
    this.#asked.delete(id);
    return this.search();
  }

  /** One at a time, so that the page's other reads do not wait. After a failure, the next load of the list continues. */
  async #searchAll(): Promise<void> {
    for (const { id } of sortConversations(this.#store.state.conversations)) {
      const current = this.#store.state.conversations.get(id);
      if (current === undefined || this.#asked.has(id) || !mayHideMention(current)) continue;
      this.#asked.add(id);
      if (await this.#searchIn(id)) continue;
      this.#asked.delete(id);
      return;
    }
  }

  /** False if the request failed. */
  async #searchIn(conversation: string): Promise<boolean> {
    const outcome = await this.#client.ask({ op: 'unread-mention', conversation });
    if (outcome.kind !== 'receipt') return outcome.kind === 'rejection' && outcome.code === 'UNKNOWN_GROUP';
    const mark = (known: Conversation): Conversation =>
      (outcome.value.sequence ?? 0) >= (firstUnreadOf(known) ?? Number.POSITIVE_INFINITY)
        ? { ...known, isMentioned: true }
        : known;
    this.#store.update((state) => changeConversation(state, conversation, mark));
    return true;
  }
}

function mayHideMention({ unread, firstUnread, isMentioned, window }: Conversation): boolean {
  const [oldest] = window.messages;
  return (
    unread > 0 && !isMentioned && (oldest === undefined || oldest.sequence > firstUnread || window.hasNewer)
  );
}
