import t from 'tap';
import { seededRandom } from '../../src/base/prng.ts';
import { Connector } from '../../src/client/connector.ts';
import type { ConnectorHost } from '../../src/client/connector-host.ts';
import { NetworkDelay } from '../../src/client/network-delay.ts';
import type { Dialer, SocketListener } from '../../src/client/ports.ts';
import { ServerPool } from '../../src/client/server-pool.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';

const quiet: ConnectorHost = {
  hello: () => '{"op":"hello"}',
  interrupted: () => [],
  hasUnsentMessage: () => false,
  loginCount: () => 0,
  welcomed: () => undefined,
  disconnected: () => undefined,
  received: () => undefined,
  sessionEnded: () => undefined,
  status: () => undefined,
  waitingSinceMs: () => null,
  hasRequests: () => false,
  hasChanges: () => false,
  wake: () => undefined,
};

t.test('connector: work() always schedules its next call for a later time', async (t) => {
  const clock = new VirtualClock();
  const random = seededRandom(1);
  const dialled: { readonly port: number; readonly listener: SocketListener }[] = [];
  const dialer: Dialer = {
    dial: ({ port }, listener) => {
      dialled.push({ port, listener });
      return { send: () => undefined, close: () => undefined };
    },
  };
  const addresses = [1, 2, 3].map((port) => ({ host: '127.0.0.1', port }));
  const connector = new Connector(
    { pool: new ServerPool(addresses, random), dialer, clock, random, delay: new NetworkDelay() },
    quiet,
  );
  connector.start();
  const first = dialled[0];
  if (first === undefined) throw new Error('no node was dialled');
  const nodes = addresses.map(({ host, port }) => ({ id: port, host, chatPort: port + 10, httpPort: port }));
  first.listener.opened();
  first.listener.received(
    JSON.stringify({
      ev: 'welcome',
      v: 1,
      node: first.port,
      leader: first.port,
      nodes,
      user: null,
      highest: 0,
    }),
  );
  t.ok(connector.isReady);
  first.listener.received('{"ev":"closing","code":"GOING_AWAY","text":"bye"}');
  // Both other nodes refuse, so the next search waits for the back-off.
  for (let at = 1; at < dialled.length && at < 10; at++) dialled[at]?.listener.closed('refused');
  const before = dialled.length;
  connector.restartDelivery();
  t.equal(dialled.length, before + 1, 'the same node is dialled again, and does not answer');
  for (let looks = 0; looks < 20; looks++) {
    const next = connector.work(false);
    if (next === null) break;
    t.ok(next > clock.monotonicMs(), 'the next call is due later than this one');
    await clock.advance(Math.max(0, next - clock.monotonicMs()));
  }
  connector.close();
});
