import { once } from 'node:events';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { connect as connectTls, createServer } from 'node:tls';
import t from 'tap';
import { closesPerTurn, paceClosing } from '../../../src/gateway/connections/paced-closing.ts';
import { testKeys } from '../../harness/keys.ts';

const host = '127.0.0.1';
const { securityOf } = await testKeys(t, { ids: [1] });
const server = createServer({ ...(await securityOf(1)).server?.current() }, paceClosing);
await once(server.listen(0, host), 'listening');
t.teardown(() => {
  server.close();
});

async function openMany() {
  const pairs: { wire: Socket; client: Socket; socket: Socket }[] = [];
  while (pairs.length <= 2 * closesPerTurn) {
    const wire = connect({ host, port: (server.address() as AddressInfo).port });
    const client = connectTls({ socket: wire, rejectUnauthorized: false }).on('error', () => undefined);
    const [socket] = await once(server, 'secureConnection');
    socket.resume().write('hello');
    await once(client, 'data');
    pairs.push({ wire, client, socket });
  }
  return pairs;
}

/** The number of turns of the event loop in which sockets emit the event. */
async function countTurns(sockets: readonly Socket[], event = 'close'): Promise<number> {
  let turn = 0;
  let next = setImmediate(function count() {
    turn += 1;
    next = setImmediate(count);
  });
  const turns = await Promise.all(
    sockets.map((socket) => new Promise((resolve) => socket.once(event, () => resolve(turn)))),
  );
  clearImmediate(next);
  return new Set(turns).size;
}

t.test('paced closing: connections that end at once do so in several turns, also paused ones', async (t) => {
  const pairs = await openMany();
  const sockets = pairs.map(({ socket }, at) => (at % 2 === 0 ? socket : socket.pause()));
  for (const { wire } of pairs) wire.destroy();
  const turns = await Promise.all([countTurns(sockets, 'end'), countTurns(sockets)]);
  t.ok(Math.min(...turns) > 1);
});

t.test('paced closing: so do those that are reset, and each reports its error', async (t) => {
  const pairs = await openMany();
  const errors = Promise.all(pairs.map(async ({ socket }) => (await once(socket, 'error'))[0].code));
  for (const { wire } of pairs) wire.resetAndDestroy();
  t.ok((await countTurns(pairs.map(({ socket }) => socket))) > 1);
  t.same(new Set(await errors), new Set(['ECONNRESET']));
});

t.test('paced closing: the last text arrives before the end', async (t) => {
  const pairs = await openMany();
  const texts = Promise.all(pairs.map(async ({ client }) => (await client.toArray()).join('')));
  for (const { socket } of pairs) socket.end('bye');
  t.same(new Set(await texts), new Set(['bye']));
});

t.test('paced closing: a socket that can still receive data is destroyed at once', async (t) => {
  const pairs = await openMany();
  for (const { client, socket } of pairs) {
    client.write('more');
    socket.destroy();
  }
  t.equal(await countTurns(pairs.map(({ socket }) => socket)), 1);
});
