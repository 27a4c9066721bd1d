/** Loads the messages of the open conversation: the first ones, older and newer ones, and those around a target. */

import type { Client } from '../../client/client.ts';
import type { MessageEntry } from '../../protocol/requests.ts';
import { type AppState, changeConversation, selectOpen } from '../model/app-state.ts';
import { addressOrId, type Conversation, markIncomplete } from '../model/conversations.ts';
import {
  appendNewer,
  appendReceived,
  emptyWindow,
  findMessage,
  type MessageWindow,
  newestWindow,
  prependOlder,
  windowAround,
  withoutExpired,
} from '../model/message-window.ts';
import { countReply } from '../model/threads.ts';
import { LateChanges } from './late-changes.ts';
import type { ReadMarks } from './read-marks.ts';
import type { Store } from './store.ts';

/** Messages per history request. */
const messagesPerPage = 100;
const messagesAround = 40;

export class MessageLoader {
  readonly lateChanges = new LateChanges();
  readonly #client: Pick<Client, 'history'>;
  readonly #store: Store<AppState>;
  readonly #marks: Pick<ReadMarks, 'markIfSeen'>;
  /** Changes with each conversation or position shown, to discard responses for the previous one. */
  #view = 0;
  /** Repeats a failed first load or jump. `Feed` requests older and newer messages again by itself. */
  #repeat: (() => Promise<void>) | null = null;

  constructor(client: Pick<Client, 'history'>, store: Store<AppState>, marks: Pick<ReadMarks, 'markIfSeen'>) {
    this.#client = client;
    this.#store = store;
    this.#marks = marks;
  }

  /** Discards the responses that are still to come. */
  cancel(): void {
    this.#view += 1;
    this.#store.set({ loading: { older: false, newer: false } });
    this.#clearFailure();
  }

  /** Loads what a conversation lacks when it is opened. */
  async loadMissing(conversation: Conversation): Promise<void> {
    const {
      window: { messages, hasNewer },
      marker,
      lastSequence,
    } = conversation;
    const lacksMarker = marker !== null && marker < (messages[0]?.sequence ?? 0);
    if (hasNewer || lacksMarker || messages.length < Math.min(messagesPerPage, lastSequence)) {
      await this.#loadFirst(conversation);
    }
  }

  async loadOlder(): Promise<void> {
    const open = this.#openConversation;
    const before = open?.window.messages[0]?.sequence;
    if (open === null || before === undefined || !open.window.hasOlder || !this.#mayLoad('older')) return;
    this.#setLoading('older', true);
    const view = this.#view;
    const messages = await this.history(open, { before, limit: messagesPerPage });
    if (view !== this.#view) return;
    if (messages === null) this.#store.set({ hasLoadFailed: true });
    // The first load or a jump may have replaced the window.
    this.updateWindow(open.id, (window) =>
      messages !== null && window.messages[0]?.sequence === before
        ? prependOlder(window, messages, messagesPerPage)
        : window,
    );
    this.#setLoading('older', false);
  }

  async loadNewer(): Promise<void> {
    const open = this.#openConversation;
    const after = open?.window.messages.at(-1)?.sequence;
    if (open === null || after === undefined || !open.window.hasNewer || !this.#mayLoad('newer')) return;
    this.#setLoading('newer', true);
    const view = this.#view;
    const messages = await this.history(open, { after, limit: messagesPerPage });
    if (view !== this.#view) return;
    if (messages === null) this.#store.set({ hasLoadFailed: true });
    // Replies written while the user was not a member are never delivered, so they are counted here.
    this.updateWindow(open.id, (window, last) =>
      messages !== null && window.messages.at(-1)?.sequence === after
        ? messages.reduce(countReply, appendNewer(window, messages, last))
        : window,
    );
    this.#setLoading('newer', false);
    this.#marks.markIfSeen();
  }

  async jumpToNewest(): Promise<void> {
    const open = this.#openConversation;
    if (open === null || !(open.window.hasNewer || this.#state.hasLoadFailed)) return;
    this.cancel();
    await this.#loadFirst({ ...open, marker: null });
  }

  /** Loads the messages around this one. False if the message does not exist. */
  async jumpTo(sequence: number): Promise<boolean> {
    const open = this.#openConversation;
    if (open === null) return false;
    if (findMessage(open.window, sequence) !== null) return true;
    const after = Math.max(0, sequence - messagesAround / 2);
    this.cancel();
    const view = this.#view;
    const messages = await this.history(open, { after, limit: messagesAround });
    if (view !== this.#view) return false;
    if (messages === null) {
      this.#fail(() => this.#repeatJump(open.id, sequence));
      return false;
    }
    this.updateWindow(open.id, (_window, last) => windowAround(messages, last));
    return messages.some((message) => message.sequence === sequence);
  }

  /** The node has skipped messages of this conversation. */
  onSkipped(id: string): void {
    this.lateChanges.addUnknown();
    if (id !== this.#state.openId) return;
    // Blocks `loadNewer` until `SkippedMessages` reopens the conversation.
    this.cancel();
    this.#setLoading('newer', true);
  }

  /** For loaded messages whose amendments the page may have missed. An open conversation is loaded again. */
  discard(id: string): void {
    const known = this.#state.conversations.get(id);
    if (known === undefined || known.window.messages.length === 0) return;
    this.updateWindow(id, () => emptyWindow);
    if (id === this.#state.openId) this.reloadOpen();
  }

  /** Repeats a failed load. Also called after the list of conversations has loaded, which follows every temporary failure. */
  retry(): void {
    const repeat = this.#repeat;
    this.#clearFailure();
    void repeat?.();
  }

  reloadOpen(): void {
    const open = this.#openConversation;
    if (open === null) return;
    this.cancel();
    void this.#loadFirst({ ...open, marker: null });
  }

  async #repeatJump(conversation: string, sequence: number): Promise<void> {
    if (await this.jumpTo(sequence))
      this.#store.set({ scrollTarget: { conversation, thread: null, sequence } });
  }

  async #repeatFirst(marker: number | null): Promise<void> {
    const open = this.#openConversation;
    if (open !== null) await this.#loadFirst({ ...open, marker });
  }

  async #loadFirst(conversation: Conversation): Promise<void> {
    const { id, marker, lastSequence } = conversation;
    this.#setLoading('older', true);
    const view = this.#view;
    const isFar = marker !== null && lastSequence - marker >= messagesPerPage;
    const messages = isFar
      ? await this.history(conversation, {
          after: Math.max(0, marker - messagesAround / 2),
          limit: messagesPerPage,
        })
      : await this.history(conversation, { limit: messagesPerPage });
    if (view !== this.#view) return;
    if (messages === null) this.#fail(() => this.#repeatFirst(marker));
    this.#setLoading('older', false);
    if (messages === null) return;
    if (isFar) {
      this.updateWindow(id, (_window, last) => windowAround(messages, last));
      return;
    }
    // Append the messages that arrived during the request.
    this.updateWindow(id, (window, last) =>
      markIncomplete(window.messages.reduce(appendReceived, newestWindow(messages, messagesPerPage)), last),
    );
  }

  history(
    conversation: Conversation,
    range: { readonly limit: number; readonly before?: number; readonly after?: number },
  ): Promise<readonly MessageEntry[] | null> {
    return this.lateChanges.applyTo(() => this.#client.history(addressOrId(conversation), range));
  }

  /** False after a failure: near an end of the messages, `Feed` would repeat the request after every rendering. */
  #mayLoad(which: 'older' | 'newer'): boolean {
    return !this.#state.loading[which] && !this.#state.hasLoadFailed;
  }

  #fail(repeat: () => Promise<void>): void {
    this.#repeat = repeat;
    this.#store.set({ hasLoadFailed: true });
  }

  #clearFailure(): void {
    this.#repeat = null;
    if (this.#state.hasLoadFailed) this.#store.set({ hasLoadFailed: false });
  }

  #setLoading(which: 'older' | 'newer', isLoading: boolean): void {
    this.#store.update((state) => ({ ...state, loading: { ...state.loading, [which]: isLoading } }));
  }

  /** `change` gets the window and the last sequence as they are now: both can change during a request. */
  updateWindow(id: string, change: (window: MessageWindow, last: number) => MessageWindow): void {
    const changed = (known: Conversation): Conversation => {
      const window = withoutExpired(change(known.window, known.lastSequence), known.firstSequence);
      return window === known.window ? known : { ...known, window };
    };
    this.#store.update((state) => changeConversation(state, id, changed));
  }

  get #openConversation(): Conversation | null {
    return selectOpen(this.#state);
  }

  get #state(): AppState {
    return this.#store.state;
  }
}
