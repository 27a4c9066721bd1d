import t from 'tap';
import { CodedError } from '../../src/base/errors.ts';
import { decodeRequest } from '../../src/files/chunk-requests.ts';
import { chunkBytes } from '../../src/protocol/manifest.ts';
import { FileCluster, makeFile } from './support/file-cluster.ts';

const file = makeFile(chunkBytes + 1_000);

/** Node 1 takes the upload while it is cut off from the given nodes. */
async function uploadWithCuts(nodes: number, cutOff: readonly number[]): Promise<FileCluster> {
  const cluster = await FileCluster.of(nodes);
  t.teardown(() => cluster.stopAll());
  cluster.roots.lease(file.address);
  for (const id of cutOff) cluster.cut(1, id);
  await cluster.upload(1, file);
  return cluster;
}

const heldAt = async (cluster: FileCluster, id: number) =>
  (await cluster.node(id).files.holdings.holdings(file.address))?.held;

t.test('cut links: a node counts the copies of a voter that only others can reach', async (t) => {
  const cluster = await uploadWithCuts(3, [2]);
  cluster.node(2).disk.space = async () => ({ freeBytes: 0, totalBytes: 2 ** 40 });
  t.strictSame(await heldAt(cluster, 2), [true, true]);
  t.equal(cluster.node(2).files.status().chunks, 0, 'without a copy of its own');
});

t.test('cut links: one relay is enough, and a voter counts once however many relay it', async (t) => {
  const cluster = await uploadWithCuts(5, [2, 3]);
  t.strictSame(await heldAt(cluster, 2), [true, true], 'nodes 4 and 5 reach node 1, and node 3 does not');
  cluster.node(5).up = false;
  cluster.cut(2, 4);
  await cluster.start(6);
  await cluster.start(7);
  t.equal(await heldAt(cluster, 2), undefined, 'nodes 1, 2 and 4 are three of seven');
});

t.test('cut links: the copies of a voter that nobody reaches do not count', async (t) => {
  const cluster = await uploadWithCuts(3, [2]);
  cluster.node(1).up = false;
  t.strictSame(await heldAt(cluster, 2), [false, false]);
});

t.test('cut links: an older node that refuses to relay still reports its own copies', async (t) => {
  const cluster = await uploadWithCuts(3, [2]);
  const { files } = cluster.node(3);
  const answer = files.answer.bind(files);
  files.answer = (request) => {
    if (decodeRequest(request)?.kind === 'relay-holds') throw new CodedError('BAD_REQUEST');
    return answer(request);
  };
  t.strictSame(await heldAt(cluster, 2), [false, false]);
  await cluster.upload(2, file);
  t.strictSame(await heldAt(cluster, 2), [true, true]);
});
