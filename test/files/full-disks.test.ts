import t from 'tap';
import { chunkBytes } from '../../src/protocol/manifest.ts';
import { download, FileCluster, makeFile, type TestFile, type TestNode } from './support/file-cluster.ts';

const old = makeFile(2 * chunkBytes);
/** Shares its first chunk with `old`. */
const file = makeFile(chunkBytes + 1_000);

function fill(node: TestNode): void {
  node.disk.space = async () => ({ freeBytes: 2 ** 20, totalBytes: 2 ** 40 });
}

const fail = (code: string) => (node: TestNode) => {
  node.disk.before = () => Promise.reject(Object.assign(new Error(code), { code }));
};

async function send(cluster: FileCluster, sent: TestFile): Promise<void> {
  cluster.roots.lease(sent.address);
  await cluster.upload(1, sent);
  cluster.roots.refer(sent.address);
  await cluster.clock.advance(1_000);
}

for (const [name, spoil, code] of [
  ['is at its reserve', fill, 'LOW_SPACE'],
  ['is full', fail('ENOSPC'), 'LOW_SPACE'],
  ['fails', fail('EIO'), 'UNAVAILABLE'],
] as const) {
  t.test(`files: a node whose disk ${name} serves transfers with the disks of the others`, async (t) => {
    const cluster = await FileCluster.of(3);
    const node = cluster.node(1);
    spoil(node);
    await send(cluster, file);
    t.strictSame((await node.files.holdings.holdings(file.address))?.held, [true, true]);
    t.ok((await download(node, file.address)).equals(file.content));
    t.match(node.files.status(), { chunks: 0, fetched: 0 });
    cluster.node(3).up = false;
    t.equal(await node.files.holdings.holdings(file.address), null, 'one copy is no majority');
    await t.rejects(send(cluster, old), { code });
  });
}

t.test('files: a full node does not pass on a wrong copy', async (t) => {
  const cluster = await FileCluster.of(3);
  fill(cluster.node(1));
  await send(cluster, file);
  for (const id of [2, 3]) {
    cluster.node(id).files.answer = async function* () {
      yield Uint8Array.of(1, 2, 3);
    };
  }
  await t.rejects(cluster.node(1).files.reader.read(file.address), { code: 'UNAVAILABLE' });
});

t.test('files: chunks that a node may not read come from another one', async (t) => {
  const cluster = await FileCluster.of(2);
  await send(cluster, file);
  fail('EACCES')(cluster.node(1));
  t.ok((await download(cluster.node(1), file.address)).equals(file.content));
  cluster.node(2).up = false;
  await t.rejects(download(cluster.node(1), file.address), { code: 'EACCES' });
});

t.test('files: deleting a file frees space on a full node that lacks a newer one', async (t) => {
  const cluster = await FileCluster.of(3);
  const node = cluster.node(3);
  await send(cluster, old);
  fill(node);
  await send(cluster, file);
  cluster.roots.messages.delete(old.address);
  await node.files.collect();
  t.match(node.files.status(), { collected: 2, chunks: 1 }, 'only the shared chunk stays');
});

t.test('files: deleting a file frees space after all nodes have refused an upload', async (t) => {
  const cluster = await FileCluster.of(3);
  await send(cluster, old);
  for (const id of [1, 2, 3]) fill(cluster.node(id));
  await t.rejects(send(cluster, file), { code: 'LOW_SPACE' });
  cluster.roots.messages.delete(old.address);
  await cluster.node(1).files.collect();
  t.equal(cluster.node(1).files.status().chunks, 0);
});

t.test('files: a full node fetches nothing in the background until it has space', async (t) => {
  const cluster = await FileCluster.of(3);
  t.teardown(() => cluster.stopAll());
  const node = cluster.node(3);
  fill(node);
  await send(cluster, file);
  node.files.start();
  await cluster.clock.advance(10_000);
  t.strictSame(
    cluster.requests.filter(({ from }) => from === 3),
    [],
  );
  t.match(node.files.status(), { missing: 1, gone: 0 });
  node.disk.space = async () => ({ freeBytes: 2 ** 35, totalBytes: 2 ** 40 });
  await cluster.until('it has the file', () => node.files.status().chunks === 3);
});
