import t from 'tap';
import { maxQueued } from '../../../src/delivery/floods.ts';
import { sliceReaders } from '../../../src/delivery/hub.ts';
import { bytesPerWeight } from '../../../src/delivery/weight.ts';
import { ConnectionContext } from '../../../src/gateway/connections/context.ts';
import { burstMs, deliveriesPerMs, maxAheadMs } from '../../../src/gateway/requests/fan-out-limit.ts';
import { announceMs, noteLifetimeMs } from '../../../src/gateway/requests/shared-floods.ts';
import { maxOverdue, maxReceiptDelayMs } from '../../../src/gateway/requests/writer-pacer.ts';
import type { ClientRequest } from '../../../src/protocol/operations.ts';
import { createEdge } from '../../harness/edge.ts';
import { FakeCluster } from '../../harness/fake-engine.ts';
import { settle, VirtualClock } from '../../harness/virtual-clock.ts';
import { addBystanders } from '../../simulation/bystanders.ts';

const total = 2 * maxQueued.events;
const toLobby = { op: 'send', to: '#lobby', text: 'x' } as const;
const weight = 32;
const longToLobby = { ...toLobby, text: 'x'.repeat((weight - 1) * bytesPerWeight) };
const toAnn = { ...toLobby, to: 'ann' };

/** A program writes to a large lobby, each message after the last one's receipt. Delivery gets no turn. */
async function scene(writerNode: 'own' | 'other') {
  const [clock, cluster] = [new VirtualClock(), new FakeCluster()];
  const turns: (() => void)[] = [];
  const crowded = await createEdge(cluster, 1, clock, {}, (action) => turns.push(action));
  addBystanders(crowded, sliceReaders + 1);
  const { service } = writerNode === 'own' ? crowded : await createEdge(cluster, 2, clock);
  const logIn = async (user: string) => {
    const context = new ConnectionContext(null, null);
    for (const op of ['register', 'login'] as const)
      await service.execute(context, { op, user, password: 'pw' }, null);
    return (request: ClientRequest) => service.execute(context, request, null);
  };
  const [ann, bob] = [await logIn('ann'), await logIn('bob')];
  const replies: string[] = [];
  const writing = (async () => {
    while (replies.length < total) replies.push((await ann(toLobby)).kind);
  })();
  for (let turn = 0; turn < 4 * total; turn++) await settle();
  const catchUp = async (): Promise<void> => {
    while (turns.length > 0) turns.shift()?.();
    await clock.advance(announceMs.longest);
    await writing;
  };
  return { clock, crowded, ann, bob, replies, writing, catchUp };
}

for (const node of ['own', 'other'] as const) {
  t.test(
    `late receipts: a writer to a large conversation waits for delivery on the ${node} node`,
    async (t) => {
      const { ann, replies, catchUp } = await scene(node);
      t.equal(replies.length, maxQueued.events);
      t.match(await ann(toAnn), { kind: 'receipt' }, 'a writer to a small one does not');
      await catchUp();
      t.same(replies, Array(total).fill('receipt'));
    },
  );

  t.test(`late receipts: the wait for the ${node} node is limited`, async (t) => {
    const { clock, replies } = await scene(node);
    await clock.advance(maxReceiptDelayMs);
    t.equal(replies.length, maxQueued.events + 1);
  });

  t.test(
    `late receipts: a writer far ahead of the ${node} node is refused until it catches up`,
    async (t) => {
      const { clock, ann, bob, catchUp } = await scene(node);
      const burst = Array.from({ length: maxOverdue }, () => ann(toLobby));
      t.match(await bob(toAnn), { kind: 'receipt' });
      t.match(await ann(toAnn), { kind: 'receipt' }, 'not while late receipts may be enough');
      await clock.advance(maxReceiptDelayMs);
      t.match(await ann(toAnn), { code: 'BUSY' });
      t.match(await bob(toAnn), { kind: 'receipt' }, 'other accounts are not');
      t.match(await ann({ op: 'create-group', group: 'team' }), { kind: 'receipt' }, 'nor are other changes');
      await catchUp();
      t.ok((await Promise.all(burst)).every(({ kind }) => kind === 'receipt'));
      t.match(await ann(toAnn), { kind: 'receipt' });
    },
  );
}

t.test('late receipts: a node that dies while it is behind delays nobody for long', async (t) => {
  const { clock, crowded, replies, writing } = await scene('other');
  crowded.stop();
  await clock.advance(noteLifetimeMs);
  await writing;
  t.equal(replies.length, total);
});

t.test(
  'late receipts: a writer to a crowd on another node is limited before that reports a flood',
  async (t) => {
    const { clock, crowded, ann, bob, catchUp } = await scene('other');
    await catchUp();
    await catchUp();
    const msEach = 2;
    for (let at = 0; at < msEach * deliveriesPerMs; at++) crowded.delivery.presence.connect(100 + at);
    await clock.advance(burstMs);
    for (const round of ['first', 'after a pause']) {
      let receipts = 0;
      for (let at = 0; at < burstMs / msEach + 10; at++) void ann(toLobby).then(() => receipts++);
      t.match(await bob(toLobby), { kind: 'receipt' }, 'another writer is not');
      t.match(await ann(toAnn), { kind: 'receipt' }, 'nor is a small conversation');
      t.equal(receipts, burstMs / msEach, round);
      await clock.advance(5 * msEach);
      t.equal(receipts, burstMs / msEach + 5);
      await catchUp();
      await clock.advance(burstMs);
    }
  },
);

t.test('late receipts: a writer of long texts is refused after fewer of them', async (t) => {
  const { clock, bob } = await scene('own');
  for (const [count, kind] of [
    [maxOverdue / weight - 1, 'receipt'],
    [1, 'rejection'],
  ] as const) {
    for (let at = 0; at < count; at++) void bob(longToLobby);
    await bob(toAnn);
    await clock.advance(maxReceiptDelayMs);
    t.match(await bob(toAnn), { kind });
  }
});

t.test('late receipts: a writer far above the limit is refused at once, for a bounded time', async (t) => {
  const { clock, crowded, ann, bob, catchUp } = await scene('other');
  await catchUp();
  for (let at = 0; at < deliveriesPerMs; at++) crowded.delivery.presence.connect(100 + at);
  await clock.advance(burstMs);
  const allowed = Math.floor((burstMs + maxAheadMs) / weight);
  for (const [count, kind] of [
    [allowed, 'receipt'],
    [3 * allowed, 'rejection'],
  ] as const) {
    for (let at = 0; at < count; at++) void ann(longToLobby);
    t.match(await bob(toAnn), { kind: 'receipt' });
    t.match(await ann(toAnn), { kind });
  }
  await catchUp();
  await clock.advance(maxAheadMs);
  t.match(await ann(toAnn), { kind: 'receipt' });
});
