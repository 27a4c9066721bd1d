/** Which proxies are trusted to name the address of a client, over HTTP and the PROXY protocol. */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import t, { type Test } from 'tap';
import { systemClock } from '../../../src/base/system-clock.ts';
import { Counters } from '../../../src/gateway/connections/counters.ts';
import { ProxyHeaders, parseProxyHeader } from '../../../src/gateway/connections/proxy-protocol.ts';
import { createLineServer } from '../../../src/gateway/connections/secure-server.ts';
import { TrustedProxies } from '../../../src/gateway/connections/trusted-proxies.ts';
import type { TransportSecurity } from '../../../src/tls/transport-security.ts';
import { testKeys } from '../../harness/keys.ts';

t.test('X-Forwarded-For: the client is the rightmost address that is not a trusted proxy', async (t) => {
  const proxies = new TrustedProxies(['10.0.0.0/8', '2001:db8::/32']);
  for (const [peer, header, client] of [
    ['10.0.0.5', '198.51.100.7', '198.51.100.7'],
    ['10.0.0.5', '192.0.2.66, 198.51.100.7', '198.51.100.7'],
    ['10.0.0.5', '192.0.2.66, 198.51.100.7, 10.9.9.9', '198.51.100.7'],
    ['::ffff:10.0.0.5', '198.51.100.7:4711', '198.51.100.7'],
    ['2001:db8::1', '"[2001:ab8::7]:80"', '2001:ab8::7'],
    ['10.0.0.5', '198.51.100.7, unknown', '10.0.0.5'],
    ['10.0.0.5', undefined, '10.0.0.5'],
    ['10.0.0.5', '10.1.1.1', '10.1.1.1'],
    ['198.51.100.1', '192.0.2.66', '198.51.100.1'],
  ] as const) {
    t.equal(proxies.clientOf(peer, header), client, `${peer}: ${header}`);
  }
  t.equal(new TrustedProxies([]).clientOf('127.0.0.1', '192.0.2.66'), '127.0.0.1');
});

const signature = [0x0d, 0x0a, 0x0d, 0x0a, 0x00, 0x0d, 0x0a, 0x51, 0x55, 0x49, 0x54, 0x0a];
/** A version 2 header for 192.0.2.9, with an extension of 3 bytes. */
const binary = Buffer.from([
  ...signature,
  ...[0x21, 0x11, 0, 15],
  ...[192, 0, 2, 9, 127, 0, 0, 1, 1, 1, 2, 2],
  ...[4, 0, 0],
]);

t.test('PROXY protocol: parses both versions, and detects partial and invalid headers', async (t) => {
  const text = 'PROXY TCP4 192.0.2.9 127.0.0.1 56324 443\r\n';
  for (const header of [Buffer.from(text), binary]) {
    const expected = { kind: 'header', client: '192.0.2.9', bytes: header.length };
    t.same(parseProxyHeader(Buffer.concat([header, Buffer.from('2|ann')])), expected);
    for (let length = 0; length < header.length; length++)
      t.equal(parseProxyHeader(header.subarray(0, length)).kind, 'partial');
  }
  const ipv6 = Buffer.from([...signature, 0x21, 0x21, 0, 36, 0x20, 0x01, 0x0d, 0xb8, ...Array(32).fill(1)]);
  t.match(parseProxyHeader(ipv6), { client: '2001:db8:101:101:101:101:101:101' });
  ipv6.write('00000000000000000000ffffc0000209', 16, 'hex');
  t.has(
    parseProxyHeader(ipv6),
    { client: '::ffff:192.0.2.9' },
    'IPv4 clients do not share the network ::/64',
  );
  t.match(parseProxyHeader(Buffer.from('PROXY TCP6 2001:db8::1 ::1 1 2\r\n')), { client: '2001:db8::1' });
  t.match(parseProxyHeader(Buffer.from('PROXY UNKNOWN\r\n')), { kind: 'header', client: null });
  t.match(parseProxyHeader(Buffer.from([...signature, 0x20, 0, 0, 0])), { kind: 'header', client: null });
  for (const line of ['2|ann|pw', 'PROXIES', '\r\n2|ann', '\u0016\u0003'])
    t.equal(parseProxyHeader(Buffer.from(line)).kind, 'none', line);
  for (const line of ['PROXY TCP4 ann 1 2 3\r\n', 'PROXY TCP4 ::1 ::1 2 3\r\n', `PROXY ${'x'.repeat(101)}`])
    t.equal(parseProxyHeader(Buffer.from(line)).kind, 'invalid', line);
  t.equal(parseProxyHeader(Buffer.from([...signature, 0x21, 0x11, 255, 255])).kind, 'invalid');
});

/** A server that replies with the address of the client and the first data from it. */
async function start(t: Test, proxies: string[], security: TransportSecurity | null = null): Promise<number> {
  const headers = new ProxyHeaders(systemClock, new TrustedProxies(proxies));
  const server = createLineServer(security?.server ?? null, new Counters(), headers, (socket) => {
    socket.on('data', (data) => socket.end(`${socket.remoteAddress} ${data}`));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  return (server.address() as AddressInfo).port;
}

async function rest(socket: Socket): Promise<string> {
  let text = '';
  for await (const piece of socket) text += String(piece);
  return text;
}

t.test('PROXY protocol: headers count only from a trusted proxy, which may also omit them', async (t) => {
  const say = (port: number, words: Buffer | string): Promise<string> => {
    const socket = connect(port, '127.0.0.1');
    socket.write(words);
    return rest(socket);
  };
  const trusting = await start(t, ['127.0.0.1']);
  t.equal(await say(trusting, 'PROXY TCP4 192.0.2.9 127.0.0.1 1 2\r\nhello'), '192.0.2.9 hello');
  t.equal(await say(trusting, Buffer.concat([binary, Buffer.from('hello')])), '192.0.2.9 hello');
  t.equal(await say(trusting, 'hello'), '127.0.0.1 hello');
  t.equal(await say(trusting, 'PROXY nonsense\r\nhello'), '', 'closed');
  const other = await start(t, ['192.0.2.1']);
  t.match(await say(other, 'PROXY TCP4 192.0.2.9 127.0.0.1 1 2\r\n'), /^127\.0\.0\.1 PROXY/);
});

t.test('PROXY protocol: the header precedes the TLS handshake', async (t) => {
  const { securityOf, directory } = await testKeys(t, { ids: [1] });
  const security = await securityOf(1);
  const ca = await readFile(join(directory, 'ca.pem'), 'utf8');
  const port = await start(t, ['127.0.0.1'], security);
  const say = async (to: number): Promise<string> => {
    const socket = connectTls({ host: '127.0.0.1', port: to, ca });
    socket.write('hello');
    return rest(socket);
  };
  t.equal(await say(port), '127.0.0.1 hello');
  /** Sends the header in one piece with the beginning of the handshake. */
  const proxy = createServer((client) => {
    const node = connect(port, '127.0.0.1');
    client.once('data', (begun: Buffer) => {
      node.write(Buffer.concat([binary, begun]));
      client.pipe(node).pipe(client);
    });
  });
  proxy.listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  t.teardown(() => proxy.close());
  t.equal(await say((proxy.address() as AddressInfo).port), '192.0.2.9 hello');
});
