/** Converts a native client's acknowledged log indexes and read marks to the delivery cursors of its account. */

import type { Clock } from '../../base/clock.ts';
import { flatMapInSlices } from '../../base/slices.ts';
import type { AccountId, ConversationId } from '../../chat/vocabulary/types.ts';
import type { ChatView, ConversationView } from '../../chat/vocabulary/view.ts';
import type { Cursors } from '../../delivery/cursors.ts';
import type { Push } from '../../delivery/ports.ts';

export class ReaderProgress {
  readonly #view: ChatView;
  readonly #cursors: Cursors;
  readonly #clock: Clock;
  readonly #acknowledgements = new Acknowledgements();
  /** Of messages from before this connection, which may be found after newer ones were pushed. */
  #earlier: Acknowledgements | null = null;

  constructor(view: ChatView, cursors: Cursors, clock: Clock) {
    this.#view = view;
    this.#cursors = cursors;
    this.#clock = clock;
  }

  pushed({ message }: Push): void {
    this.#acknowledgements.note(message.index, message.conversation, message.sequence);
  }

  /**
   * Remembers the conversations that a resuming client has received completely, so that its next acknowledgement moves their cursors too.
   */
  async resumed(account: AccountId, after: number): Promise<void> {
    const seenIn = (one: ConversationView) => {
      const { id, lastIndex, lastSequence } = one;
      const isSeen = lastIndex <= after && one.includes(account) && one.delivered(account) < lastSequence;
      return isSeen ? [{ id, lastIndex, lastSequence }] : [];
    };
    const seen = await flatMapInSlices(this.#view.conversationsOf(account), seenIn, this.#clock);
    for (const { id, lastIndex, lastSequence } of seen.sort((a, b) => a.lastIndex - b.lastIndex)) {
      this.#earlier ??= new Acknowledgements();
      this.#earlier.note(lastIndex, id, lastSequence);
    }
  }

  acknowledged(account: AccountId, index: number): void {
    if (this.#earlier !== null) this.#advance(account, this.#earlier.acknowledge(index));
    this.#advance(account, this.#acknowledgements.acknowledge(index));
  }

  /** Accepts a sequence above the last one: this node may lag behind, and `apply` ignores what does not exist. */
  read(account: AccountId, id: ConversationId, sequence: number): void {
    const conversation = this.#view.conversation(id);
    if (conversation?.includes(account) !== true || sequence <= conversation.read(account)) return;
    this.#cursors.markRead(account, id, sequence);
  }

  #advance(account: AccountId, reached: ReadonlyMap<ConversationId, number>): void {
    for (const [conversation, sequence] of reached) this.#cursors.advance(account, conversation, sequence);
  }
}

/** Above it, only the newest run of each conversation is remembered: its cursor then moves later, never too early. */
const sentRuns = 4_096;
/** Longer arrays are freed when they become empty. */
const keptSlots = 16;

/**
 * Remembers which message was sent with which log index until the client acknowledges it. Messages that follow each other in the
 * log and in their conversation form a run and share a slot, which saves memory when a crowd gets a burst.
 */
export class Acknowledgements {
  /**
   * The last message and the length of each run, ascending by index up to `#count`. Their slots are reused: anything that is allocated
   * for a message lives until its acknowledgement, which is long enough to reach the old generation.
   */
  #indexes: number[] = [];
  #conversations: ConversationId[] = [];
  #sequences: number[] = [];
  #lengths: number[] = [];
  #count = 0;

  /** `index` must not decrease. */
  note(index: number, conversation: ConversationId, sequence: number, length = 1): void {
    const last = this.#count - 1;
    const continues =
      last >= 0 &&
      this.#indexes[last] === index - length &&
      this.#sequences[last] === sequence - length &&
      this.#conversations[last] === conversation;
    const at = continues ? last : this.#count++;
    this.#lengths[at] = length + (continues ? (this.#lengths[at] ?? 0) : 0);
    this.#indexes[at] = index;
    this.#conversations[at] = conversation;
    this.#sequences[at] = sequence;
    if (this.#count > sentRuns) this.#coarsen();
  }

  /** Highest newly acknowledged sequence of each conversation. */
  acknowledge(index: number): ReadonlyMap<ConversationId, number> {
    const reached = new Map<ConversationId, number>();
    let done = 0;
    // Sequences ascend within a conversation.
    for (; done < this.#count && (this.#indexes[done] ?? 0) <= index; done++)
      reached.set(this.#conversations[done] ?? '', this.#sequences[done] ?? 0);
    if (done < this.#count) {
      // The index may lie within the next run.
      const left = (this.#indexes[done] ?? 0) - index;
      if (left < (this.#lengths[done] ?? 0)) {
        reached.set(this.#conversations[done] ?? '', (this.#sequences[done] ?? 0) - left);
        this.#lengths[done] = left;
      }
    }
    if (done > 0) this.#removeFirst(done);
    return reached;
  }

  #removeFirst(count: number): void {
    const end = this.#count;
    this.#count = 0;
    for (let at = count; at < end; at++)
      this.note(
        this.#indexes[at] ?? 0,
        this.#conversations[at] ?? '',
        this.#sequences[at] ?? 0,
        this.#lengths[at],
      );
    if (this.#count > 0 || this.#indexes.length <= keptSlots) return;
    this.#indexes = [];
    this.#conversations = [];
    this.#sequences = [];
    this.#lengths = [];
  }

  /** All slots are in use. */
  #coarsen(): void {
    const newest = new Map(this.#conversations.map((conversation, at) => [conversation, at]));
    const kept = new Set([...newest.values()].sort((a, b) => a - b).slice(-sentRuns / 2));
    const isKept = (_value: unknown, at: number): boolean => kept.has(at);
    this.#indexes = this.#indexes.filter(isKept);
    this.#conversations = this.#conversations.filter(isKept);
    this.#sequences = this.#sequences.filter(isKept);
    this.#lengths = this.#lengths.filter(isKept);
    this.#count = kept.size;
  }
}
