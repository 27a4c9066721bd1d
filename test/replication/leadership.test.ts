import t from 'tap';
import { TestCluster } from './support/test-cluster.ts';

/** The longest time between two successive timestamps. */
function longestGap(timestamps: readonly number[]): number {
  return timestamps.reduce((longest, at, i) => Math.max(longest, at - (timestamps[i - 1] ?? at)), 0);
}

/**
 * A message and a sync take 1 ms each on the virtual clock. The new leader receives pending entries (3 ms) and the request to campaign (1),
 * is elected (3) and announces itself (1). Then a proposal is forwarded from the old leader and committed (4).
 */
t.test(
  'leadership transfer: interrupts proposals for at most 14 ms on every node, and none fails',
  async (t) => {
    for (let seed = 1; seed <= 5; seed++) {
      const cluster = await TestCluster.led(3, {}, seed);
      cluster.syncMs = () => 1;
      const old = cluster.led.id;
      const timestamps = new Map<number, number[]>(cluster.ids.map((id) => [id, []]));
      const waiting: Promise<void>[] = [];
      let handedOver: Promise<boolean> | null = null;
      for (let ms = 0; ms < 60; ms++) {
        for (const { id, engine } of cluster.nodes) {
          const proposing = engine.propose(Buffer.from(`${id} at ${ms}`)).then(({ kind }) => {
            t.equal(kind, 'applied');
            timestamps.get(id)?.push(cluster.clock.monotonicMs());
          });
          waiting.push(proposing);
        }
        await cluster.clock.advance(1);
        if (ms === 30) handedOver = cluster.led.engine.handOver();
      }
      await cluster.finish(Promise.all(waiting));
      t.equal(await handedOver, true);
      t.not(cluster.led.id, old);
      for (const [id, times] of timestamps)
        t.ok(longestGap(times) <= 14, `node ${id}: ${longestGap(times)} ms`);
      await cluster.stopAll();
    }
  },
);

t.test('failover: one election replaces a killed leader within 15 ms, also if a follower lags', async (t) => {
  for (let seed = 1; seed <= 12; seed++) {
    const cluster = await TestCluster.led(3, {}, seed);
    cluster.syncMs = () => 1;
    await cluster.propose(cluster.led.id, 'first');
    await cluster.converge();
    const { id, engine } = cluster.led;
    const { term } = engine.status();
    const lagging = cluster.followers[seed % 3];
    if (lagging !== undefined) cluster.network.silence(id, lagging.id);
    await cluster.propose(id, 'last');
    cluster.crash(id);
    await cluster.clock.advance(15);
    t.equal(cluster.leader?.engine.status().term, term + 1, `seed ${seed}`);
    await cluster.stopAll();
  }
});

t.test('failover: one election replaces a leader that falls silent, within 470 ms', async (t) => {
  for (let seed = 1; seed <= 60; seed++) {
    const cluster = await TestCluster.led(3, {}, seed);
    cluster.syncMs = () => 1;
    const { led, followers } = cluster;
    const { term } = led.engine.status();
    await cluster.propose(led.id, 'last');
    await cluster.converge();
    cluster.network.isolate(led.id, 'silent');
    await cluster.clock.advance(470);
    const elected = followers.map(({ engine }) => engine.status()).find(({ role }) => role === 'leader');
    t.equal(elected?.term, term + 1, `seed ${seed}`);
    await cluster.stopAll();
  }
});

t.test(
  'failover: between distant nodes, one election replaces a killed leader within three round trips',
  async (t) => {
    for (const roundTripMs of [90, 200]) {
      for (let seed = 1; seed <= 8; seed++) {
        const cluster = await TestCluster.led(3, {}, seed);
        cluster.network.latencyMs = () => roundTripMs / 2;
        await cluster.propose(cluster.led.id, 'last');
        const { term } = cluster.led.engine.status();
        cluster.crash(cluster.led.id);
        await cluster.clock.advance(3 * roundTripMs);
        t.equal(cluster.leader?.engine.status().term, term + 1, `${roundTripMs} ms, seed ${seed}`);
        await cluster.stopAll();
      }
    }
  },
);

t.test('failover: a leader that a higher term deposes is elected again within 30 ms', async (t) => {
  for (let seed = 1; seed <= 4; seed++) {
    const cluster = await TestCluster.led(5, {}, seed);
    await cluster.clock.advance(300);
    const { led, network } = cluster;
    const [absent = led] = cluster.followers;
    const { term } = led.engine.status();
    // It enters the next term, but nobody hears its vote requests.
    network.filter = (from) => from !== absent.id || absent.engine.status().term === term;
    await cluster.finish(led.engine.transferLeader(absent.id));
    await cluster.propose(led.id, 'missed');
    network.filter = () => true;
    await cluster.until('the leader is deposed', () => cluster.leader === null);
    await cluster.clock.advance(30);
    t.equal(cluster.leader?.id, led.id, `seed ${seed}`);
    await cluster.stopAll();
  }
});
