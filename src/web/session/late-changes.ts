/** Brings loaded messages up to date: a response may be older than the events that arrived during its request. */

import type { Outcome } from '../../client/types.ts';
import type { AmendedEntry, MessageEntry } from '../../protocol/requests.ts';
import { applyAmendments } from '../model/amendments.ts';
import { emptyWindow } from '../model/message-window.ts';
import { countReply } from '../model/threads.ts';

/** Limit of amendments, and of replies, remembered while requests are pending. */
const maxChanges = 1_000;

export class LateChanges {
  #pendingRequests = 0;
  #unknownChanges = 0;
  #amendments: readonly AmendedEntry[] = [];
  #replies: readonly MessageEntry[] = [];

  addAmendment(entry: AmendedEntry): void {
    if (this.#pendingRequests > 0) this.#amendments = [...this.#amendments.slice(1 - maxChanges), entry];
  }

  addReply(reply: MessageEntry): void {
    if (this.#pendingRequests > 0) this.#replies = [...this.#replies.slice(1 - maxChanges), reply];
  }

  /** Changes were skipped, so the pending requests are repeated. */
  addUnknown(): void {
    this.#unknownChanges += 1;
  }

  /** Null: the request failed. */
  async applyTo(
    request: () => Promise<Outcome<'history' | 'thread'>>,
  ): Promise<readonly MessageEntry[] | null> {
    const unknownBefore = this.#unknownChanges;
    this.#pendingRequests += 1;
    const outcome = await request();
    const [amendments, replies] = [this.#amendments, this.#replies];
    this.#pendingRequests -= 1;
    if (this.#pendingRequests === 0) {
      this.#amendments = [];
      this.#replies = [];
    }
    if (outcome.kind !== 'receipt') return null;
    if (this.#unknownChanges !== unknownBefore) return await this.applyTo(request);
    const messages = applyAmendments(outcome.value.messages, amendments);
    return replies
      .filter(({ conversation }) => conversation === messages[0]?.conversation)
      .reduce(countReply, { ...emptyWindow, messages }).messages;
  }
}
