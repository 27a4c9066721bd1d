import t from 'tap';
import { limits } from '../../../src/base/limits.ts';
import type { ReadState } from '../../../src/raft/index.ts';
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
