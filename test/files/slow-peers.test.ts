/** Chunks for a node whose network carries less than is uploaded. */
import t from 'tap';
import { PeerRequests } from '../../src/files/peer-requests.ts';
import type { FilePeers } from '../../src/files/ports.ts';
import { chunkBytes } from '../../src/protocol/manifest.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';

const address = 'a'.repeat(64);
const put = { kind: 'put', manifest: address, address, content: new Uint8Array(chunkBytes) } as const;
const stepMs = 100;

/** Concurrent requests share the bandwidth. */
function network(chunkMs: number) {
  const clock = new VirtualClock();
  const counts = { sent: 0, running: 0, most: 0, stored: 0 };
  const pause = () => new Promise<void>((resolve) => clock.after(stepMs, resolve));
  async function* transmit(bytes: number) {
    counts.sent++;
    counts.most = Math.max(counts.most, ++counts.running);
    for (let leftMs = (chunkMs * bytes) / chunkBytes; leftMs > 0; leftMs -= stepMs / counts.running)
      await pause();
    counts.running--;
    yield Uint8Array.of(0);
  }
  const peers: Pick<FilePeers, 'request'> = { request: async (_node, { length }) => transmit(length) };
  const requests = new PeerRequests(peers as FilePeers, clock);
  const upload = (): Promise<unknown> =>
    requests.askOne(2, put).then(
      () => counts.stored++,
      () => pause().then(upload),
    );
  return { clock, counts, requests, upload };
}

t.test('slow peers: many uploads use the whole network, and no chunk is sent twice', async (t) => {
  const { clock, counts, upload } = network(4_000);
  for (let i = 0; i < 12; i++) void upload();
  await clock.advance(12 * 4_200);
  t.match(counts, { stored: 12, sent: 12 });
});

t.test('slow peers: a question does not wait behind the chunks', async (t) => {
  const { clock, requests, upload } = network(4_000);
  for (let i = 0; i < 8; i++) void upload();
  let isAnswered = false;
  void requests.askOne(2, { kind: 'holds', manifest: address }).then(() => {
    isAnswered = true;
  });
  await clock.advance(500);
  t.ok(isAnswered);
});

t.test('slow peers: after a fast chunk, several are sent at once', async (t) => {
  const { clock, counts, upload } = network(10);
  void upload();
  await clock.advance(200);
  for (let i = 0; i < 8; i++) void upload();
  await clock.advance(500);
  t.match(counts, { stored: 9, most: 4 });
});
