/** Threads and pins as one account may see them. Call these after a read barrier; they fail with `CodedError`. */
import { CodedError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { firstAbove } from '../../base/sorted.ts';
import type { Thread } from '../../chat/vocabulary/thread-types.ts';
import type { AccountId } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { ReadRequest } from '../../protocol/operations.ts';
import type { MessageEntry, ThreadEntry } from '../../protocol/requests.ts';
import type { HistoryReader } from './history.ts';

type ThreadsRequest = Extract<ReadRequest, { op: 'threads' }>;

export class ThreadReads {
  readonly #view: ChatView;
  readonly #history: HistoryReader;

  constructor(view: ChatView, history: HistoryReader) {
    this.#view = view;
    this.#history = history;
  }

  async pins(account: AccountId, conversation: string): Promise<readonly MessageEntry[]> {
    const { id } = this.#history.byId(account, conversation);
    const sequences = this.#view.details.of(id).pins.map(({ sequence }) => sequence);
    return await this.#history.pick(id, sequences.reverse());
  }

  /** `sequence` may name the root or a reply. A message without replies is a thread of one. */
  async thread(
    account: AccountId,
    request: Extract<ReadRequest, { op: 'thread' }>,
  ): Promise<readonly MessageEntry[]> {
    const { conversation, sequence, after = 0, limit = limits.historyDefaultMessages } = request;
    const { id, firstSequence, lastSequence } = this.#history.byId(account, conversation);
    if (sequence < firstSequence || sequence > lastSequence) throw new CodedError('UNKNOWN_MESSAGE');
    const { threads } = this.#view;
    const root = threads.rootOf(id, sequence) ?? sequence;
    const all = [root, ...(threads.of(id, root)?.replies ?? [])];
    return await this.#history.pick(id, all.filter((each) => each > after).slice(0, limit));
  }

  /** The last answered first. */
  followed(account: AccountId, request: ThreadsRequest): readonly Thread[] {
    const view = this.#view;
    const { limit = limits.historyDefaultMessages } = request;
    const readable = this.#followedBy(account, request).filter(({ conversation }) =>
      view.conversation(conversation)?.includes(account),
    );
    return readable.sort((a, b) => b.lastMs - a.lastMs || b.root - a.root).slice(0, limit);
  }

  async entriesOf(account: AccountId, followed: readonly Thread[]): Promise<readonly ThreadEntry[]> {
    const entries: ThreadEntry[] = [];
    for (const { conversation, root: sequence, replies, followers } of followed) {
      const read = followers.find((follower) => follower.account === account)?.read ?? 0;
      const unread = replies.length - firstAbove(replies, (reply) => reply > read);
      for (const root of await this.#history.pick(conversation, [sequence]))
        entries.push({ root, read, unread });
    }
    return entries;
  }

  #followedBy(account: AccountId, { conversation, sequence }: ThreadsRequest): readonly Thread[] {
    const { threads } = this.#view;
    if (conversation === undefined && sequence === undefined) return [...threads.followedBy(account)];
    if (conversation === undefined || sequence === undefined)
      throw new CodedError('BAD_REQUEST', 'conversation and sequence come together');
    const thread = this.#view.conversation(conversation) && threads.of(conversation, sequence);
    return thread?.followers.some((follower) => follower.account === account) ? [thread] : [];
  }
}
