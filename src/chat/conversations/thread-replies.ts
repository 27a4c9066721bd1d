import { PackedMap } from '../../base/packed-map.ts';
import type { Thread } from '../vocabulary/thread-types.ts';
import type { ConversationId } from '../vocabulary/types.ts';

/** Sequences in a block. One byte tells them apart. */
const blockSequences = 256;
/** One byte for a reply's position in its block, then seven for the sequence of its root, little-endian. Any safe integer fits. */
const replyBytes = 8;
const noReplies = new Uint8Array(0);

// Scratch space: saves a buffer for each block.
const scratch = new Uint8Array(blockSequences * replyBytes);

/** Which messages are replies in a thread. Derived from the rows of the threads. */
export class ThreadReplies {
  /** The replies of each block, unordered. A start inserts blocks several times faster than single replies. */
  readonly #blocks = new PackedMap();

  rootOf(conversation: ConversationId, sequence: number): number | undefined {
    const block = this.#blockOf(conversation, sequence);
    const at = positionIn(block, sequence);
    if (at === undefined) return undefined;
    let root = 0;
    for (let byte = replyBytes - 1; byte > 0; byte--) root = root * 256 + (block[at + byte] ?? 0);
    return root;
  }

  /** Visits each later block that has replies. */
  countAfter(conversation: ConversationId, sequence: number): number {
    if (this.#blocks.isEmpty) return 0;
    const block = this.#blockOf(conversation, sequence);
    let count = 0;
    for (let at = 0; at < block.length; at += replyBytes)
      if ((block[at] ?? 0) > sequence % blockSequences) count++;
    // `~` sorts after the letter of every key.
    const later = this.#blocks.valueBytes(
      keyOf(conversation, sequence + blockSequences),
      `${conversation}/~`,
    );
    return count + later / replyBytes;
  }

  /** The replies must be new. */
  add(conversation: ConversationId, threads: readonly Pick<Thread, 'root' | 'replies'>[]): void {
    const pairsByBlock = new Map<number, number[]>();
    for (const { root, replies } of threads) {
      for (const sequence of replies) {
        const first = sequence - (sequence % blockSequences);
        const pairs = pairsByBlock.get(first);
        if (pairs === undefined) pairsByBlock.set(first, [sequence, root]);
        else pairs.push(sequence, root);
      }
    }
    for (const [first, pairs] of [...pairsByBlock].sort(([a], [b]) => a - b)) {
      const known = this.#blockOf(conversation, first);
      scratch.set(known);
      let end = known.length;
      for (let at = 0; at < pairs.length; at += 2, end += replyBytes)
        writeReply(end, pairs[at] ?? 0, pairs[at + 1] ?? 0);
      this.#blocks.set(keyOf(conversation, first), scratch.subarray(0, end));
    }
  }

  remove(conversation: ConversationId, replies: readonly number[]): void {
    for (const sequence of replies) {
      const block = this.#blockOf(conversation, sequence);
      const at = positionIn(block, sequence);
      if (at === undefined) continue;
      const end = block.length - replyBytes;
      scratch.set(block);
      scratch.copyWithin(at, end, block.length);
      if (end === 0) this.#blocks.delete(keyOf(conversation, sequence));
      else this.#blocks.set(keyOf(conversation, sequence), scratch.subarray(0, end));
    }
  }

  drop(conversation: ConversationId): void {
    this.#blocks.deleteAll(`${conversation}/`);
  }

  #blockOf(conversation: ConversationId, sequence: number): Uint8Array {
    return this.#blocks.isEmpty ? noReplies : (this.#blocks.get(keyOf(conversation, sequence)) ?? noReplies);
  }
}

/** The key of the block that contains the sequence. A letter for the number of digits puts the keys in the order of the blocks. */
function keyOf(conversation: ConversationId, sequence: number): string {
  const digits = String(Math.floor(sequence / blockSequences));
  return `${conversation}/${String.fromCharCode(64 + digits.length)}${digits}`;
}

function positionIn(block: Uint8Array, sequence: number): number | undefined {
  for (let at = 0; at < block.length; at += replyBytes)
    if (block[at] === sequence % blockSequences) return at;
  return undefined;
}

function writeReply(at: number, sequence: number, root: number): void {
  scratch[at] = sequence % blockSequences;
  for (let byte = 1, rest = root; byte < replyBytes; byte++, rest = Math.floor(rest / 256))
    scratch[at + byte] = rest % 256;
}
