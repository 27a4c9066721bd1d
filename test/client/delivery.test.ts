/** Each message reaches the handler once and in order. */
import t from 'tap';
import { type Random, seededRandom } from '../../src/base/prng.ts';
import { maxQueuedEvents } from '../../src/client/inbox.ts';
import type { MessageEntry, Reply } from '../../src/protocol/requests.ts';
import type { VirtualClock } from '../harness/virtual-clock.ts';
import type { FakeCluster } from './fake-cluster.ts';
import { loggedIn, receipts, within, world } from './world.ts';

t.test('client: delivers messages once and in order while the connection breaks repeatedly', async (t) => {
  const { clock, cluster, got } = await loggedIn();
  const expected: string[] = [];
  for (let round = 0; round < 12; round++) {
    for (let i = 0; i < 5; i++) {
      expected.push(`${round}.${i}`);
      cluster.post('bob', 'ann', `${round}.${i}`);
    }
    await clock.advance(round % 3);
    cluster.breakUser('ann');
    await clock.advance(round * 7);
  }
  await clock.advance(1_000);
  t.strictSame(got, expected);
});

t.test('client: a repeated push is dropped by conversation and sequence', async (t) => {
  const { clock, cluster, got } = await loggedIn();
  cluster.post('bob', 'ann', 'one');
  await clock.advance(5);
  cluster.tellUser('ann', { ev: 'message', ...cluster.messages[0] });
  await clock.advance(5);
  t.strictSame(got, ['one']);
});

t.test(
  'client: drops a push that follows a gap, and requests delivery again from before the gap',
  async (t) => {
    const { clock, cluster, got, kinds } = await loggedIn();
    cluster.post('bob', 'ann', 'one');
    await clock.advance(5);
    cluster.tellUser('ann', { ev: 'message', ...cluster.messages[0], sequence: 3, index: 13, text: 'three' });
    cluster.post('bob', 'ann', 'two');
    cluster.post('bob', 'ann', 'three');
    await clock.advance(50);
    t.strictSame(got, ['one', 'two', 'three']);
    cluster.tellUser('ann', { ev: 'message', ...cluster.messages[0], sequence: 9, index: 99, text: 'nine' });
    await clock.advance(50);
    cluster.tellUser('ann', { ev: 'message', ...cluster.messages[0], sequence: 9, index: 99, text: 'nine' });
    await clock.advance(50);
    t.strictSame(got, ['one', 'two', 'three', 'nine'], 'a permanent gap does not block later messages');
    t.notOk(kinds().includes('down'));
  },
);

t.test(
  'client: a message is acknowledged only after its handler is done, and acknowledgements are coalesced',
  async (t) => {
    const { clock, cluster, client } = await loggedIn();
    const releases: (() => void)[] = [];
    const seen: string[] = [];
    client.onMessage((message: MessageEntry) => {
      seen.push(message.text);
      return new Promise((resolve) => releases.push(resolve));
    });
    cluster.post('bob', 'ann', 'one');
    cluster.post('bob', 'ann', 'two');
    await clock.advance(500);
    t.strictSame(seen, ['one'], 'the next message waits');
    t.equal(cluster.acknowledged.get('ann'), undefined);
    releases.shift()?.();
    await clock.advance(500);
    t.strictSame(seen, ['one', 'two']);
    t.equal(cluster.acknowledged.get('ann'), cluster.messages[0]?.index);
    releases.shift()?.();
    await clock.advance(500);
    t.equal(client.cursor, cluster.messages[1]?.index);
    client.onMessage(() => undefined);
    const before = cluster.heard.filter(({ request }) => request.op === 'ack').length;
    for (let i = 0; i < 50; i++) {
      cluster.post('bob', 'ann', `${i}`);
      await clock.advance(2);
    }
    await clock.advance(200);
    const acks = cluster.heard.filter(({ request }) => request.op === 'ack').length - before;
    t.ok(acks <= 2, `${acks} acknowledgements for 50 messages in 100 ms`);
    t.equal(cluster.acknowledged.get('ann'), cluster.messages.at(-1)?.index);
  },
);

t.test('client: a slow handler receives all messages, even more than the client can queue', async (t) => {
  const { clock, cluster, client } = await loggedIn();
  const seen: string[] = [];
  let release: (() => void) | null = null;
  client.onMessage(({ text }) => {
    seen.push(text);
    if (seen.length > 1) return undefined;
    return new Promise((resolve) => {
      release = resolve;
    });
  });
  const total = maxQueuedEvents + 500;
  for (let i = 0; i < total; i++) cluster.post('bob', 'ann', `${i}`);
  await clock.advance(50);
  t.equal(seen.length, 1);
  (release as (() => void) | null)?.();
  await clock.advance(2_000);
  t.strictSame(
    seen,
    Array.from({ length: total }, (_, i) => `${i}`),
  );
});

t.test(
  'client: acknowledges nothing without a handler, and delivers all messages to one that is set later',
  async (t) => {
    const { clock, cluster, client, got } = await loggedIn();
    client.onMessage(null);
    const total = maxQueuedEvents + 10;
    for (let i = 0; i < total; i++) cluster.post('bob', 'ann', `${i}`);
    await clock.advance(500);
    t.equal(cluster.acknowledged.get('ann'), undefined);
    t.strictSame(got, []);
    client.onMessage(({ text }) => {
      got.push(text);
    });
    await clock.advance(500);
    t.strictSame(
      got,
      Array.from({ length: total }, (_, i) => `${i}`),
    );
    t.equal(cluster.acknowledged.get('ann'), cluster.messages.at(-1)?.index);
  },
);

t.test('client: pending messages have been handled when caughtUp is fulfilled', async (t) => {
  const { clock, cluster, client, got } = world();
  cluster.accounts.set('ann', 'pw').set('bob', 'pw');
  cluster.post('bob', 'ann', 'one');
  cluster.post('bob', 'ann', 'two');
  await within(
    clock,
    100,
    client.login('ann', 'pw').then(() => client.caughtUp()),
  );
  t.strictSame(got, ['one', 'two']);
});

/** Injects a random fault, from which the nodes recover within 1.4 seconds. */
function injectFault(cluster: FakeCluster, clock: VirtualClock, random: Random): void {
  const victim = 1 + random.below(3);
  const other = 1 + ((victim + random.below(2)) % 3);
  const restMs = 20 + random.below(1_200);
  switch (random.below(7)) {
    case 0:
      cluster.kill(victim);
      clock.after(random.below(60), () => cluster.setLeader(other));
      clock.after(restMs, () => cluster.restart(victim));
      return;
    case 1:
      cluster.freeze(victim);
      clock.after(random.below(300), () => cluster.setLeader(other));
      clock.after(restMs, () => cluster.thaw(victim));
      return;
    case 2:
      cluster.setLeader(other);
      cluster.stop(victim);
      clock.after(restMs + 100, () => cluster.restart(victim));
      return;
    case 3:
      cluster.setLeader(null);
      clock.after(restMs, () => cluster.setLeader(other));
      return;
    case 4:
      cluster.losesReplies = 1 + random.below(5);
      cluster.breakUser('ann');
      return;
    case 5:
      cluster.refusals.push('unknown', 'BUSY', 'UNAVAILABLE', 'TOO_MANY_IN_FLIGHT');
      return;
    case 6:
      cluster.setLeader(other);
      return;
  }
}

t.test(
  'client: executes each send once and delivers each message once despite 100 random faults',
  async (t) => {
    for (let seed = 1; seed <= 10; seed++) {
      const random = seededRandom(seed);
      const { clock, cluster, client, got } = await loggedIn({ random });
      const replies: Reply[] = [];
      const texts: string[] = [];
      for (let round = 0; round < 10; round++) {
        injectFault(cluster, clock, random);
        for (let step = 0; step < 12; step++) {
          texts.push(`${round}.${step}`);
          void client.send('bob', `${round}.${step}`).then((reply) => replies.push(reply));
          if (random.below(3) === 0) cluster.post('bob', 'ann', 'from bob');
          await clock.advance(random.below(40));
        }
        await clock.advance(1_500);
      }
      await clock.advance(10_000);
      t.equal(receipts(replies), texts.length, `seed ${seed}: every send ended as a receipt`);
      const sent = cluster.messages.filter(({ from }) => from === 'ann').map(({ text }) => text);
      t.strictSame([...sent].sort(), [...texts].sort(), `seed ${seed}: each was executed once`);
      t.strictSame(
        got,
        cluster.messages.map(({ text }) => text),
        `seed ${seed}: delivered once, in log order`,
      );
      await client.close();
      await clock.advance(10_000);
      t.equal(clock.timers, 0);
    }
  },
);
