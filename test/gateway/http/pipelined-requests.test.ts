import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';
import t, { type Test } from 'tap';
import { KIB } from '../../../src/base/limits.ts';
import { queuePipelinedRequests } from '../../../src/gateway/http/pipelined-requests.ts';

async function open(t: Test, handler: RequestListener): Promise<Socket> {
  const server = createServer(handler);
  queuePipelinedRequests(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close());
  return connect((server.address() as AddressInfo).port, '127.0.0.1');
}

function post(body: string, connection = 'keep-alive'): string {
  return `POST / HTTP/1.1\r\nHost: a\r\nConnection: ${connection}\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
}

t.test('pipelined requests: all are answered in order, one at a time, and few are read ahead', async (t) => {
  const most = { running: 0, aheadBytes: 0 };
  let running = 0;
  let handledBytes = 0;
  const client = await open(t, async (request, response) => {
    most.running = Math.max(most.running, ++running);
    const body = (await request.toArray()).join('');
    handledBytes += post(body).length;
    most.aheadBytes = Math.max(most.aheadBytes, request.socket.bytesRead - handledBytes);
    running -= 1;
    response.end(`<${body.trim()}>`);
  });
  const bodies = Array.from({ length: 1_000 }, (_, at) => String(at).padEnd(at === 900 ? 80 * KIB : KIB));
  client.write(bodies.map((body, at) => post(body, at === 999 ? 'close' : undefined)).join(''));
  const answers = (await client.toArray()).join('').match(/<\d+>/g);
  t.equal(answers?.join(), bodies.map((_, at) => `<${at}>`).join());
  t.equal(most.running, 1);
  t.ok(most.aheadBytes < 256 * KIB, `${most.aheadBytes} bytes`);
});
