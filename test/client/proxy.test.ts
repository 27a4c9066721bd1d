/** A client whose only seed is a proxy, in virtual time. */
import t, { type Test } from 'tap';
import { seededRandom } from '../../src/base/prng.ts';
import { connect } from '../../src/client/index.ts';
import type { Dialer } from '../../src/client/ports.ts';
import { ServerPool } from '../../src/client/server-pool.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';
import { countingSecrets, FakeCluster } from './fake-cluster.ts';

const proxy = { host: 'chat.example.org', port: 443 };
const dropped = { send: () => undefined, close: () => undefined };

/** The proxy takes the running nodes in turn. A firewall drops other connections. */
async function start(t: Test) {
  const clock = new VirtualClock();
  const cluster = new FakeCluster(clock);
  const network = { hasProxy: true, hasFirewall: true, directDials: 0 };
  let last = 1;
  const dialer: Dialer = {
    dial(address, listener) {
      if (address.host !== proxy.host) {
        network.directDials++;
        return network.hasFirewall ? dropped : cluster.dial(address, listener);
      }
      const running = cluster.nodes.filter(({ up }) => up).map(({ id }) => id);
      last = running.find((id) => id > last) ?? running[0] ?? last;
      return network.hasProxy ? cluster.dial({ port: 7300 + last }, listener) : dropped;
    },
  };
  const client = connect({
    nodes: [proxy],
    clock,
    dialer,
    random: seededRandom(1),
    secrets: countingSecrets(),
  });
  t.teardown(() => void client.close());
  cluster.accounts.set('ann', 'pw');
  void client.login('ann', 'pw');
  await clock.advance(3_000);
  const isServedWithin = async (ms: number): Promise<boolean> => {
    const sent = client.send('ann', 'hello');
    await clock.advance(ms);
    return (await Promise.race([sent, null]))?.kind === 'receipt';
  };
  return { clock, cluster, network, client, isServedWithin };
}

for (const [fault, ms] of [
  ['kill', 100],
  ['stop', 100],
  ['freeze', 500],
] as const) {
  t.test(`proxy: the client returns through it after each ${fault} of its node`, async (t) => {
    const { clock, cluster, client, isServedWithin } = await start(t);
    for (let round = 0; round < 6; round++) {
      const node = client.node ?? 0;
      cluster[fault](node);
      cluster.setLeader((node % 3) + 1);
      t.ok(await isServedWithin(ms));
      t.notOk([null, node].includes(client.node));
      cluster.thaw(node);
      cluster.restart(node);
      await clock.advance(10_000);
    }
  });
}

t.test('proxy: the client leaves a node that knows no leader', async (t) => {
  const { clock, cluster, client } = await start(t);
  t.equal(client.node, 2);
  cluster.tellUser('ann', { ev: 'leader', leader: null });
  await clock.advance(3_000);
  t.equal(client.node, 3);
});

t.test(
  'proxy: an idle client of a crowd waits longer than with a standby, until its user writes',
  async (t) => {
    const { clock, cluster, client, isServedWithin } = await start(t);
    cluster.tellUser('ann', { ev: 'load', connections: 8_000 });
    await clock.advance(10);
    cluster.breakUser('ann');
    await clock.advance(2_100);
    t.equal(client.node, null);
    t.ok(await isServedWithin(100));
  },
);

t.test('proxy: addresses that do not work are dialled rarely', async (t) => {
  const { clock, network } = await start(t);
  await clock.advance(600_000);
  t.ok(network.directDials <= 12, `${network.directDials} dials in ten minutes`);
});

for (const [way, change] of Object.entries({
  'through it': { hasProxy: true },
  'without it': { hasFirewall: false },
})) {
  t.test(`proxy: after its outage, the client returns ${way}`, async (t) => {
    const { clock, cluster, network, isServedWithin } = await start(t);
    network.hasProxy = false;
    cluster.breakUser('ann');
    await clock.advance(120_000);
    Object.assign(network, change);
    t.ok(await isServedWithin(21_000));
  });
}

t.test(
  'proxy: after an outage of all nodes, addresses behind the firewall delay the return only briefly',
  async (t) => {
    for (const outageMs of [30_000, 33_000, 36_000]) {
      const { clock, cluster, isServedWithin } = await start(t);
      for (const { id } of cluster.nodes) cluster.kill(id);
      await clock.advance(outageMs);
      for (const { id } of cluster.nodes) cluster.restart(id);
      cluster.setLeader(1);
      t.ok(await isServedWithin(2_500), `after ${outageMs} ms`);
    }
  },
);

t.test(
  'proxy: an address counts as blocked only from a failure beside a working proxy until it works',
  async (t) => {
    const pool = new ServerPool(
      [
        { host: 'node', port: 1 },
        { ...proxy, isProxy: true },
      ],
      seededRandom(1),
    );
    const [direct, through] = [false, true].map((wanted) =>
      pool.servers.find(({ isProxy }) => isProxy === wanted),
    );
    if (direct === undefined || through === undefined) throw new Error('a seed is missing');
    pool.failed(direct, 0);
    t.notOk(direct.isBlocked);
    pool.connected(through);
    pool.failed(direct, 0);
    t.ok(direct.isBlocked);
    pool.connected(direct);
    pool.failed(direct, 0);
    t.notOk(direct.isBlocked, 'the end of a connection does not count');
  },
);

t.test('proxy: a seed that is known to be one goes first, and carries the files', async (t) => {
  const members = [1, 2, 3].map((port) => ({ host: 'node', port }));
  const pool = new ServerPool([...members, { ...proxy, isProxy: true }], seededRandom(1));
  t.same(pool.choose(0)?.server.address, proxy);
  t.same(pool.addressesForBulk(), [proxy]);
});

t.test('proxy: a failed seed stays when its node is reported with another address', async (t) => {
  const pool = new ServerPool([proxy], seededRandom(1));
  for (const seed of pool.servers) {
    pool.identify(seed, 1);
    pool.failed(seed, 0);
  }
  pool.learn([{ id: 1, host: 'node', httpPort: 1 }]);
  t.same(pool.servers.map(({ address }) => address.host).sort(), [proxy.host, 'node']);
});
