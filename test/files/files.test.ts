import t from 'tap';
import { encodeRequest } from '../../src/files/chunk-requests.ts';
import { addressOf } from '../../src/files/digest.ts';
import { chunkBytes } from '../../src/protocol/manifest.ts';
import { MemoryDisk } from '../harness/memory-disk.ts';
import { download, FileCluster, makeFile, TestRoots } from './support/file-cluster.ts';

const file = makeFile(2 * chunkBytes + 1_000);
const same = (a: Uint8Array, b: Uint8Array): boolean => Buffer.compare(a, b) === 0;

t.test('files: an acknowledged upload is stored on a majority and can be read on every node', async (t) => {
  const cluster = await FileCluster.of(3);
  cluster.roots.lease(file.address);
  cluster.node(3).up = false;
  await cluster.upload(1, file);
  const found = await cluster.node(1).files.holdings.holdings(file.address);
  t.strictSame(found?.held, [true, true, true]);
  cluster.node(3).up = true;
  cluster.node(1).up = false;
  t.ok(same(await download(cluster.node(2), file.address), file.content), 'from the node that stored it');
  t.ok(
    same(await download(cluster.node(3), file.address), file.content),
    'from the node that was down, which fetches the chunks',
  );
  cluster.stopAll();
});

t.test('files: a hanging node hardly delays the list of chunks that a majority holds', async (t) => {
  const cluster = await FileCluster.of(3);
  const { holdings } = cluster.node(1).files;
  cluster.roots.lease(file.address);
  cluster.node(3).hangs = true;
  await holdings.put(file.address, file.address, file.encoded);
  let result: Awaited<ReturnType<typeof holdings.holdings>> | undefined;
  void holdings.holdings(file.address).then((found) => {
    result = found;
  });
  const sinceMs = cluster.clock.monotonicMs();
  await cluster.until('the list is known', () => result !== undefined);
  t.ok(cluster.clock.monotonicMs() - sinceMs < 2_000, 'waits only briefly for the third node');
  t.strictSame(result?.held, [false, false, false]);
  await cluster.upload(1, file);
  t.strictSame(
    (await holdings.holdings(file.address))?.held,
    [true, true, true],
    'without waiting, since all chunks are held',
  );
  cluster.stopAll();
});

t.test('files: without a majority uploads are refused and no chunk is reported as held', async (t) => {
  const cluster = await FileCluster.of(3);
  cluster.roots.lease(file.address);
  cluster.node(2).up = false;
  cluster.node(3).up = false;
  await t.rejects(cluster.upload(1, file), { code: 'UNAVAILABLE' });
  t.equal(await cluster.node(1).files.holdings.holdings(file.address), null);
  cluster.stopAll();
});

t.test('files: learners do not count towards the majority', async (t) => {
  const cluster = await FileCluster.of(2);
  await cluster.start(3, new MemoryDisk(), false);
  cluster.roots.lease(file.address);
  cluster.node(2).up = false;
  await t.rejects(cluster.upload(1, file), { code: 'UNAVAILABLE' });
  cluster.stopAll();
});

t.test(
  'files: a voter that lost its disk counts towards the size of the majority until it is replaced',
  async (t) => {
    const cluster = await FileCluster.of(4);
    const replaced = await cluster.start(2, new MemoryDisk(), false);
    replaced.oldVoter = true;
    cluster.roots.lease(file.address);
    cluster.node(3).up = false;
    await t.rejects(cluster.upload(1, file), { code: 'UNAVAILABLE' }, 'two of four');
    replaced.oldVoter = false;
    await t.resolves(cluster.upload(1, file), 'two of three');
    cluster.stopAll();
  },
);

t.test(
  'files: nodes with full disks store no chunks; if too many are full, uploads fail with LOW_SPACE',
  async (t) => {
    const cluster = await FileCluster.of(3);
    cluster.roots.lease(file.address);
    const fill = (id: number, freeBytes: number): void => {
      cluster.node(id).disk.space = async () => ({ freeBytes, totalBytes: 2 ** 40 });
    };
    fill(3, 2 ** 20);
    await t.resolves(cluster.upload(1, file));
    t.equal(cluster.node(3).files.status().chunks, 0);
    await t.rejects(cluster.upload(3, makeFile(10, 3)), { code: 'UNKNOWN_UPLOAD' });
    fill(2, 2 ** 20);
    const other = makeFile(10, 4);
    cluster.roots.lease(other.address);
    await cluster.clock.advance(1_000);
    await t.rejects(cluster.upload(1, other), { code: 'LOW_SPACE' }, 'two of three are full');
    fill(2, 2 ** 35);
    await cluster.clock.advance(1_000);
    await t.resolves(cluster.upload(1, other), 'recovers without a restart');
    cluster.stopAll();
  },
);

t.test(
  'files: stored chunks are reported one by one, so that an interrupted upload can resume',
  async (t) => {
    const cluster = await FileCluster.of(3);
    cluster.roots.lease(file.address);
    const { holdings } = cluster.node(1).files;
    await holdings.put(file.address, file.address, file.encoded);
    await holdings.put(file.address, file.manifest.chunks[1] ?? '', file.chunks[1] ?? new Uint8Array(0));
    cluster.node(1).up = false;
    const found = await cluster.node(2).files.holdings.holdings(file.address);
    t.strictSame(found?.held, [false, true, false]);
    cluster.stopAll();
  },
);

t.test(
  'files: a peer that does not know the upload yet catches up first, or refuses the chunk',
  async (t) => {
    const cluster = await FileCluster.of(1);
    const behind = await cluster.start(2, new MemoryDisk(), true, new TestRoots());
    cluster.roots.lease(file.address);
    await t.rejects(cluster.upload(1, file), { code: 'UNAVAILABLE' }, 'the peer does not know the upload');
    behind.catchUp = () => behind.roots.lease(file.address);
    await cluster.upload(1, file);
    t.equal(behind.files.status().chunks, 4);
    cluster.stopAll();
  },
);

t.test('files: chunks of an unknown upload are refused', async (t) => {
  const cluster = await FileCluster.of(3);
  await t.rejects(cluster.upload(1, file), { code: 'UNKNOWN_UPLOAD' });
  t.equal(cluster.node(1).files.status().chunks, 0);
  cluster.stopAll();
});

t.test('files: byte ranges are exact, also across chunks', async (t) => {
  const cluster = await FileCluster.of(1);
  cluster.roots.lease(file.address);
  await cluster.upload(1, file);
  for (const [from, to] of [
    [0, 1],
    [chunkBytes - 1, chunkBytes + 1],
    [chunkBytes, 2 * chunkBytes],
    [5, 2 * chunkBytes + 7],
    [file.content.length - 1, file.content.length],
    [0, file.content.length],
  ] as const) {
    const part = await download(cluster.node(1), file.address, from, to);
    t.ok(same(part, file.content.slice(from, to)), `bytes ${from} to ${to}`);
  }
  const empty = makeFile(0);
  cluster.roots.lease(empty.address);
  await cluster.upload(1, empty);
  t.equal((await download(cluster.node(1), empty.address)).length, 0);
  cluster.stopAll();
});

t.test(
  'files: a node that was down or lost its disk fetches the files of messages automatically',
  async (t) => {
    const cluster = await FileCluster.of(3);
    cluster.node(3).up = false;
    cluster.roots.lease(file.address);
    await cluster.upload(1, file);
    cluster.roots.refer(file.address);
    cluster.node(3).up = true;
    t.equal(
      await cluster.node(1).files.missingAt(3),
      1,
      'counts only the manifest, since its chunks are unknown',
    );
    cluster.node(3).files.start();
    await cluster.until('node 3 has everything', () => cluster.node(3).files.status().chunks === 4);
    t.equal(await cluster.node(1).files.missingAt(3), 0);

    await cluster.start(2);
    t.not(await cluster.node(1).files.missingAt(2), 0, 'the wiped disk is detected');
    cluster.node(2).files.start();
    await cluster.until('node 2 has everything', () => cluster.node(2).files.status().chunks === 4);
    t.equal(cluster.node(2).files.status().missing, 0);
    cluster.stopAll();
  },
);

t.test('files: whether a node has all files is requested in the background and cached briefly', async (t) => {
  const cluster = await FileCluster.of(3);
  const leader = cluster.node(1).files;
  t.equal(leader.hasEverything(2), null, 'requested, but not answered yet');
  await cluster.clock.advance(1);
  t.ok(leader.hasEverything(2));
  cluster.node(2).up = false;
  cluster.roots.lease(file.address);
  await cluster.upload(1, file);
  cluster.roots.refer(file.address);
  cluster.node(2).up = true;
  await cluster.clock.advance(2_000);
  t.equal(leader.hasEverything(2), null, 'the cached answer has expired');
  await cluster.clock.advance(1);
  t.equal(leader.hasEverything(2), false, 'it lacks the file uploaded in the meantime');
  cluster.node(2).files.start();
  await cluster.until('node 2 has all files', () => leader.hasEverything(2) === true);
  cluster.stopAll();
});

t.test('files: it is unknown what an unreachable node, or one without a majority, is missing', async (t) => {
  const cluster = await FileCluster.of(3);
  cluster.node(2).up = false;
  t.equal(await cluster.node(1).files.missingAt(2), null);
  cluster.node(2).up = true;
  cluster.node(2).catchUp = () => {
    throw new Error('no majority');
  };
  t.equal(await cluster.node(1).files.missingAt(2), null);
  cluster.stopAll();
});

t.test('files: the scrub detects a damaged chunk and replaces it by an intact copy', async (t) => {
  const cluster = await FileCluster.of(3);
  cluster.roots.lease(file.address);
  await cluster.upload(1, file);
  cluster.roots.refer(file.address);
  const { disk, files } = cluster.node(2);
  const damaged = file.manifest.chunks[1] ?? '';
  const path = `files/${damaged.slice(0, 2)}/${damaged}`;
  const content = disk.contentOf(path);
  content[7] = (content[7] ?? 0) ^ 1;
  disk.plant(path, content);
  files.start();
  await cluster.until('the damaged chunk is replaced', () => {
    const { damaged, fetched } = files.status();
    return damaged === 1 && fetched === 1;
  });
  t.equal(addressOf(disk.contentOf(path)), damaged);
  await cluster.until('the scrub continues', () => files.status().scrubbed >= 8);
  t.equal(files.status().damaged, 1);
  cluster.stopAll();
});

t.test('files: a chunk that no voter has does not keep a learner from becoming a voter', async (t) => {
  const cluster = await FileCluster.of(3);
  cluster.roots.lease(file.address);
  await cluster.upload(1, file);
  cluster.roots.refer(file.address);
  const gone = file.manifest.chunks[1] ?? '';
  for (const id of [1, 2, 3]) {
    const { disk, files } = cluster.node(id);
    disk.plant(`files/${gone.slice(0, 2)}/${gone}`, null);
    for await (const copy of files.answer(encodeRequest({ kind: 'get', addresses: [gone] })))
      t.equal(copy[0], 0);
  }
  const learner = await cluster.start(4, new MemoryDisk(), false);
  cluster.node(3).up = false;
  learner.files.start();
  await cluster.until('the learner has all available chunks', () => learner.files.status().chunks === 3);
  await cluster.clock.advance(5_000);
  t.equal(learner.files.status().gone, 0);
  t.equal(await cluster.node(1).files.missingAt(4), 1, 'the unreachable voter may have it');
  cluster.node(3).up = true;
  await cluster.until('all voters were asked', () => learner.files.status().gone === 1);
  t.equal(learner.files.status().missing, 1, 'it still counts as missing');
  t.equal(await cluster.node(1).files.missingAt(4), 0);
  cluster.stopAll();
});

t.test('files: a chunk that is lost during a search for missing chunks is fetched, too', async (t) => {
  const cluster = await FileCluster.of(2);
  const later = makeFile(10, 2);
  for (const each of [file, later]) {
    cluster.roots.lease(each.address);
    await cluster.upload(1, each);
    cluster.roots.refer(each.address);
  }
  const { disk, files } = cluster.node(2);
  const damaged = file.manifest.chunks[0] ?? '';
  let reads = 0;
  disk.before = async ({ kind, path }) => {
    // The search has passed the first file and now reads the second one.
    if (kind !== 'read' || !path.endsWith(later.address) || ++reads > 1) return;
    disk.plant(`files/${damaged.slice(0, 2)}/${damaged}`, new Uint8Array(1));
    // The request of a peer detects the damage, so no local reader fetches the chunk.
    for await (const copy of files.answer(encodeRequest({ kind: 'get', addresses: [damaged] })))
      t.equal(copy[0], 0);
  };
  files.start();
  await cluster.until('the damaged chunk is replaced', () => files.status().damaged === 1);
  await cluster.until(
    'node 2 has all chunks',
    () => files.status().missing === 0 && files.status().chunks === 6,
  );
  t.equal(await cluster.node(1).files.missingAt(2), 0);
  cluster.stopAll();
});

t.test('files: a reader gets an intact copy from another node if the local one is damaged', async (t) => {
  const cluster = await FileCluster.of(2);
  cluster.roots.lease(file.address);
  await cluster.upload(1, file);
  for (const path of cluster.node(1).disk.files()) cluster.node(1).disk.plant(path, new Uint8Array(3));
  t.ok(same(await download(cluster.node(1), file.address), file.content));
  t.equal(cluster.node(1).files.status().damaged, 4);
  cluster.stopAll();
});

t.test('files: a download fails with UNAVAILABLE if no reachable node has one of its chunks', async (t) => {
  const cluster = await FileCluster.of(2);
  cluster.roots.lease(file.address);
  await cluster.upload(1, file);
  for (const node of [1, 2]) {
    const gone = file.manifest.chunks[2] ?? '';
    cluster.node(node).disk.plant(`files/${gone.slice(0, 2)}/${gone}`, null);
  }
  await t.rejects(download(cluster.node(1), file.address), { code: 'UNAVAILABLE' });
  cluster.stopAll();
});

t.test('files: invalid chunks from a peer are discarded, and another peer is asked', async (t) => {
  const cluster = await FileCluster.of(3);
  cluster.roots.lease(file.address);
  await cluster.upload(1, file);
  const wiped = await cluster.start(3);
  const faulty = cluster.node(1).files;
  faulty.answer = async function* () {
    for (let at = 0; at < 3; at++) yield Uint8Array.of(1, 2, 3);
  };
  t.ok(same(await download(wiped, file.address), file.content), 'from another node');
  cluster.stopAll();
});

t.test('files: requests to a silent peer time out, those to a slow peer do not', async (t) => {
  const cluster = await FileCluster.of(2);
  cluster.roots.lease(file.address);
  await cluster.upload(1, file);
  const slow = cluster.node(1).files;
  const answer = slow.answer.bind(slow);
  const wiped = await cluster.start(2);
  let waitMs = 6_000;
  slow.answer = async function* (request) {
    for await (const frame of answer(request)) {
      await new Promise<void>((resolve) => cluster.clock.after(waitMs, resolve));
      yield frame;
    }
  };
  const chunks = [...file.manifest.chunks];
  let left: number | null = null;
  const fetching = wiped.files.reader.fetch(chunks).then(({ missing }) => {
    left = missing.length;
  });
  await cluster.until('the slow request ends', () => left !== null);
  t.equal(left, 0, 'complete after 18 seconds');
  waitMs = 60_000;
  await t.rejects(Promise.all([wiped.files.reader.read(file.address), cluster.clock.advance(11_000)]), {
    code: 'UNAVAILABLE',
  });
  await fetching;
  cluster.stopAll();
});

t.test('files: invalid requests are refused with BAD_REQUEST', async (t) => {
  const cluster = await FileCluster.of(1);
  for (const request of [[], [1], [9, 0], [1, 9], [1, 2], [1, 1, 5], [1, 0, 1], [1, 4, 1]]) {
    const answers = cluster.node(1).files.answer(Uint8Array.from(request));
    await t.rejects(answers[Symbol.asyncIterator]().next(), { code: 'BAD_REQUEST' });
  }
  cluster.stopAll();
});
