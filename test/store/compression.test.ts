import { randomBytes } from 'node:crypto';
import t from 'tap';
import { noChanges } from '../../src/base/changes.ts';
import { decodeChunk } from '../../src/store/chunk.ts';
import { STREAM_RANGE } from '../../src/store/keys.ts';
import type { StateStore } from '../../src/store/state-store.ts';
import { checkValue, compressValue, unwrapValue, wrapValue } from '../../src/store/value.ts';
import { settle } from '../harness/virtual-clock.ts';
import {
  type Backend,
  changes,
  levelOnDisk,
  mark,
  memoryLevel,
  streamOf,
  until,
} from './support/backends.ts';

const textOf = (sequence: number) => `record ${sequence} ${'and so on '.repeat(30)}`;
const sequences = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, at) => from + at);
const appended = (from: number, to: number, stream = 'a') =>
  changes(
    {},
    sequences(from, to).map((sequence) => [stream, sequence, textOf(sequence)] as const),
  );
const expected = (from: number, to: number) =>
  sequences(from, to).map((sequence) => `${sequence}:${textOf(sequence)}`);

/** The first byte of each chunk of a closed store. */
async function versionsIn(backend: Backend) {
  const database = await backend.raw('state-1');
  const values = await database.values(STREAM_RANGE).all();
  await database.close();
  return values.map(([version]) => version);
}

async function copiedBytes(store: StateStore) {
  const frames = [];
  for await (const frame of (await store.exportSnapshot()).chunks) frames.push(frame);
  return Buffer.concat(frames);
}

for (const kind of [levelOnDisk, memoryLevel]) {
  t.test(
    `compression (${kind.name}): only of large chunks that shrink; reads cross both kinds`,
    async (t) => {
      const backend = kind.make(t);
      const store = await backend.open();
      const noise = { ...noChanges, appends: [{ stream: 'b', sequence: 1, record: randomBytes(8_000) }] };
      for (const [at, staged] of [appended(1, 2), appended(3, 300), appended(301, 302), noise].entries()) {
        store.stage(mark(at + 1), staged);
        await store.flush();
      }
      await store.close();
      t.same(await versionsIn(backend), [1, 2, 2, 1, 1]);
      const again = await backend.open();
      t.same(await streamOf(again, 'a'), expected(1, 302));
      t.same(await streamOf(again, 'a', { from: 100, limit: 2 }), expected(100, 101));
      t.same(await streamOf(again, 'a', { to: 301, limit: 300, fromEnd: true }), expected(2, 301));
      again.stage(mark(5), changes({}, [], [], [{ stream: 'a', below: 250 }]));
      await again.flush();
      t.same(await streamOf(again, 'a', { from: 250 }), expected(250, 302), 'after a cut within a chunk');
      await again.close();
    },
  );
}

t.test('compression: changes neither the digest nor a copy', async (t) => {
  const results = [];
  for (const isAllowed of [true, false]) {
    const backend = memoryLevel.make(t);
    const store = await backend.open({ mayCompress: () => isAllowed });
    const digests: string[] = [];
    store.watch({ damaged: t.error, failed: t.error, digest: (_, digest) => digests.push(digest) });
    store.stage(mark(1), appended(1, 3_000), true);
    const copy = await copiedBytes(store);
    await store.close();
    t.equal(digests.length, 1);
    t.same(new Set(await versionsIn(backend)), new Set([isAllowed ? 2 : 1]));
    results.push({ digests, copy: copy.toString('hex') });
  }
  t.ok(JSON.stringify(results[0]) === JSON.stringify(results[1]));
});

t.test('compression: other work runs between its slices, unless a full batch waits', async (t) => {
  const deferred: (() => void)[] = [];
  const store = await memoryLevel.make(t).open({ defer: (action) => deferred.push(action) });
  const other = await memoryLevel.make(t).open();
  store.stage(mark(1), appended(1, 4_000));
  await until(() => deferred.length === 1);
  // All stores of a process share a buffer.
  other.stage(mark(1), appended(1, 300, 'b'));
  await other.close();
  store.stage(mark(2), appended(4_001, 8_000));
  t.same(await streamOf(store, 'a', { from: 3_999, limit: 4 }), expected(3_999, 4_002), 'staged records');
  deferred.pop()?.();
  await until(() => deferred.length === 1);
  t.equal(store.syncedIndex, 0, 'it pauses again');

  store.stage(mark(3), appended(8_001, 8_001));
  deferred.pop()?.();
  await until(() => store.syncedIndex === 1);
  let isFlushed = false;
  void store.flush().then(() => {
    isFlushed = true;
  });
  for (; !isFlushed; await settle()) deferred.pop()?.();
  t.ok((await streamOf(store, 'a')).join() === expected(1, 8_001).join());
  await store.close();
});

t.test('compression: the stored form of format 7 stays readable', async (t) => {
  const value = Buffer.from(
    '0237c8f4550b9e000080aaaaaaea5fec74a3c3d50f7e3c3038fb9519c0f8ffaefaf7dc5bdd33aacbdb18ee8a170b0b0b1b1bab7a99511d7cf8f06330188ce34c56d56030180c068339d419918ad2281c16da49f69ee01b9ebbfb3e77efffd7d77c50cc4a73f6f3d60d',
    'hex',
  );
  t.same(
    decodeChunk(unwrapValue('s!a!00000000000001', value), 1).map(({ record }) =>
      Buffer.from(record).toString(),
    ),
    [textOf(1)],
  );
});

t.test('compression: every changed bit is damage, and so is content that does not decompress', async (t) => {
  const value = compressValue('k', Buffer.from(textOf(1)));
  const kinds = new Set();
  for (let bit = 0; bit < 8 * value.length; bit++) {
    const changed = Buffer.from(value);
    changed.writeUInt8(value.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3);
    try {
      kinds.add(unwrapValue('k', changed));
    } catch (error) {
      kinds.add((error as { kind: string }).kind);
    }
  }
  t.same(kinds, new Set(['value']));
  t.throws(() => unwrapValue('k', wrapValue('k', value.subarray(5, -3), 2)), /cannot be decompressed/);
  t.throws(() => checkValue('k', value), /newer version/, 'a row is never compressed');
  t.throws(() => unwrapValue('k', wrapValue('k', value, 3)), /newer version/);
});
