/** Provokes the bug of LevelDB that `src/store/README.md` describes. */
import { randomBytes } from 'node:crypto';
import t, { type Test } from 'tap';
import { type Database, openDatabase, openLevelOnDisk, readValue } from '../../src/store/database.ts';

/** Leaves old versions of the key `k` in level 1, and moves the last change to level 2. */
async function afterSplit(t: Test, change: (database: Database) => Promise<void>): Promise<Database> {
  const database = await openDatabase(openLevelOnDisk, t.testdir(), true);
  t.teardown(() => database.close());
  // A new table goes to the deepest of the first three levels that it reaches without an overlap.
  const writeTable = async (...keys: readonly string[]): Promise<void> => {
    for (const key of keys) await database.put(key, Buffer.from(key));
    await database.compactRange?.('0', '0');
  };
  await writeTable('a');
  await writeTable('z');
  await writeTable('a', 'z');
  const snapshot = database.snapshot();
  // More than the 2 MiB of a table.
  for (let version = 0; version < 30; version++) await database.put('k', randomBytes(100_000));
  await change(database);
  await database.compactRange?.('k', 'k');
  await snapshot.close();
  await database.compactRange?.('a', 'a');
  return database;
}

t.test('readValue: returns the newest value where `get` returns an older one', async (t) => {
  const database = await afterSplit(t, (each) => each.put('k', Buffer.from('new')));
  t.equal((await database.get('k'))?.length, 100_000, 'level still has the bug');
  t.equal(String(await readValue(database, 'k')), 'new');
  t.equal(await readValue(database, 'j'), undefined);
});

t.test('level: a key that was deleted during a snapshot can return', async (t) => {
  const database = await afterSplit(t, (each) => each.del('k'));
  t.strictSame(await database.keys().all(), ['a', 'k', 'z']);
});
