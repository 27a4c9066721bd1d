import t from 'tap';
import { GroupCommit } from '../../../src/replication/requests/group-commit.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

function create() {
  const clock = new VirtualClock();
  const wakes: number[] = [];
  return { clock, wakes, group: new GroupCommit(clock, () => wakes.push(clock.monotonicMs())) };
}

t.test('group commit: a few callers never wait', async (t) => {
  const { group } = create();
  for (let unanswered = 1; unanswered < 8; unanswered++) t.ok(group.isDue(1, unanswered));
});

t.test('group commit: many callers share a batch, up to a full one', async (t) => {
  const { group, clock, wakes } = create();
  t.same(
    [group.isDue(64, 64), group.isDue(16, 16), group.isDue(63, 63), group.isDue(64, 64)],
    [true, false, false, true],
  );
  t.same([group.isDue(127, 1_000), group.isDue(128, 1_000)], [false, true]);
  await clock.advance(30);
  t.same(wakes, []);
  t.ok(group.isDue(1, 1), 'after a pause');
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
