/** Decides what the user has read, and where the open conversation shows its marker for new messages. */

import type { Client } from '../../client/client.ts';
import type { ConversationEntry, MessageEntry } from '../../protocol/requests.ts';
import { type AppState, changeConversation, selectOpen } from '../model/app-state.ts';
import { deservesNotification } from '../model/attention.ts';
import { applyReadMark, type Conversation, withMarker } from '../model/conversations.ts';
import type { Attention } from './ports.ts';
import type { Store } from './store.ts';

export type ReadMarksClient = Pick<Client, 'markRead' | 'flush' | 'caughtUp'>;

export class ReadMarks {
  readonly #client: ReadMarksClient;
  readonly #store: Store<AppState>;
  #attention: Attention = { isVisible: true, isAtEnd: false };
  #isAwaitingBacklog = false;

  constructor(client: ReadMarksClient, store: Store<AppState>) {
    this.#client = client;
    this.#store = store;
  }

  get isVisible(): boolean {
    return this.#attention.isVisible;
  }

  get isAwaitingBacklog(): boolean {
    return this.#isAwaitingBacklog;
  }

  /** Whether the user sees a new message of the open conversation when it arrives. */
  get isWatching(): boolean {
    const { isVisible, isAtEnd } = this.#attention;
    // Until the first list has placed the marker, the view is at its end only because it is almost empty.
    return isVisible && isAtEnd && !this.#isAwaitingBacklog && this.#store.state.isListLoaded;
  }

  setAttention(change: Partial<Attention>): void {
    // The user may close the page next, or turn to another device.
    if (change.isVisible === false && this.isVisible) this.#client.flush();
    this.#attention = { ...this.#attention, ...change };
    this.markIfSeen();
  }

  /** Call when a conversation is opened. */
  reset(): void {
    this.#attention = { ...this.#attention, isAtEnd: false };
    this.#isAwaitingBacklog = false;
  }

  /** Marks nothing until the messages of an outage have arrived, because they come faster than anybody reads. */
  async awaitBacklog(): Promise<void> {
    this.#isAwaitingBacklog = true;
    await this.#client.caughtUp();
    this.#isAwaitingBacklog = false;
    this.markIfSeen();
  }

  /** Applies a change from the cluster, and moves the marker to the first message that the user has missed. */
  update(change: (state: AppState) => AppState): void {
    const before = selectOpen(this.#store.state);
    this.#store.update(change);
    const after = selectOpen(this.#store.state);
    if (before === null || after === null || this.isWatching) return;
    const isFirstUnread = before.unread === 0 && after.unread > 0;
    // A user who has scrolled up may be reading at the old marker.
    const mayMove = this.#attention.isAtEnd || before.marker === null;
    const wasReadElsewhere = before.unread > 0 && after.read > before.read;
    if ((isFirstUnread && mayMove) || wasReadElsewhere)
      this.#store.update((state) => changeConversation(state, after.id, withMarker));
    // The view reports its position again after it has rendered the new messages.
    if (after.unread > before.unread) this.#attention = { ...this.#attention, isAtEnd: false };
  }

  markIfSeen(): void {
    const open = selectOpen(this.#store.state);
    if (open !== null && this.isWatching && !open.window.hasNewer) this.markAll([open]);
  }

  markAll(conversations: readonly Conversation[]): void {
    const unmarked = conversations.filter(
      ({ lastSequence, read, unread }) => lastSequence > read || unread > 0,
    );
    if (unmarked.length === 0) return;
    const next = new Map(this.#store.state.conversations);
    for (const { id, lastSequence } of unmarked) {
      this.#client.markRead(id, lastSequence);
      const known = next.get(id);
      if (known !== undefined) next.set(id, applyReadMark(known, lastSequence));
    }
    this.#store.set({ conversations: next });
  }

  /** For a message that arrived while the user was watching. */
  markArrived({ conversation, sequence }: MessageEntry, isMentioned: boolean): void {
    const open = selectOpen(this.#store.state);
    // A late mark would cause a needless Web Push, or delay the read receipt of a direct message.
    const mayWait = open !== null && open.kind !== 'direct' && !deservesNotification(open, { isMentioned });
    this.#client.markRead(conversation, sequence, { mayWait });
  }

  /** Sends the marks that the cluster lacks. The page's previous session may have ended before it sent them. */
  repeat(stored: readonly ConversationEntry[]): void {
    for (const { conversation, read } of stored) {
      const shown = this.#store.state.conversations.get(conversation)?.read ?? 0;
      if (shown > read) this.#client.markRead(conversation, shown);
    }
  }
}
