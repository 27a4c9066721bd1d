import t from 'tap';
import { drainCrowd, drainTimings } from '../../../src/gateway/native/crowd-drain.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

const { stepMs, perClientMs, maxSpreadMs, stalledMs, maxMs } = drainTimings;

/** `moveMs`: how long a client takes to leave after it was asked; null if it stays. */
async function drain(clients: number, moveMs: (at: number) => number | null) {
  const clock = new VirtualClock();
  const startMs = clock.monotonicMs();
  const askedMs: number[] = [];
  const sessions = Array.from({ length: clients }, (_, at) => ({
    isOpen: true,
    askToMove() {
      askedMs.push(clock.monotonicMs() - startMs);
      const delayMs = moveMs(at);
      if (delayMs === 0) this.close();
      else if (delayMs !== null) clock.after(delayMs, () => this.close());
    },
    close() {
      this.isOpen = false;
    },
  }));
  const result = drainCrowd(clock, sessions).then((remaining) => ({
    remaining,
    tookMs: clock.monotonicMs() - startMs,
    askedMs,
  }));
  await clock.advance(2 * maxMs);
  return await result;
}

for (const [clients, tookMs] of [
  [0, 0],
  [1_000, 1_000 * perClientMs],
  [20_000, maxSpreadMs],
] as const) {
  t.test(`drain: asks ${clients} clients once each, evenly over ${tookMs} ms`, async (t) => {
    const { askedMs, ...result } = await drain(clients, () => 0);
    t.strictSame(result, { remaining: 0, tookMs });
    t.equal(askedMs.length, clients);
    t.ok(askedMs.every((atMs, at) => Math.abs(atMs - (tookMs * at) / clients) <= stepMs));
  });
}

t.test('drain: ends early if nobody moves, as when all nodes stop', async (t) => {
  t.match(await drain(10_000, () => null), { remaining: 10_000, tookMs: stalledMs });
});

t.test('drain: a client that stays does not hold up the others', async (t) => {
  const result = await drain(2_000, (at) => (at === 0 ? null : 0));
  t.match(result, { remaining: 1, tookMs: 2_000 * perClientMs + stalledMs });
});

t.test('drain: waits for slow clients, but not forever', async (t) => {
  t.match(await drain(30, (at) => 500 + at * 1_000), { remaining: 10, tookMs: maxMs });
});
