/** The threads of one conversation in an export. They can be hundreds of thousands, so only their sequences are kept. */
import type { Clock } from '../../base/clock.ts';
import { inSlices } from '../../base/slices.ts';
import type { FrozenThreads } from '../../chat/vocabulary/frozen-state.ts';
import type { Thread } from '../../chat/vocabulary/thread-types.ts';
import type { ConversationId } from '../../chat/vocabulary/types.ts';
import type { ExportedAccounts } from './exported-accounts.ts';

export class ExportedThreads {
  readonly #threads: FrozenThreads;
  readonly #conversation: ConversationId;
  readonly #replies = new Set<number>();
  readonly #followedRoots: number[] = [];

  private constructor(threads: FrozenThreads, conversation: ConversationId) {
    this.#threads = threads;
    this.#conversation = conversation;
  }

  static async read(
    threads: FrozenThreads,
    conversation: ConversationId,
    accounts: Pick<ExportedAccounts, 'has'>,
    clock: Pick<Clock, 'after'>,
  ): Promise<ExportedThreads> {
    const found = new ExportedThreads(threads, conversation);
    for await (const slice of inSlices(threads.in(conversation), clock)) {
      for (const { root, replies, followers } of slice) {
        for (const reply of replies) found.#replies.add(reply);
        if (followers.some(({ account }) => accounts.has(account))) found.#followedRoots.push(root);
      }
    }
    return found;
  }

  isReply(sequence: number): boolean {
    return this.#replies.has(sequence);
  }

  /** Those that an exported account follows, sorted by root. */
  *followed(): Generator<Thread> {
    for (const root of this.#followedRoots.sort((a, b) => a - b)) {
      const thread = this.#threads.of(this.#conversation, root);
      if (thread !== undefined) yield thread;
    }
  }
}
