/** The open thread, and the list of those that the user follows. */

import type { Client } from '../../client/client.ts';
import type { ClientEvent, Outcome } from '../../client/types.ts';
import type { MessageEntry, Reply } from '../../protocol/requests.ts';
import { applyAmendments } from '../model/amendments.ts';
import type { AppState, MessagePlace } from '../model/app-state.ts';
import type { Conversation } from '../model/conversations.ts';
import { isPersonal, isWrittenBy, newConversation } from '../model/conversations.ts';
import { findMessage } from '../model/message-window.ts';
import type { OpenThread } from '../model/threads.ts';
import { findFollowed, mergeMessages } from '../model/threads.ts';
import { FollowedThreads } from './followed-threads.ts';
import { LateChanges } from './late-changes.ts';
import type { Attention } from './ports.ts';
import type { NewMessage } from './reader.ts';
import { Reloader } from './reloader.ts';
import type { Store } from './store.ts';

const repliesPerPage = 500;

type ThreadClient = Pick<Client, 'onEvent' | 'ask'>;

export class ThreadReader {
  readonly #client: ThreadClient;
  readonly #store: Store<AppState>;
  readonly #followed: FollowedThreads;
  readonly #readMark = new Reloader(() => this.#sendReadMark());
  readonly #lateChanges = new LateChanges();
  #attention: Attention = { isVisible: true, isAtEnd: false };
  /** The marker is at a reply that the user has not seen yet. */
  #isMarkerUnseen = false;
  /** Changes with each thread shown, to discard responses for the previous one. */
  #view = 0;

  constructor(client: ThreadClient, store: Store<AppState>) {
    this.#client = client;
    this.#store = store;
    this.#followed = new FollowedThreads(client, store);
    client.onEvent((event) => this.#received(event));
    // Left open by the page's previous session, so it may lack replies and amendments.
    this.#reloadOpen();
  }

  list(): Promise<void> {
    return this.#followed.reloadAll();
  }

  async open({ id, window }: Conversation, root: number): Promise<void> {
    this.close();
    const followed = findFollowed(this.#store.state.followedThreads, id, root);
    const known = findMessage(window, root) ?? followed?.root;
    const marker = followed !== null && followed.unread > 0 ? Math.max(root, followed.read) + 1 : null;
    this.#isMarkerUnseen = marker !== null;
    this.#store.set({
      thread: {
        conversation: id,
        root,
        messages: known === undefined ? [] : [known],
        state: 'loading',
        marker,
      },
    });
    await Promise.all([this.#loadOpen(), this.#followed.includeOpen()]);
    void this.#readMark.run();
  }

  /** Loads the open thread again if that has failed. */
  async retry(): Promise<void> {
    if (this.#store.state.thread?.state !== 'failed') return;
    await this.#loadOpen();
    void this.#readMark.run();
  }

  #reloadOpen(): void {
    this.#view += 1;
    this.#change((thread) => ({ ...thread, messages: [], state: 'loading' }));
    void this.#loadOpen();
  }

  async #loadOpen(): Promise<void> {
    const open = this.#store.state.thread;
    if (open === null) return;
    const view = this.#view;
    const loaded = await this.#lateChanges.applyTo(() =>
      this.#loadThread(open.conversation, open.root, view),
    );
    if (view !== this.#view) return;
    this.#change((thread) => ({
      ...thread,
      messages: mergeMessages(thread.messages, loaded ?? []),
      state: loaded === null ? 'failed' : 'loaded',
    }));
  }

  close(): void {
    this.#view += 1;
    this.#attention = { ...this.#attention, isAtEnd: false };
    const { thread, composerMode } = this.#store.state;
    if (thread !== null) this.#store.set({ thread: null });
    if (composerMode.kind !== 'new' && composerMode.thread !== null)
      this.#store.set({ composerMode: { kind: 'new' } });
  }

  /** The end of the open thread is on the screen. */
  get #isWatched(): boolean {
    return this.#attention.isVisible && this.#attention.isAtEnd;
  }

  setAttention(change: Partial<Attention>): void {
    this.#attention = { ...this.#attention, ...change };
    if (this.#isWatched) this.#isMarkerUnseen = false;
    void this.#readMark.run();
  }

  async mark(
    { conversation, sequence }: MessagePlace,
    change: { readonly read: number } | { readonly follow: boolean },
  ): Promise<Reply> {
    const reply = await this.#client.ask({ op: 'mark-thread', conversation, sequence, ...change });
    if (reply.kind === 'receipt') await this.#followed.reload({ conversation, sequence });
    return reply;
  }

  /** Takes a reply to `root`, and finds out what it means to the user. */
  async receive(
    { message, isMentioned }: NewMessage,
    root: number,
  ): Promise<{ readonly isSeen: boolean; readonly isFollowed: boolean }> {
    const { thread, conversations, me } = this.#store.state;
    const isOpen = thread?.conversation === message.conversation && thread.root === root;
    const isSeen = isOpen && this.#isWatched;
    if (isOpen) this.#change((open) => ({ ...open, messages: mergeMessages(open.messages, [message]) }));
    if (isOpen && !isSeen && !isWrittenBy(message, me)) this.#moveMarker(thread, message.sequence);
    const isFollowed = (): boolean =>
      findFollowed(this.#store.state.followedThreads, message.conversation, root) !== null;
    const conversation = conversations.get(message.conversation) ?? newConversation(message.to);
    // A root that is not loaded may be the user's.
    const authors = [message.from, findMessage(conversation.window, root)?.from ?? me];
    if (isFollowed() || isMentioned || isPersonal(conversation) || authors.includes(me))
      await this.#followed.reload({ conversation: message.conversation, sequence: root });
    if (isSeen) void this.#readMark.run();
    return { isSeen, isFollowed: isFollowed() };
  }

  #moveMarker({ marker }: OpenThread, sequence: number): void {
    if (marker !== null && (this.#isMarkerUnseen || !this.#attention.isAtEnd)) return;
    this.#isMarkerUnseen = true;
    this.#change((thread) => ({ ...thread, marker: sequence }));
  }

  /** All pages as one answer. */
  async #loadThread(conversation: string, sequence: number, view: number): Promise<Outcome<'thread'>> {
    const messages: MessageEntry[] = [];
    for (;;) {
      const after = messages.at(-1)?.sequence;
      const outcome = await this.#client.ask({
        op: 'thread',
        conversation,
        sequence,
        limit: repliesPerPage,
        ...(after === undefined ? {} : { after }),
      });
      if (outcome.kind !== 'receipt' || view !== this.#view) return outcome;
      messages.push(...outcome.value.messages);
      const last = messages.at(-1)?.sequence;
      if (last === after || last === messages[0]?.replies?.last)
        return { kind: 'receipt', value: { op: 'thread', messages } };
    }
  }

  async #sendReadMark(): Promise<void> {
    const { thread, followedThreads } = this.#store.state;
    if (!this.#isWatched || thread?.state !== 'loaded') return;
    const followed = findFollowed(followedThreads, thread.conversation, thread.root);
    const read = thread.messages.at(-1)?.sequence ?? 0;
    if (followed !== null && followed.unread > 0 && followed.read < read)
      await this.mark(followed.root, { read });
  }

  #received(event: ClientEvent): void {
    if (event.ev === 'skipped' && event.conversation === this.#store.state.thread?.conversation)
      this.#reloadOpen();
    if (event.ev !== 'amended') return;
    this.#lateChanges.addAmendment(event);
    this.#change((thread) => ({ ...thread, messages: applyAmendments(thread.messages, [event]) }));
  }

  #change(change: (thread: OpenThread) => OpenThread): void {
    this.#store.update((state) =>
      state.thread === null ? state : { ...state, thread: change(state.thread) },
    );
  }
}
