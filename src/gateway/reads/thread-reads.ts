/** Threads and pins as one account may see them. Call these after a read barrier; they fail with `CodedError`. */
import { CodedError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { sliceItems } from '../../base/slices.ts';
import { firstAbove } from '../../base/sorted.ts';
import type { TurnBudget } from '../../base/turn-budget.ts';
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
  readonly #budget: TurnBudget;

  constructor(view: ChatView, history: HistoryReader, budget: TurnBudget) {
    this.#view = view;
    this.#history = history;
    this.#budget = budget;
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

  /** The last answered first. `owner`: the connection, which takes turns with others. */
  async followed(
    owner: object,
    account: AccountId,
    request: ThreadsRequest,
  ): Promise<readonly ThreadEntry[]> {
    const { conversation, sequence: root, limit = limits.historyDefaultMessages } = request;
    if (conversation !== undefined && root !== undefined)
      return await this.#entryOf(account, { conversation, root });
    if ((conversation ?? root) !== undefined)
      throw new CodedError('BAD_REQUEST', 'conversation and sequence come together');
    const entries: ThreadEntry[] = [];
    for (const thread of await this.#newest(owner, account, limit))
      entries.push(...(await this.#entryOf(account, thread)));
    return entries;
  }

  async #newest(owner: object, account: AccountId, limit: number): Promise<readonly Thread[]> {
    const followed = this.#view.threads.followedBy(account);
    let newest: Thread[] = [];
    const readSlice = (): boolean => {
      const last = newest[limit - 1];
      let left = sliceItems;
      for (; left > 0; left--) {
        const { value: thread } = followed.next();
        if (thread === undefined) break;
        const isNewer = last === undefined || newestFirst(thread, last) < 0;
        if (isNewer && this.#mayRead(account, thread.conversation)) newest.push(thread);
      }
      newest = newest.sort(newestFirst).slice(0, limit);
      return left === 0;
    };
    while (await this.#budget.run(owner, readSlice));
    return newest;
  }

  /** Reads the thread as it is now. Empty unless the account follows it and may read it. */
  async #entryOf(
    account: AccountId,
    { conversation, root }: Pick<Thread, 'conversation' | 'root'>,
  ): Promise<readonly ThreadEntry[]> {
    const { threads } = this.#view;
    const thread = this.#mayRead(account, conversation) ? threads.of(conversation, root) : undefined;
    const read = thread && threads.readBy(conversation, root, account);
    if (thread === undefined || read === undefined) return [];
    const unread = thread.replies.length - firstAbove(thread.replies, (reply) => reply > read);
    return (await this.#history.pick(conversation, [root])).map((root) => ({ root, read, unread }));
  }

  #mayRead(account: AccountId, conversation: string): boolean {
    return this.#view.conversation(conversation)?.includes(account) === true;
  }
}

function newestFirst(a: Thread, b: Thread): number {
  return b.lastMs - a.lastMs || b.root - a.root;
}
