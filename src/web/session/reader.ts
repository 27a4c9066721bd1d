/** Receives messages, and loads the list of conversations and their history. */

import type { Client } from '../../client/client.ts';
import type { ClientEvent } from '../../client/types.ts';
import type { MessageEntry } from '../../protocol/requests.ts';
import { applyAmendment } from '../model/amendments.ts';
import type { AppState } from '../model/app-state.ts';
import { changeConversation, selectOpen } from '../model/app-state.ts';
import {
  addressOfMessage,
  addressOrId,
  applyMessage,
  applyProgress,
  applyReadMark,
  type Conversation,
  findByAddress,
  findRenamedGroups,
  haveMessagesExpired,
  isWrittenBy,
  markIncomplete,
  mergeList,
  newConversation,
  provisionalId,
  type Renames,
  replaceConversation,
  withMarker,
} from '../model/conversations.ts';
import { awaitsProgress } from '../model/message-status.ts';
import { mentionsUser } from '../model/message-text.ts';
import {
  appendNewer,
  appendReceived,
  emptyWindow,
  type MessageWindow,
  newestWindow,
  prependOlder,
  trimWindow,
  windowAround,
  withoutExpired,
} from '../model/message-window.ts';
import { applyOwnMessage, removeEntry, withoutListed } from '../model/outbox.ts';
import { removeTyping } from '../model/presence.ts';
import { LateChanges } from './late-changes.ts';
import type { Attention } from './ports.ts';
import { loadPreviews } from './previews.ts';
import { ReadMarks, type ReadMarksClient } from './read-marks.ts';
import { Reloader } from './reloader.ts';
import type { Store } from './store.ts';

/** Messages per history request. */
const messagesPerPage = 100;
const messagesAround = 40;
/** Messages that stay loaded when a conversation is closed. */
const maxClosedMessages = 200;
const membershipChanges: ReadonlySet<string> = new Set(['joined', 'left', 'removed']);

export interface NewMessage {
  readonly message: MessageEntry;
  /** From another user, and not known from the list. */
  readonly isNews: boolean;
  /** It is visible, and so counts as read. */
  readonly isSeen: boolean;
  /** It was sent while the page had no connection. */
  readonly isMissed: boolean;
  readonly isMentioned: boolean;
}

export interface ReaderOptions {
  readonly client: Pick<Client, 'onMessage' | 'onEvent' | 'conversations' | 'history'> & ReadMarksClient;
  readonly store: Store<AppState>;
  readonly onNewMessage: (arrived: NewMessage) => void;
  /** Called before the new name is shown. */
  readonly onRenamed: (renames: Renames) => void;
  /** Retention has removed messages, with their pins and threads. */
  readonly onExpired: () => void;
  /** The user opened a group without being a member. */
  readonly onUnknownGroup: (address: string) => void;
}

export class Reader {
  readonly #options: ReaderOptions;
  readonly marks: ReadMarks;
  readonly #list = new Reloader(() => this.#loadList());
  readonly #lateChanges = new LateChanges();
  /** Changes with each conversation or position shown, to discard responses for the previous one. */
  #view = 0;
  #isFirstList = true;

  constructor(options: ReaderOptions) {
    this.#options = options;
    const { client, store } = options;
    this.marks = new ReadMarks(client, store);
    client.onMessage((message) => this.#receiveMessage(message));
    client.onEvent((event) => this.#received(event));
    // Left by the page's previous session.
    for (const id of this.#state.conversations.keys()) this.#discardMessages(id);
  }

  /** Reloads the list if the read progress of a group, or what the user has read on other devices, may have changed. */
  refresh(): void {
    const { conversations, isListLoaded } = this.#state;
    const isUnread = [...conversations.values()].some(({ unread }) => unread > 0);
    if (this.marks.isVisible && (isUnread || this.awaitedGroup !== null || !isListLoaded)) void this.list();
  }

  /** Id of the visible group, if the status of a message in it can still change. No event reports that. */
  get awaitedGroup(): string | null {
    const open = this.marks.isVisible ? this.#openConversation : null;
    return open?.kind === 'group' && awaitsProgress(open, this.#state.me) ? open.id : null;
  }

  /** Reloads the list of conversations. */
  list(): Promise<void> {
    return this.#list.run();
  }

  async #loadList(): Promise<void> {
    // The list covers these. Their messages never arrive if the user has left the group since.
    const committed = this.#state.outbox.filter(({ state }) => state.kind === 'committed');
    const outcome = await this.#options.client.conversations();
    if (outcome.kind !== 'receipt') return;
    const { conversations } = outcome.value;
    const { isListLoaded, conversations: before } = this.#state;
    const wanted = isListLoaded ? undefined : this.#openConversation?.name;
    if (this.#isFirstList) this.marks.repeat(conversations);
    this.#isFirstList = false;
    const after = mergeList(before, conversations);
    const renames = findRenamedGroups(before, after);
    if (renames.size > 0) this.#options.onRenamed(renames);
    const unlisted = withoutListed(this.#state.outbox, after);
    const outbox = committed.reduce((rest, { key }) => removeEntry(rest, key), unlisted);
    this.marks.update((state) => ({ ...state, conversations: after, outbox, isListLoaded: true }));
    this.#updateOpenId();
    if (haveMessagesExpired(before, after)) {
      this.#options.onExpired();
      const open = this.#openConversation;
      if (open?.window === emptyWindow && before.get(open.id)?.window.hasNewer) this.#reloadOpen();
    }
    // The conversation was opened before the list was loaded.
    if (wanted !== undefined) await this.open(wanted);
    else this.#retryOpen();
    await loadPreviews(this.#options.store, (conversation, limit) => this.#history(conversation, { limit }));
  }

  /** Opens the conversation at its first unread message, or at the newest one. */
  async open(address: string): Promise<void> {
    this.leave();
    this.#view += 1;
    const known = findByAddress(this.#state.conversations, address) ?? newConversation(address);
    if (this.#state.isListLoaded && known.kind === 'group' && known.id.startsWith('to:')) {
      this.#options.onUnknownGroup(address);
      return;
    }
    const conversation = withMarker(known);
    this.marks.reset();
    this.#update((state) => ({
      ...state,
      conversations: replaceConversation(state.conversations, conversation),
      openId: conversation.id,
      isUnknownGroup: false,
      loading: { older: false, newer: false },
      composerMode: { kind: 'new' },
    }));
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

  leave(): void {
    if (this.#state.isUnknownGroup) this.#update((state) => ({ ...state, isUnknownGroup: false }));
    const open = this.#openConversation;
    if (open === null) return;
    const left = { ...open, marker: null, window: trimWindow(open.window, maxClosedMessages) };
    this.#update((state) => ({
      ...state,
      conversations: replaceConversation(state.conversations, left),
      openId: null,
    }));
  }

  async loadOlder(): Promise<void> {
    const open = this.#openConversation;
    const before = open?.window.messages[0]?.sequence;
    if (open === null || before === undefined || !open.window.hasOlder || this.#state.loading.older) return;
    this.#setLoading('older', true);
    const view = this.#view;
    const messages = await this.#history(open, { before, limit: messagesPerPage });
    if (view !== this.#view) return;
    if (messages !== null)
      this.#updateWindow(open.id, (window) => prependOlder(window, messages, messagesPerPage));
    this.#setLoading('older', false);
  }

  async loadNewer(): Promise<void> {
    const open = this.#openConversation;
    const after = open?.window.messages.at(-1)?.sequence;
    if (open === null || after === undefined || !open.window.hasNewer || this.#state.loading.newer) return;
    this.#setLoading('newer', true);
    const view = this.#view;
    const messages = await this.#history(open, { after, limit: messagesPerPage });
    if (view !== this.#view) return;
    const last = this.#openConversation?.lastSequence ?? 0;
    if (messages !== null) this.#updateWindow(open.id, (window) => appendNewer(window, messages, last));
    this.#setLoading('newer', false);
    this.marks.markIfSeen();
  }

  async jumpToNewest(): Promise<void> {
    const open = this.#openConversation;
    if (open?.window.hasNewer !== true) return;
    this.#view += 1;
    await this.#loadFirst({ ...open, marker: null });
  }

  /** Loads the messages around this one. False if the message does not exist. */
  async jumpTo(sequence: number): Promise<boolean> {
    const open = this.#openConversation;
    if (open === null) return false;
    const isLoaded = (window: MessageWindow): boolean =>
      window.messages.some((message) => message.sequence === sequence);
    if (isLoaded(open.window)) return true;
    const after = Math.max(0, sequence - messagesAround / 2);
    this.#view += 1;
    const view = this.#view;
    this.#update((state) => ({ ...state, loading: { older: false, newer: false } }));
    const messages = await this.#history(open, { after, limit: messagesAround });
    if (messages === null || view !== this.#view) return false;
    const window = windowAround(messages, open.lastSequence);
    this.#updateWindow(open.id, () => window);
    return isLoaded(window);
  }

  /** Marks visible messages as read. */
  setAttention(change: Partial<Attention>): void {
    const isVisibleAgain = change.isVisible === true && !this.marks.isVisible;
    this.marks.setAttention(change);
    // The user may have read on another device meanwhile.
    if (isVisibleAgain) this.refresh();
  }

  #receiveMessage(message: MessageEntry): void {
    const { me, openId } = this.#state;
    const address = addressOfMessage(message, me);
    const isOwn = isWrittenBy(message, me);
    const open = this.#openConversation;
    const isOpen = openId === message.conversation || open?.id === provisionalId(address);
    const isSeen = isOpen && this.marks.isWatching && open?.window.hasNewer !== true;
    const isMentioned = !isOwn && mentionsUser(message.text, me);
    const isNew = message.sequence > (this.#state.conversations.get(message.conversation)?.lastSequence ?? 0);
    this.marks.update((state) => ({
      ...state,
      conversations: applyMessage(state.conversations, { message, me, isSeen, isMentioned }),
      openId: isOpen ? message.conversation : state.openId,
      typing: removeTyping(state.typing, message.conversation, message.from),
      outbox: isOwn ? applyOwnMessage(state.outbox, message) : state.outbox,
    }));
    if (!isOpen) this.#updateWindow(message.conversation, (window) => trimWindow(window, maxClosedMessages));
    if (isSeen && !isOwn) this.marks.markArrived(message, isMentioned);
    if (message.thread !== undefined) this.#lateChanges.addReply(message);
    const isMissed = this.marks.isAwaitingBacklog;
    this.#options.onNewMessage({ message, isNews: !isOwn && isNew, isSeen, isMissed, isMentioned });
  }

  #received(event: ClientEvent): void {
    switch (event.ev) {
      case 'delivered':
      case 'read': {
        const { ev, conversation, sequence, by } = event;
        if (by !== this.#state.me) {
          this.#updateConversation(conversation, (known) => applyProgress(known, ev, sequence));
        }
        return;
      }
      case 'amended':
        this.#lateChanges.addAmendment(event);
        this.#updateConversation(event.conversation, (known) => applyAmendment(known, event));
        return;
      case 'changed':
        if (event.what !== 'read') return;
        this.marks.update((state) =>
          changeConversation(state, event.conversation, (known) => applyReadMark(known, event.sequence)),
        );
        return;
      case 'group':
        if (membershipChanges.has(event.kind) && 'user' in event && event.user === this.#state.me)
          this.#discardMessages(event.conversation);
        return;
      case 'skipped':
        this.#lateChanges.addUnknown();
        if (event.conversation !== this.#state.openId) return;
        // Blocks `loadNewer` until `SkippedMessages` reopens the conversation.
        this.#view += 1;
        this.#setLoading('newer', true);
        return;
      case 'missed':
      case 'presence':
      case 'typing':
        return;
    }
  }

  /** For loaded messages whose amendments the page may have missed. An open conversation is loaded again. */
  #discardMessages(id: string): void {
    const known = this.#state.conversations.get(id);
    if (known === undefined || known.window.messages.length === 0) return;
    this.#updateWindow(id, () => emptyWindow);
    if (id === this.#state.openId) this.#reloadOpen();
  }

  /** The open conversation is blank if its load has failed. After every failed read, the list is reloaded. */
  #retryOpen(): void {
    const open = this.#openConversation;
    if (open?.window.messages.length !== 0 || open.lastSequence < open.firstSequence) return;
    if (!this.#state.loading.older && !this.#state.loading.newer) void this.#loadFirst(open);
  }

  #reloadOpen(): void {
    const open = this.#openConversation;
    if (open === null) return;
    this.#view += 1;
    this.#setLoading('newer', false);
    void this.#loadFirst({ ...open, marker: null });
  }

  /** After a reload of the list, the open conversation may have its real id, or be gone. */
  #updateOpenId(): void {
    const { openId, conversations } = this.#state;
    if (openId === null || conversations.has(openId)) return;
    const named = openId.startsWith('to:') ? findByAddress(conversations, openId.slice(3)) : null;
    this.#update((state) => ({ ...state, openId: named?.id ?? null }));
  }

  async #loadFirst(conversation: Conversation): Promise<void> {
    const { id, marker, lastSequence } = conversation;
    this.#setLoading('older', true);
    const view = this.#view;
    const isFar = marker !== null && lastSequence - marker >= messagesPerPage;
    const messages = isFar
      ? await this.#history(conversation, {
          after: Math.max(0, marker - messagesAround / 2),
          limit: messagesPerPage,
        })
      : await this.#history(conversation, { limit: messagesPerPage });
    if (view !== this.#view) return;
    this.#setLoading('older', false);
    if (messages === null) return;
    if (isFar) {
      this.#updateWindow(id, () => windowAround(messages, lastSequence));
      return;
    }
    // Append the messages that arrived during the request.
    this.#updateWindow(id, (window) =>
      markIncomplete(
        window.messages.reduce(appendReceived, newestWindow(messages, messagesPerPage)),
        this.#openConversation?.lastSequence ?? 0,
      ),
    );
  }

  #history(
    conversation: Conversation,
    range: { readonly limit: number; readonly before?: number; readonly after?: number },
  ): Promise<readonly MessageEntry[] | null> {
    return this.#lateChanges.applyTo(() => this.#options.client.history(addressOrId(conversation), range));
  }

  #setLoading(which: 'older' | 'newer', isLoading: boolean): void {
    this.#update((state) => ({ ...state, loading: { ...state.loading, [which]: isLoading } }));
  }

  #updateWindow(id: string, change: (window: MessageWindow) => MessageWindow): void {
    this.#updateConversation(id, (known) => {
      const window = withoutExpired(change(known.window), known.firstSequence);
      return window === known.window ? known : { ...known, window };
    });
  }

  #updateConversation(id: string, change: (known: Conversation) => Conversation): void {
    this.#update((state) => changeConversation(state, id, change));
  }

  get #openConversation(): Conversation | null {
    return selectOpen(this.#state);
  }

  get #state(): AppState {
    return this.#options.store.state;
  }

  #update(change: (state: AppState) => AppState): void {
    this.#options.store.update(change);
  }
}
