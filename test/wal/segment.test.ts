import { setImmediate as nextTurn } from 'node:timers/promises';
import t from 'tap';
import { KIB, MIB } from '../../src/base/limits.ts';
import { seededRandom } from '../../src/base/prng.ts';
import { SegmentWriter } from '../../src/wal/segment.ts';
import { MemoryDisk } from '../harness/memory-disk.ts';

t.test('segment: zeros never overwrite records, in whatever order concurrent writes finish', async (t) => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = seededRandom(seed);
    const content = new Uint8Array(2 * MIB);
    const disk = new MemoryDisk();
    disk.open = async () => ({
      async write(bytes, offset) {
        for (let turns = random.below(20); turns > 0; turns--) await nextTurn();
        content.set(bytes, offset);
      },
      sync: async () => undefined,
      truncate: async () => undefined,
      close: async () => undefined,
    });
    const writer = await SegmentWriter.open(disk, 'segment', 0, MIB);
    let end = 0;
    while (end < MIB) {
      const records = new Uint8Array(1 + random.below(200 * KIB)).fill(1);
      await writer.append(records, end);
      end += records.length;
    }
    await writer.close();
    t.equal(content.indexOf(0), end, `seed ${seed}`);
  }
});

t.test('segment: large appends make large writes of zeros, and small ones small writes', async (t) => {
  for (const [appendBytes, zeroBytes] of [
    [256, 128 * KIB],
    [64 * KIB, MIB],
  ] as const) {
    const sizes: number[] = [];
    const disk = new MemoryDisk();
    disk.open = async () => ({
      write: async (bytes) => void sizes.push(bytes.length),
      sync: async () => undefined,
      truncate: async () => undefined,
      close: async () => undefined,
    });
    const writer = await SegmentWriter.open(disk, 'segment', 0, 16 * MIB);
    await writer.append(new Uint8Array(appendBytes), 0);
    await writer.close();
    t.same([...new Set(sizes)], [appendBytes, zeroBytes]);
  }
});
