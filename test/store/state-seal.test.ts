import t, { type Test } from 'tap';
import { openDatabase, openLevelOnDisk } from '../../src/store/database.ts';
import { confirmOpened, verifySeal, writeSeal } from '../../src/store/state-seal.ts';
import { nodeDisk } from '../../src/wal/node-disk.ts';
import { MemoryDisk } from '../harness/memory-disk.ts';

function createState(t: Test) {
  const root = t.testdir();
  const disk = nodeDisk(root);
  /** Opens the state, writes to it, and seals it. Each opening turns the last write into a table. */
  const run = async (beforeSeal?: () => Promise<void>): Promise<void> => {
    const tables = await verifySeal(disk, 'state');
    const database = await openDatabase(openLevelOnDisk, `${root}/state`, true);
    await database.put('key', Buffer.from('value'));
    await database.close();
    await beforeSeal?.();
    await writeSeal(disk, 'state', tables);
  };
  return { disk, run };
}

const firstTable = 'state/000005.ldb';

t.test('seal: a table that takes the name of an unfinished one is no damage', async (t) => {
  const { disk, run } = createState(t);
  await run(() => disk.replace(firstTable, Buffer.from('left by an interrupted compaction')));
  await run();
  t.ok(await disk.read(firstTable), 'the name was used again');
  await t.resolves(verifySeal(disk, 'state'));
});

t.test('seal: an older table that changes while the state is open is damage', async (t) => {
  const { disk, run } = createState(t);
  await run();
  await run();
  await run(() => disk.replace(firstTable, Buffer.from('damaged')));
  await t.rejects(verifySeal(disk, 'state'), /000005\.ldb changed/);
});

t.test(
  'seal: a start skips old tables, and reads them after a start that did not open the state',
  async (t) => {
    const { disk, run } = createState(t);
    for (let runs = 0; runs < 3; runs++) await run();
    await disk.replace(firstTable, Buffer.from('damaged'));
    t.ok((await verifySeal(disk, 'state', 0)).has('000005.ldb'), 'its checksum is kept for the next seal');
    await t.rejects(verifySeal(disk, 'state', 0), /000005\.ldb changed/);
    await confirmOpened(disk, 'state');
    await t.resolves(verifySeal(disk, 'state', 0));
  },
);

t.test('seal: a missing table is damage, also an old one', async (t) => {
  const { disk, run } = createState(t);
  for (let runs = 0; runs < 2; runs++) await run();
  await disk.remove(firstTable);
  await t.rejects(verifySeal(disk, 'state', 0), /000005\.ldb is missing/);
});

t.test('seal: an unfinished table that was never synced is no damage after a power cut', async (t) => {
  const disk = new MemoryDisk();
  await disk.makeDirectory('state');
  const table = await disk.open(firstTable);
  await table.write(Buffer.from('left by an interrupted compaction'), 0);
  await writeSeal(disk, 'state', new Map());
  t.equal((await verifySeal(disk.crash({ kind: 'synced-only' }), 'state')).size, 1);
});
