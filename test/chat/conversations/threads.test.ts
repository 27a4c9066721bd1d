import t from 'tap';
import { PackedMap } from '../../../src/base/packed-map.ts';
import { seededRandom } from '../../../src/base/prng.ts';
import { ThreadKeys, Threads } from '../../../src/chat/conversations/threads.ts';
import { ChangeSet } from '../../../src/chat/rows/changes.ts';
import { threadRow } from '../../../src/chat/rows/conversation-rows.ts';
import type { Thread } from '../../../src/chat/vocabulary/thread-types.ts';

/** The id of each is the beginning of the next. */
const conversations = ['g:1', 'g:12', 'g:123'];
const accounts = [1, 12];

interface Reply {
  readonly conversation: string;
  readonly sequence: number;
  readonly root: number;
  readonly from: number;
}

function restored(threads: Threads): Threads {
  const rows = new PackedMap();
  const keys = new ThreadKeys();
  for (const { key, encode } of threads.rows()) {
    rows.set(key.slice(2), encode());
    keys.add(threadRow.decode(key.slice(2), encode()) as Thread);
  }
  const copy = new Threads(new ChangeSet());
  copy.restore(rows, keys);
  return copy;
}

t.test(
  'threads: replies and followers are found, also after retention, a deletion and a restart',
  async (t) => {
    const random = seededRandom(1);
    const threads = new Threads(new ChangeSet());
    let replies: Reply[] = [];
    for (let sequence = 31; sequence <= 1_100; sequence++) {
      for (const conversation of conversations.filter(() => random.below(2) === 0)) {
        const [root, from] = [1 + random.below(30), accounts[random.below(2)] ?? 0];
        threads.reply(root, { conversation, sequence, from, sentMs: sequence });
        threads.follow(conversation, root, from, sequence);
        replies.push({ conversation, sequence, root, from });
      }
    }
    for (let root = 1; root < 12; root++) threads.forget('g:1', root);
    threads.drop('g:12');
    replies = replies.filter(({ conversation }) => conversation !== 'g:12');
    replies = replies.filter(({ conversation, root }) => conversation !== 'g:1' || root >= 12);
    for (const each of [threads, restored(threads)]) {
      for (const id of conversations) {
        const own = replies.filter(({ conversation }) => conversation === id);
        const sequences = Array.from({ length: 1_102 }, (_, sequence) => sequence);
        t.equal(
          sequences.map((at) => `${each.rootOf(id, at)} ${each.repliesAfter(id, at)}`).join(),
          sequences
            .map(
              (at) =>
                `${own.find((one) => one.sequence === at)?.root} ${own.filter((one) => one.sequence > at).length}`,
            )
            .join(),
        );
      }
      const names = (all: readonly Pick<Reply, 'conversation' | 'root'>[]) =>
        [...new Set(all.map(({ conversation, root }) => `${conversation} ${root}`))].sort();
      t.equal(each.removeFollower(1, Number.POSITIVE_INFINITY), false);
      t.strictSame([...each.followedBy(1)], []);
      t.strictSame(names([...each.followedBy(12)]), names(replies.filter(({ from }) => from === 12)));
    }
  },
);

t.test('threads: thousands in one conversation, with large sequences, survive a restart', async (t) => {
  const [conversation, count, first] = ['g:1', 3_000, 2 ** 53 - 7_000];
  const roots = Array.from({ length: count }, (_, at) => first + at);
  const threads = new Threads(new ChangeSet());
  for (const root of roots) threads.reply(root, { conversation, sequence: root + count, from: 1, sentMs: 1 });
  for (const each of [threads, restored(threads)]) {
    t.equal(roots.map((root) => each.rootOf(conversation, root + count)).join(), roots.join());
    t.equal(each.repliesAfter(conversation, 0), count);
    for (const root of roots.slice(0, -1)) each.forget(conversation, root);
    t.equal(each.repliesAfter(conversation, 0), 1);
  }
});
