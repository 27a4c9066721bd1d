import { randomBytes } from 'node:crypto';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { openDatabase, openLevelOnDisk, writeBatch } from '../../src/store/database.ts';
import { chunkKey, dropKey } from '../../src/store/keys.ts';
import { RecordList } from '../../src/store/record-list.ts';
import { dropStream } from '../../src/store/stream-trim.ts';

t.test('drop: passes once over a long stream, and frees its space', async (t) => {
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
  // Moves the chunks from the journal into a table.
  await database.close();
  await database.open();
  const iterators = t.capture(database, 'iterator', database.iterator);
  await dropStream(database, 'g:2');
  t.strictSame(
    iterators()
      .slice(1)
      .map(({ args: [range] }) => range?.lte),
    Array.from({ length: 11 }, (_, page) => chunkKey('g:2', 11_000 - 1_000 * page)),
    'later pages begin at the newest chunk that is left',
  );
  t.strictSame(await database.keys().all(), [dropKey('g:2'), chunkKey('g:1', 1), chunkKey('g:20', 1)]);
  await database.close();
  const bytes = readdirSync(path).reduce((sum, name) => sum + statSync(join(path, name)).size, 0);
  t.ok(bytes < 100_000, `${bytes} bytes are left of more than a million`);
});
