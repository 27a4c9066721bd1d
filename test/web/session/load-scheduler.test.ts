import t from 'tap';
import { seededRandom } from '../../../src/base/prng.ts';
import { drainTimings } from '../../../src/gateway/native/crowd-drain.ts';
import { LoadScheduler } from '../../../src/web/session/load-scheduler.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

function openPage({ crowd = 0, mayWait = true, failingLoads = 0, seed = 1 }) {
  const clock = new VirtualClock();
  const client = { crowd, isCongested: async () => false };
  let loads = 0;
  const load = async () => {
    if (loads++ < failingLoads) await Promise.resolve().then(() => scheduler.readFailed());
  };
  const scheduler: LoadScheduler = new LoadScheduler({
    client,
    clock,
    random: seededRandom(seed),
    mayWait: () => mayWait,
    load,
  });
  scheduler.connected();
  const loadsAfter = async (delayMs: number) => {
    await clock.advance(delayMs);
    return loads;
  };
  return { client, scheduler, loadsAfter };
}

t.test('loads: a page without its lists does not wait for a crowd', async (t) => {
  t.equal(await openPage({ crowd: 1_000, mayWait: false }).loadsAfter(0), 1);
});

t.test('loads: a page that leaves a crowd loads once and late, also if it moves on', async (t) => {
  const { client, scheduler, loadsAfter } = openPage({ crowd: 1_000 });
  client.crowd = 0;
  scheduler.connected();
  t.equal(await loadsAfter(4_000), 0);
  t.equal(await loadsAfter(20_000), 1);
  scheduler.connected();
  t.equal(await loadsAfter(0), 2);
});

t.test('loads: every page waits as long as a gradual stop of the announced crowd takes', async (t) => {
  const crowd = 1_000;
  let loads = 0;
  for (let seed = 1; seed <= 100; seed++)
    loads += await openPage({ crowd, seed }).loadsAfter(crowd * drainTimings.perClientMs - 1);
  t.equal(loads, 0);
});

t.test('loads: a new leader causes one after a read has failed', async (t) => {
  const { scheduler, loadsAfter } = openPage({});
  scheduler.setLeader(1);
  t.equal(await loadsAfter(60_000), 1);
  scheduler.readFailed();
  scheduler.setLeader(1);
  scheduler.setLeader(1);
  t.equal(await loadsAfter(0), 2);
});

t.test('loads: reads that fail between loads cause one, also without a new leader', async (t) => {
  const { scheduler, loadsAfter } = openPage({});
  t.equal(await loadsAfter(60_000), 1);
  scheduler.readFailed();
  scheduler.readFailed();
  t.equal(await loadsAfter(9_000), 1);
  t.equal(await loadsAfter(600_000), 2);
});

t.test('loads: one that fails is repeated until it succeeds or the page closes', async (t) => {
  t.equal(await openPage({ failingLoads: 2 }).loadsAfter(600_000), 3);
  const { scheduler, loadsAfter } = openPage({ failingLoads: 2 });
  scheduler.stop();
  t.equal(await loadsAfter(600_000), 1);
});

t.test('loads: in a crowd, one waits while the node is congested, but not forever', async (t) => {
  for (const lasts of [false, true]) {
    const { client, loadsAfter } = openPage({ crowd: 1_000 });
    client.isCongested = async () => true;
    t.equal(await loadsAfter(24_000), 0);
    client.isCongested = async () => lasts;
    t.equal(await loadsAfter(lasts ? 92_000 : 11_500), 1);
    t.equal(await loadsAfter(600_000), 1);
  }
});

t.test(
  'loads: during a check for congestion, a new connection adds none, and a stop cancels it',
  async (t) => {
    for (const action of ['connected', 'stop'] as const) {
      const { client, scheduler, loadsAfter } = openPage({ crowd: 1_000 });
      client.isCongested = async () => {
        scheduler[action]();
        return false;
      };
      t.equal(await loadsAfter(600_000), action === 'stop' ? 0 : 1);
    }
  },
);
