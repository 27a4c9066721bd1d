/** Background work follows the changes, not the number of stored files. */
import t, { type Test } from 'tap';
import { pathOf } from '../../src/files/chunk-store.ts';
import { addressOf } from '../../src/files/digest.ts';
import { MemoryDisk } from '../harness/memory-disk.ts';
import { FileCluster, makeFile, type TestFile } from './support/file-cluster.ts';

const COUNT = 600;
const fileAt = (number: number) => makeFile(10, number);
const stored = Array.from({ length: COUNT }, (_, number) => fileAt(number));

function diskWith(files: readonly TestFile[]): MemoryDisk {
  const disk = new MemoryDisk();
  for (const content of files.flatMap(({ encoded, chunks }) => [encoded, ...chunks]))
    disk.plant(pathOf(addressOf(content)), content);
  return disk;
}

/** Node 1 has all files. Node 2 has `own`, is started, and lists the paths that it reads. */
async function started(t: Test, own = stored) {
  const cluster = new FileCluster();
  t.teardown(() => cluster.stopAll());
  for (const { address } of stored) cluster.roots.refer(address);
  await cluster.start(1, diskWith(stored));
  const { files, disk } = await cluster.start(2, diskWith(own));
  const reads: string[] = [];
  disk.before = ({ kind, path }) => void (kind === 'read' && reads.push(path));
  files.start();
  const collect = async (): Promise<void> => {
    await Promise.all([files.collect(), cluster.clock.advance(10)]);
  };
  return { cluster, files, disk, reads, collect };
}

async function settled(t: Test, own = stored) {
  const node = await started(t, own);
  await node.cluster.clock.advance(5_000);
  node.reads.length = 0;
  return node;
}

t.test('files: a start reads the newest manifests first, with pauses', async (t) => {
  const { cluster, files, disk, reads } = await started(t, stored.slice(0, -1));
  disk.before = ({ kind, path }) => {
    if (kind !== 'read') return undefined;
    reads.push(path);
    return new Promise<void>((resolve) => cluster.clock.after(2, resolve));
  };
  await cluster.until('the missed file is fetched', () => files.status().fetched === 2);
  t.ok(new Set(reads).size <= COUNT / 2);
  t.equal(await files.missingAt(2), null);
  await cluster.until('all are read', () => new Set(reads).size === COUNT);
  t.ok(cluster.clock.monotonicMs() > 4 * 2 * COUNT);
});

t.test('files: after a start, a file counts as unchecked until its manifest is read', async (t) => {
  const { cluster, files, disk } = await started(t);
  t.equal(files.status().unchecked, COUNT);
  const reported: number[] = [];
  disk.before = ({ kind }) => void (kind === 'read' && reported.push(files.status().unchecked));
  await cluster.until('all are checked', () => files.status().unchecked === 0);
  t.ok(reported.length >= COUNT);
  t.notOk(reported.includes(0));
  cluster.roots.refer(fileAt(COUNT).address);
  t.equal(files.status().unchecked, 0, 'a new file does not count');
});

t.test('files: an upload and a collection read only the manifests that changed', async (t) => {
  const { cluster, files, reads, collect } = await settled(t);
  const listings = t.capture(cluster.roots, 'referenced', cluster.roots.referenced);
  const [added, deleted] = [fileAt(COUNT), fileAt(0)];
  cluster.roots.refer(added.address);
  await cluster.upload(1, added);
  await cluster.clock.advance(5_000);
  cluster.roots.messages.delete(deleted.address);
  await collect();
  t.equal(await files.missingAt(2), 0);
  t.strictSame(reads, [pathOf(added.address), pathOf(deleted.address)]);
  t.equal(listings().length, 0);
  t.equal(files.status().collected, 2);
});

t.test('files: a collection continues while other files are sent', async (t) => {
  const { cluster, files, disk, collect } = await settled(t);
  for (const { address } of stored.slice(0, 5)) cluster.roots.messages.delete(address);
  let sent = 0;
  disk.before = async ({ kind }) => {
    if (kind !== 'remove') return;
    const file = fileAt(COUNT + sent++);
    cluster.roots.refer(file.address);
    await cluster.upload(2, file);
  };
  await collect();
  t.match(files.status(), { collected: 10, chunks: 2 * (COUNT - 5 + 10) });
});

t.test('files: a deleted file is collected although its manifest is damaged', async (t) => {
  const { cluster, files, disk, collect } = await settled(t);
  cluster.roots.messages.delete(fileAt(0).address);
  disk.plant(pathOf(fileAt(0).address), new Uint8Array(1));
  await collect();
  await cluster.clock.advance(5_000);
  await collect();
  t.match(files.status(), { missing: 0, chunks: 2 * (COUNT - 1) });
});

t.test('files: a chunk that no node has is no longer reported once its file is deleted', async (t) => {
  const { cluster, files } = await settled(t);
  const lost = fileAt(COUNT);
  cluster.roots.refer(lost.address);
  await cluster.upload(1, { ...lost, chunks: [] });
  await cluster.until('it is reported', () => files.status().gone === 1);
  cluster.roots.messages.delete(lost.address);
  await cluster.clock.advance(11_000);
  t.match(files.status(), { missing: 0, gone: 0 });
});

t.test('files: an empty node fetches several files with each request', async (t) => {
  const { cluster, files } = await settled(t, []);
  t.equal(files.status().chunks, 2 * COUNT);
  t.ok(cluster.requests.length < COUNT / 3, `${cluster.requests.length} requests`);
});

t.test('files: a node reports missing chunks as long as it fetches them', async (t) => {
  const { cluster, files, disk } = await started(t, []);
  const reported: number[] = [];
  disk.before = ({ kind }) => void (kind === 'replace' && reported.push(files.status().missing));
  await cluster.clock.advance(5_000);
  t.equal(reported.filter((missing) => missing > 0).length, 2 * COUNT);
  t.equal(files.status().missing, 0);
});

t.test('files: the scrub reads each chunk once in a pass, and few small ones a second', async (t) => {
  const { cluster, files, reads } = await settled(t);
  await cluster.until('the scrub begins', () => reads.length > 0);
  await cluster.clock.advance(1_000);
  t.ok(reads.length < 20);
  await cluster.until('a pass is complete', () => files.status().scrubbed === 2 * COUNT);
  await cluster.clock.advance(10_000);
  t.strictSame([reads.length, new Set(reads).size], [2 * COUNT, 2 * COUNT]);
});
