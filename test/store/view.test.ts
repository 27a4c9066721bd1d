import t from 'tap';
import type { Database } from '../../src/store/database.ts';
import { onlyKey, openView, withView } from '../../src/store/view.ts';
import { levelOnDisk } from './support/backends.ts';

const valueBytes = 200_000;
const ranges = { value: onlyKey('~') };

const backend = levelOnDisk.make(t);
const opened = new Promise<Database>((resolve) => {
  backend.onOpen = resolve;
});
await backend.open();
const database = await opened;
await database.put('~', Buffer.alloc(valueBytes, 1));

t.test('view: closing lets a running read finish, and refuses later ones', async (t) => {
  const view = openView(database, ranges);
  const [entry] = await Promise.all([view.value.first(), view.close(), view.close()]);
  t.equal(entry?.[1].length, valueBytes);
  await t.rejects(view.value.first(), { code: 'LEVEL_ITERATOR_NOT_OPEN' });
});

t.test('view: a closed cursor keeps no page, however long it lives', async (t) => {
  const reads = 4_000;
  const closed: unknown[] = [];
  const before = process.memoryUsage.rss();
  while (closed.length < reads)
    closed.push(await withView(database, ranges, (view) => view.value.first().then(() => view)));
  t.ok(process.memoryUsage.rss() - before < (closed.length * valueBytes) / 2);
});
