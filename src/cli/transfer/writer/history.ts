/**
 * Finds the messages that the cluster holds already. The history itself is the record of earlier imports: a message is known by its
 * conversation, author and time, and each held message stands for at most one of the export.
 */
import { endsOf } from '../../../chat/conversations/conversation.ts';
import type { AccountId, ConversationId } from '../../../chat/vocabulary/types.ts';
import type { HeldMessage } from '../../../gateway/transfer/inventory.ts';
import type { TimePrecision } from '../model.ts';
import type { Target } from '../target.ts';
import type { ScratchDatabase } from './scratch-database.ts';

/** They travel in a URL. */
const questionsPerRequest = 100;

/** `key`: the time, or the digest where the export has no times. `isPlain`: neither edited nor deleted. */
const schema = `create table held(conversation text, key integer, author integer, sequence integer, digest integer, isPlain integer, json text,
  primary key(conversation, key, author, sequence)) without rowid`;

/** The time of a conversation's last message, and the latest of all its messages. */
export interface Times {
  readonly lastMs: number;
  readonly latestMs: number;
}

export function timesAfter({ latestMs }: Times, sentMs: number): Times {
  return { lastMs: sentMs, latestMs: Math.max(latestMs, sentMs) };
}

/** A conversation of the cluster that messages go to. Its fields are flat to save memory: an import may have hundreds of thousands. */
export class Destination implements Times {
  readonly id: ConversationId;
  exists = false;
  /** Every message up to this sequence is known to the import. */
  last = 0;
  lastMs = 0;
  latestMs = 0;
  /** Held messages that stand for none of the export so far. */
  unmatched = 0;
  trimmedAgeMs: number | null = null;
  #ranges: [first: number, last: number][] | null = null;

  constructor(id: ConversationId) {
    // A copy, since V8 keeps a joined string as a tree of its parts.
    this.id = structuredClone(id);
  }

  /** Of a direct conversation, ascending. */
  get ends(): readonly [AccountId, AccountId] | null {
    return this.id.startsWith('d:') ? endsOf(this.id) : null;
  }

  noteTime(sentMs: number): void {
    Object.assign(this, timesAfter(this, sentMs));
  }

  markImported(sequence: number): void {
    if (this.ends !== null) return;
    const range = this.#ranges?.at(-1);
    if (range?.[1] === sequence - 1) range[1] = sequence;
    else if (this.#ranges === null) this.#ranges = [[sequence, sequence]];
    else this.#ranges.push([sequence, sequence]);
  }

  /** The runs of a group's messages that come from the export, ascending. */
  importedRanges(): readonly (readonly [first: number, last: number])[] {
    return this.#ranges?.toSorted(([a], [b]) => a - b) ?? [];
  }
}

export interface Sought {
  readonly destination: Destination;
  readonly from: AccountId;
  readonly sentMs: number;
  readonly digest: number;
  /** Whether another export may have it with another content: it is edited, or a file. */
  readonly mayDiffer: boolean;
}

export class History {
  readonly #database: ScratchDatabase;
  readonly #target: Target;
  readonly #precision: TimePrecision;

  constructor(database: ScratchDatabase, target: Target, precision: TimePrecision) {
    this.#database = database;
    this.#target = target;
    this.#precision = precision;
    database.exec(schema);
  }

  /** Reads what the conversations have gained since the last call. `destinations` must have no duplicates. */
  async catchUp(destinations: Iterable<Destination>): Promise<void> {
    const waiting = [...destinations];
    while (waiting.length > 0) {
      const asked = waiting.splice(-questionsPerRequest);
      const pages = await this.#target.history(
        asked.map(({ id, last }) => ({ conversation: id, after: last })),
      );
      for (const [at, { exists, last, trimmedAgeMs, messages, hasMore }] of pages.entries()) {
        const destination = asked[at];
        if (destination === undefined) continue;
        Object.assign(destination, { exists, last, trimmedAgeMs });
        for (const message of messages) this.#hold(destination, message);
        if (hasMore) waiting.push(destination);
      }
    }
  }

  /** Removes and returns the held message that stands for this one. */
  take({ destination, from, sentMs, digest, mayDiffer }: Sought): HeldMessage | null {
    if (destination.unmatched === 0) return null;
    const bucket = [destination.id, this.#precision === 'none' ? digest : sentMs, from];
    const inBucket = 'from held where conversation = ? and key = ? and author = ?';
    const first = (condition: string, value: number) =>
      this.#database.all(`select json ${inBucket} and ${condition} order by sequence limit 1`, [
        ...bucket,
        value,
      ])[0];
    const row =
      first('digest = ?', digest) ?? first('isPlain <= ?', Number(mayDiffer || this.#precision === 'exact'));
    if (row === undefined) return null;
    const held: HeldMessage = JSON.parse(String(row.json));
    this.#database.run(`delete ${inBucket} and sequence = ?`, [...bucket, held[0]]);
    destination.unmatched -= 1;
    return held;
  }

  /** The first unmatched message of that time. */
  sequenceAt({ id }: Destination, sentMs: number): number | null {
    const [row] = this.#database.all(
      'select min(sequence) as sequence from held where conversation = ? and key = ?',
      [id, sentMs],
    );
    return Number(row?.sequence) || null;
  }

  #hold(destination: Destination, message: HeldMessage): void {
    const [sequence, from, sentMs, digest, state] = message;
    const isPlain = !state?.editedMs && !state?.isDeleted;
    const key = this.#precision === 'none' ? digest : sentMs;
    this.#database.run('insert into held values (?, ?, ?, ?, ?, ?, ?)', [
      destination.id,
      key,
      from,
      sequence,
      digest,
      Number(isPlain),
      JSON.stringify(message),
    ]);
    destination.unmatched += 1;
    destination.noteTime(sentMs);
  }
}
