/** When the node skips the backlog of a group, loads what its messages would have changed. */

import { type AppState, changeConversation } from '../model/app-state.ts';
import { emptyWindow, type MessageWindow } from '../model/message-window.ts';
import type { MentionFinder } from './mention-finder.ts';
import type { Reader } from './reader.ts';
import type { Router } from './router.ts';
import type { Store } from './store.ts';

export interface SkippedMessagesOptions {
  readonly mentions: Pick<MentionFinder, 'searchAgain'>;
  readonly store: Store<AppState>;
  readonly reader: Pick<Reader, 'list' | 'open'>;
  readonly router: Pick<Router, 'showAgain'>;
}

export class SkippedMessages {
  readonly #options: SkippedMessagesOptions;
  #isStopped = false;

  constructor(options: SkippedMessagesOptions) {
    this.#options = options;
  }

  async reload(id: string): Promise<void> {
    const { store, reader, mentions } = this.#options;
    const wasOpen = store.state.openId === id;
    // The open conversation stays on the screen. `hasNewer` keeps it from being marked as read.
    this.#changeWindow(id, (window) => (wasOpen ? { ...window, hasNewer: true } : emptyWindow));
    await reader.list();
    if (this.#isStopped) return;
    if (wasOpen) this.#changeWindow(id, () => emptyWindow);
    void mentions.searchAgain(id);
    if (wasOpen && store.state.openId === id) await this.#reopen(id);
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** At the first unread message, or the one that the URL names. */
  async #reopen(id: string): Promise<void> {
    const { store, reader, router } = this.#options;
    const { composerMode, reopenings } = store.state;
    const opening = reader.open(id);
    store.set({ composerMode, reopenings: reopenings + 1 });
    await opening;
    if (store.state.openId === id) await router.showAgain();
  }

  #changeWindow(id: string, change: (window: MessageWindow) => MessageWindow): void {
    this.#options.store.update((state) =>
      changeConversation(state, id, (known) => ({ ...known, window: change(known.window) })),
    );
  }
}
