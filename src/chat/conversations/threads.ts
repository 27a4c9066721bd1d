/** Threads, one row for each. Records of messages do not name their thread: without its row, the replies are quoted replies. */
import { firstAbove } from '../../base/sorted.ts';
import type { ChangeSet, Row } from '../rows/changes.ts';
import { threadId, threadRow } from '../rows/conversation-rows.ts';
import { Table } from '../rows/table.ts';
import type { Thread, ThreadsView } from '../vocabulary/thread-types.ts';
import type { AccountId, ConversationId, Message } from '../vocabulary/types.ts';

const shownAuthors = 5;

/** The replies of all threads of a conversation, ascending, each with its root at the same position. */
interface ReplyIndex {
  readonly sequences: number[];
  readonly roots: number[];
}

export class Threads implements ThreadsView {
  readonly #threads: Table<string, Thread>;
  readonly #replies = new Map<ConversationId, ReplyIndex>();
  /** Ids of rows. */
  readonly #followed = new Map<AccountId, Set<string>>();

  constructor(changes: ChangeSet) {
    this.#threads = new Table(changes, threadRow);
  }

  of(conversation: ConversationId, root: number): Thread | undefined {
    return this.#replies.has(conversation) ? this.#threads.get(threadId({ conversation, root })) : undefined;
  }

  rootOf(conversation: ConversationId, sequence: number): number | undefined {
    const index = this.#replies.get(conversation);
    if (index === undefined) return undefined;
    const at = firstAbove(index.sequences, (reply) => reply >= sequence);
    return index.sequences[at] === sequence ? index.roots[at] : undefined;
  }

  repliesAfter(conversation: ConversationId, sequence: number): number {
    const sequences = this.#replies.get(conversation)?.sequences ?? [];
    return sequences.length - firstAbove(sequences, (reply) => reply > sequence);
  }

  in(conversation: ConversationId): readonly Thread[] {
    return [...new Set(this.#replies.get(conversation)?.roots)].flatMap(
      (root) => this.of(conversation, root) ?? [],
    );
  }

  followedBy(account: AccountId): readonly Thread[] {
    return [...(this.#followed.get(account) ?? [])].flatMap((id) => this.#threads.get(id) ?? []);
  }

  /** Adds the conversation's newest message to the thread of `root`, which is not itself a reply in a thread. */
  reply(root: number, message: Pick<Message, 'conversation' | 'sequence' | 'from' | 'sentMs'>): void {
    const { conversation, sequence, from, sentMs: lastMs } = message;
    const { replies = [], authors = [], followers = [] } = this.of(conversation, root) ?? {};
    this.#threads.put({
      conversation,
      root,
      replies: [...replies, sequence],
      lastMs,
      authors: [...new Set([...authors, from])].slice(0, shownAuthors),
      followers,
    });
    this.#indexReply(conversation, sequence, root);
  }

  /** Undefined if the account does not follow the thread. */
  readBy(conversation: ConversationId, root: number, account: AccountId): number | undefined {
    return this.of(conversation, root)?.followers.find((follower) => follower.account === account)?.read;
  }

  /** Sets how far a follower has read; null: the account no longer follows. */
  follow(conversation: ConversationId, root: number, account: AccountId, read: number | null): void {
    const thread = this.of(conversation, root);
    if (thread === undefined) return;
    const others = thread.followers.filter((follower) => follower.account !== account);
    this.#threads.put({ ...thread, followers: read === null ? others : [...others, { account, read }] });
    if (read === null) this.#followed.get(account)?.delete(threadId(thread));
    else this.#indexFollower(account, threadId(thread));
  }

  removeFollower(account: AccountId): void {
    for (const { conversation, root } of this.followedBy(account))
      this.follow(conversation, root, account, null);
    this.#followed.delete(account);
  }

  /** Deletes the threads whose root is below the sequence. */
  dropBelow(conversation: ConversationId, first: number): void {
    const index = this.#replies.get(conversation);
    if (index === undefined) return;
    for (const root of new Set(index.roots.filter((each) => each < first))) {
      const id = threadId({ conversation, root });
      for (const { account } of this.#threads.get(id)?.followers ?? [])
        this.#followed.get(account)?.delete(id);
      this.#threads.delete(id);
    }
    const sequences = index.sequences.filter((_, at) => (index.roots[at] ?? 0) >= first);
    if (sequences.length === 0) this.#replies.delete(conversation);
    else this.#replies.set(conversation, { sequences, roots: index.roots.filter((root) => root >= first) });
  }

  restore(threads: readonly Thread[]): void {
    this.#threads.restore(threads);
    const replies = threads.flatMap((thread) => thread.replies.map((sequence) => ({ sequence, thread })));
    replies.sort((a, b) => a.sequence - b.sequence);
    for (const { sequence, thread } of replies) this.#indexReply(thread.conversation, sequence, thread.root);
    for (const thread of threads) {
      const id = threadId(thread);
      for (const { account } of thread.followers) this.#indexFollower(account, id);
    }
  }

  rows(): Iterable<Row> {
    return this.#threads.rows();
  }

  clear(): void {
    this.#threads.clear();
    this.#replies.clear();
    this.#followed.clear();
  }

  #indexReply(conversation: ConversationId, sequence: number, root: number): void {
    const index = this.#replies.get(conversation) ?? { sequences: [], roots: [] };
    this.#replies.set(conversation, index);
    index.sequences.push(sequence);
    index.roots.push(root);
  }

  #indexFollower(account: AccountId, id: string): void {
    this.#followed.set(account, (this.#followed.get(account) ?? new Set<string>()).add(id));
  }
}
