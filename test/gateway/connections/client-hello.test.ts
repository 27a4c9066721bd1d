/** TLS gets a hello in pieces. The server runs in this process, so an exception in it fails the test. */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import t, { type Test } from 'tap';
import { systemClock } from '../../../src/base/system-clock.ts';
import { awaitClientHello } from '../../../src/gateway/connections/client-hello.ts';
import { Counters } from '../../../src/gateway/connections/counters.ts';
import { ProxyHeaders } from '../../../src/gateway/connections/proxy-protocol.ts';
import { createLineServer } from '../../../src/gateway/connections/secure-server.ts';
import { TrustedProxies } from '../../../src/gateway/connections/trusted-proxies.ts';
import { testKeys } from '../../harness/keys.ts';

const host = '127.0.0.1';

async function listen(t: Test, server: ReturnType<typeof createServer>): Promise<number> {
  await once(server.listen(0, host), 'listening');
  t.teardown(() => server.close());
  return (server.address() as AddressInfo).port;
}

async function startEcho(t: Test) {
  const { securityOf, directory } = await testKeys(t, { ids: [1] });
  const security = await securityOf(1);
  const counters = new Counters();
  const headers = new ProxyHeaders(systemClock, new TrustedProxies([]));
  const server = createLineServer(security.server, counters, headers, (socket) => socket.pipe(socket));
  return { port: await listen(t, server), counters, ca: await readFile(join(directory, 'ca.pem'), 'utf8') };
}

/** Options that make a hello longer by 100 bytes for each protocol. */
function padded(protocols: number) {
  return { ALPNProtocols: Array.from({ length: protocols }, () => 'p'.repeat(99)) };
}

/** The first bytes that a client sends. */
async function helloOf(t: Test, protocols: number): Promise<Buffer> {
  const server = createServer();
  const client = connectTls({ host, port: await listen(t, server), ...padded(protocols) });
  const [socket] = await once(server, 'connection');
  const [hello] = await once(socket, 'data');
  client.destroy();
  socket.destroy();
  return hello;
}

t.test('buffered bytes are read whole and in order, in pieces that do not fill 1 KiB', async (t) => {
  const server = createServer();
  const sent = Buffer.from(Array.from({ length: 2_300 }, (_, at) => at % 251));
  const client = connect(await listen(t, server), host);
  client.write(sent);
  const [socket] = (await once(server, 'connection')) as [Socket];
  t.ok(await new Promise((resolve) => awaitClientHello(socket, 60_000, resolve)));
  const pieces: Buffer[] = [];
  for (let piece = socket.read(); piece !== null; piece = socket.read()) pieces.push(piece);
  t.ok(pieces.every(({ length }) => length < 1_024));
  t.same(Buffer.concat(pieces), sent);
  client.destroy();
  socket.destroy();
});

t.test('a hello of any size leads to a working connection', async (t) => {
  const { port, ca } = await startEcho(t);
  for (const protocols of [1, 6, 7, 16, 17, 20, 100, 300]) {
    const socket = connectTls({ host, port, ca, ...padded(protocols) }).end('hello');
    t.equal((await socket.toArray()).join(''), 'hello', `${protocols} protocols`);
  }
});

t.test('bytes that TLS refuses, with more pieces behind them, only close their connection', async (t) => {
  const { port, counters } = await startEcho(t);
  const rubbish = Buffer.alloc(5_000, 'x');
  const beginnings = [
    Buffer.from('GET / HTTP/1.1\r\nCookie: '),
    Buffer.from([22, 3, 1, 5, 0]),
    await helloOf(t, 1),
    await helloOf(t, 20),
  ];
  for (const beginning of beginnings) {
    const socket = connect(port, host).resume();
    socket.on('error', () => socket.destroy()).write(Buffer.concat([beginning, rubbish]));
    await new Promise((resolve) => socket.once('close', resolve));
  }
  t.equal(counters.handshakesFailed, beginnings.length);
});
