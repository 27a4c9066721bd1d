/** Threads, one row for each. Records of messages do not name their thread: without its row, the replies are quoted replies. */
import { PackedMap } from '../../base/packed-map.ts';
import type { ChangeSet, Row } from '../rows/changes.ts';
import { threadId, threadRow } from '../rows/conversation-rows.ts';
import { PackedTable } from '../rows/packed-table.ts';
import type { FrozenThreads } from '../vocabulary/frozen-state.ts';
import type { Thread, ThreadsView } from '../vocabulary/thread-types.ts';
import type { AccountId, ConversationId, Message } from '../vocabulary/types.ts';
import { ThreadReplies } from './thread-replies.ts';

const shownAuthors = 5;
const mostWaiting = 1_024;
const noValue = new Uint8Array(0);

/** Indexes of the stored threads, by reply and by follower. Collected while their rows are checked. */
export class ThreadKeys {
  readonly #replies = new ThreadReplies();
  /** Threads of one conversation, whose replies are indexed together. */
  #waiting: Thread[] = [];
  readonly #idsByFollower = new Map<AccountId, string[]>();

  add(thread: Thread): void {
    if (this.#waiting.length === mostWaiting || this.#waiting[0]?.conversation !== thread.conversation)
      this.#addWaiting();
    this.#waiting.push(thread);
    let id: string | undefined;
    for (const { account } of thread.followers) {
      id ??= threadId(thread);
      const ids = this.#idsByFollower.get(account);
      if (ids === undefined) this.#idsByFollower.set(account, [id]);
      else ids.push(id);
    }
  }

  replies(): ThreadReplies {
    this.#addWaiting();
    return this.#replies;
  }

  /** Inserts the keys in their order, which is several times faster than in the order of the threads. */
  followed(): PackedMap {
    const followed = new PackedMap();
    for (const account of [...this.#idsByFollower.keys()].sort()) {
      for (const id of this.#idsByFollower.get(account) ?? [])
        followed.set(followedKey(account, id), noValue);
    }
    return followed;
  }

  #addWaiting(): void {
    const [first] = this.#waiting;
    if (first !== undefined) this.#replies.add(first.conversation, this.#waiting);
    this.#waiting = [];
  }
}

export class Threads implements ThreadsView {
  readonly #threads: PackedTable<Thread>;
  #replies = new ThreadReplies();
  /** Keys: `<account>/<id of the row>`. Those of a deleted conversation stay until `followedBy` meets them. */
  #followed = new PackedMap();

  constructor(changes: ChangeSet) {
    this.#threads = new PackedTable(changes, threadRow);
  }

  of(conversation: ConversationId, root: number): Thread | undefined {
    return this.#threads.isEmpty ? undefined : this.#threads.get(threadId({ conversation, root }));
  }

  rootOf(conversation: ConversationId, sequence: number): number | undefined {
    return this.#replies.rootOf(conversation, sequence);
  }

  repliesAfter(conversation: ConversationId, sequence: number): number {
    return this.#replies.countAfter(conversation, sequence);
  }

  frozen(): FrozenThreads {
    const threads = this.#threads.copy();
    return {
      in: (conversation) => threads.values(`${conversation}/`),
      of: (conversation, root) => threads.get(threadId({ conversation, root })),
    };
  }

  *followedBy(account: AccountId): Generator<Thread, undefined> {
    const prefix = `${account}/`;
    for (let from = prefix; ;) {
      const [[key] = []] = this.#followed.entries(prefix, from);
      if (key === undefined) return;
      from = `${key}\0`;
      const thread = this.#threads.get(key.slice(prefix.length));
      if (thread?.followers.some((follower) => follower.account === account)) yield thread;
      else this.#removeOutdated(account, key);
    }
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
    this.#replies.add(conversation, [{ root, replies: [sequence] }]);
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
    const key = followedKey(account, threadId(thread));
    if (read === null) this.#followed.delete(key);
    else this.#followed.set(key, noValue);
  }

  /** Removes the account from its first `count` threads. True if it follows more. */
  removeFollower(account: AccountId, count: number): boolean {
    let left = count;
    for (const { conversation, root } of this.followedBy(account)) {
      if (left-- === 0) return true;
      this.follow(conversation, root, account, null);
    }
    return false;
  }

  /** Deletes the thread of a message that no longer exists, if it has one. */
  forget(conversation: ConversationId, root: number): void {
    const thread = this.of(conversation, root);
    if (thread === undefined) return;
    const id = threadId(thread);
    for (const { account } of thread.followers) this.#followed.delete(followedKey(account, id));
    this.#replies.remove(conversation, thread.replies);
    this.#threads.delete(id);
  }

  /** Deletes all threads of a conversation that no longer exists, without reading them. */
  drop(conversation: ConversationId): void {
    this.#threads.deleteAll(`${conversation}/`);
    this.#replies.drop(conversation);
  }

  restore(rows: PackedMap, keys: ThreadKeys): void {
    this.#threads.restore(rows);
    this.#replies = keys.replies();
    this.#followed = keys.followed();
  }

  rows(): Iterable<Row> {
    return this.#threads.rows();
  }

  clear(): void {
    this.#threads.clear();
    this.#replies = new ThreadReplies();
    this.#followed = new PackedMap();
  }

  /** Removes the other keys of a deleted conversation too, without visiting them. */
  #removeOutdated(account: AccountId, key: string): void {
    const idPrefix = key.slice(key.indexOf('/') + 1, key.lastIndexOf('/') + 1);
    const [other] = this.#threads.values(idPrefix);
    if (other === undefined) this.#followed.deleteAll(followedKey(account, idPrefix));
    else this.#followed.delete(key);
  }
}

function followedKey(account: AccountId, id: string): string {
  return `${account}/${id}`;
}
