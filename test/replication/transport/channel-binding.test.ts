import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { connect as connectTls, createServer as createTlsServer } from 'node:tls';
import t, { type Test } from 'tap';
import {
  acceptorHandshake,
  dialerHandshake,
  type HandshakeOptions,
} from '../../../src/replication/transport/secure-connection.ts';

type Pair = readonly [dialer: Socket, acceptor: Socket];

const host = '127.0.0.1';
const key = Buffer.alloc(32, 7);
/** Lengths of the record and of its frame, and a frame of one byte. */
const bareBytes = 9;
const macBytes = 16;

/** TLS with a pre-shared key needs no certificates. */
async function connectPair(t: Test, isTls: boolean): Promise<Pair> {
  const ciphers = 'TLS_AES_128_GCM_SHA256';
  const server = isTls ? createTlsServer({ ciphers, pskCallback: () => key }) : createServer();
  await once(server.listen(0, host), 'listening');
  const { port } = server.address() as AddressInfo;
  const dialer = isTls
    ? connectTls({ host, port, ciphers, pskCallback: () => ({ psk: key, identity: 'test' }) })
    : connect(port, host);
  const [[acceptor]] = await Promise.all([
    once(server, isTls ? 'secureConnection' : 'connection'),
    once(dialer, isTls ? 'secureConnect' : 'connect'),
  ]);
  server.close();
  for (const socket of [dialer, acceptor]) t.teardown(() => socket.on('error', () => undefined).destroy());
  return [dialer, acceptor];
}

/** The largest hello that a node can send. */
const options: HandshakeOptions = {
  key,
  certified: null,
  later: () => () => undefined,
  accepts: () => true,
  hello: () => ({
    conclave: 5,
    oldest: 2,
    cluster: 'c'.repeat(64),
    node: 1_000,
    incarnation: Number.MAX_SAFE_INTEGER,
    to: 1_000,
    lane: 'control',
    link: '0'.repeat(16),
    nonce: '0'.repeat(32),
  }),
};

/** Sends one byte, and returns the size of its record. */
async function recordBytesOver([dialer, acceptor]: Pair): Promise<number> {
  const [sender, receiver] = await Promise.all([
    dialerHandshake(dialer, options),
    acceptorHandshake(acceptor, options),
  ]);
  const before = dialer.bytesWritten;
  sender.send(Uint8Array.of(1));
  await new Promise((resolve, reject) => receiver.open(resolve, reject));
  return dialer.bytesWritten - before;
}

for (const kind of ['loopback', 'TLS']) {
  t.test(`channel binding: records over ${kind} have an HMAC only behind a relay`, async (t) => {
    const open = (): Promise<Pair> => connectPair(t, kind === 'TLS');
    t.equal(await recordBytesOver(await open()), bareBytes);
    const [dialer, relayIn] = await open();
    const [relayOut, acceptor] = await open();
    relayIn.pipe(relayOut).pipe(relayIn);
    t.equal(await recordBytesOver([dialer, acceptor]), bareBytes + macBytes);
  });
}

t.test('channel binding: records have an HMAC unless both ends name the channel', async (t) => {
  for (const remoteEnds of [[0], [1], [0, 1]]) {
    const pair = await connectPair(t, false);
    for (const end of remoteEnds) Object.defineProperty(pair[end], 'remoteAddress', { value: '192.0.2.1' });
    t.equal(await recordBytesOver(pair), bareBytes + macBytes);
  }
});
