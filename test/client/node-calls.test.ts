import t from 'tap';
import { seededRandom } from '../../src/base/prng.ts';
import { NodeCalls } from '../../src/client/node-calls.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';

/** Makes two calls. Node `i` answers after `delaysMs[i]`. Returns the nodes that were asked, with the times. */
async function askTwice(delaysMs: readonly number[]): Promise<string[]> {
  const clock = new VirtualClock();
  const startMs = clock.monotonicMs();
  const asked: string[] = [];
  const calls = new NodeCalls({
    clock,
    random: seededRandom(1),
    addresses: () => delaysMs.map((_, port) => ({ host: 'node', port })),
    session: () => ({ id: '', secret: '' }),
    giveUpMs: 60_000,
    isClosed: () => false,
    http: {
      call: ({ port }) =>
        new Promise((resolve) => {
          asked.push(`${port} at ${clock.monotonicMs() - startMs}`);
          clock.after(delaysMs[port] ?? 0, () => resolve({ status: 200, body: new Uint8Array(0) }));
        }),
    },
  });
  const call = () => calls.call({ method: 'GET', path: '/' });
  void call().then(call);
  await clock.advance(10_000);
  return asked;
}

t.test('node calls: a transfer continues on the node that answers its first call soonest', async (t) => {
  t.same(await askTwice([10, 10, 10]), ['0 at 0', '0 at 10'], 'all work');
  t.same(await askTwice([60_000, 10, 10]), ['0 at 0', '1 at 1000', '1 at 1010'], 'one is silent');
  t.same(await askTwice([1_500, 1_500, 1_500]), ['0 at 0', '1 at 1000', '0 at 1500'], 'the network is slow');
});
