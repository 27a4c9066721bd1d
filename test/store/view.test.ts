import t, { type Test } from 'tap';
import type { Database } from '../../src/store/database.ts';
import { openView, type Range, withView } from '../../src/store/view.ts';
import { levelOnDisk } from './support/backends.ts';

const valueBytes = 200_000;
const all = { gte: '~', lt: '~~' };

/** With the keys `~1` to `~3`. */
async function openDatabase(t: Test): Promise<Database> {
  const backend = levelOnDisk.make(t);
  const opened = new Promise<Database>((resolve) => {
    backend.onOpen = resolve;
  });
  await backend.open();
  const database = await opened;
  for (const key of ['~1', '~2', '~3']) await database.put(key, Buffer.alloc(valueBytes, key));
  return database;
}

t.test('view: a limit holds across pages, and a closed view refuses to read', async (t) => {
  const database = await openDatabase(t);
  for (const limit of [0, 1, 2, 9]) {
    const keys: string[] = [];
    await withView(database, { range: { ...all, limit } }, async ({ range }) => {
      for await (const page of range.pages()) keys.push(...page.map(([key]) => key));
    });
    t.strictSame(keys, ['~1', '~2', '~3'].slice(0, limit));
  }
  const view = openView(database, { all });
  await view.all.pages().next();
  const closed = view.close();
  await t.rejects(view.all.first(), { code: 'UNAVAILABLE' }, 'other errors count as damage');
  await closed;
});

t.test('view: a closed cursor keeps no page', async (t) => {
  const database = await openDatabase(t);
  const reads = 2_000;
  const ranges: Record<string, Range> = {
    'within its range': all,
    'at its limit': { ...all, limit: 1 },
    'at its end': { ...all, gte: '~3', highWaterMarkBytes: 2 * valueBytes },
  };
  // Referenced, so that no garbage collection frees the pages.
  const closed: unknown[] = [];
  for (const [name, range] of Object.entries(ranges)) {
    const before = process.memoryUsage.rss();
    for (let at = 0; at < reads; at++)
      await withView(database, { range }, (view) =>
        view.range
          .entries(2)
          .next()
          .then(() => closed.push(view)),
      );
    t.ok(process.memoryUsage.rss() - before < (reads * valueBytes) / 2, name);
  }
});
