import { EventEmitter } from 'node:events';
import type { ServerResponse } from 'node:http';
import t from 'tap';
import {
  LargePosts,
  largeUploadBytes,
  smallPostBytes,
  uploadsAtOnce,
} from '../../../src/gateway/bots/large-posts.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

const response = () => new EventEmitter() as ServerResponse;

t.test('large posts: a few are read at once; small ones, and senders that left, take no place', async (t) => {
  const clock = new VirtualClock();
  const posts = new LargePosts(clock);
  const begin = (bytes?: number) => {
    const post = Object.assign(new EventEmitter(), { destroyed: false, isRead: false });
    const headers = bytes === undefined ? {} : { 'content-length': String(bytes) };
    void posts.admit(headers, post as unknown as ServerResponse).then(() => {
      post.isRead = true;
    });
    return post;
  };
  const [first] = Array.from({ length: uploadsAtOnce }, () => begin(largeUploadBytes));
  begin(largeUploadBytes).destroyed = true;
  const later = [begin(), begin(largeUploadBytes), begin(100)];
  const read = (): boolean[] => later.map(({ isRead }) => isRead);
  await clock.advance(0);
  t.same(read(), [false, false, true]);
  first?.emit('close');
  await clock.advance(0);
  t.same(read(), [true, false, true]);
});

t.test('large posts: a translation is followed by a pause of its length, also a refused one', async (t) => {
  const clock = new VirtualClock();
  const posts = new LargePosts(clock);
  const startMs = clock.monotonicMs();
  const now = async (): Promise<number> => clock.monotonicMs() - startMs;
  const fail = () => new Promise((_, reject) => clock.after(40, () => reject(new Error('no JSON'))));
  const refused = t.rejects(posts.translate(response(), smallPostBytes + 1, fail), /no JSON/);
  const times = Promise.all([
    posts.translate(response(), smallPostBytes + 1, now),
    posts.translate(response(), smallPostBytes, now),
  ]);
  await clock.advance(100);
  await refused;
  t.same(await times, [80, 0]);
});

t.test('large posts: one whose sender has left keeps its place until it is translated', async (t) => {
  const clock = new VirtualClock();
  const posts = new LargePosts(clock);
  const startMs = clock.monotonicMs();
  for (const post of Array.from({ length: uploadsAtOnce }, response)) {
    await posts.admit({}, post);
    void posts.translate(post, largeUploadBytes, () => new Promise<void>((done) => clock.after(40, done)));
    post.emit('close');
  }
  const admittedMs = posts.admit({}, response()).then(() => clock.monotonicMs() - startMs);
  await clock.advance(100);
  t.equal(await admittedMs, 80);
});
