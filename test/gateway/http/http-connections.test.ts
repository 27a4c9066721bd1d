/** Limits on the open connections of the HTTP port. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import t, { type Test } from 'tap';
import { startNodes } from '../../harness/gateway.ts';
import { NativeClient, newSession } from '../../harness/native-client.ts';

const limits = { halfLineMs: 10_000, silentMs: 300_000, httpConnectionsPerAddress: 3 };

async function open(t: Test, port: number): Promise<Socket> {
  const socket = connect(port, '127.0.0.1');
  t.teardown(() => socket.destroy());
  socket.on('error', () => undefined);
  await once(socket, 'connect');
  return socket;
}

/** The response, or null if the connection closes without one. */
async function ask(socket: Socket): Promise<string | null> {
  // A connection reset counts as a close, but `once` of node:events would reject on it.
  const answered = new Promise<string>((resolve) => socket.once('data', (data) => resolve(String(data))));
  const closed = new Promise<null>((resolve) => socket.once('close', () => resolve(null)));
  socket.write('GET /healthz HTTP/1.1\r\nhost: x\r\n\r\n');
  return Promise.race([answered, closed]);
}

t.test('http: connections over the limit of an address are closed until another one ends', async (t) => {
  const { nodes, stop } = await startNodes(1, { limits });
  t.teardown(stop);
  const port = nodes[0]?.httpPort ?? 0;
  const held = [await open(t, port), await open(t, port), await open(t, port)];
  t.equal(await ask(await open(t, port)), null, 'the fourth connection');
  held[0]?.destroy();
  // The node may notice the close with a delay.
  let answer: string | null = null;
  while (answer === null) answer = await ask(await open(t, port));
  t.match(answer, /200 OK/);
  for (const socket of held.slice(1)) t.match(await ask(socket), /200 OK/);
});

t.test('http: idle connections take at most half of the limit of an address', async (t) => {
  const { nodes, stop } = await startNodes(1, { limits: { ...limits, httpConnectionsPerAddress: 8 } });
  t.teardown(stop);
  const port = nodes[0]?.httpPort ?? 0;
  for (let count = 1; count <= 20; count++) {
    const socket = await open(t, port);
    const closed = new Promise((resolve) => socket.once('close', resolve));
    t.match(await ask(socket), count <= 4 ? /connection: keep-alive/i : /connection: close/i);
    if (count > 4) await closed;
  }
});

t.test('http: WebSockets do not count towards the limit of HTTP connections', async (t) => {
  const { nodes, stop } = await startNodes(1, { limits });
  t.teardown(stop);
  const port = nodes[0]?.httpPort ?? 0;
  const clients: NativeClient[] = [];
  for (let at = 0; at < 5; at++) clients.push(await NativeClient.greet(port, newSession()));
  t.match(await ask(await open(t, port)), /200 OK/);
  for (const client of clients) client.close();
});

t.test('http: a WebSocket request during the shutdown does not delay it', async (t) => {
  const { nodes, stop } = await startNodes(1, { limits });
  const port = nodes[0]?.httpPort ?? 0;
  const upgrade = [
    'GET /ws HTTP/1.1',
    'host: x',
    'connection: Upgrade',
    'upgrade: websocket',
    'sec-websocket-version: 13',
    'sec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==',
  ];
  // One request per turn of the event loop, so that some arrive just as the port closes. No client reads or closes.
  const sockets = await Promise.all([open(t, port), open(t, port), open(t, port)]);
  const stopped = stop();
  for (const socket of sockets) {
    socket.pause();
    socket.write(`${upgrade.join('\r\n')}\r\n\r\n`);
    await new Promise((resolve) => setImmediate(resolve));
  }
  await stopped;
  t.pass('the node stopped');
});
