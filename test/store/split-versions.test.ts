/** Provokes the bug of LevelDB that `src/store/README.md` describes. */
import { randomBytes } from 'node:crypto';
import t, { type Test } from 'tap';
import type { Database } from '../../src/store/database.ts';
import { rowKey } from '../../src/store/keys.ts';
import type { StateStore } from '../../src/store/state-store.ts';
import { onlyKey, withView } from '../../src/store/view.ts';
import { changes, levelOnDisk, mark, rowsOf } from './support/backends.ts';

/**
 * Writes many versions of the row `k`, ending with `value`, and compacts them. If `beginRead` holds a snapshot, they are split
 * between two tables of level 1.
 */
async function overwriteDuring<Read>(
  t: Test,
  beginRead: (store: StateStore, database: Database) => Read,
  value: string | null,
) {
  const backend = levelOnDisk.make(t);
  let database: Database;
  backend.onOpen = (opened) => {
    database = opened;
  };
  const store = await backend.open();
  const current = () => database;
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
  const read = await beginRead(store, current());
  // More than the 2 MiB of a table.
  for (let version = 0; version < 30; version++) await write(randomBytes(75_000).toString('base64'));
  await write(value);
  await compact(rowKey('k'));
  return { backend, store, read, database: current, moveNewerVersionsDown: () => compact('a') };
}

const snapshot = (_store: StateStore, database: Database) => database.snapshot();
const copy = (store: StateStore) => store.exportSnapshot();

t.test('view: returns the newest value where `get` returns an older one', async (t) => {
  const { store, read, database, moveNewerVersionsDown } = await overwriteDuring(t, snapshot, 'new');
  await read.close();
  await moveNewerVersionsDown();
  t.ok(Number((await database().get(rowKey('k')))?.length) > 100_000, 'level still has the bug');
  await withView(database(), { k: onlyKey(rowKey('k')), j: onlyKey(rowKey('j')) }, async ({ k, j }) => {
    t.match(String(await k.first()), /new$/);
    t.equal(await j.first(), undefined);
  });
  await store.close();
});

t.test('state: a deleted row that returns after a snapshot is reported as damage', async (t) => {
  const { store, read, moveNewerVersionsDown } = await overwriteDuring(t, snapshot, null);
  await read.close();
  await moveNewerVersionsDown();
  await t.rejects(rowsOf(store), { code: 'DATA_DAMAGED' });
  await store.close();
});

t.test('state: a row that is deleted during a copy is in the copy, and does not return', async (t) => {
  const { store, read, moveNewerVersionsDown } = await overwriteDuring(t, copy, null);
  const target = await levelOnDisk.make(t).open();
  const install = await target.beginInstall();
  for await (const frame of read.chunks) await install.write(frame);
  await install.commit();
  t.strictSame(await rowsOf(target), ['k=first']);
  await moveNewerVersionsDown();
  t.strictSame(await rowsOf(store), []);
  await target.close();
  await store.close();
});

t.test('state: a deleted row does not return after a crash during a copy', async (t) => {
  const { backend, database, moveNewerVersionsDown } = await overwriteDuring(t, copy, null);
  await database().close();
  const reopened = await backend.open();
  await moveNewerVersionsDown();
  t.strictSame(await rowsOf(reopened), []);
  await reopened.close();
});
