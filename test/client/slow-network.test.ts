/** A client that is far from its nodes, has little bandwidth, or has throttled timers. */
import t, { type Test } from 'tap';
import { seededRandom } from '../../src/base/prng.ts';
import { Client } from '../../src/client/client.ts';
import type { Dialer } from '../../src/client/ports.ts';
import { timings } from '../../src/client/timings.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';
import { countingSecrets, FakeCluster } from './fake-cluster.ts';

interface Network {
  roundTripMs: number;
  kbitPerSecond: number;
}

/** One direction of a connection. */
function wire(clock: VirtualClock, network: Network, deliver: (text: string) => void) {
  let freeMs = 0;
  return (text: string): void => {
    const nowMs = clock.monotonicMs();
    freeMs = Math.max(freeMs, nowMs) + (8 * text.length) / network.kbitPerSecond;
    clock.after(freeMs - nowMs + network.roundTripMs / 2, () => deliver(text));
  };
}

/** Ann, half a minute after her client started. A connection opens in three round trips, as with TLS. */
async function ann(t: Test, network: Network, options: { readGiveUpMs?: number } = {}) {
  const clock = new VirtualClock();
  const cluster = new FakeCluster(clock, 3);
  cluster.accounts.set('ann', 'pw');
  const dialer: Dialer = {
    dial(address, listener, reachMs = timings.dialMs) {
      if (reachMs < network.roundTripMs) {
        const timer = clock.after(reachMs, () => listener.closed('not reached in time'));
        return { send: () => undefined, close: () => timer.cancel() };
      }
      const socket = cluster.dial(address, {
        ...listener,
        opened: () => void clock.after(3 * network.roundTripMs, listener.opened),
        received: wire(clock, network, listener.received),
      });
      return { ...socket, send: wire(clock, network, socket.send) };
    },
  };
  const ports = { clock, dialer, random: seededRandom(7), secrets: countingSecrets() };
  const client = new Client({ ...ports, ...options, nodes: cluster.addresses });
  t.teardown(() => client.close());
  const kinds: string[] = [];
  const texts: string[] = [];
  client.onStatus(({ kind }) => kinds.push(kind));
  client.onMessage(({ text }) => void texts.push(text));
  void client.login('ann', 'pw');
  await clock.advance(30_000);
  const outcomeWithin = async (ms: number, request: Promise<{ kind: string }>): Promise<string> => {
    await clock.advance(ms);
    return (await Promise.race([request, { kind: 'none' }])).kind;
  };
  const timesHeard = (op: string): number => cluster.heard.filter(({ request }) => request.op === op).length;
  return { clock, cluster, client, kinds, texts, outcomeWithin, timesHeard };
}

for (const roundTripMs of [160, 650, 2_000]) {
  t.test(`slow network: connects, stays and fails over at a round trip of ${roundTripMs} ms`, async (t) => {
    const { cluster, client, kinds, outcomeWithin } = await ann(t, { roundTripMs, kbitPerSecond: 10_000 });
    t.strictSame([client.user, client.node, cluster.connected('silent').length], ['ann', 1, 1]);
    const dials = cluster.dialled.length;
    for (let round = 0; round < 10; round++)
      t.equal(await outcomeWithin(roundTripMs + 10, client.send('ann', 'hello')), 'receipt');
    t.strictSame([cluster.dialled.length, kinds.includes('down')], [dials, false]);
    cluster.freeze(1);
    cluster.setLeader(2);
    t.equal(await outcomeWithin(8 * roundTripMs, client.send('ann', 'hello')), 'receipt');
  });
}

t.test(
  'slow network: gets frames that take longer than its timeouts, and is quick again later',
  async (t) => {
    const network = { roundTripMs: 20, kbitPerSecond: 64 };
    const { clock, cluster, client, kinds, texts, outcomeWithin } = await ann(t, network);
    for (let at = 0; at < 10; at++) cluster.post('bob', 'ann', 'x'.repeat(64_000));
    await clock.advance(120_000);
    t.equal(texts.length, 10);
    t.ok(kinds.filter((kind) => kind === 'down').length <= 3);
    network.kbitPerSecond = 10_000;
    await clock.advance(7 * 60_000);
    cluster.freeze(1);
    cluster.setLeader(2);
    t.equal(await outcomeWithin(450, client.send('ann', 'hello')), 'receipt');
  },
);

for (const [frames, entriesPerReply] of [
  ['small', 1],
  ['large', 30],
] as const) {
  t.test(`slow network: waits for a long reply in ${frames} frames, and for one behind it`, async (t) => {
    for (const [options, expected] of [
      [{}, 'receipt'],
      [{ readGiveUpMs: 5_000 }, 'rejection'],
    ] as const) {
      const world = await ann(t, { roundTripMs: 300, kbitPerSecond: 400 }, options);
      const { clock, cluster, client, outcomeWithin, timesHeard } = world;
      cluster.entriesPerReply = entriesPerReply;
      for (let at = 0; at < 600; at++) cluster.post('bob', 'ann', 'x'.repeat(1_000));
      await clock.advance(30_000);
      const history = client.request({ op: 'history', with: 'bob', limit: 600 });
      await clock.advance(100);
      t.equal(await outcomeWithin(20_000, client.request({ op: 'users' })), expected);
      t.equal(await outcomeWithin(0, history), expected);
      t.strictSame([timesHeard('history'), timesHeard('users')], [1, 1]);
    }
  });
}

t.test('fast network: neither a slow handshake nor a stall delays the next failover', async (t) => {
  const network = { roundTripMs: 100, kbitPerSecond: 10_000 };
  const { cluster, client, outcomeWithin } = await ann(t, network);
  network.roundTripMs = 2;
  t.equal(await outcomeWithin(100, client.send('ann', 'hello')), 'receipt');
  cluster.freeze(1);
  const held = client.send('ann', 'hello');
  t.equal(await outcomeWithin(340, held), 'none');
  cluster.thaw(1);
  t.equal(await outcomeWithin(100, held), 'receipt');
  cluster.freeze(1);
  cluster.setLeader(2);
  t.equal(await outcomeWithin(400, client.send('ann', 'hello')), 'receipt');
});

t.test('fast network: a stall before the first quick answer does not delay the next failover', async (t) => {
  const network = { roundTripMs: 100, kbitPerSecond: 10_000 };
  const { cluster, client, outcomeWithin } = await ann(t, network);
  network.roundTripMs = 2;
  cluster.freeze(1);
  const held = client.send('ann', 'hello');
  t.equal(await outcomeWithin(500, held), 'none');
  cluster.thaw(1);
  t.equal(await outcomeWithin(100, held), 'receipt');
  t.equal(await outcomeWithin(100, client.send('ann', 'hello')), 'receipt');
  cluster.freeze(1);
  cluster.setLeader(2);
  t.equal(await outcomeWithin(400, client.send('ann', 'hello')), 'receipt');
});

t.test('slow network: waits for a reply behind missed messages', async (t) => {
  const { cluster, client, outcomeWithin } = await ann(t, { roundTripMs: 300, kbitPerSecond: 400 });
  for (let at = 0; at < 15; at++) cluster.post('bob', 'ann', 'x'.repeat(30_000));
  t.equal(await outcomeWithin(12_000, client.request({ op: 'users' })), 'receipt');
});

t.test('slow network: does not repeat messages that still wait to be transmitted', async (t) => {
  const { clock, client, timesHeard } = await ann(t, { roundTripMs: 40, kbitPerSecond: 2_000 });
  for (let at = 0; at < 1_000; at++) void client.send('ann', 'x'.repeat(4_000));
  await clock.advance(60_000);
  t.strictSame([client.pending, timesHeard('send')], [0, 1_000]);
});

for (const [everyMs, withinMs] of [
  [1_000, 15_000],
  [60_000, 130_000],
] as const) {
  t.test(`hidden tab: leaves a silent node although its timers run only every ${everyMs} ms`, async (t) => {
    const clock = new VirtualClock();
    const cluster = new FakeCluster(clock, 3);
    const throttled = {
      monotonicMs: () => clock.monotonicMs(),
      wallMs: () => clock.wallMs(),
      after: (delayMs: number, action: () => void) =>
        clock.after(delayMs + everyMs - ((clock.monotonicMs() + delayMs) % everyMs), action),
    };
    const ports = { clock: throttled, dialer: cluster, random: seededRandom(7), secrets: countingSecrets() };
    const client = new Client({ ...ports, nodes: cluster.addresses });
    t.teardown(() => client.close());
    await clock.advance(5.5 * everyMs);
    const dials = cluster.dialled.length;
    await clock.advance(30 * everyMs);
    t.strictSame([client.node, cluster.dialled.length], [1, dials], 'it stays with a node that answers');
    cluster.freeze(1);
    cluster.setLeader(2);
    await clock.advance(withinMs);
    t.ok([2, 3].includes(client.node ?? 0));
  });
}
