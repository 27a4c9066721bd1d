/** Which servers a client accepts over TLS. */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { type ConnectOptions, connect, type Status } from '../../src/client/index.ts';
import { dialerFor } from '../../src/client/ws-dialer.ts';
import type { TransportSecurity } from '../../src/tls/transport-security.ts';
import { trustAuthorities, trustKeys } from '../../src/tls/trust.ts';
import { startNodes, type TestNode } from '../harness/gateway.ts';
import { type TestKeys, testKeys } from '../harness/keys.ts';
import { settle } from '../harness/virtual-clock.ts';

interface Stage {
  readonly nodes: readonly TestNode[];
  readonly keys: TestKeys;
  readonly security: TransportSecurity;
  pem(name: string): Promise<string>;
}

async function start(t: Test, keys: TestKeys): Promise<Stage> {
  const security = await keys.securityOf(1);
  const { nodes, stop } = await startNodes(2, { plainText: [] }, { security });
  t.teardown(stop);
  const pem = (name: string): Promise<string> => readFile(join(keys.directory, name), 'utf8');
  return { nodes, keys, security, pem };
}

/** Connects, and returns the id of the node or the reason of the failure. */
async function outcome(
  t: Test,
  node: TestNode | undefined,
  options: Partial<ConnectOptions>,
): Promise<number | string> {
  return new Promise((resolve) => {
    const client = connect({
      nodes: [{ host: '127.0.0.1', port: node?.httpPort ?? 0 }],
      onStatus: (status: Status) => {
        if (status.kind === 'connected') resolve(status.node);
        if (status.kind === 'unreachable') resolve(status.reason);
      },
      ...options,
    });
    t.teardown(() => client.close());
  });
}

t.test('trust: a client that pins public.pem accepts any certificate for that key', async (t) => {
  const { nodes, keys, security, pem } = await start(t, await testKeys(t));
  const trust = await pem('public.pem');
  t.equal(await outcome(t, nodes[0], { trust }), 1);
  // The new certificate has another issuer and other hosts, but the same key.
  await keys.make({ mode: 'renew', nodes: [1, 2, 3].map((id) => ({ id, host: 'elsewhere.example' })) });
  await security.reload();
  t.equal(await outcome(t, nodes[0], { trust }), 1);
  t.match(
    await outcome(t, nodes[0], { ca: await pem('ca.pem') }),
    /altnames/,
    'a client that trusts the CA rejects the host name',
  );
});

t.test(
  'trust: a client that pins public.pem rejects any other key, even if a trusted CA certifies it',
  async (t) => {
    const pinned = await testKeys(t);
    const { nodes, pem } = await start(t, await testKeys(t));
    const ca = await pem('ca.pem');
    t.equal(await outcome(t, nodes[0], { ca }), 1, 'the CA certifies the servers');
    const before = nodes[0]?.gateway;
    t.ok(before);
    const trust = await readFile(join(pinned.directory, 'public.pem'), 'utf8');
    t.match(await outcome(t, nodes[0], { trust }), /has another key than the pinned one/);
    t.match(
      await outcome(t, nodes[0], { trust, ca }),
      /has another key than the pinned one/,
      'the pin overrides the CA',
    );
    t.equal(
      await outcome(t, nodes[0], { trust: `${trust}\n${await pem('public.pem')}` }),
      1,
      'two keys can be pinned during a key change',
    );
  },
);

t.test('trust: a client does not connect with an unknown CA, or when only one side uses TLS', async (t) => {
  const other = await testKeys(t);
  const { nodes, pem } = await start(t, await testKeys(t));
  const ca = await readFile(join(other.directory, 'ca.pem'), 'utf8');
  t.match(await outcome(t, nodes[0], { ca }), /unable to verify|self.signed/i);
  t.type(await outcome(t, nodes[0], {}), 'string', 'a TLS server rejects plain text');
  const plain = await startNodes(1);
  t.teardown(() => plain.stop());
  t.type(
    await outcome(t, plain.nodes[0], { trust: await pem('public.pem') }),
    'string',
    'a TLS client rejects a plain-text server',
  );
});

t.test('trust: messages are delivered over TLS', async (t) => {
  const { nodes, pem } = await start(t, await testKeys(t));
  const addresses = nodes.map(({ httpPort }) => ({ host: '127.0.0.1', port: httpPort }));
  const trust = await pem('public.pem');
  const open = () => connect({ nodes: addresses, trust });
  const [ann, bob] = [open(), open()];
  t.teardown(() => [ann, bob].map((client) => client.close()));
  for (const [client, name] of [
    [ann, 'ann'],
    [bob, 'bob'],
  ] as const) {
    t.match(await client.register(name, 'pw'), { kind: 'receipt' });
    t.match(await client.login(name, 'pw'), { kind: 'receipt' });
  }
  const text = new Promise((resolve) => bob.onMessage((message) => resolve(message.text)));
  t.match(await ann.send('bob', 'hello'), { kind: 'receipt' });
  t.equal(await text, 'hello');
});

t.test('trust: an invalid key or certificate is rejected before the client connects', async (t) => {
  const { directory } = await testKeys(t, { ids: [1] });
  const read = (name: string): Promise<string> => readFile(join(directory, name), 'utf8');
  const [key, certificate] = [await read('public.pem'), await read('ca.pem')];
  t.throws(() => trustKeys(certificate, 'x.pem'), {
    code: 'TLS_INVALID',
    message: /x\.pem holds no public key/,
  });
  t.throws(() => trustKeys(key.replace('\nMFkw', '\nAAAA')), { code: 'TLS_INVALID' });
  t.throws(() => trustAuthorities(key, 'y.pem'), {
    code: 'TLS_INVALID',
    message: /y\.pem holds no certificate/,
  });
  t.throws(() => connect({ nodes: '127.0.0.1:1', trust: 'nothing' }), { code: 'TLS_INVALID' });
});

t.test('trust: a handshake lasts until the client gives it up, and then ends at once', async (t) => {
  const { directory } = await testKeys(t);
  const trust = trustKeys(await readFile(join(directory, 'public.pem'), 'utf8'));
  const server = createServer().listen(0, '127.0.0.1');
  t.teardown(() => server.close());
  await once(server, 'listening');
  const timers = t.capture(globalThis, 'setTimeout', setTimeout);
  const events: string[] = [];
  const note = (event = 'opened') => void events.push(event);
  const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const socket = dialerFor(trust).dial(address, { opened: note, received: note, closed: note });
  const [accepted] = await once(server, 'connection');
  await once(accepted, 'data');
  for (const { args } of timers()) args[0]();
  await settle();
  t.strictSame(events, [], 'no timer of the dialer ends it');
  socket.close();
  await once(accepted, 'close');
});
