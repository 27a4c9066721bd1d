/** One connection that sends as fast as it can must leave turns of the event loop to the others. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import t from 'tap';
import { WebSocket } from 'ws';
import { framesAtOnce } from '../../../src/gateway/connections/paced-web-socket.ts';
import { linesAtOnce } from '../../../src/gateway/lines/line-connection.ts';
import { startNodes, type TestNode } from '../../harness/gateway.ts';
import { NativeClient, newSession } from '../../harness/native-client.ts';

const { nodes, stop } = await startNodes(1, {}, {}, [{ dialect: 'slash', port: 0, dialBack: false }]);
t.teardown(stop);
const [node] = nodes as [TestNode];
const count = 1_280;

async function turnsUntil(done: Promise<unknown>): Promise<number> {
  let turns = 0;
  let next = setImmediate(function turn() {
    turns += 1;
    next = setImmediate(turn);
  });
  await done;
  clearImmediate(next);
  return turns;
}

/** `flood` sends its frames in one write. */
async function openWebSocket(port: number | undefined, path: string) {
  const socket = new WebSocket(`ws://127.0.0.1:${port}${path}`);
  t.teardown(() => socket.terminate());
  const [[response]] = await Promise.all([once(socket, 'upgrade'), once(socket, 'open')]);
  const stream: Socket = response.socket;
  const flood = (send: (at: number) => void): void => {
    stream.cork();
    for (let at = 1; at <= count; at++) send(at);
    stream.uncork();
  };
  return { socket, flood };
}

t.test('floods: invalid lines are all answered, a few in each turn', async (t) => {
  const answers = connect(node.chatPort, '127.0.0.1').end('y\n'.repeat(count)).toArray();
  t.ok((await turnsUntil(answers)) >= count / linesAtOnce);
  t.equal((await answers).join('').match(/^Invalid request/gm)?.length, count);
});

t.test('floods: so are native requests, in their order', async (t) => {
  const { socket, flood } = await openWebSocket(node.httpPort, '/ws');
  socket.send(JSON.stringify({ op: 'hello', v: 1, ...newSession() }));
  await once(socket, 'message');
  const numbers: number[] = [];
  const answered = new Promise<void>((resolve) =>
    socket.on('message', (data) => {
      for (const { q } of [JSON.parse(String(data))].flat()) if (numbers.push(q) === count) resolve();
    }),
  );
  flood((q) => socket.send(JSON.stringify({ op: 'none', q })));
  t.ok((await turnsUntil(answered)) >= count / framesAtOnce);
  t.ok(numbers.every((q, at) => q === at + 1));
});

t.test('floods: control frames count too, also on a listener', async (t) => {
  const { socket, flood } = await openWebSocket(node.listenerPorts[0], '/');
  flood(() => socket.pong());
  socket.ping();
  t.ok((await turnsUntil(once(socket, 'pong'))) >= count / framesAtOnce);
});

t.test('floods: repeated requests for the list of who is online take a turn each', async (t) => {
  const client = await NativeClient.join(node.httpPort, 'ann');
  const requests = Array.from({ length: 100 }, (_, q) => ({ op: 'watch', q }));
  client.send(requests);
  t.ok((await turnsUntil(client.next(({ q, ok }) => q === 99 && ok === true))) >= requests.length);
});

/** A request whose body has a chunk for each byte. */
function inSingleBytes(path: string, body: string, connection: string): string {
  const head = `POST ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nConnection: ${connection}`;
  return `${head}\r\nTransfer-Encoding: chunked\r\n\r\n${body.replace(/./g, '1\r\n$&\r\n')}0\r\n\r\n`;
}

t.test('floods: a body in single bytes is accepted, also behind one that nobody reads', async (t) => {
  const account = JSON.stringify({ user: 'bytes', password: 'secret' }).padStart(60_000);
  const socket = connect(node.httpPort, '127.0.0.1');
  socket.write(inSingleBytes('/api/v1/groups', account, 'keep-alive'));
  socket.write(inSingleBytes('/api/v1/accounts', account, 'close'));
  t.strictSame((await socket.toArray()).join('').match(/(?<=HTTP\/1.1 )\d+/g), ['401', '201']);
});
