/** Receives messages, loads the list of conversations, and opens one of them. */

import type { Client } from '../../client/client.ts';
import type { ClientEvent } from '../../client/types.ts';
import type { MessageEntry } from '../../protocol/requests.ts';
import { applyAmendment } from '../model/amendments.ts';
import type { AppState } from '../model/app-state.ts';
import { changeConversation, selectOpen } from '../model/app-state.ts';
import {
  addressOfMessage,
  applyMessage,
  applyProgress,
  applyReadMark,
  type Conversation,
  findByAddress,
  findRenamedGroups,
  hasEstimateAfterMerge,
  haveMessagesExpired,
  isUnreadEstimated,
  isWrittenBy,
  mergeList,
  newConversation,
  provisionalId,
  type Renames,
  replaceConversation,
  withMarker,
} from '../model/conversations.ts';
import { awaitsProgress } from '../model/message-status.ts';
import { mentionsUser } from '../model/message-text.ts';
import { emptyWindow, trimWindow } from '../model/message-window.ts';
import { applyOwnMessage, removeEntry, withoutListed } from '../model/outbox.ts';
import { removeTyping } from '../model/presence.ts';
import { MessageLoader } from './message-loader.ts';
import type { Attention } from './ports.ts';
import { loadPreviews } from './previews.ts';
import { ReadMarks, type ReadMarksClient } from './read-marks.ts';
import { Reloader } from './reloader.ts';
import type { Store } from './store.ts';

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
  readonly messages: MessageLoader;
  readonly #list = new Reloader(() => this.#loadList());
  #isFirstList = true;
  #hasEstimatedCounts = false;

  constructor(options: ReaderOptions) {
    this.#options = options;
    const { client, store } = options;
    this.marks = new ReadMarks(client, store);
    this.messages = new MessageLoader(client, store, this.marks);
    client.onMessage((message) => this.#receiveMessage(message));
    client.onEvent((event) => this.#received(event));
    // Left by the page's previous session.
    for (const id of this.#state.conversations.keys()) this.messages.discard(id);
  }

  /** Reloads the list if the read progress of a group, or what the user has read on other devices, may have changed. */
  refresh(): void {
    const { conversations, isListLoaded } = this.#state;
    const isUnread = [...conversations.values()].some(({ unread }) => unread > 0);
    if (this.marks.isVisible && (isUnread || this.awaitedGroup !== null || !isListLoaded)) void this.list();
  }

  /** An unread count may be too high, and only a list corrects it. */
  get hasEstimatedCounts(): boolean {
    return this.#hasEstimatedCounts;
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
    this.#hasEstimatedCounts = hasEstimateAfterMerge(after, conversations);
    const renames = findRenamedGroups(before, after);
    if (renames.size > 0) this.#options.onRenamed(renames);
    const unlisted = withoutListed(this.#state.outbox, after);
    const outbox = committed.reduce((rest, { key }) => removeEntry(rest, key), unlisted);
    this.marks.update((state) => ({ ...state, conversations: after, outbox, isListLoaded: true }));
    this.#updateOpenId();
    if (haveMessagesExpired(before, after)) {
      this.#options.onExpired();
      const open = this.#openConversation;
      if (open?.window === emptyWindow && before.get(open.id)?.window.hasNewer) this.messages.reloadOpen();
    }
    // The conversation was opened before the list was loaded.
    if (wanted !== undefined) await this.open(wanted);
    else this.messages.retry();
    await loadPreviews(this.#options.store, (conversation, limit) =>
      this.messages.history(conversation, { limit }),
    );
  }

  /** Opens the conversation at its first unread message, or at the newest one. */
  async open(address: string): Promise<void> {
    this.leave();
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
      composerMode: { kind: 'new' },
    }));
    await this.messages.loadMissing(conversation);
  }

  leave(): void {
    this.messages.cancel();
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
    if (!isOpen)
      this.messages.updateWindow(message.conversation, (window) => trimWindow(window, maxClosedMessages));
    if (isSeen && !isOwn) this.marks.markArrived(message, isMentioned);
    if (message.thread !== undefined) this.messages.lateChanges.addReply(message);
    const isMissed = this.marks.isAwaitingBacklog;
    this.#options.onNewMessage({ message, isNews: !isOwn && isNew, isSeen, isMissed, isMentioned });
  }

  #receiveReadMark(id: string, sequence: number): void {
    const isNew = sequence > (this.#state.conversations.get(id)?.read ?? 0);
    this.marks.update((state) => changeConversation(state, id, (known) => applyReadMark(known, sequence)));
    const marked = this.#state.conversations.get(id);
    if (!isNew || marked === undefined || !isUnreadEstimated(marked)) return;
    this.#hasEstimatedCounts = true;
    this.refresh();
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
        this.messages.lateChanges.addAmendment(event);
        this.#updateConversation(event.conversation, (known) => applyAmendment(known, event));
        return;
      case 'changed':
        if (event.what === 'read') this.#receiveReadMark(event.conversation, event.sequence);
        return;
      case 'group':
        if (membershipChanges.has(event.kind) && 'user' in event && event.user === this.#state.me)
          this.messages.discard(event.conversation);
        return;
      case 'skipped':
        this.messages.onSkipped(event.conversation);
        return;
      case 'missed':
      case 'presence':
      case 'typing':
        return;
    }
  }

  /** After a reload of the list, the open conversation may have its real id, or be gone. */
  #updateOpenId(): void {
    const { openId, conversations } = this.#state;
    if (openId === null || conversations.has(openId)) return;
    const named = openId.startsWith('to:') ? findByAddress(conversations, openId.slice(3)) : null;
    this.#update((state) => ({ ...state, openId: named?.id ?? null }));
    if (named === null) this.messages.cancel();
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
