import t from 'tap';
import { GroupCommit } from '../../../src/replication/requests/group-commit.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';
import { TestCluster } from '../support/test-cluster.ts';

function create(gapMs = 0) {
  const clock = new VirtualClock();
  const wakes: number[] = [];
  return {
    clock,
    wakes,
    group: new GroupCommit(
      clock,
      () => wakes.push(clock.monotonicMs()),
      () => gapMs,
    ),
  };
}

t.test('group commit: a few callers never wait', async (t) => {
  const { group } = create();
  for (let unanswered = 1; unanswered < 8; unanswered++) t.ok(group.isDue(1, unanswered));
});

t.test('group commit: many callers share a batch, up to a full one', async (t) => {
  const { group, clock, wakes } = create();
  t.same(
    [group.isDue(24, 24), group.isDue(6, 6), group.isDue(23, 23), group.isDue(24, 24)],
    [true, false, false, true],
  );
  t.same([group.isDue(127, 1_000), group.isDue(128, 1_000)], [false, true]);
  await clock.advance(30);
  t.same(wakes, []);
  t.ok(group.isDue(1, 1), 'after a pause');
});

t.test('group commit: half of many callers are a batch, but not fewer than 32', async (t) => {
  for (const [callers, size] of [
    [40, 32],
    [64, 32],
    [101, 51],
    [256, 128],
  ] as const) {
    const { group } = create();
    group.isDue(callers, callers);
    t.same([group.isDue(size - 1, size - 1), group.isDue(size, size)], [false, true], `${callers} callers`);
  }
});

t.test('group commit: callers who do not come back delay one batch by 4 ms', async (t) => {
  const { group, clock, wakes } = create();
  const startMs = clock.monotonicMs();
  t.same([group.isDue(64, 64), group.isDue(1, 1)], [true, false]);
  await clock.advance(3);
  t.notOk(group.isDue(2, 2));
  await clock.advance(1);
  t.same(wakes, [startMs + 4]);
  t.same([group.isDue(2, 2), group.isDue(1, 1)], [true, true]);
});

t.test(
  'group commit: overlapping proposals wait until the gap has passed, unless they fill a batch',
  async (t) => {
    const { group, clock, wakes } = create(20);
    const startMs = clock.monotonicMs();
    t.ok(group.isDue(1, 1));
    await clock.advance(3);
    t.same([group.isDue(1, 2), group.isDue(2, 2)], [false, false]);
    await clock.advance(17);
    t.same(wakes, [startMs + 20]);
    t.same([group.isDue(2, 2), group.isDue(1, 1), group.isDue(128, 128)], [true, false, true]);
    await clock.advance(30);
    t.ok(group.isDue(2, 2), 'after a pause');
  },
);

t.test('group commit: a caller that awaits each reply does not wait for the gap', async (t) => {
  const { group } = create(20);
  t.same([group.isDue(1, 1), group.isDue(1, 1), group.isDue(1, 1)], [true, true, true]);
});

t.test('group commit: with a gap, a steady stream of proposals takes fewer rounds', async (t) => {
  const roundsOf = async (gapMs: number): Promise<number> => {
    const cluster = await TestCluster.led(3, { proposalGapMs: () => gapMs });
    const { engine } = cluster.led;
    let rounds = 0;
    engine.onApplied(() => rounds++);
    const outcomes = [];
    for (let at = 0; at < 50; at++) {
      outcomes.push(...['a', 'b'].map((name) => engine.propose(Buffer.from(`${name}${at}`))));
      await cluster.clock.advance(10);
    }
    const answered = await cluster.finish(Promise.all(outcomes));
    t.same(new Set(answered.map(({ kind }) => kind)), new Set(['applied']));
    await cluster.stopAll();
    return rounds;
  };
  t.same([await roundsOf(0), await roundsOf(25)], [50, 21]);
});
