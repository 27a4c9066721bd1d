/** Shows what a route names. */

import type { AppState } from '../model/app-state.ts';
import { findByAddress } from '../model/conversations.ts';
import type { ConversationRoute, Route } from '../model/route.ts';
import type { Groups } from './groups.ts';
import type { Organizer } from './organizer.ts';
import type { Reader } from './reader.ts';
import type { Store } from './store.ts';
import type { ThreadReader } from './thread-reader.ts';

export interface RouterOptions {
  readonly store: Store<AppState>;
  readonly reader: Reader;
  readonly threads: ThreadReader;
  readonly organizer: Organizer;
  readonly groups: Groups;
}

export class Router {
  readonly #options: RouterOptions;
  /** The latest route: responses for earlier ones must not move the user. */
  #route: Route | null = null;

  constructor(options: RouterOptions) {
    this.#options = options;
  }

  async show(route: Route): Promise<void> {
    const { store, reader, threads, groups } = this.#options;
    this.#route = route;
    store.set({ overview: route.kind === 'unread' || route.kind === 'threads' ? route.kind : null });
    if (route.kind === 'conversation') return await this.#showConversation(route);
    threads.close();
    reader.leave();
    if (route.kind !== 'join') return;
    store.set({ dialog: { ...route, kind: 'join-by-link' } });
    await groups.listAll();
  }

  /** Scrolls again to the message that the URL names. */
  async showAgain(): Promise<void> {
    if (this.#route?.kind === 'conversation' && this.#route.sequence !== undefined)
      await this.show(this.#route);
  }

  async #showConversation(route: ConversationRoute): Promise<void> {
    const { store, reader, threads, organizer } = this.#options;
    const { address, thread = null, sequence } = route;
    const isId = address.includes(':');
    const needsList = isId || thread !== null || sequence !== undefined;
    if (needsList && !store.state.isListLoaded) await Promise.all([reader.list(), threads.list()]);
    if (this.#route !== route) return;
    const { conversations, openId, thread: shown } = store.state;
    const known = findByAddress(conversations, address);
    const isOpen = known?.id === openId;
    if (!isOpen || shown?.root !== thread) threads.close();
    if (known === null && isId) {
      reader.leave();
      return await this.offerToJoin(address);
    }
    const loading = [isOpen ? null : reader.open(address)];
    if (known !== null && !isOpen) organizer.clearUnreadMark(known);
    if (known !== null && thread !== null && store.state.thread === null)
      loading.push(threads.open(known, thread));
    await Promise.all(loading);
    if (this.#route === route && known !== null && sequence !== undefined) {
      store.set({ scrollTarget: { conversation: known.id, sequence, thread } });
    }
  }

  /** Offers to join the group with this address or id, if it exists. */
  async offerToJoin(address: string): Promise<void> {
    const { store, reader, groups } = this.#options;
    const route = this.#route;
    // Whether the group exists is unknown.
    if (!(await groups.listAll())) return;
    const group = [...store.state.groups.values()].find(({ name, conversation }) =>
      [conversation, `#${name.toLowerCase()}`].includes(address.toLowerCase()),
    );
    // The user joined on another device, and the event has not arrived yet.
    if (group?.joined === true) await reader.list();
    const { conversations, dialog, openId } = store.state;
    if (this.#route !== route || openId !== null) return;
    if (group === undefined) store.set({ isUnknownGroup: true });
    else if (conversations.has(group.conversation)) await reader.open(`#${group.name}`);
    else if (dialog === null)
      store.set({ dialog: { kind: 'join-group', group: group.name, closed: group.closed } });
  }
}
