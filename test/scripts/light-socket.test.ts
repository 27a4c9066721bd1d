import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import t from 'tap';
import { WebSocketServer } from 'ws';
import { LightSocket } from '../../scripts/support/bench/light-socket.ts';
import { wireForm } from '../../src/gateway/native/frame-packer.ts';

t.test('light socket: exchanges frames of every length with `ws`, wherever they are cut', async (t) => {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  t.teardown(() => server.close());
  await once(server, 'listening');
  const { address: host, port } = server.address() as AddressInfo;
  const texts = [0, 1, 125, 126, 65_535, 65_536, 200_000].map((length, at) => `${at}`.repeat(length));
  const received: string[] = [];
  const closed = new Promise<string>((resolve) => {
    const socket = new LightSocket(
      { host, port },
      {
        opened: () => {
          for (const text of texts.slice(0, 5)) socket.send(text);
        },
        received: (frame) => received.push(String(frame)),
        closed: resolve,
      },
    );
  });
  const [peer, request] = await once(server, 'connection');
  const sent: string[] = [];
  peer.on('message', (data: Buffer) => sent.push(String(data)));
  while (sent.length < 5) await once(peer, 'message');
  t.same(sent, texts.slice(0, 5));
  const frames = texts.map(wireForm);
  for (const frame of frames) {
    for (const byte of frame.subarray(0, 12)) {
      request.socket.write(Uint8Array.of(byte));
      await nextTurn();
    }
    request.socket.write(frame.subarray(12));
  }
  request.socket.write(Buffer.concat(frames));
  peer.close(1008, 'SLOW_READER');
  t.equal(await closed, 'SLOW_READER');
  t.same(received, [...texts, ...texts]);
});
