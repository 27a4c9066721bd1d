import { once } from 'node:events';
import t from 'tap';
import { WebSocket, WebSocketServer } from 'ws';
import { reuseFragments } from '../../src/base/ws-fragments.ts';

t.test('ws: whole, fragmented and empty messages arrive unchanged, through one array', async (t) => {
  const sent = [['one'], ['t', 'w', 'o'], [''], ['x'.repeat(100_000), 'y'], ['last']];
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  t.teardown(() => server.close());
  server.on('connection', (peer) => {
    for (const parts of sent) {
      for (const [at, part] of parts.entries()) {
        peer.send(part, { fin: at === parts.length - 1 });
        peer.ping();
      }
    }
    peer.close();
  });
  await once(server, 'listening');
  const socket = new WebSocket(`ws://127.0.0.1:${Object(server.address()).port}`);
  reuseFragments(socket);
  const received: unknown[] = [];
  const arrays = new Set<unknown>();
  socket.on('message', (data) => {
    received.push(data);
    arrays.add(Object(socket)._receiver._fragments);
  });
  await once(socket, 'close');
  t.strictSame(
    received.map(String),
    sent.map((parts) => parts.join('')),
  );
  t.strictSame([...arrays], [[]]);
});
