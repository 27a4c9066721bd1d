import t, { type Test } from 'tap';
import { CodedError } from '../../src/base/errors.ts';
import { addressOf } from '../../src/files/digest.ts';
import { openDatabase, openLevelOnDisk, writeBatch } from '../../src/store/database.ts';
import { Generation } from '../../src/store/generation.ts';
import { Scrub, type ScrubOptions } from '../../src/store/scrub.ts';
import { blankDamagedBlocks, damagedBlocks, tablesIn } from '../../src/store/table-blocks.ts';
import { verifyState } from '../../src/store/verify.ts';
import { nodeDisk } from '../../src/wal/node-disk.ts';
import { until } from '../harness/until.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';

const sector = 4_096;

/** Written by `level` itself. The keys are none that the store reads. */
async function oneTable(t: Test, count: number) {
  const root = t.testdir();
  const open = () => openDatabase(openLevelOnDisk, `${root}/state-1`, true);
  const values = new Map(
    Array.from({ length: count }, (_, n) => [
      `x!a long common beginning ${n}`,
      addressOf(Buffer.from(`${n}`)),
    ]),
  );
  const database = await open();
  await writeBatch(
    database,
    [...values].map(([key, text]) => ({ type: 'put', key, value: Buffer.from(text) })),
  );
  await database.compactRange?.('a', 'z');
  await database.close();
  const disk = nodeDisk(root);
  const [path = ''] = await tablesIn(disk, 'state-1');
  return { disk, path, table: Buffer.from((await disk.read(path)) ?? []), values, open };
}

for (const [index, count] of [
  ['a plain', 5],
  ['a compressed', 2_000],
] as const) {
  t.test(`table blocks: finds a changed bit in a table with ${index} index`, async (t) => {
    const { table } = await oneTable(t, count);
    t.same(damagedBlocks(table), []);
    t.same(damagedBlocks(table.subarray(0, -1)), [], 'an unfinished table');
    const foundAt = (at: number) =>
      damagedBlocks(Buffer.from(table).fill(table.readUInt8(at) ^ 1, at, at + 1));
    const inData = Array.from({ length: 50 }, (_, n) => Math.floor((n * table.length) / 80));
    const missed = [...inData, table.length - 55].filter((at) => {
      const found = foundAt(at);
      return found.length !== 1 || found.some(({ start, end }) => at < start || at >= end);
    });
    t.same(missed, []);
    t.doesNotThrow(() => {
      for (let at = table.length - 48; at < table.length; at++) foundAt(at);
    }, 'a damaged footer');
  });
}

t.test('table blocks: after blanking, `level` reads everything beside a sector of zeros', async (t) => {
  const { disk, path, table, values, open } = await oneTable(t, 2_000);
  await disk.replace(path, table.fill(0, 5 * sector, 6 * sector));
  await blankDamagedBlocks(disk, 'state-1');
  const database = await open();
  const read = await database.iterator().all();
  await database.close();
  t.ok(read.length > 1_850 && read.length < 2_000, `${read.length} values`);
  t.ok(read.every(([key, value]) => values.get(key) === String(value)));
});

t.test('table blocks: the scrub reports a damaged or unreadable table', async (t) => {
  const { disk, table, open } = await oneTable(t, 2_000);
  const database = await open();
  const generation = new Generation(1, database, await verifyState(database));
  const errorsOf = async (read: ScrubOptions['disk']['read']) => {
    const [clock, errors] = [new VirtualClock(), [] as unknown[]];
    const scrub = new Scrub({
      clock,
      disk: { list: (path) => disk.list(path), space: () => disk.space(), read },
      generation: () => generation,
      onError: (error) => errors.push(error),
    });
    await until('a pass is complete', 10_000, () => clock.advance(30_000).then(() => scrub.passes > 0));
    await scrub.stop();
    return errors;
  };
  t.same(await errorsOf(async () => table), []);
  t.same(await errorsOf(async () => null), [], 'removed by a compaction');
  t.match(await errorsOf(async () => table.fill(0, sector, 2 * sector)), [
    { code: 'DATA_DAMAGED', message: /^state-1\/\d+\.ldb has a damaged block/ },
  ]);
  const cause = Object.assign(new Error('i/o error'), { code: 'EIO' });
  t.match(await errorsOf(() => Promise.reject(new CodedError('DISK_FAILED', 'unreadable', { cause }))), [
    { code: 'DATA_DAMAGED' },
  ]);
  await database.close();
});
