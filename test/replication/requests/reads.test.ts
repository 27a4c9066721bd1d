import t from 'tap';
import { limits } from '../../../src/base/limits.ts';
import { NONE, type ReadState } from '../../../src/raft/index.ts';
import { Reads } from '../../../src/replication/requests/reads.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

t.test('reads: many barriers pass in slices, and do not expire while they wait for theirs', async (t) => {
  const clock = new VirtualClock();
  const states: ReadState[] = [];
  const replica = {
    leader: 1,
    appliedIndex: 6,
    readIndex: (context: Uint8Array) => states.push({ index: 7, context }),
  };
  let wakes = 0;
  const reads = new Reads({ member: 1, bootId: 1, clock, replica: () => replica, wake: () => wakes++ });
  const barriers = Promise.all(Array.from({ length: 100 }, () => reads.barrier()));
  reads.flush();
  reads.answered(states);
  t.equal(reads.waiting, 100, 'none before the index is applied');
  replica.appliedIndex = 7;
  wakes = 0;
  reads.applied();
  t.strictSame([reads.waiting, wakes], [36, 1]);
  reads.tick(clock.monotonicMs() + 2 * limits.operationMs);
  reads.flush();
  await t.resolves(barriers);
});

/** A follower that has the read index of a usual and a patient barrier, but has not applied it. */
function slowFollower() {
  const states: ReadState[] = [];
  const replica = {
    leader: 2,
    appliedIndex: 6,
    readIndex: (context: Uint8Array) => states.push({ index: 7, context }),
  };
  const clock = new VirtualClock();
  const startMs = clock.monotonicMs();
  const reads = new Reads({ member: 1, bootId: 1, clock, replica: () => replica, wake: () => undefined });
  const outcomes = Promise.allSettled([reads.barrier(), reads.barrier(60_000)]).then((all) =>
    all.map((each) => (each.status === 'fulfilled' ? 'passed' : each.reason.code)),
  );
  reads.flush();
  reads.answered(states);
  const waitingAt = (...times: readonly number[]): number[] =>
    times.map((ms) => {
      reads.tick(startMs + ms);
      return reads.waiting;
    });
  return { replica, reads, outcomes, waitingAt };
}

t.test('reads: a patient barrier outlasts a slow node and an election', async (t) => {
  const { replica, reads, outcomes, waitingAt } = slowFollower();
  t.strictSame(waitingAt(4_999, 5_000, 20_000), [2, 1, 1]);
  replica.leader = NONE;
  t.strictSame(waitingAt(24_999), [1]);
  replica.leader = 3;
  t.strictSame(waitingAt(30_000), [1]);
  replica.appliedIndex = 7;
  reads.applied();
  t.strictSame(await outcomes, ['UNAVAILABLE', 'passed']);
});

t.test(
  'reads: a patient barrier ends with its patience, or five seconds after the last leader',
  async (t) => {
    const led = slowFollower();
    t.strictSame(led.waitingAt(59_999, 60_000), [1, 0]);
    const isolated = slowFollower();
    isolated.waitingAt(300);
    isolated.replica.leader = NONE;
    t.strictSame(isolated.waitingAt(5_299, 5_300), [1, 0]);
    for (const { outcomes } of [led, isolated]) t.strictSame(await outcomes, ['UNAVAILABLE', 'UNAVAILABLE']);
  },
);
