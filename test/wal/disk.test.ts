import * as fs from 'node:fs';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import type { Disk } from '../../src/base/disk.ts';
import { spaceOf } from '../../src/wal/file-system-space.ts';
import { nodeDisk } from '../../src/wal/node-disk.ts';
import { MemoryDisk } from '../harness/memory-disk.ts';

const text = (bytes: Uint8Array | null): string | null =>
  bytes === null ? null : new TextDecoder().decode(bytes);
const bytes = (content: string): Uint8Array => new TextEncoder().encode(content);

/** Tests for all `Disk` implementations: the file system and the in-memory disk. */
function conformance(name: string, makeDisk: (t: Test) => Disk): void {
  t.test(
    `disk (${name}): a missing directory is empty, a missing file is null, and removing one is no error`,
    async (t) => {
      const disk = makeDisk(t);
      t.strictSame(await disk.list('.'), []);
      t.strictSame(await disk.list('nowhere'), []);
      t.equal(await disk.read('nothing'), null);
      await disk.makeDirectory('here');
      await disk.remove('here/nothing');
    },
  );

  t.test(`disk (${name}): replace writes the whole file and leaves no temporary file`, async (t) => {
    const disk = makeDisk(t);
    await disk.makeDirectory('here');
    await disk.replace('here/a', bytes('first, and longer'));
    await disk.replace('here/a', bytes('second'));
    await disk.replace('b', bytes(''));
    t.equal(text(await disk.read('here/a')), 'second');
    t.equal(text(await disk.read('b')), '');
    t.strictSame(await disk.list('here'), ['a']);
    t.strictSame(await disk.list('.'), ['b', 'here']);
  });

  t.test(`disk (${name}): remove deletes a directory with its contents`, async (t) => {
    const disk = makeDisk(t);
    await disk.makeDirectory('here');
    await disk.makeDirectory('here');
    await disk.replace('here/a', bytes('x'));
    await disk.remove('here');
    t.strictSame(await disk.list('.'), []);
    t.equal(await disk.read('here/a'), null);
  });

  for (const mode of ['buffered', 'through'] as const) {
    t.test(
      `disk (${name}): a file opened ${mode} supports writes at offsets, truncation and reopening`,
      async (t) => {
        const disk = makeDisk(t);
        const file = await disk.open('a', mode);
        await file.write(bytes('hello world'), 0);
        await file.write(bytes('W'), 6);
        await file.sync();
        await file.write(bytes('!'), 13);
        await file.sync();
        await file.close();
        t.equal(text(await disk.read('a')), 'hello World\0\0!');
        const again = await disk.open('a', mode);
        await again.truncate(5);
        await again.write(bytes('p'), 4);
        await again.sync();
        await again.close();
        t.equal(text(await disk.read('a')), 'hellp');
      },
    );
  }

  t.test(`disk (${name}): a large write is complete`, async (t) => {
    const disk = makeDisk(t);
    const large = Uint8Array.from({ length: 300_000 }, (_, i) => i % 251);
    const file = await disk.open('a', 'through');
    await file.write(large.subarray(1), 1);
    await file.close();
    t.equal(Buffer.compare((await disk.read('a'))?.subarray(1) ?? bytes(''), large.subarray(1)), 0);
  });
}

conformance('node', (t) => nodeDisk(t.testdir()));
conformance('memory', () => new MemoryDisk());

t.test('disk (node): only the owner can access files and directories', async (t) => {
  const root = join(t.testdir(), 'data', 'node-1');
  const disk = nodeDisk(root);
  await disk.makeDirectory('.');
  await disk.makeDirectory('wal');
  await disk.replace('pointer', bytes('x'));
  await (await disk.open('wal/1.log')).close();
  const modeOf = (path: string): string => (fs.statSync(join(root, path)).mode & 0o777).toString(8);
  t.strictSame(['.', 'wal', 'pointer', 'wal/1.log'].map(modeOf), ['700', '700', '600', '600']);
});

t.test('disk (node): a path cannot leave the data directory', async (t) => {
  const disk = nodeDisk(t.testdir());
  await t.rejects(async () => disk.read('../secret'), /invariant/);
  await t.rejects(async () => disk.open('a/../../secret'), /invariant/);
  await t.rejects(async () => disk.remove('/etc/passwd'), /invariant/);
});

t.test(
  'disk (node): a write blocks the thread only if it may, and only while the disk is fast',
  async (t) => {
    let [nowMs, writeMs, offset] = [0, 1, 0];
    const disk = nodeDisk(t.testdir(), () => {
      nowMs += writeMs;
      return nowMs;
    });
    const file = await disk.open('a', 'through');
    t.teardown(() => file.close());
    const blocks = async (mayBlock = true): Promise<boolean> => {
      const written = file.write(bytes('x'), offset++, mayBlock).then(() => true);
      // The thread pool cannot answer before the next turn of the event loop.
      const isDone = await Promise.race([
        written,
        new Promise((resolve) => process.nextTick(resolve, false)),
      ]);
      await written;
      return isDone === true;
    };
    const writesUntilBlocking = async (): Promise<number> => {
      let count = 0;
      while (count < 100 && !(await blocks())) count++;
      return count;
    };
    t.equal(await writesUntilBlocking(), 16, 'a new file');
    t.equal(await blocks(false), false);
    writeMs = 21;
    t.same([await blocks(), await blocks()], [true, false], 'a stall blocks once');
    writeMs = 1;
    t.equal(await writesUntilBlocking(), 16);
    t.equal(text(await disk.read('a')), 'x'.repeat(offset));
  },
);

t.test('disk (memory): a crash keeps synced data and may lose unsynced data and file names', async (t) => {
  const disk = new MemoryDisk();
  const file = await disk.open('a');
  await file.write(bytes('synced'), 0);
  await file.sync();
  t.equal(await disk.image({ kind: 'synced-only' }).read('a'), null, 'the file name was not synced');
  await disk.syncDirectory('.');
  await file.write(bytes('lost'), 6);
  t.equal(text(await disk.read('a')), 'syncedlost');
  t.equal(text(await disk.image({ kind: 'synced-only' }).read('a')), 'synced');
  t.equal(text(await disk.image({ kind: 'first-bytes', bytes: 2 }).read('a')), 'syncedlo');
  await disk.remove('a');
  t.equal(text(await disk.image({ kind: 'synced-only' }).read('a')), 'synced', 'the removal was not synced');
  const after = disk.crash({ kind: 'synced-only' });
  await t.rejects(disk.read('a'), /crashed/);
  t.equal(text(await after.read('a')), 'synced');
});

t.test('disk: finds an open file that another program has deleted or replaced, and no other', async (t) => {
  const root = t.testdir({ wal: {}, old: {} });
  const disk = nodeDisk(root);
  for (const path of ['wal/open', 'wal/removed', 'wal/replaced', 'old/inside']) {
    const file = await disk.open(path, 'through');
    t.teardown(() => file.close());
  }
  await (await disk.open('wal/closed', 'through')).close();
  fs.rmSync(join(root, 'wal/closed'));
  await Promise.all([
    disk.remove('wal/removed'),
    disk.remove('old'),
    disk.replace('wal/replaced', bytes('')),
  ]);
  t.equal(await disk.findDeleted?.(), null);
  fs.rmSync(join(root, 'wal/open'));
  t.equal(await disk.findDeleted?.(), 'wal/open');
  fs.writeFileSync(join(root, 'wal/open'), 'a copy');
  t.equal(await disk.findDeleted?.(), 'wal/open');
});

t.test('disk: space is counted in fragments, and inodes only where their number is fixed', async (t) => {
  const ext = {
    type: 0xef53,
    bsize: 4_096,
    frsize: 4_096,
    blocks: 10,
    bfree: 3,
    bavail: 2,
    files: 100,
    ffree: 0,
  };
  const space = { freeBytes: 8_192, totalBytes: 40_960 };
  t.strictSame(spaceOf(ext), { ...space, inodes: { free: 0, total: 100 } });
  t.strictSame(spaceOf({ ...ext, type: 0x65735546, bsize: 1_048_576, frsize: 4_096 }), space, 'FUSE');
  t.strictSame(spaceOf({ ...ext, type: 0x01021994, files: 0 }), space, 'tmpfs without a limit');
});

t.test('disk: finds an open file that another program has emptied, also after further writes', async (t) => {
  const root = t.testdir();
  const disk = nodeDisk(root);
  const file = await disk.open('log', 'through');
  t.teardown(() => file.close());
  await file.write(new Uint8Array(100), 0);
  t.equal(await disk.findDeleted?.(), null, 'preallocated');
  await file.write(bytes('header'), 0);
  t.equal(await disk.findDeleted?.(), null);
  fs.truncateSync(join(root, 'log'));
  t.equal(await disk.findDeleted?.(), 'log');
  await file.write(bytes('entry'), 200);
  t.equal(await disk.findDeleted?.(), 'log');
});
