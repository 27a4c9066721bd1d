import t from 'tap';
import { seededRandom } from '../../src/base/prng.ts';
import { systemClock } from '../../src/base/system-clock.ts';
import { FileTransfers } from '../../src/client/file-transfers.ts';
import { systemDigest } from '../../src/client/http-caller.ts';

t.test(
  'file transfers: an upload that one node finds complete and another does not is offered to each',
  async (t) => {
    const asked: number[] = [];
    const transfers = new FileTransfers({
      clock: systemClock,
      random: seededRandom(1),
      digest: systemDigest,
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
    t.match(await transfers.send('bob', source), { code: 'UPLOAD_INCOMPLETE' });
    t.strictSame(asked, Array(5).fill([1, 2, 3]).flat());
  },
);
