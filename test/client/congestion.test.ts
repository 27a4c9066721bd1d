import t, { type Test } from 'tap';
import { maxPostponements, timings } from '../../src/client/timings.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';
import { FakeCluster } from './fake-cluster.ts';
import { clientOf } from './world.ts';

const connections = 1_000;
const { pause, spread } = timings.perConnectionMs;
/** The longest wait for one attempt to open a standby connection. */
const attemptMs = timings.standbyRetryMs + 100 + connections * (pause + spread);

/** A client of node 1. `network` adds to each round trip, and makes pongs busy. */
async function open(t: Test, delayMs = 0) {
  const clock = new VirtualClock();
  const cluster = new FakeCluster(clock, 2);
  const network = { delayMs, isBusy: false };
  const client = clientOf(clock, cluster, {
    dialer: {
      dial: (address, listener) =>
        cluster.dial(address, {
          opened: () => void clock.after(2 * network.delayMs, () => listener.opened()),
          received(text) {
            const frame = network.isBusy ? text.replace('"pong"', '"pong","busy":true') : text;
            clock.after(network.delayMs, () => listener.received(frame));
          },
          closed: (reason) => listener.closed(reason),
        }),
    },
  });
  t.teardown(() => client.close());
  cluster.accounts.set('ann', 'pw');
  void client.login('ann', 'pw');
  await clock.advance(5_000);
  return {
    clock,
    cluster,
    client,
    network,
    async isCongested() {
      const [result] = await Promise.all([client.isCongested(), clock.advance(500)]);
      return result;
    },
    async loseStandby(crowd: number) {
      cluster.tellUser('ann', { ev: 'load', connections: crowd });
      await clock.advance(attemptMs);
      cluster.kill(2);
      cluster.restart(2);
    },
    async hasStandbyAfter(waitMs: number) {
      await clock.advance(waitMs);
      return cluster.connected('silent').length > 0;
    },
  };
}

for (const distanceMs of [0, 150]) {
  t.test(
    `congestion: a busy or late pong shows it, and a round trip of ${distanceMs} ms does not`,
    async (t) => {
      const { network, isCongested } = await open(t, distanceMs);
      t.equal(await isCongested(), false);
      network.isBusy = true;
      t.equal(await isCongested(), true);
      network.isBusy = false;
      t.equal(await isCongested(), false);
      network.delayMs += 2 * timings.congestedMs;
      t.equal(await isCongested(), true);
    },
  );
}

for (const fault of ['kill', 'freeze', 'close'] as const) {
  t.test(`congestion: all checks end after a ${fault}`, async (t) => {
    const { clock, cluster, client } = await open(t);
    const checks = [client.isCongested(), client.isCongested()];
    if (fault === 'close') await client.close();
    else cluster[fault](1);
    await clock.advance(10_000);
    t.strictSame(await Promise.all([...checks, client.isCongested()]), [true, true, true]);
  });
}

t.test('congestion: in a crowd, the standby connection waits for its end', async (t) => {
  const { network, loseStandby, hasStandbyAfter } = await open(t);
  network.isBusy = true;
  await loseStandby(connections);
  t.notOk(await hasStandbyAfter(attemptMs));
  network.isBusy = false;
  t.ok(await hasStandbyAfter(attemptMs));
});

t.test('congestion: if it lasts, each standby connection opens after a bounded wait', async (t) => {
  const { network, loseStandby, hasStandbyAfter } = await open(t);
  network.isBusy = true;
  for (const which of ['first', 'second']) {
    await loseStandby(connections);
    t.notOk(await hasStandbyAfter(attemptMs), which);
    t.ok(await hasStandbyAfter(maxPostponements * attemptMs), which);
  }
});

t.test('congestion: without a crowd, the standby connection does not wait', async (t) => {
  const { network, loseStandby, hasStandbyAfter } = await open(t);
  network.isBusy = true;
  await loseStandby(0);
  t.ok(await hasStandbyAfter(timings.standbyRetryMs + 100));
});
