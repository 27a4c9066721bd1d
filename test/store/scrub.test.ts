import { MemoryLevel } from 'memory-level';
import t from 'tap';
import type { Clock } from '../../src/base/clock.ts';
import { Generation } from '../../src/store/generation.ts';
import { rowKey } from '../../src/store/keys.ts';
import { Scrub } from '../../src/store/scrub.ts';
import { wrapValue } from '../../src/store/value.ts';
import { verifyState } from '../../src/store/verify.ts';
import { MemoryDisk } from '../harness/memory-disk.ts';

/** Returns the pauses of one pass if each step takes this long, over a state with at most one row. */
async function pausesAfterSteps(stepMs: number, rowBytes = 0): Promise<readonly number[]> {
  const database = new MemoryLevel<string, Buffer>({ keyEncoding: 'utf8', valueEncoding: 'buffer' });
  await database.open();
  const generation = new Generation(1, database, await verifyState(database));
  if (rowBytes > 0) await database.put(rowKey('k'), wrapValue(rowKey('k'), Buffer.alloc(rowBytes)));
  const pauses: number[] = [];
  let nowMs = 0;
  const waiting: (() => void)[] = [];
  const clock: Clock = {
    wallMs: () => 0,
    monotonicMs: () => {
      nowMs += stepMs;
      return nowMs;
    },
    after: (delayMs, action) => {
      pauses.push(delayMs);
      waiting.push(action);
      return { cancel: () => undefined };
    },
  };
  const scrub = new Scrub({
    clock,
    disk: new MemoryDisk(),
    generation: () => generation,
    onError: () => undefined,
  });
  while (scrub.passes === 0) {
    const begun = pauses.length;
    waiting.shift()?.();
    while (pauses.length === begun) await new Promise((resolve) => setImmediate(resolve));
  }
  await scrub.stop();
  await database.close();
  return pauses.slice(1, -1);
}

t.test('scrub: the pause after a step grows with its duration and size, within limits', async (t) => {
  t.same(await pausesAfterSteps(0.1), [25], 'a quick disk');
  t.same((await pausesAfterSteps(0.1, 2 ** 19)).map(Math.round), [500, 25], '1 MiB a second');
  t.same(await pausesAfterSteps(40), [2_000], 'a busy node');
  t.same(await pausesAfterSteps(5_000), [10_000], 'the longest pause');
});
