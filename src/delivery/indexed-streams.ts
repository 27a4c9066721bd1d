/** Reads and searches the streams of conversations, while retention and deletions may remove their records. */
import type { ConversationId } from '../chat/vocabulary/types.ts';
import type { StateStore, StreamRecord } from '../store/state-store.ts';
import type { DeliveryView } from './ports.ts';
import { readAttempts } from './present-form.ts';
import type { RecentMessages } from './recent-messages.ts';
import type { SharedReads, SharedStream } from './shared-reads.ts';

export interface StreamPorts {
  readonly view: DeliveryView;
  readonly store: Pick<StateStore, 'readStream'>;
  readonly sharedReads?: SharedReads;
  readonly recent?: RecentMessages;
  /** Waits a little. Records may reach the store shortly after their events. */
  readonly pause: () => Promise<void>;
}

/** A stream of records with ascending log indexes. */
export interface IndexedStream extends SharedStream {
  readonly conversation: ConversationId;
  /** Sequence of the first record that retention has not deleted. */
  readonly first: () => number;
  readonly indexOf: (sequence: number, record: Uint8Array) => number;
}

/** The records from sequence `first` on that are above log index `after` (null: all of them). */
export interface StreamTail {
  readonly source: IndexedStream;
  readonly first: number;
  readonly after: number | null;
}

/** Reads records that the view knows. Empty only if the conversation or the records were deleted meanwhile. */
export async function readExisting(
  { view, store, sharedReads, pause }: StreamPorts,
  source: IndexedStream,
  from: number,
  to: number,
  limit: number,
): Promise<readonly StreamRecord[]> {
  const { conversation, stream, first } = source;
  for (let attempt = 0; attempt < readAttempts; attempt++) {
    const range = { from: Math.max(from, first()), to, limit };
    const records = await (attempt === 0 && sharedReads !== undefined
      ? sharedReads.read(source, range)
      : store.readStream(stream, range));
    if (records[0]?.sequence === Math.max(from, first())) return records;
    if (view.conversation(conversation) === undefined || first() > to) return [];
    await pause();
  }
  throw new Error(`the store lacks record ${from} of ${stream}`);
}

/**
 * First sequence whose index is above `index`, or last + 1. Searches backwards in growing steps, then by halving: a resuming reader has
 * seen almost everything.
 */
export async function firstAfter(ports: StreamPorts, source: IndexedStream, index: number): Promise<number> {
  const least = source.first();
  let above = source.last + 1;
  let below = source.last;
  for (let step = 1; below >= least; step *= 2) {
    if (!(await isAfter(ports, source, below, index))) break;
    above = below;
    below -= step;
  }
  below = Math.max(below, least - 1);
  while (above - below > 1) {
    const middle = Math.floor((above + below) / 2);
    if (await isAfter(ports, source, middle, index)) above = middle;
    else below = middle;
  }
  return above;
}

export async function isAfter(
  ports: StreamPorts,
  source: IndexedStream,
  sequence: number,
  index: number,
): Promise<boolean> {
  const [found] = await readExisting(ports, source, sequence, sequence, 1);
  // Deleted meanwhile: count it as above, so that the search ends.
  return found === undefined || source.indexOf(sequence, found.record) > index;
}
