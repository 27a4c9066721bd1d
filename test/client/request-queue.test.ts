import t from 'tap';
import { limits } from '../../src/base/limits.ts';
import { type Random, seededRandom } from '../../src/base/prng.ts';
import { RequestQueue } from '../../src/client/request-queue.ts';
import { jsonOf } from '../../src/protocol/compact-frames.ts';

const now = 1_700_000_000_000;

/** The first request numbers of a new process that resumes a session. */
function firstNumbers(highest: number, wallMs: number, random: Random, count = 3): number[] {
  const queue = new RequestQueue({ random, giveUpMs: 1_000, readGiveUpMs: 1_000 });
  queue.skipNumbers(highest, wallMs);
  for (let i = 0; i < count; i++) queue.add({ op: 'send', to: 'bob', text: `${i}` }, 0, () => undefined);
  return queue.take(0).map((part) => JSON.parse(jsonOf(part)).n);
}

t.test(
  'request queue: processes that resume the same session use ascending, distinct request numbers',
  async (t) => {
    let last = 0;
    for (let i = 0; i < 50; i++) {
      const numbers = firstNumbers(6, now + i, seededRandom(i), limits.inFlightPerSession);
      t.equal(numbers.length, limits.inFlightPerSession);
      t.ok(Number(numbers[0]) > last, 'above all numbers of the earlier process');
      last = Number(numbers.at(-1));
    }
    t.ok(Number.isSafeInteger(last));
  },
);

t.test(
  'request queue: if the clock is of no use, numbers start at a random distance above the highest one',
  async (t) => {
    const random = seededRandom(3);
    const highest = now * 2 ** 11 + 70;
    for (const wallMs of [0, now - 1_000, now, 2 ** 45, Number.NaN]) {
      const places = new Set<number>();
      for (let i = 0; i < 20; i++) {
        const [first = 0, second = 0] = firstNumbers(highest, wallMs, random);
        t.ok(
          first > highest + limits.inFlightPerSession,
          'above all numbers that an earlier process may have in flight',
        );
        t.ok(Number.isSafeInteger(first) && second === first + 1);
        places.add(first);
      }
      t.ok(places.size > 15, `${places.size} of 20 are different`);
    }
  },
);

t.test(
  'request queue: a login is sent when nothing else is in flight, and later requests wait for its answer',
  async (t) => {
    const queue = new RequestQueue({ random: seededRandom(1), giveUpMs: 1_000, readGiveUpMs: 1_000 });
    const ignored = (): void => undefined;
    // The queue does not read the value.
    const value = { op: 'logout' } as const;
    const leaving = (): string[] => queue.take(0).map((part) => JSON.parse(jsonOf(part)).op);
    queue.add({ op: 'send', to: 'bob', text: 'as ann' }, 0, ignored);
    queue.add({ op: 'users' }, 0, ignored);
    queue.add({ op: 'login', user: 'eve', password: 'pw' }, 0, ignored);
    queue.add({ op: 'send', to: 'bob', text: 'as eve' }, 0, ignored);
    t.same(leaving(), ['send', 'users']);
    queue.reply({ n: 1, ok: true, value }, 0);
    t.same(leaving(), [], 'a read is in flight');
    queue.reply({ q: 1, ok: true, value }, 0);
    t.same(leaving(), ['login']);
    queue.disconnected(0);
    t.same(leaving(), ['login'], 'after a disconnection it is repeated, again alone');
    queue.reply({ n: 2, ok: true, value }, 0);
    t.same(leaving(), ['send']);
  },
);

t.test('request queue: a list is not asked for again while its parts arrive', async (t) => {
  const queue = new RequestQueue({ random: seededRandom(1), giveUpMs: 60_000, readGiveUpMs: 60_000 });
  const outcomes: unknown[] = [];
  queue.add({ op: 'users' }, 0, (reply) => outcomes.push(reply));
  const [q] = queue.take(0).map((part) => JSON.parse(jsonOf(part)).q);
  const users = ['ann', 'bob', 'cy'].map((name) => ({ name, online: false }));
  for (const [at, user] of users.entries()) {
    const nowMs = (at + 1) * limits.operationMs;
    queue.expire(nowMs);
    t.same(queue.take(nowMs), []);
    queue.reply(
      { q, ok: true, value: { op: 'users', users: [user] }, ...(at < 2 ? { more: true } : {}) },
      nowMs,
    );
  }
  t.same(outcomes, [{ kind: 'receipt', value: { op: 'users', users } }]);
});
