/** Nodes whose names resolve slowly, or to several addresses. */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo, LookupFunction } from 'node:net';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { WebSocketServer } from 'ws';
import { callerFor } from '../../src/client/http-caller.ts';
import { dialerFor } from '../../src/client/ws-dialer.ts';
import { plainTrust, trustKeys } from '../../src/tls/trust.ts';
import { testKeys } from '../harness/keys.ts';

/** Nothing listens on the second one. */
const addresses = [
  { address: '127.0.0.1', family: 4 },
  { address: '::1', family: 6 },
];

/** Blocks the thread during the first attempt, which then seems to take as long as to a distant host. */
const distant: LookupFunction = (_host, _options, callback) => {
  setImmediate(() => {
    callback(null, addresses);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 260);
  });
};

function answeringAfter(delayMs: number): LookupFunction {
  return (_host, _options, callback) => void setTimeout(callback, delayMs, null, addresses);
}

async function start(t: Test, isSecure: boolean, lookup: LookupFunction) {
  const { directory } = await testKeys(t, { ids: [1] });
  const read = (name: string) => readFile(join(directory, `${name}.pem`), 'utf8');
  const trust = isSecure ? trustKeys(await read('public')) : plainTrust;
  const server = isSecure
    ? createSecureServer({ key: await read('private'), cert: await read('certificate') })
    : createServer();
  server.on('request', (_request, response) => response.end());
  new WebSocketServer({ server }).on('connection', (socket) => socket.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => server.close());
  const address = { host: 'node.test', port: (server.address() as AddressInfo).port };
  return {
    server,
    dial: (reachMs: number) =>
      new Promise<string>((resolve) => {
        const listener = { opened: () => resolve('opened'), received: resolve, closed: resolve };
        dialerFor(trust, lookup).dial(address, listener, reachMs);
      }),
    call: () =>
      callerFor(trust, lookup).call(address, {
        method: 'GET',
        path: '/',
        headers: {},
        idleMs: 5_000,
        mostBytes: 1,
      }),
  };
}

for (const kind of ['plain', 'TLS']) {
  t.test(`host names, ${kind}: reaches a distant node whose other address does not work`, async (t) => {
    const { dial, call } = await start(t, kind === 'TLS', distant);
    t.equal(await dial(2_400), 'opened');
    t.has(await call(), { status: 200 });
  });

  t.test(`host names, ${kind}: names the cause when no address works`, async (t) => {
    const { server, dial, call } = await start(t, kind === 'TLS', answeringAfter(0));
    await once(server.close(), 'close');
    t.match(await dial(2_400), 'ECONNREFUSED 127.0.0.1');
    await t.rejects(call(), /ECONNREFUSED 127.0.0.1/);
  });
}

t.test('host names: the time to reach a node begins after its lookup', async (t) => {
  const { dial } = await start(t, true, answeringAfter(100));
  t.equal(await dial(50), 'opened');
});
