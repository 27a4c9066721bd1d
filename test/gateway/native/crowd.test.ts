import t from 'tap';
import { limits } from '../../../src/base/limits.ts';
import { flushesPerTurn } from '../../../src/gateway/native/flush-queue.ts';
import { crowdConnections } from '../../../src/gateway/native/load-notice.ts';
import { startNodes, until } from '../../harness/gateway.ts';
import { NativeClient, newSession } from '../../harness/native-client.ts';
import { until as eventually } from '../../harness/until.ts';

t.test(
  'native: a crowd that waited for one barrier is welcomed over several turns, writers first',
  async (t) => {
    const { nodes, stop } = await startNodes(1);
    t.teardown(stop);
    const [node] = nodes;
    if (node === undefined) throw new Error('expected a node');
    const credentials = newSession();
    const crowd = [await NativeClient.join(node.httpPort, 'ann', credentials)];
    t.teardown(() => {
      for (const client of crowd) client.close();
    });
    const waiting: (() => void)[] = [];
    const patience: (number | undefined)[] = [];
    node.engine.barrier = (patienceMs?: number) => {
      patience.push(patienceMs);
      return new Promise((resolve) => waiting.push(resolve));
    };
    const size = 8 * flushesPerTurn;
    const hello = { op: 'hello', v: 1, ...credentials };
    for (let count = 0; count < size; count++) {
      const client = await NativeClient.open(node.httpPort);
      client.send(hello);
      crowd.push(client);
    }
    await until(() => waiting.length === size);
    const writer = await NativeClient.open(node.httpPort);
    crowd.push(writer);
    writer.send([hello, { op: 'send', to: 'ann', text: 'hi', n: 3, low: 3 }]);
    await until(() => waiting.length > size);
    t.strictSame(
      [patience[0], patience.at(-1)],
      [undefined, 60_000],
      'only in a crowd is the barrier patient',
    );

    const welcomed = () => crowd.filter(({ received }) => received.some(({ ev }) => ev === 'welcome')).length;
    for (const resolve of waiting) {
      resolve();
      // Keeps the order: a patient barrier takes fewer microtasks than the others.
      await Promise.resolve();
    }
    // Arrives when its welcome is already at the end of the queue.
    const late = crowd[size];
    late?.send({ op: 'ping' });
    t.match(await writer.next(({ n }) => n === 3), { ok: true });
    await late?.next(({ ev }) => ev === 'welcome');
    t.ok(welcomed() < size - flushesPerTurn, 'the last two are answered before many others');
    await Promise.all(crowd.map((client) => client.next(({ ev }) => ev === 'welcome')));
  },
);

/** One client that is logged in, and standby connections up to a crowd. */
async function crowdOn(port: number) {
  const ann = await NativeClient.join(port, 'ann');
  const standbys: NativeClient[] = [];
  while (standbys.length < crowdConnections) standbys.push(await NativeClient.open(port));
  ann.send({ op: 'ping' });
  await ann.next(({ ev }) => ev === 'load');
  return { ann, standbys };
}

t.test('native: a crowded node that stops serves its clients until they have moved', async (t) => {
  const { nodes, stop } = await startNodes(2);
  t.teardown(stop);
  const node = nodes.find(({ id, engine }) => engine.status().leader !== id);
  if (node === undefined) throw new Error('expected a follower');
  const { ann, standbys } = await crowdOn(node.httpPort);
  const drained = node.gateway.drain();
  t.match(await ann.next(({ ev }) => ev === 'closing'), { code: 'GOING_AWAY' });
  await Promise.all(standbys.map((standby) => standby.closed()));
  await t.rejects(NativeClient.open(node.httpPort), { code: 'ECONNREFUSED' });
  t.match(await ann.change({ op: 'send', to: 'ann', text: 'still here' }), { ok: true });
  t.match(await ann.next(({ ev }) => ev === 'message'), { text: 'still here' });
  t.notOk(
    ann.received.some(({ ev, connections }) => ev === 'load' && connections === 0),
    'the last client stays patient',
  );
  ann.close();
  await drained;
});

t.test('native: a node does not drain with few clients, or while it leads', async (t) => {
  const { nodes, stop } = await startNodes(2);
  t.teardown(stop);
  for (const { id, engine, gateway, httpPort } of nodes) {
    if (engine.status().leader === id) await crowdOn(httpPort);
    await gateway.drain();
    await t.resolves(NativeClient.join(httpPort, `late${id}`));
  }
});

t.test('native: the standby connections of a large crowd are not told of elections', async (t) => {
  const { nodes, stop } = await startNodes(1);
  t.teardown(stop);
  const [node] = nodes;
  if (node === undefined) throw new Error('expected a node');
  const standby = await NativeClient.open(node.httpPort, {}, '/ws?faults');
  for (let count = 1; count < limits.largeCrowdConnections; count++) await NativeClient.open(node.httpPort);
  node.engine.setLeader(null);
  node.engine.setLeader(node.id);
  standby.send({ op: 'hello', v: 1, ...newSession() });
  t.match(await standby.next(() => true), { ev: 'welcome' });
});

t.test('native: a pong says that the node is busy, but only to a crowd', async (t) => {
  const { nodes, stop } = await startNodes(1);
  t.teardown(stop);
  const port = nodes[0]?.httpPort ?? 0;
  const bob = await NativeClient.join(port, 'bob');
  const pongAfter = (blockedMs: number) => {
    // The node runs in this thread.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, blockedMs);
    bob.received.length = 0;
    bob.send({ op: 'ping' });
    return bob.next(({ ev }) => ev === 'pong');
  };
  await pongAfter(100);
  t.strictSame(await pongAfter(100), { ev: 'pong' });
  await crowdOn(port);
  await t.resolves(eventually('busy', 20_000, async () => (await pongAfter(100)).busy === true));
  await t.resolves(eventually('idle', 20_000, async () => (await pongAfter(0)).busy === undefined));
});
