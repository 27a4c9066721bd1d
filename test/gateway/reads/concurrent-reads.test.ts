/** Clients that ask for much at once. */
import t, { type Test } from 'tap';
import { readsAtOnce } from '../../../src/gateway/native/read-runner.ts';
import { metric, startNodes } from '../../harness/gateway.ts';
import { NativeClient } from '../../harness/native-client.ts';
import { until } from '../../harness/until.ts';
import { settle } from '../../harness/virtual-clock.ts';

const history = { op: 'history', with: '#lobby', limit: 64 };
const count = 500;
const many = Array.from({ length: count }, (_, q) => ({ ...history, q }));

/** A read of the store takes a turn of the event loop. */
async function scene(t: Test, messages: number) {
  const reads = { begun: 0, running: 0, most: 0 };
  const { nodes, stop } = await startNodes(1, {}, ({ store }) => ({
    store: {
      async readStream(stream, range) {
        reads.begun++;
        reads.most = Math.max(reads.most, ++reads.running);
        await settle();
        reads.running--;
        return store.readStream(stream, range);
      },
    },
  }));
  t.teardown(stop);
  const { httpPort = 0 } = nodes[0] ?? {};
  const [ann, bob] = [await NativeClient.join(httpPort, 'ann'), await NativeClient.join(httpPort, 'bob')];
  for (let i = 0; i < messages; i++) await ann.change({ op: 'send', to: '#lobby', text: 'x'.repeat(8_000) });
  reads.begun = 0;
  return { ann, bob, reads, httpPort };
}

t.test('concurrent reads: all are answered, a few at a time, and other clients meanwhile', async (t) => {
  const { ann, bob, reads } = await scene(t, 1);
  ann.send(many);
  await ann.next(({ q }) => q === 0);
  t.match(await bob.query(history), { ok: true });
  t.ok(reads.begun < count, `after ${reads.begun} reads`);
  bob.send(many);
  for (const client of [ann, bob]) {
    const ends = await Promise.all(many.map(({ q }) => client.next((frame) => frame.q === q && !frame.more)));
    t.ok(ends.every(({ ok }) => ok));
  }
  t.ok(reads.most <= 2 * readsAtOnce, `${reads.most} at once`);
});

t.test(
  'concurrent reads: they wait for a client that does not read, and end with its connection',
  async (t) => {
    const { ann, bob, reads, httpPort } = await scene(t, history.limit);
    ann.stall();
    ann.send(many);
    await until('the first reads', 10_000, () => reads.begun >= readsAtOnce && reads.running === 0);
    ann.close();
    await until(
      'the end of the connection',
      10_000,
      async () => (await metric({ httpPort }, 'conclave_connections{port="native"}')) === 1,
    );
    await bob.query(history);
    await until('the last read', 10_000, () => reads.running === 0);
    // The kernel's buffers take some replies.
    t.ok(reads.begun < count / 2, `${reads.begun} reads`);
  },
);

t.test('concurrent reads: a long thread takes few reads, and has only its own messages', async (t) => {
  const { ann, reads } = await scene(t, 1);
  const wanted = [1];
  for (let sequence = 2; sequence <= 200; sequence++) {
    const isReply = sequence % 3 !== 0 && (sequence < 150 || sequence > 180);
    await ann.change({ op: 'send', to: '#lobby', text: 'x', ...(isReply && { thread: 1 }) });
    if (isReply) wanted.push(sequence);
  }
  reads.begun = 0;
  const { value } = await ann.query({ op: 'thread', conversation: 'lobby', sequence: 1, limit: 500 });
  t.strictSame(
    Object(value).messages.map(({ sequence }: { sequence: number }) => sequence),
    wanted,
  );
  t.equal(reads.begun, 4);
});
