import { MemoryLevel } from 'memory-level';
import t from 'tap';
import type { Database, Operation } from '../../src/store/database.ts';
import { Writer } from '../../src/store/writer.ts';

const put = (key: string): Operation => ({ type: 'put', key, value: Buffer.from(key) });
const del = (key: string): Operation => ({ type: 'del', key });

async function opened() {
  const database: Database = new MemoryLevel<string, Buffer>({ valueEncoding: 'buffer' });
  await database.open();
  const batches: string[] = [];
  database.on('write', (operations: Operation[]) =>
    batches.push(operations.map(({ type, key }) => `${type} ${key}`).join(', ')),
  );
  return { database, batches, writer: new Writer(database) };
}

t.test('writer: repeats the deletions of a copy, but not of keys that are written again', async (t) => {
  const { database, batches, writer } = await opened();
  await writer.write([del('before')]);
  const underWay = writer.write([del('a')]);
  const end = writer.beginCopy();
  await underWay;
  await writer.write([del('b'), put('b'), del('c'), del('d'), del('é😀')]);
  batches.length = 0;
  await Promise.all([writer.write([put('c')]), end(), writer.write([put('d'), del('after')])]);
  await writer.close();
  t.strictSame(batches, ['put c', 'del a, del d, del é😀', 'put d, del after']);
  t.strictSame(await database.keys().all(), ['b', 'c', 'd']);
});

t.test('writer: repeats in pages after each copy, and writes nothing once it is closed', async (t) => {
  const { batches, writer } = await opened();
  const [first, second] = [writer.beginCopy(), writer.beginCopy()];
  const sizes = () => batches.splice(0).map((batch) => batch.split(',').length);
  await writer.write(Array.from({ length: 1_500 }, (_, at) => del(String(at))));
  await first();
  t.strictSame(sizes(), [1_500, 1_000, 500]);
  await writer.close();
  t.strictSame(sizes(), [1_000, 500]);
  await second();
  t.strictSame(sizes(), []);
});

t.test('writer: repeats nothing after a failed write, which may have stored the key', async (t) => {
  const { database, writer } = await opened();
  const end = writer.beginCopy();
  await writer.write([del('a')]);
  database.once('write', () => {
    throw new Error('sync failed');
  });
  await t.rejects(writer.write([put('a')]), /sync failed/);
  await t.rejects(end(), /sync failed/);
  t.strictSame(await database.keys().all(), ['a']);
});
