/** Provokes the bug of LevelDB that `src/store/README.md` describes. */
import { randomBytes } from 'node:crypto';
import t, { type Test } from 'tap';
import { type Database, readValue } from '../../src/store/database.ts';
import { rowKey } from '../../src/store/keys.ts';
import { changes, levelOnDisk, mark, rowsOf } from './support/backends.ts';

/** During a copy, splits the versions of the row `k` between two tables of level 1. The last version is `value`. */
async function splitDuringCopy(t: Test, value: string | null) {
  const backend = levelOnDisk.make(t);
  let database: Database;
  backend.onOpen = (opened) => {
    database = opened;
  };
  const store = await backend.open();
  const compact = (key: string) => database.compactRange?.(key, key);
  const write = (text: string | null) => {
    store.stage(mark(store.syncedIndex + 1), changes({ k: text }));
    return store.flush();
  };
  // A new table goes to the deepest of the first three levels that it reaches without an overlap.
  const writeTable = async (...keys: readonly string[]): Promise<void> => {
    for (const key of keys) await database.put(key, Buffer.from(key));
    await compact('0');
  };
  await writeTable('a');
  await writeTable('z');
  await writeTable('a', 'z');
  await write('first');
  const copy = (await store.exportSnapshot()).chunks[Symbol.asyncIterator]();
  // More than the 2 MiB of a table.
  for (let version = 0; version < 30; version++) await write(randomBytes(75_000).toString('base64'));
  await write(value);
  await compact(rowKey('k'));
  return { backend, store, copy, database: () => database, moveNewerVersionsDown: () => compact('a') };
}

t.test('readValue: returns the newest value where `get` returns an older one', async (t) => {
  const { store, copy, database, moveNewerVersionsDown } = await splitDuringCopy(t, 'new');
  await copy.return?.();
  await moveNewerVersionsDown();
  t.ok(Number((await database().get(rowKey('k')))?.length) > 100_000, 'level still has the bug');
  t.match(String(await readValue(database(), rowKey('k'))), /new$/);
  t.equal(await readValue(database(), rowKey('j')), undefined);
  await store.close();
});

t.test('state: a row that is deleted during a copy does not return', async (t) => {
  const { store, copy, moveNewerVersionsDown } = await splitDuringCopy(t, null);
  await copy.return?.();
  await moveNewerVersionsDown();
  t.strictSame(await rowsOf(store), []);
  await store.close();
});

t.test('state: nor does it if the state is closed during the copy', async (t) => {
  const { backend, store, moveNewerVersionsDown } = await splitDuringCopy(t, null);
  await store.close();
  const reopened = await backend.open();
  await moveNewerVersionsDown();
  t.strictSame(await rowsOf(reopened), []);
  await reopened.close();
});
