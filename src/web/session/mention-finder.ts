/** Finds mentions in unread messages that were not delivered to this page. Asks the node, unless they are all loaded. */

import { errorTable } from '../../base/errors.ts';
import type { Client } from '../../client/client.ts';
import { type AppState, changeConversation } from '../model/app-state.ts';
import { type Conversation, sortConversations } from '../model/conversations.ts';
import { mentionsUser } from '../model/message-text.ts';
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

  /** Call after an edit or deletion, which may add or remove a mention. */
  recheckLoaded(id: string): void {
    const recheck = (known: Conversation): Conversation => {
      if (known.unread === 0 || !hasAllUnread(known)) return known;
      const isMentioned = (newestLoadedMention(known, this.#store.state.me) ?? 0) >= known.firstUnread;
      return isMentioned === known.isMentioned ? known : { ...known, isMentioned };
    };
    this.#store.update((state) => changeConversation(state, id, recheck));
  }

  /** One at a time, so that the page's other reads do not wait. After a failure, the next load of the list continues. */
  async #searchAll(): Promise<void> {
    for (const { id } of sortConversations(this.#store.state.conversations)) {
      const current = this.#store.state.conversations.get(id);
      if (current === undefined || current.unread === 0 || this.#asked.has(id)) continue;
      if (hasAllUnread(current)) this.#mark(id, newestLoadedMention(current, this.#store.state.me));
      else if (!(await this.#ask(id))) return;
    }
  }

  /** False if the request failed for a temporary reason. */
  async #ask(conversation: string): Promise<boolean> {
    this.#asked.add(conversation);
    const outcome = await this.#client.ask({ op: 'unread-mention', conversation });
    if (outcome.kind === 'receipt') this.#mark(conversation, outcome.value.sequence);
    else this.#asked.delete(conversation);
    return outcome.kind !== 'rejection' || !errorTable[outcome.code]?.retry;
  }

  #mark(id: string, sequence: number | null): void {
    if (sequence === null) return;
    const mark = (known: Conversation): Conversation =>
      known.unread > 0 && sequence > known.read && sequence >= known.firstUnread
        ? { ...known, isMentioned: true }
        : known;
    this.#store.update((state) => changeConversation(state, id, mark));
  }
}

function hasAllUnread({ firstUnread, window }: Conversation): boolean {
  const [oldest] = window.messages;
  return oldest !== undefined && oldest.sequence <= firstUnread && !window.hasNewer;
}

function newestLoadedMention({ read, window }: Conversation, me: string): number | null {
  const unread = window.messages.filter(({ sequence, thread }) => sequence > read && thread === undefined);
  return unread.findLast(({ text }) => mentionsUser(text, me))?.sequence ?? null;
}
