/** The user's preferences for conversations, which all of their devices share. */

import type { Client } from '../../client/client.ts';
import type { Reply } from '../../protocol/requests.ts';
import type { AppState, MessagePlace } from '../model/app-state.ts';
import { changeConversation } from '../model/app-state.ts';
import type { Conversation, Preferences } from '../model/conversations.ts';
import { findByAddress, lobbyAddress } from '../model/conversations.ts';
import type { Reader } from './reader.ts';
import type { Store } from './store.ts';

export class Organizer {
  readonly #client: Client;
  readonly #store: Store<AppState>;
  readonly #reader: Reader;

  constructor(client: Client, store: Store<AppState>, reader: Reader) {
    this.#client = client;
    this.#store = store;
    this.#reader = reader;
    client.onEvent((event) => {
      if (event.ev === 'changed' && event.what === 'preferences')
        this.#apply(event.conversation, event.preferences);
    });
  }

  /** Shows the change at once; the reloaded list takes it back if the cluster refuses. */
  async choose(conversation: string, change: Partial<Preferences>): Promise<Reply> {
    this.#apply(conversation, change);
    const reply = await this.#client.request({ op: 'set-preferences', conversation, ...change });
    await this.#reader.list();
    return reply;
  }

  markUnread({ conversation, sequence }: MessagePlace): Promise<Reply> {
    this.#store.update((state) =>
      changeConversation(state, conversation, (known) => ({ ...known, marker: sequence })),
    );
    return this.choose(conversation, { unreadFrom: sequence });
  }

  markRead(conversations: readonly Conversation[]): void {
    this.#reader.marks.markAll(conversations);
    for (const conversation of conversations) this.clearUnreadMark(conversation);
  }

  /** Nodes count nothing in a lobby without a read mark. Unread is then what was written since the account exists. */
  async countUnreadInLobby(): Promise<void> {
    const lobby = findByAddress(this.#store.state.conversations, lobbyAddress);
    if (lobby === null || lobby.read > 0 || lobby.lastSequence === 0) return;
    const profile = await this.#client.profile();
    if (profile.kind !== 'receipt') return;
    const history = await this.#client.history(lobbyAddress, { since: profile.value.createdMs });
    const messages = history.kind === 'receipt' ? history.value.messages : [];
    const [first] = messages;
    if (first === undefined) return;
    const replies = messages.filter(({ thread }) => thread !== undefined).length;
    const count = (known: Conversation): Conversation =>
      known.read > 0
        ? known
        : {
            ...known,
            firstUnread: first.sequence,
            unread: Math.max(0, known.lastSequence + 1 - first.sequence - replies),
          };
    this.#store.update((state) => changeConversation(state, lobby.id, count));
  }

  clearUnreadMark({ id, preferences }: Conversation): void {
    if (preferences.unreadFrom > 0) void this.choose(id, { unreadFrom: 0 });
  }

  #apply(id: string, change: Partial<Preferences>): void {
    this.#store.update((state) =>
      changeConversation(state, id, (known) => ({
        ...known,
        preferences: { ...known.preferences, ...change },
      })),
    );
  }
}
