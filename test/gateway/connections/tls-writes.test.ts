import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { connect, createServer, type TLSSocket } from 'node:tls';
import t from 'tap';
import { seededRandom } from '../../../src/base/prng.ts';
import { splitTlsWrites } from '../../../src/gateway/connections/tls-writes.ts';
import { testKeys } from '../../harness/keys.ts';

const host = '127.0.0.1';
const { securityOf, directory } = await testKeys(t, { ids: [1] });
const security = await securityOf(1);
const ca = await readFile(join(directory, 'ca.pem'), 'utf8');
const server = createServer({ ...security.server?.current() }, splitTlsWrites);
await once(server.listen(0, host), 'listening');
t.teardown(() => {
  server.close();
});

async function open(): Promise<{ client: TLSSocket; socket: TLSSocket }> {
  const client = connect({ host, port: (server.address() as AddressInfo).port, ca });
  const [socket] = await once(server, 'secureConnection');
  return { client, socket };
}

t.test('tls writes: texts and bytes of any size arrive whole, in order, and before the end', async (t) => {
  const { client, socket } = await open();
  const received = client.toArray();
  const random = seededRandom(1);
  const sizes = [0, 1, 5_333, 5_334, 15_999, 16_000, 16_001, 32_000, 100_000];
  const chunks = sizes.flatMap((size, at) => ['語'.repeat(size), Buffer.alloc(size, `${at}abcdef`)]);
  const done: number[] = [];
  for (const [at, chunk] of [...chunks, ...chunks].entries()) {
    const written = new Promise((resolve) => socket.write(chunk, () => resolve(done.push(at))));
    // The others wait in the stream's queue, and leave together.
    if (at < chunks.length || random.below(4) === 0) await written;
  }
  socket.end();
  t.ok(Buffer.concat(await received).toString() === chunks.join('').repeat(2));
  t.same(done, [...Array(2 * chunks.length).keys()]);
});

t.test(
  'tls writes: a write to a client that does not read stays unsent, and ends with the connection',
  async (t) => {
    for (const closing of ['socket', 'client'] as const) {
      const ends = await open();
      const bytes = Buffer.alloc(64 << 20);
      const written = new Promise((resolve) =>
        ends.socket.on('error', () => undefined).write(bytes, resolve),
      );
      await once(ends.client, 'readable');
      t.equal(ends.socket.writableLength, bytes.length);
      ends[closing].destroy();
      await written;
      t.ok(ends.socket.destroyed, `closed by the ${closing}`);
      ends.client.destroy();
    }
  },
);

t.test('tls writes: Node.js does not buffer a whole write', async (t) => {
  const bytes = Buffer.alloc(64 << 20, 1);
  const { client, socket } = await open();
  const before = process.memoryUsage.rss();
  socket.write(bytes);
  await once(client, 'readable');
  t.ok(process.memoryUsage.rss() - before < bytes.length / 2);
  socket.destroy();
  client.destroy();
});
