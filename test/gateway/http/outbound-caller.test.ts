/** Which addresses webhooks may call (SECURITY: server-side requests). */
import type { lookup } from 'node:dns';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import t from 'tap';
import { systemClock } from '../../../src/base/system-clock.ts';
import { maxIdleConnections } from '../../../src/gateway/http/connection-pool.ts';
import { GuardedCaller, retryAfter } from '../../../src/gateway/http/outbound-caller.ts';
import { isPublicAddress, urlFault } from '../../../src/gateway/requests/hook-address.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';
import { Receiver } from '../bots/support/programs.ts';

t.test('addresses: only globally reachable ones are public', async (t) => {
  const hidden = [
    ...['0.0.0.0', '10.1.2.3', '100.64.0.1', '127.0.0.1', '169.254.169.254', '172.16.0.1', '172.31.255.255'],
    ...['192.168.1.1', '198.18.0.1', '224.0.0.1', '255.255.255.255', '::', '::1', '::ffff:127.0.0.1'],
    ...['::ffff:8.8.8.8', '64:ff9b::7f00:1', 'fc00::1', 'fd12::1', 'fe80::1', 'ff02::1', '2002:7f00:1::'],
    ...['2001:db8::1', '2001::1', 'localhost', ''],
  ];
  for (const address of hidden) t.equal(isPublicAddress(address), false, address);
  for (const address of ['8.8.8.8', '172.32.0.1', '192.169.0.1', '2606:4700::1111', '2a00:1450::1']) {
    t.equal(isPublicAddress(address), true, address);
  }
});

t.test(
  'addresses: URLs with a private host, without HTTPS or with credentials are rejected in any notation',
  async (t) => {
    const strict = { allowPrivate: false };
    const refused = [
      ...['https://127.0.0.1/', 'https://2130706433/', 'https://0x7f.1/', 'https://017700000001/'],
      ...['https://[::1]/', 'https://[::ffff:7f00:1]/', 'https://localhost/', 'https://a.localhost:8080/'],
      ...['http://example.com/', 'https://10.0.0.1:8443/x', 'file:///etc/passwd', 'https://u@example.com/'],
    ];
    for (const url of refused) t.type(urlFault(url, strict), 'string', url);
    t.equal(urlFault('https://example.com:8443/hook?x=1', strict), null);
    t.equal(urlFault('http://127.0.0.1:1234/', { allowPrivate: true }), null);
  },
);

/** A DNS lookup that returns these answers in turn and counts its calls. */
function resolving(...answers: readonly string[][]) {
  let asked = 0;
  const resolve = ((_name: string, _options: unknown, callback: (error: null, found: unknown) => void) => {
    const addresses = answers[Math.min(asked, answers.length - 1)] ?? [];
    asked += 1;
    callback(
      null,
      addresses.map((address) => ({ address, family: address.includes(':') ? 6 : 4 })),
    );
  }) as unknown as typeof lookup;
  return { resolve, times: () => asked };
}

const open = new AbortController().signal;
const hookCall = (url: string) => ({ url, headers: { 'content-type': 'application/json' }, body: '{}' });

t.test('caller: does not call a name that resolves to a private address', async (t) => {
  const { resolve, times } = resolving(['127.0.0.1', '::1']);
  const caller = new GuardedCaller(systemClock, { allowPrivate: false }, resolve);
  const answer = await caller.call(hookCall('https://rebinding.example/'), open);
  t.same(answer, { kind: 'failed', fault: 'no public address' });
  t.equal(times(), 1);
});

t.test('caller: connects to the address that was checked, without a second DNS lookup', async (t) => {
  const receiver = await Receiver.open();
  const { resolve, times } = resolving(['127.0.0.1'], ['192.0.2.1']);
  const caller = new GuardedCaller(systemClock, { allowPrivate: true }, resolve);
  const url = receiver.url.replace('127.0.0.1', 'name.example');
  t.same(await caller.call(hookCall(url), open), { kind: 'answered', status: 204 });
  t.equal(times(), 1, 'one DNS lookup');
  await receiver.close();
});

t.test('caller: reuses a connection only on request, within one caller, and up to a limit', async (t) => {
  const receiver = await Receiver.open();
  t.teardown(() => receiver.close());
  const { resolve, times } = resolving(['127.0.0.1']);
  const newCaller = () => new GuardedCaller(systemClock, { allowPrivate: true }, resolve);
  const connectionsOf = async (caller: GuardedCaller, host: string, reusesConnection: boolean) => {
    const before = times();
    const call = { ...hookCall(receiver.url.replace('127.0.0.1', `${host}.example`)), reusesConnection };
    for (let at = 0; at < 3; at++) t.match(await caller.call(call, open), { status: 204 });
    return times() - before;
  };
  const caller = newCaller();
  t.equal(await connectionsOf(caller, 'push', true), 1);
  t.equal(await connectionsOf(caller, 'push', false), 3);
  t.equal(await connectionsOf(newCaller(), 'push', true), 1);
  for (let at = 1; at < maxIdleConnections; at++) await connectionsOf(caller, `host${at}`, true);
  t.equal(await connectionsOf(caller, 'further', true), 3);
  t.equal(await connectionsOf(caller, `host${maxIdleConnections - 1}`, true), 0, 'a full pool is still used');
});

t.test('caller: returns the status of a redirect and does not follow it', async (t) => {
  const receiver = await Receiver.open();
  receiver.answer = () => 302;
  const caller = new GuardedCaller(systemClock, { allowPrivate: true });
  t.same(await caller.call(hookCall(receiver.url), open), { kind: 'answered', status: 302 });
  t.equal(receiver.received.length, 1);
  await receiver.close();
});

t.test(
  'caller: returns the status of an endless response, and fails if no response comes in time',
  async (t) => {
    const server = createServer((request, response) => {
      if (request.url === '/silent') return;
      response.writeHead(200);
      const pour = (): void => {
        if (!response.destroyed) response.write('x'.repeat(65_536), () => setImmediate(pour));
      };
      pour();
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    t.teardown(() => server.closeAllConnections());
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const caller = new GuardedCaller(systemClock, { allowPrivate: true });
    t.same(await caller.call(hookCall(`${address}/endless`), open), { kind: 'answered', status: 200 });
    const clock = new VirtualClock();
    const silent = new GuardedCaller(clock, { allowPrivate: true }).call(hookCall(`${address}/silent`), open);
    await clock.advance(10_000);
    t.same(await silent, { kind: 'failed', fault: 'no answer in time' });
    const abort = new AbortController();
    const aborted = caller.call(hookCall(`${address}/silent`), abort.signal);
    abort.abort();
    t.match(await aborted, { kind: 'failed' });
    server.close();
  },
);

t.test('caller: keeps the beginning of a response in single bytes', async (t) => {
  const text = '0123456789'.repeat(10_000);
  const chunks = `${text.replace(/./g, '1\r\n$&\r\n')}0\r\n\r\n`;
  const server = createServer(({ socket }) => {
    socket.end(`HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n${chunks}`);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const caller = new GuardedCaller(systemClock, { allowPrivate: true });
  for (const keepBytes of [50_005, text.length, 2 * text.length]) {
    const answer = await caller.call({ url, headers: {}, keepBytes }, open);
    const content = answer.kind === 'answered' ? answer.content : undefined;
    t.ok(String(content?.body) === text.slice(0, keepBytes), `${keepBytes} bytes`);
    t.equal(content?.isComplete, keepBytes >= text.length);
  }
});

t.test('caller: reads Retry-After in seconds or as a date', async (t) => {
  const nowMs = Date.UTC(2026, 0, 1);
  t.equal(retryAfter('120', nowMs), 120_000);
  t.equal(retryAfter('Thu, 01 Jan 2026 00:00:30 GMT', nowMs), 30_000);
  t.equal(retryAfter('Wed, 31 Dec 2025 23:00:00 GMT', nowMs), 0);
  for (const header of [undefined, '', 'soon', '-5', '1.5']) t.equal(retryAfter(header, nowMs), null);
});
