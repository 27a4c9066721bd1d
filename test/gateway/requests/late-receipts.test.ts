import t from 'tap';
import { congestedEvents, sliceReaders } from '../../../src/delivery/hub.ts';
import { ConnectionContext } from '../../../src/gateway/connections/context.ts';
import { maxReceiptDelayMs } from '../../../src/gateway/requests/proposer.ts';
import { createEdge } from '../../harness/edge.ts';
import { FakeCluster } from '../../harness/fake-engine.ts';
import { settle, VirtualClock } from '../../harness/virtual-clock.ts';
import { addBystanders } from '../../simulation/bystanders.ts';

const total = 2 * congestedEvents;

/** A program writes to a large lobby, each message after the last one's receipt. Delivery gets no turn. */
async function scene() {
  const clock = new VirtualClock();
  const turns: (() => void)[] = [];
  const edge = await createEdge(new FakeCluster(), 1, clock, {}, (action) => turns.push(action));
  addBystanders(edge, sliceReaders + 1);
  const context = new ConnectionContext(null, null);
  for (const op of ['register', 'login'] as const)
    await edge.service.execute(context, { op, user: 'ann', password: 'pw' }, null);
  const send = (to: string) => edge.service.execute(context, { op: 'send', to, text: 'x' }, null);
  const replies: string[] = [];
  const writing = (async () => {
    while (replies.length < total) replies.push((await send('#lobby')).kind);
  })();
  for (let turn = 0; turn < 2 * total; turn++) await settle();
  return { clock, turns, send, replies, writing };
}

t.test('late receipts: a writer to a large conversation waits until delivery catches up', async (t) => {
  const { turns, send, replies, writing } = await scene();
  t.equal(replies.length, congestedEvents);
  t.match(await send('ann'), { kind: 'receipt' }, 'a writer to a small one does not');
  while (turns.length > 0) turns.shift()?.();
  await writing;
  t.same(replies, Array(total).fill('receipt'));
});

t.test('late receipts: the wait is limited', async (t) => {
  const { clock, replies } = await scene();
  await clock.advance(maxReceiptDelayMs);
  t.equal(replies.length, congestedEvents + 1);
});
