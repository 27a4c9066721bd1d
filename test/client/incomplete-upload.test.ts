import t from 'tap';
import { seededRandom } from '../../src/base/prng.ts';
import { FileTransfers } from '../../src/client/file-transfers.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';

t.test(
  'file transfers: an upload that one node finds complete and another does not is offered to each, for seconds',
  async (t) => {
    const asked: number[] = [];
    const clock = new VirtualClock();
    const transfers = new FileTransfers({
      clock,
      random: seededRandom(1),
      digest: { sha256: async () => '0'.repeat(64) },
      addresses: () => [1, 2, 3].map((port) => ({ host: 'node', port })),
      session: () => ({ id: '', secret: '' }),
      giveUpMs: 60_000,
      isClosed: () => false,
      http: {
        async call({ port }) {
          asked.push(port);
          return { status: 200, body: Buffer.from('{"missing":[]}') };
        },
      },
      send: async () => ({ kind: 'rejection', code: 'UPLOAD_INCOMPLETE', text: '' }),
    });
    const source = { name: 'a', type: 'text/plain', bytes: 1, read: async () => Uint8Array.of(1) };
    const outcome = transfers.send('bob', source);
    await clock.advance(4_000);
    t.ok(asked.length > 3 && asked.length < 15, `${asked.length} attempts`);
    await clock.advance(16_000);
    t.ok(asked.length < 45, 'it outlasts a fault of 20 s');
    await clock.advance(20_000);
    t.match(await outcome, { code: 'UPLOAD_INCOMPLETE' });
    t.strictSame(asked, Array(15).fill([1, 2, 3]).flat());
  },
);
