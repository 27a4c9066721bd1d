/** Every `LineTransport`, over real sockets: only what the operating system has taken is reported as taken. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { WebSocket, WebSocketServer } from 'ws';
import { systemClock } from '../../../src/base/system-clock.ts';
import { FrameLines } from '../../../src/gateway/lines/frame-lines.ts';
import type { LineTransport } from '../../../src/gateway/lines/line-connection.ts';
import { SocketLines } from '../../../src/gateway/lines/socket-lines.ts';

const host = '127.0.0.1';
/** More than the socket buffers of both sides hold. */
const longLine = `${'z'.repeat(32 << 20)}\n`;

interface Connection {
  readonly transport: LineTransport;
  /** The node's end, and the client's, which does not read. */
  readonly stream: Socket;
  readonly client: Socket;
}

async function overTcp(t: Test): Promise<Connection> {
  const server = createServer().listen(0, host);
  t.teardown(() => void server.close());
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, host);
  const [[stream]] = await Promise.all([once(server, 'connection'), once(client, 'connect')]);
  stream.on('error', () => undefined);
  return { transport: new SocketLines(stream), stream, client };
}

async function overWebSocket(t: Test): Promise<Connection> {
  const server = new WebSocketServer({ host, port: 0 });
  t.teardown(() => server.close());
  await once(server, 'listening');
  const client = new WebSocket(`ws://${host}:${(server.address() as AddressInfo).port}`);
  const [[frames, { socket: stream }], [response]] = await Promise.all([
    once(server, 'connection'),
    once(client, 'upgrade'),
    once(client, 'open'),
  ]);
  client.pause();
  return { transport: new FrameLines(frames, stream, systemClock, null), stream, client: response.socket };
}

const endings: readonly [string, (connection: Connection) => unknown, readonly string[]][] = [
  ['the node drops the connection', ({ transport }) => transport.destroy(), ['short']],
  ['the client resets the connection', ({ client }) => client.resetAndDestroy(), ['short']],
  [
    'the client reads the rest of an ended connection',
    ({ transport, client }) => {
      transport.end();
      client.resume();
    },
    ['short', 'long', 'empty'],
  ],
];

for (const [kind, open] of Object.entries({ TCP: overTcp, WebSocket: overWebSocket })) {
  for (const [ending, end, expected] of endings) {
    t.test(`lines over ${kind}: reports what was sent when ${ending}`, async (t) => {
      const connection = await open(t);
      const { transport, stream, client } = connection;
      t.teardown(() => void client.destroy());
      const taken: string[] = [];
      for (const [name, text] of Object.entries({ short: 'hi\n', long: longLine, empty: '' })) {
        transport.write(text, () => taken.push(name));
        await nextTurn();
      }
      t.same(taken, ['short'], 'an empty write waits for those before it');
      const closed = new Promise((resolve) => stream.once('close', resolve));
      end(connection);
      await closed;
      t.same(taken, expected);
    });
  }
}
