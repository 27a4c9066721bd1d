/** Makes the records that stand in for lost ones. Sequences must stay consecutive, since cursors, threads, pins and reactions refer to them. */
import { isPictureStream } from '../chat/accounts/profiles.ts';
import { decodeAmendment, encodeAmendment } from '../chat/codecs/amendment-codec.ts';
import { decodeMessage, encodeMessage } from '../chat/codecs/message-codec.ts';
import { isAmendmentStream } from '../chat/conversations/amendments.ts';
import { endsOf } from '../chat/conversations/conversation.ts';
import type { ChatView } from '../chat/vocabulary/view.ts';
import type { Gap, GapFiller } from '../store/salvage.ts';
import type { StreamRecord } from '../store/state-store.ts';
import type { Losses } from './records.ts';

export const lostText = '(lost on a damaged disk)';
const lostBody = { kind: 'text', text: lostText } as const;
const noAccount = 0;
const noSequence = 0;
const pageIndexes = 65_536;

type PlaceholderView = Pick<ChatView, 'conversation' | 'threads'>;

export class Placeholders implements GapFiller {
  readonly losses: Losses = { messages: 0, amendments: 0, pictures: 0 };
  readonly #view: PlaceholderView;
  readonly #nowMs: number;
  /** Log indexes that a record has, in pages. */
  readonly #taken = new Map<number, Uint8Array>();

  constructor(view: PlaceholderView, nowMs: number) {
    this.#view = view;
    this.#nowMs = nowMs;
  }

  noteIntact(stream: string, record: StreamRecord): void {
    this.#take(indexOf(stream, record));
  }

  /**
   * A message needs a log index of its own, between those of its neighbours. The lost messages had such indexes, so there are enough if the
   * gap that ends first chooses first, and takes the lowest.
   */
  *fill(gaps: readonly Gap[]): Iterable<readonly [Gap, readonly Uint8Array[]]> {
    const ordered = gaps.map((gap) => ({ gap, end: this.#lastIndexOf(gap) })).sort((a, b) => a.end - b.end);
    for (const { gap } of ordered) {
      const kind = kindOf(gap.stream);
      const sequences = Array.from({ length: gap.to - gap.from + 1 }, (_, at) => gap.from + at);
      this.losses[kind] += sequences.length;
      if (kind === 'messages') yield [gap, this.#messages(gap, sequences)];
      // An empty picture counts as none.
      else
        yield [
          gap,
          sequences.map((at) => (kind === 'pictures' ? new Uint8Array(0) : this.#amendment(gap, at))),
        ];
    }
  }

  #messages(
    { stream: conversation, before, after }: Gap,
    sequences: readonly number[],
  ): readonly Uint8Array[] {
    const near = before ?? after;
    const sentMs = near ? decodeMessage(conversation, near.sequence, near.record).sentMs : this.#nowMs;
    // Clients tell direct conversations apart by sender and receiver.
    const isDirect = this.#view.conversation(conversation)?.kind === 'direct';
    const [from, to] = isDirect ? endsOf(conversation) : [noAccount, null];
    let index = indexOf(conversation, before);
    return sequences.map((sequence) => {
      do index += 1;
      while (!this.#take(index));
      const replyTo = this.#view.threads.rootOf(conversation, sequence) ?? null;
      return encodeMessage({
        conversation,
        sequence,
        index,
        from,
        to,
        number: 0,
        replyTo,
        body: lostBody,
        sentMs,
      });
    });
  }

  /** It is never delivered. If it was the last edit of a message, that message shows its text, and not the one that its author replaced. */
  #amendment({ stream, before }: Gap, revision: number): Uint8Array {
    const place = { conversation: stream, revision, index: indexOf(stream, before) };
    return encodeAmendment({ ...place, sequence: noSequence, by: noAccount, amendedMs: 0, change: lostBody });
  }

  /** The highest index that a message in the gap can have had. */
  #lastIndexOf({ stream, after }: Gap): number {
    return after ? indexOf(stream, after) - 1 : (this.#view.conversation(stream)?.lastIndex ?? 0);
  }

  /** False if it was taken already. */
  #take(index: number): boolean {
    const number = Math.floor(index / pageIndexes);
    const page = this.#taken.get(number) ?? new Uint8Array(pageIndexes);
    this.#taken.set(number, page);
    const isFree = page[index % pageIndexes] === 0;
    page[index % pageIndexes] = 1;
    return isFree;
  }
}

function kindOf(stream: string): keyof Losses {
  if (isAmendmentStream(stream)) return 'amendments';
  return isPictureStream(stream) ? 'pictures' : 'messages';
}

/** 0 if there is none. */
function indexOf(stream: string, found: StreamRecord | undefined): number {
  const kind = kindOf(stream);
  if (found === undefined || kind === 'pictures') return 0;
  return (kind === 'messages' ? decodeMessage : decodeAmendment)(stream, found.sequence, found.record).index;
}
