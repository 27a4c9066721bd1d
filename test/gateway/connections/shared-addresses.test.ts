import t from 'tap';
import { Listeners } from '../../../src/base/listeners.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { AddressLimits, resumingPerAddress } from '../../../src/gateway/connections/address-limits.ts';
import {
  announceMs,
  noteLifetimeMs,
  SharedAddresses,
} from '../../../src/gateway/connections/shared-addresses.ts';
import { noAddressBounds, startNodes } from '../../harness/gateway.ts';
import { LineClient } from '../../harness/line-client.ts';
import { NativeClient, newSession } from '../../harness/native-client.ts';
import { until } from '../../harness/until.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

const office = '192.0.2.1';
const bounds = { ...noAddressBounds, connectionsPerAddress: 16 };
const anybodysRoom = bounds.connectionsPerAddress + resumingPerAddress;

/** Node 2 hears the notes of node 1. */
function twoNodes() {
  const clock = new VirtualClock();
  const listeners = new Listeners<[note: unknown]>();
  const sender = new SharedAddresses(1, clock, {
    announceNote: (note) => listeners.notify(JSON.parse(JSON.stringify(note))),
    onNote: () => () => undefined,
  });
  const receiver = new SharedAddresses(2, clock, {
    announceNote: () => undefined,
    onNote: (listener) => listeners.add(listener),
  });
  const one = new AddressLimits(clock, bounds, silentLogger, sender);
  const two = new AddressLimits(clock, bounds, silentLogger, receiver);
  const logIn = async (count: number, mayResume = true) => {
    const admissions = Array.from({ length: count }, () => {
      const admission = one.open(office, mayResume);
      admission.loggedIn();
      return admission;
    });
    await clock.advance(announceMs);
    return admissions;
  };
  const standbyRoom = (address = office) => {
    const admissions = Array.from({ length: 2_000 }, () => two.open(address, true));
    for (const admission of admissions) admission.closed();
    return admissions.filter(({ kind }) => kind === 'admitted').length;
  };
  return { clock, sender, two, logIn, standbyRoom };
}

t.test('shared addresses: each client of another node has room for one standby connection', async (t) => {
  const { clock, logIn, standbyRoom } = twoNodes();
  await logIn(100, false);
  t.equal(standbyRoom(), anybodysRoom, 'line clients have none');
  const clients = await logIn(1_000);
  t.equal(standbyRoom(), anybodysRoom + 1_000);
  t.equal(standbyRoom('192.0.2.2'), anybodysRoom);
  for (const client of clients) client.closed();
  // As when a login ends after its connection.
  for (const client of clients) client.loggedIn();
  await clock.advance(announceMs);
  t.equal(standbyRoom(), anybodysRoom);
  t.equal(clock.timers, 0);
});

t.test('shared addresses: the clients of a failed node keep their room for a while', async (t) => {
  const { clock, sender, logIn, standbyRoom } = twoNodes();
  await logIn(1_000);
  sender.stop();
  await clock.advance(noteLifetimeMs - 1);
  t.equal(standbyRoom(), anybodysRoom + 1_000);
  await clock.advance(1);
  t.equal(standbyRoom(), anybodysRoom);
});

t.test('shared addresses: the room is not for connections without a login', async (t) => {
  const { two, logIn } = twoNodes();
  await logIn(1_000);
  const standbys = () => Array.from({ length: 500 }, () => two.open(office, true));
  for (const standby of standbys()) standby.closed();
  t.same(two.refusals.alarms(), [], 'an unused standby connection is no refusal');
  const staying = standbys().filter((standby) => standby.continueWithoutLogin() === null);
  t.equal(staying.length, bounds.connectionsPerAddress);
  t.equal(two.open(office, false).limit, 'connectionsPerAddress');
});

t.test(
  'shared addresses: people of an office log in at the node that has its standby connections',
  async (t) => {
    const { nodes, stop } = await startNodes(2, {
      limits: { ...bounds, halfLineMs: 10_000, silentMs: 300_000 },
    });
    t.teardown(stop);
    const [one, two] = nodes;
    if (one === undefined || two === undefined) throw new Error('expected two nodes');
    const people = 2 * anybodysRoom;
    let announced = 0;
    two.engine.bus.onMessage((_node, payload) => {
      announced = JSON.parse(Buffer.from(payload).toString()).note?.clientsByNetwork?.[0]?.[1] ?? announced;
    });
    const session = newSession();
    await NativeClient.join(one.httpPort, 'ann', session);
    for (let count = 1; count < people; count++) await NativeClient.greet(one.httpPort, session);
    await until('node 2 has heard of all', 10_000, () => announced === people);
    for (let count = 0; count < people; count++) await NativeClient.open(two.httpPort);
    const line = await LineClient.open(two.chatPort);
    t.equal(await line.ask('2|ann|pw'), 'Login successful - welcome back ann!');
    const bob = await NativeClient.join(two.httpPort, 'bob');
    t.match(await bob.query({ op: 'profile' }), { value: { user: 'bob' } });
  },
);

t.test('shared addresses: a resumed session takes back a failed login, but lifts no block', async (t) => {
  const addresses = new AddressLimits(new VirtualClock(), { ...bounds, newConnectionsPerAddress: 2 });
  const limitAfter = (failures: number) => {
    for (let count = 0; count < failures; count++) addresses.failed(office);
    addresses.open(office, true).loggedIn();
    return addresses.open(office, false).limit;
  };
  t.same([1, 1, 1, 2].map(limitAfter), [null, null, null, 'newConnectionsPerAddress']);
});
