import t from 'tap';
import type { Clock } from '../../../src/base/clock.ts';
import type { Entry } from '../../../src/raft/index.ts';
import { encodeEnvelope } from '../../../src/replication/formats/envelope.ts';
import { ClockStamps, maxClockLagMs } from '../../../src/replication/replica/clock-stamps.ts';
import { PackedLog } from '../../../src/replication/replica/packed-log.ts';

const emptyLog = new PackedLog({ index: 0, term: 0 });

t.test(
  'time: new timestamps continue from observed ones, and fractions of a millisecond add up',
  async (t) => {
    let nowMs = 0.4;
    let wallMs = 1_000;
    const stamps = new ClockStamps({
      monotonicMs: () => nowMs,
      wallMs: () => wallMs,
      after: () => ({ cancel: () => undefined }),
    });
    stamps.observe(100);
    stamps.continueWallTime(1, emptyLog, { index: 0, wallMs: 5_000 });
    t.strictSame(stamps.stamp(), { wallMs: 5_000, clusterMs: 100 }, 'not before an observed timestamp');
    for (let i = 0; i < 10; i++) {
      nowMs += 0.5;
      stamps.stamp();
    }
    wallMs = 9_000;
    t.strictSame(stamps.stamp(), { wallMs: 9_000, clusterMs: 105 });
    wallMs = 1;
    t.strictSame(stamps.stamp(), { wallMs: 9_000, clusterMs: 105 });
  },
);

t.test('time: timestamps follow at once when a wall clock that was hours ahead is corrected', async (t) => {
  let wallMs = 18_000_000;
  const stamps = new ClockStamps({
    monotonicMs: () => 0,
    wallMs: () => wallMs,
    after: () => ({ cancel: () => undefined }),
  });
  t.equal(stamps.stamp().wallMs, 18_000_000);
  wallMs -= maxClockLagMs;
  t.equal(stamps.stamp().wallMs, 18_000_000, 'a small step back is not followed');
  wallMs = 5_000;
  t.strictSame(stamps.stamp(), { wallMs: 5_000, clusterMs: 0 });
  stamps.observe(7);
  stamps.continueWallTime(1, emptyLog, { index: 0, wallMs: 18_000_000 });
  t.strictSame(
    stamps.stamp(),
    { wallMs: 5_000, clusterMs: 7 },
    'a timestamp of another leader does not change that',
  );
});

t.test(
  'time: cluster time continues from the end of the log, not from timestamps of lost entries',
  async (t) => {
    let nowMs = 0;
    const stamps = new ClockStamps({
      monotonicMs: () => nowMs,
      wallMs: () => 0,
      after: () => ({ cancel: () => undefined }),
    });
    const entries = (clusterMs: number): Entry[] => [
      {
        index: 7,
        term: 3,
        type: 'normal',
        data: encodeEnvelope(
          { member: 1, bootId: 1, counter: 1 },
          { wallMs: 0, clusterMs },
          new Uint8Array(0),
        ),
      },
      { index: 8, term: 3, type: 'normal', data: new Uint8Array(0) },
    ];
    const end = { lastIndex: 8, lastTerm: 3 };
    const later = { lastIndex: 9, lastTerm: 3 };
    stamps.observeEntries(entries(100), end);
    nowMs = 16_000;
    t.equal(stamps.stamp().clusterMs, 16_100, 'for an entry that is lost later');
    stamps.observeEntries(entries(110), later);
    stamps.observeEntries(entries(110), { lastIndex: 8, lastTerm: 4 });
    t.equal(stamps.stamp().clusterMs, 16_100, 'ignored, because these entries are not the end of the log');
    stamps.observeEntries(entries(120), end);
    nowMs += 2_000;
    t.equal(stamps.stamp().clusterMs, 2_120, 'continues from the last entry of the log');
    stamps.observeEntries([], end);
    stamps.observeEntries(entries(5_000), end);
    t.equal(stamps.stamp().clusterMs, 5_000);
  },
);

t.test('time: in each term, wall time continues from the newest entry of the log that has one', async (t) => {
  const entry = (index: number, term: number, wallMs?: number): Entry => {
    const [tag, none] = [{ member: 1, bootId: 1, counter: index }, new Uint8Array(0)];
    const data = wallMs === undefined ? none : encodeEnvelope(tag, { wallMs, clusterMs: 0 }, none);
    return { index, term, type: 'normal', data };
  };
  const log = new PackedLog({ index: 4, term: 1 });
  const stamps = new ClockStamps({ monotonicMs: () => 0, wallMs: () => 39_000 } as Clock);
  const stampIn = (term: number): number => {
    stamps.continueWallTime(term, log, { index: 4, wallMs: 40_000 });
    return stamps.stamp().wallMs;
  };
  log.append([entry(5, 1, 41_000), entry(6, 2), entry(7, 2, 30_000)]);
  t.equal(stampIn(3), 39_000, 'the clock is ahead of the newest entry');
  log.append([entry(7, 4)]);
  t.equal(stampIn(3), 39_000, 'the log is read once in a term');
  t.equal(stampIn(5), 41_000, 'an empty entry has overwritten the newest time');
  log.append([entry(5, 6)]);
  t.equal(stampIn(7), 40_000, 'only the applied state has a time');
});
