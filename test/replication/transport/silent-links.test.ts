/** Connections that lose all data without closing, as behind a firewall that has forgotten them. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import t, { type Test } from 'tap';
import { formats } from '../../../src/replication/formats/versions.ts';
import { dialerHandshake } from '../../../src/replication/transport/secure-connection.ts';
import { Timers } from '../../../src/replication/transport/timers.ts';
import { freePorts } from '../../harness/ports.ts';
import { until } from '../../harness/until.ts';
import { key, peer } from '../support/transport-peer.ts';

const host = '127.0.0.1';
const pingMs = 40;
const waitMs = 10_000;
const lanes = ['control', 'bulk'] as const;

/** Node 1 dials node 2 through a relay. `relayed`: the two sockets of each connection, in the order of dialing. */
async function linkThroughRelay(t: Test, onDial: (relayed: Socket[][]) => void = () => undefined) {
  const [first = 0, second = 0, port = 0] = await freePorts(3);
  const relayed: Socket[][] = [];
  const relay = createServer({ noDelay: true }, (from) => {
    const to = connect({ host, port: second, noDelay: true });
    for (const socket of [from, to]) socket.on('error', () => socket.destroy());
    from.pipe(to).pipe(from);
    relayed.push([from, to]);
    onDial(relayed);
  }).listen(port, host);
  await once(relay, 'listening');
  const one = peer(t, [first, port], 1, { pingMs });
  const two = peer(t, [first, second], 2, { pingMs, peers: [] });
  t.teardown(() => {
    relay.close();
    for (const socket of relayed.flat()) socket.destroy();
  });
  await two.transport.start();
  await one.transport.start();
  await until('the link', waitMs, () => one.links.length + two.links.length === 2);
  return { one, two, relayed };
}

for (const [at, lane] of lanes.entries()) {
  t.test(`transport: replaces a link whose ${lane} lane is silent`, async (t) => {
    const { one, two, relayed } = await linkThroughRelay(t);
    for (const socket of relayed[at] ?? []) socket.pause();
    await until('a new link', waitMs, () => one.links.length + two.links.length === 6);
    one.transport.send(2, lane, Buffer.from('again'));
    await until('the frame', waitMs, () => two.frames.length > 0);
    t.same(one.links, ['2/1002 up', '2/1002 down', '2/1002 up']);
    t.same(
      two.frames.map(({ text }) => text),
      ['again'],
      'pings are not delivered',
    );
  });
}

t.test('transport: keeps a link that recovers while another one is dialed', async (t) => {
  const resumeAll = (all: Socket[][]): void => {
    for (const socket of all.flat()) socket.resume();
  };
  const { one, two, relayed } = await linkThroughRelay(t, resumeAll);
  for (const socket of relayed.flat()) socket.pause();
  one.transport.send(2, 'bulk', Buffer.from('late'));
  await until('the new connection ends', waitMs, () => relayed[2]?.[0]?.readable === false);
  t.same([one.links, two.links], [['2/1002 up'], ['1/1001 up']]);
  t.match(two.frames, [{ text: 'late' }]);
});

t.test('transport: closes a link that stays silent, unless the peer knows no pings', async (t) => {
  const [port = 0] = await freePorts(1);
  const one = peer(t, [port], 1, { pingMs: 5 });
  await one.transport.start();
  const pinged = new Set<number>();
  for (const sender of [{ node: 2 }, { node: 3, pings: true }]) {
    for (const lane of lanes) {
      const socket = connect(port, host).on('error', () => socket.destroy());
      const versions = { conclave: formats.newest, oldest: formats.newest };
      const ids = { cluster: 'test', incarnation: 7, to: 1, link: '0'.repeat(16), nonce: '0'.repeat(32) };
      const hello = () => ({ ...sender, ...versions, ...ids, lane });
      await dialerHandshake(socket, {
        key,
        hello,
        later: new Timers().later,
        accepts: () => true,
        certified: null,
      });
      socket.on('data', () => pinged.add(sender.node)).resume();
    }
  }
  await until('a link ends', waitMs, () => one.links.length >= 3);
  t.same(one.links, ['2/7 up', '3/7 up', '3/7 down']);
  t.same([...pinged], [3]);
});
