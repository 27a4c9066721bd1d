import { randomBytes } from 'node:crypto';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { type Database, openDatabase, openLevelOnDisk, writeBatch } from '../../src/store/database.ts';
import { chunkKey, DROP_RANGE, dropKey, STREAM_RANGE } from '../../src/store/keys.ts';
import { RecordList } from '../../src/store/record-list.ts';
import type { StateStore } from '../../src/store/state-store.ts';
import { Sweeper } from '../../src/store/sweeper.ts';
import { wrapValue } from '../../src/store/value.ts';
import { settle } from '../harness/virtual-clock.ts';
import { changes, copyOf, mark, memoryLevel, rowsOf, streamOf, until } from './support/backends.ts';

/** Three pages of a sweep. */
const CHUNKS = 2_500;
const drop = changes({ group: null }, [], ['g']);

/** A store with the row `group` and a stream `g` of many chunks. `beforeWrite` can delay or fail the writes of its database. */
async function withLongStream(t: Test) {
  const backend = memoryLevel.make(t);
  const store = await backend.open();
  const records = Array.from({ length: CHUNKS }, (_, at) => ['g', at + 1, 'old'] as const);
  store.stage(mark(1), changes({ group: '1' }, records));
  await store.flush();
  const database = await backend.raw('state-1');
  await writeBatch(
    database,
    records.flatMap(([stream, sequence, text]) =>
      RecordList.of([Buffer.from(text)]).chunks(stream, sequence),
    ),
  );
  const hooks = { beforeWrite: (_operations: number): unknown => undefined };
  const makeBatch = database.batch.bind(database) as () => ReturnType<typeof database.batch>;
  database.batch = ((): unknown => {
    const batch = makeBatch();
    const write = batch.write.bind(batch);
    batch.write = async () => {
      await hooks.beforeWrite(batch.length);
      return write();
    };
    return batch;
  }) as typeof database.batch;
  return { backend, store, database, hooks };
}

/** Drops the stream, and holds the first page of its sweep until `resume` is called. */
async function duringSweep(t: Test) {
  const made = await withLongStream(t);
  const held: (() => void)[] = [];
  made.hooks.beforeWrite = (operations) =>
    operations > 100 && held.length === 0 && new Promise<void>((resolve) => held.push(resolve));
  made.store.stage(mark(2), drop);
  await made.store.flush();
  await until(() => held.length > 0);
  return { ...made, resume: () => held[0]?.() };
}

async function chunksAfterSweep(database: Database): Promise<string[]> {
  while ((await database.keys(DROP_RANGE).all()).length > 0) await settle();
  return await database.keys(STREAM_RANGE).all();
}

async function contentOf(store: StateStore) {
  return { rows: await rowsOf(store), records: (await streamOf(store, 'g')).length };
}

for (const written of [0, 1, 2, 3]) {
  t.test(
    `drop: after ${written} writes and a failure, the stream is whole or gone, like its row`,
    async (t) => {
      const { backend, store, database, hooks } = await withLongStream(t);
      let left = written;
      hooks.beforeWrite = () => left-- === 0 && Promise.reject(new Error('EIO'));
      const failure = new Promise((failed) =>
        store.watch({ failed, damaged: t.error, digest: () => undefined }),
      );
      store.stage(mark(2), drop);
      await Promise.allSettled([store.flush(), failure]);
      await t.rejects(store.close(), { code: 'DISK_FAILED' });

      const reopened = await backend.open();
      const expected =
        reopened.syncedIndex === 1 ? { rows: ['group=1'], records: CHUNKS } : { rows: [], records: 0 };
      t.strictSame(await contentOf(reopened), expected);
      t.strictSame(await contentOf(await copyOf(t, reopened)), expected, 'also in a copy');
      reopened.stage(mark(3), reopened.syncedIndex === 1 ? drop : changes({}));
      await reopened.flush();
      t.strictSame(await chunksAfterSweep(database), []);
      await reopened.close();
    },
  );
}

t.test('drop: later batches do not wait for the sweep, and closing waits for one page', async (t) => {
  const { store, database, resume } = await duringSweep(t);
  store.stage(mark(3), changes({ other: '1' }));
  await store.flush();
  t.equal(store.syncedIndex, 3);
  const closed = store.close();
  await settle();
  resume();
  await closed;
  await database.open();
  t.equal((await database.keys(STREAM_RANGE).all()).length, CHUNKS - 1_000);
});

t.test('drop: a stream that begins again during its sweep keeps only its new records', async (t) => {
  const { store, database, resume } = await duringSweep(t);
  store.stage(mark(3), changes({}, [['g', 1, 'new']]));
  const flushed = store.flush();
  await settle();
  resume();
  await flushed;
  t.strictSame(await chunksAfterSweep(database), [chunkKey('g', 1)]);
  t.strictSame(await streamOf(store, 'g'), ['1:new']);
  await store.close();
});

t.test(
  'drop: a state that an older version left half deleted is copied after the drop is repeated',
  async (t) => {
    const { backend, store, database } = await withLongStream(t);
    await database.put(dropKey('g'), wrapValue(dropKey('g'), new Uint8Array(0)));
    await database.del(chunkKey('g', CHUNKS));
    await store.close();
    const reopened = await backend.open();
    reopened.stage(mark(2), changes({}));
    await t.rejects(copyOf(t, reopened), { code: 'UNAVAILABLE' });
    t.strictSame(await streamOf(reopened, 'g', { limit: 1 }), ['1:old'], 'a stream with a head is not swept');
    reopened.stage(mark(3), drop);
    t.strictSame(await contentOf(await copyOf(t, reopened)), { rows: [], records: 0 });
    t.strictSame(await chunksAfterSweep(database), []);
    await reopened.close();
  },
);

t.test('sweeper: passes once over a long stream, and frees its space', async (t) => {
  const path = t.testdir();
  const database = await openDatabase(openLevelOnDisk, path, true);
  const write = (stream: string, length: number) =>
    writeBatch(
      database,
      Array.from({ length }, (_, at) => RecordList.of([randomBytes(100)]).chunks(stream, at + 1)).flat(),
    );
  await write('g:1', 1);
  await write('g:2', 12_000);
  await write('g:20', 1);
  await database.put(dropKey('g:2'), Buffer.alloc(0));
  // Moves the chunks from the journal into a table.
  await database.close();
  await database.open();
  const iterators = t.capture(database, 'iterator', database.iterator);
  const sweeper = new Sweeper(database, []);
  sweeper.sweep(['g:2'], async (error) => void t.error(error));
  while (database.getSync(dropKey('g:2')) !== undefined) await settle();
  await sweeper.stop();
  t.strictSame(
    iterators()
      .slice(1)
      .map(({ args: [range] }) => range?.gte),
    Array.from({ length: 11 }, (_, page) => chunkKey('g:2', 1_001 + 1_000 * page)),
    'later pages begin at the oldest chunk that is left',
  );
  t.strictSame(await database.keys().all(), [chunkKey('g:1', 1), chunkKey('g:20', 1)]);
  await database.close();
  const bytes = readdirSync(path).reduce((sum, name) => sum + statSync(join(path, name)).size, 0);
  t.ok(bytes < 100_000, `${bytes} bytes are left of more than a million`);
});
