import { once } from 'node:events';
import { createServer, type IncomingMessage, type RequestListener } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { KIB } from '../../../src/base/limits.ts';
import { seededRandom } from '../../../src/base/prng.ts';
import { paceRequestBodies } from '../../../src/gateway/connections/paced-body.ts';

/** What Node.js reads from a socket in one call. */
const readBytes = 64 * KIB;
const singleBytes = Array.from({ length: 100_000 }, (_, at) => String(at % 10));

/** `post` sends the pieces as a body. `parsed` counts what the parser hands on. */
async function listen(t: Test, handler: RequestListener) {
  const server = createServer(handler);
  paceRequestBodies(server);
  const parsed = { pieces: 0 };
  server.on('request', (request) => {
    const { push } = request;
    request.push = (piece) => {
      if (piece !== null) parsed.pieces += 1;
      return push(piece);
    };
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => server.close().closeAllConnections());
  const post = async (pieces: readonly string[]): Promise<IncomingMessage> => {
    const chunks = [...pieces, ''].map((piece) => `${piece.length.toString(16)}\r\n${piece}\r\n`);
    connect((server.address() as AddressInfo).port, '127.0.0.1')
      .on('error', () => undefined)
      .resume()
      .write(`POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n${chunks.join('')}`);
    return (await once(server, 'request'))[0];
  };
  return { post, parsed };
}

/** The most that `total` grows in one turn, from now until the requests are complete. */
async function mostInTurn(total: () => number, requests: readonly IncomingMessage[]): Promise<number> {
  let most = 0;
  // The parser may be in the middle of a read.
  await nextTurn();
  while (!requests.every(({ complete }) => complete)) {
    const before = total();
    await nextTurn();
    most = Math.max(most, total() - before);
  }
  return most;
}

t.test('paced body: pieces of any size arrive in order, and small ones joined', async (t) => {
  const { post } = await listen(t, () => undefined);
  for (const largest of [1, 100, 2 * KIB, 200 * KIB]) {
    const random = seededRandom(largest);
    const length = Math.min(50_000, (4_000 * KIB) / largest);
    const pieces = Array.from({ length }, (_, at) => String(at % 10).repeat(1 + random.below(largest)));
    const received: Buffer[] = [];
    const request = (await post(pieces)).on('data', (piece) => received.push(piece));
    await once(request, 'end');
    t.ok(received.join('') === pieces.join(''), `up to ${largest} bytes`);
    if (largest <= 100) t.ok(received.length < pieces.length / 100, `${received.length} events`);
  }
});

for (const [title, handler] of Object.entries<RequestListener>({
  read: (request) => request.resume(),
  refused: (_request, response) => response.writeHead(401).end(),
})) {
  t.test(
    `paced body: bodies in single bytes that are ${title} share the pieces of one read in a turn`,
    async (t) => {
      const { post, parsed } = await listen(t, handler);
      const requests: IncomingMessage[] = [];
      for (let count = 0; count < 4; count++) requests.push(await post(singleBytes));
      const most = await mostInTurn(() => parsed.pieces, requests);
      t.ok(most > 0 && most <= Math.ceil(readBytes / '1\r\nx\r\n'.length), `${most} pieces`);
    },
  );
}

t.test('paced body: little is read ahead of a handler that waits', async (t) => {
  const { post } = await listen(t, () => undefined);
  const waiting = await post(Array.from({ length: 400 }, (_, at) => 'x'.repeat(at % 2 === 0 ? 1 : 9_999)));
  await (await post(singleBytes)).toArray();
  t.ok(waiting.socket.bytesRead <= 3 * readBytes, `${waiting.socket.bytesRead} bytes`);
  t.equal(Buffer.concat(await waiting.toArray()).length, 2_000_000);
});
