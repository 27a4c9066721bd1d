/** Connections that open slowly, as TLS handshakes do on a busy machine, or never. */
import t from 'tap';
import { seededRandom } from '../../src/base/prng.ts';
import type { Client } from '../../src/client/client.ts';
import type { Dialer } from '../../src/client/ports.ts';
import { timings } from '../../src/client/timings.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';
import { FakeCluster } from './fake-cluster.ts';
import { clientOf } from './world.ts';

interface World {
  readonly clock: VirtualClock;
  readonly cluster: FakeCluster;
  readonly client: Client;
  readonly kinds: string[];
}

/** `openMs`: the timeout that the dialer requests; each connection opens `slowMs` after it was dialled. */
function world(slowMs: number, openMs: number | undefined): World {
  const clock = new VirtualClock();
  const cluster = new FakeCluster(clock, 3);
  const dialer: Dialer = {
    ...(openMs === undefined ? {} : { openMs }),
    dial: (address, listener) =>
      cluster.dial(address, {
        opened: () => void clock.after(slowMs, () => listener.opened()),
        received: (text) => listener.received(text),
        closed: (reason) => listener.closed(reason),
      }),
  };
  const random = seededRandom(7);
  const kinds: string[] = [];
  const client = clientOf(clock, cluster, { random, dialer, onStatus: ({ kind }) => kinds.push(kind) });
  return { clock, cluster, client, kinds };
}

t.test('client: waits longer for a connection to open if the dialer requests a longer timeout', async (t) => {
  const slowMs = 2 * timings.dialMs;
  const patient = world(slowMs, timings.secureDialMs);
  t.teardown(() => patient.client.close());
  await patient.clock.advance(slowMs + 100);
  t.strictSame(patient.kinds.slice(0, 2), ['connecting', 'connected'], 'at the first attempt');

  const hasty = world(slowMs, undefined);
  t.teardown(() => hasty.client.close());
  await hasty.clock.advance(10 * slowMs);
  t.strictSame(
    hasty.kinds.slice(0, 4),
    ['connecting', 'connecting', 'connecting', 'connected'],
    'otherwise the timeout doubles',
  );
});

t.test('client: gives up a connection attempt after the timeout that the dialer requests', async (t) => {
  const { clock, cluster, client } = world(10 * timings.secureDialMs, timings.secureDialMs);
  t.teardown(() => client.close());
  await clock.advance(timings.secureDialMs - 1);
  t.equal(cluster.dialled.length, 1);
  await clock.advance(100);
  t.equal(cluster.dialled.length, 2, 'then another node is tried');
});

t.test('client: in a crowd, waits longer for its standby connection to open, but not forever', async (t) => {
  const { clock, cluster, client } = world(0, undefined);
  t.teardown(() => client.close());
  cluster.accounts.set('ann', 'pw');
  void client.login('ann', 'pw');
  await clock.advance(1_000);
  cluster.tellUser('ann', { ev: 'load', connections: 8_192 });
  await clock.advance(10);
  const before = cluster.dialled.length;
  const dials = () => cluster.dialled.length - before;
  const hangUntilDialled = async () => {
    for (const node of [2, 3]) {
      cluster.kill(node);
      cluster.restart(node);
      cluster.freeze(node);
    }
    const earlier = dials();
    for (let seconds = 0; dials() === earlier && seconds < 100; seconds++) await clock.advance(1_000);
  };

  await hangUntilDialled();
  await clock.advance(30_000);
  for (const node of [2, 3]) cluster.thaw(node);
  await clock.advance(10);
  t.strictSame([dials(), cluster.connected('silent').length], [1, 1], 'the first attempt succeeds');

  await hangUntilDialled();
  t.equal(dials(), 2);
  await clock.advance(200_000);
  t.ok(dials() > 2, 'a node that keeps hanging is given up');
});

/** A client of a crowded node 1, without a standby connection. The other nodes accept no connections. */
async function crowdedAndAlone(): Promise<World> {
  const made = world(0, undefined);
  const { clock, cluster, client } = made;
  cluster.accounts.set('ann', 'pw');
  void client.login('ann', 'pw');
  await clock.advance(1_000);
  cluster.tellUser('ann', { ev: 'load', connections: 8_192 });
  await clock.advance(10);
  for (const node of [2, 3]) {
    cluster.kill(node);
    cluster.restart(node);
    cluster.freeze(node);
  }
  await clock.advance(10);
  return made;
}

t.test('client: in a crowd, dials once however often its node is slow to answer', async (t) => {
  const { clock, cluster, client } = await crowdedAndAlone();
  t.teardown(() => client.close());
  const before = cluster.dialled.length;
  for (let round = 0; round < 10; round++) {
    cluster.freeze(1);
    const sent = client.send('ann', `message ${round}`);
    await clock.advance(2_000);
    cluster.thaw(1);
    await clock.advance(10);
    t.equal((await sent).kind, 'receipt');
  }
  t.equal(cluster.dialled.length - before, 1);
  for (const node of [2, 3]) cluster.thaw(node);
  await clock.advance(10);
  t.equal(cluster.connected('silent').length, 1, 'that connection is its standby');
});

t.test('client: in a crowd, keeps a silent connection while it seeks another, but not forever', async (t) => {
  const { clock, cluster, client, kinds } = await crowdedAndAlone();
  t.teardown(() => client.close());
  cluster.freeze(1);
  await clock.advance(30_000);
  t.equal(client.node, 1);
  cluster.thaw(1);
  await clock.advance(10);
  t.notOk(kinds.includes('down'));
  cluster.freeze(1);
  await clock.advance(33_000);
  t.equal(client.node, null);
});

t.test('client: leaves a node that stops, also if that is slow and then answers again', async (t) => {
  const { clock, cluster, client } = await crowdedAndAlone();
  t.teardown(() => client.close());
  cluster.tellUser('ann', { ev: 'closing', code: 'GOING_AWAY', text: 'The node stops.' });
  await clock.advance(10);
  cluster.freeze(1);
  const sent = client.send('ann', 'hello');
  await clock.advance(2_000);
  cluster.thaw(1);
  await clock.advance(10);
  t.equal((await sent).kind, 'receipt');
  for (const node of [2, 3]) cluster.thaw(node);
  await clock.advance(20);
  t.ok([2, 3].includes(client.node ?? 0));
});
