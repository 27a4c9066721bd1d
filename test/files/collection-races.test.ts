/** Files are leased, sent and deleted, and the state is replaced, while a node collects on a slow disk. */
import t from 'tap';
import { silentLogger } from '../../src/base/logger.ts';
import { PackedMap } from '../../src/base/packed-map.ts';
import { seededRandom } from '../../src/base/prng.ts';
import { FileIndex } from '../../src/chat/conversations/file-index.ts';
import { defaultFileBounds, Files } from '../../src/chat/conversations/files.ts';
import { ChangeSet } from '../../src/chat/rows/changes.ts';
import { fileReferenceRow } from '../../src/chat/rows/file-rows.ts';
import { pathOf } from '../../src/files/chunk-store.ts';
import { addressOf } from '../../src/files/digest.ts';
import { openFiles } from '../../src/files/files.ts';
import { chunkBytes, encodeManifest } from '../../src/protocol/manifest.ts';
import { MemoryDisk } from '../harness/memory-disk.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';

const STEPS = 60;
/** Each shares a chunk with the next. */
const samples = Array.from({ length: 5 }, (_, id) => {
  const chunks = [id, id + 1].map((byte) => Uint8Array.of(byte));
  const encoded = encodeManifest({ bytes: chunkBytes + 1, chunks: chunks.map(addressOf) });
  const manifest = addressOf(encoded);
  return {
    contents: [encoded, ...chunks],
    lease: { account: 1, manifest, bytes: 1, untilMs: 1, index: id },
    reference: { id, conversation: `g:${id}`, sequence: 1, manifest, bytes: 1, owner: 1 },
  };
});

async function run(seed: number) {
  const [random, clock, disk] = [seededRandom(seed), new VirtualClock(), new MemoryDisk()];
  const roots = new Files(new ChangeSet(), defaultFileBounds);
  const peers = {
    self: 1,
    members: () => [{ id: 1, voter: true, oldVoter: false, reachable: true }],
    request: () => Promise.reject(new Error('no other node')),
    barrier: async () => undefined,
  };
  const files = await openFiles({ disk, roots, peers, clock, random, logger: silentLogger });
  const pause = (mostMs: number) =>
    new Promise<void>((resolve) => clock.after(random.below(mostMs), resolve));
  /** The paths that were acknowledged, for each file that is leased or sent. */
  const promised = new Map<number, string[]>();
  let [lost, steps] = [0, 0];
  disk.before = async ({ kind, path }) => {
    if (kind === 'read' || kind === 'remove') await pause(200);
    if (kind === 'remove' && [...promised.values()].flat().includes(path)) lost++;
  };

  const change = async ({ contents, lease, reference }: (typeof samples)[number]): Promise<void> => {
    const { id, manifest } = reference;
    if (!roots.has(manifest)) {
      roots.grant(lease);
      for (const content of contents) {
        await files.holdings.put(manifest, addressOf(content), content);
        promised.set(id, [...(promised.get(id) ?? []), pathOf(addressOf(content))]);
      }
      if (random.below(3) > 0) roots.refer(reference);
    } else {
      promised.delete(id);
      roots.cancel(lease.account, manifest);
      roots.release(id);
    }
  };
  const replaceState = async (): Promise<void> => {
    const references = samples.flatMap(({ reference }) => roots.file(reference.id) ?? []);
    const leases = samples.flatMap(({ lease }) => roots.lease(lease.account, lease.manifest) ?? []);
    roots.clear();
    await pause(600);
    const [rows, index] = [new PackedMap(), new FileIndex()];
    for (const reference of references) {
      rows.set(fileReferenceRow.idOf(reference), fileReferenceRow.encode(reference));
      index.add(reference);
    }
    roots.restore(rows, index, leases);
  };
  const chat = async (): Promise<void> => {
    for (; steps < STEPS; steps++) {
      const sample = samples[random.below(samples.length + 1)];
      await (sample === undefined ? replaceState() : change(sample));
      await pause(400);
    }
  };
  const collect = async (): Promise<void> => {
    while (steps < STEPS) await files.collect().then(() => pause(500));
    await files.collect();
  };

  files.start();
  await Promise.all([chat(), collect(), clock.advance(STEPS * 500)]);
  files.stop();
  const { chunks, collected } = files.status();
  return { lost, unused: chunks - new Set([...promised.values()].flat()).size, hasCollected: collected > 0 };
}

t.test('files: a collection removes no acknowledged chunk, and in the end all unused ones', async (t) => {
  for (let seed = 1; seed <= 30; seed++)
    t.strictSame(await run(seed), { lost: 0, unused: 0, hasCollected: true }, `seed ${seed}`);
});
