import t from 'tap';
import { collectEveryMs } from '../../src/files/collector.ts';
import { addressOf } from '../../src/files/digest.ts';
import { chunkBytes } from '../../src/protocol/manifest.ts';
import { download, FileCluster, fileOf, makeFile } from './support/file-cluster.ts';

const file = makeFile(2 * chunkBytes + 1_000);
const same = (a: Uint8Array, b: Uint8Array): boolean => Buffer.compare(a, b) === 0;

t.test('files: collection removes exactly the chunks that no message or upload refers to', async (t) => {
  const cluster = await FileCluster.of(1);
  const { files, roots } = cluster.node(1);
  const kept = makeFile(chunkBytes + 1, 2);
  const leased = makeFile(10, 3);
  for (const each of [file, kept, leased]) {
    roots.lease(each.address);
    await cluster.upload(1, each);
  }
  roots.refer(kept.address);
  roots.leases.delete(file.address);
  files.start();
  await cluster.clock.advance(collectEveryMs);
  await cluster.until('the unreferenced file is collected', () => files.status().collected === 4);
  t.equal(files.status().chunks, 5);
  t.ok(same(await download(cluster.node(1), kept.address), kept.content));
  t.ok(same(await download(cluster.node(1), leased.address), leased.content));
  cluster.stopAll();
});

t.test('files: nothing is collected while readers of an earlier state hold their chunks', async (t) => {
  const cluster = await FileCluster.of(1);
  const { files, roots } = cluster.node(1);
  roots.lease(file.address);
  await cluster.upload(1, file);
  roots.leases.delete(file.address);
  const [first, second] = [files.hold(), files.hold()];
  first();
  first();
  await files.collect();
  t.equal(files.status().collected, 0, 'one of two readers is still active');
  second();
  await files.collect();
  t.equal(files.status().chunks, 0);
  cluster.stopAll();
});

t.test('files: a chunk shared by two files is kept until both are deleted', async (t) => {
  const cluster = await FileCluster.of(1);
  const { files, roots } = cluster.node(1);
  const longer = makeFile(chunkBytes, 1);
  t.equal(longer.manifest.chunks[0], file.manifest.chunks[0]);
  for (const each of [file, longer]) {
    roots.lease(each.address);
    await cluster.upload(1, each);
    roots.refer(each.address);
  }
  roots.messages.delete(file.address);
  await files.collect();
  t.ok(same(await download(cluster.node(1), longer.address), longer.content));
  roots.messages.delete(longer.address);
  await files.collect();
  t.equal(files.status().chunks, 0);
  cluster.stopAll();
});

t.test('files: a lease during a collection protects the chunks that are left', async (t) => {
  const cluster = await FileCluster.of(1);
  const { files, roots, disk } = cluster.node(1);
  roots.lease(file.address);
  await cluster.upload(1, file);
  roots.leases.delete(file.address);
  let removals = 0;
  disk.before = ({ kind }) => {
    if (kind === 'remove' && ++removals === 1) roots.lease(file.address);
  };
  await files.collect();
  t.equal(files.status().collected, 1, 'only the one whose removal began before the lease');
  const holdings = await files.holdings.holdings(file.address);
  t.strictSame(holdings?.held, [true, true, false], 'it is not reported as held');
  await files.collect();
  t.equal(files.status().chunks, 3);
  cluster.stopAll();
});

t.test('files: a file is kept if an older one has its manifest as content', async (t) => {
  const cluster = await FileCluster.of(1);
  const { files, roots } = cluster.node(1);
  for (const each of [fileOf(file.encoded), file]) {
    roots.refer(each.address);
    await cluster.upload(1, each);
  }
  await files.collect();
  t.ok(same(await download(cluster.node(1), file.address), file.content));
  cluster.stopAll();
});

t.test('files: the chunks of a sent file are kept while its manifest is missing', async (t) => {
  const cluster = await FileCluster.of(1);
  const { files, roots } = cluster.node(1);
  const small = makeFile(10);
  roots.refer(small.address);
  await files.holdings.put(small.address, small.manifest.chunks[0] ?? '', small.content);
  await files.collect();
  t.equal(files.status().chunks, 1);
  cluster.stopAll();
});

t.test('files: the chunks of an upload are kept if only other nodes have its manifest', async (t) => {
  const cluster = await FileCluster.of(3);
  const node = cluster.node(3);
  cluster.roots.lease(file.address);
  node.up = false;
  await cluster.upload(1, file);
  node.up = true;
  const first = file.content.slice(0, chunkBytes);
  await node.files.holdings.put(file.address, addressOf(first), first);
  await node.files.collect();
  t.equal(node.files.status().collected, 0);
});

t.test('files: a manifest that arrives during a collection protects the chunks that are left', async (t) => {
  const cluster = await FileCluster.of(1);
  const { files, roots, disk } = cluster.node(1);
  roots.lease(file.address);
  for (const chunk of file.chunks) await files.holdings.put(file.address, addressOf(chunk), chunk);
  t.equal(await files.holdings.holdings(file.address), null, 'nothing counts as held without it');
  disk.before = async ({ kind }) => {
    if (kind === 'remove') await files.holdings.put(file.address, file.address, file.encoded);
  };
  await files.collect();
  t.match(files.status(), { collected: 1, chunks: 3 });
});

t.test(
  'files: a node collects nothing before it has caught up, or while its state is being replaced',
  async (t) => {
    const cluster = await FileCluster.of(1);
    const node = cluster.node(1);
    node.roots.lease(file.address);
    await cluster.upload(1, file);
    node.roots.leases.delete(file.address);
    node.catchUp = () => {
      throw new Error('no majority');
    };
    await node.files.collect();
    t.equal(node.files.status().chunks, 4);
    node.catchUp = () => undefined;
    node.roots.known = false;
    await node.files.collect();
    t.equal(node.files.status().chunks, 4);
    t.equal(await node.files.missingAt(1), null);
    node.roots.known = true;
    await node.files.collect();
    t.equal(node.files.status().chunks, 0);
    cluster.stopAll();
  },
);
