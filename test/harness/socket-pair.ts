import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { connect as connectTls, createServer as createTlsServer } from 'node:tls';
import type { Test } from 'tap';

export type Pair = readonly [dialer: Socket, acceptor: Socket];

const host = '127.0.0.1';
const key = Buffer.alloc(32, 7);

/** Both ends of a connection on loopback. TLS with a pre-shared key needs no certificates. */
export async function connectPair(t: Test, isTls: boolean): Promise<Pair> {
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
