/** A client that is gone leaves nothing behind, however its connection ended. */

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import t, { type Test } from 'tap';
import { silentLogger } from '../../../src/base/logger.ts';
import { Watchers } from '../../../src/delivery/watchers.ts';
import { keepAliveMs } from '../../../src/gateway/connections/listen.ts';
import { silenceCheckMs } from '../../../src/gateway/native/silence-watch.ts';
import { metric, startNodes } from '../../harness/gateway.ts';
import { LineClient } from '../../harness/line-client.ts';
import { NativeClient } from '../../harness/native-client.ts';
import { until } from '../../harness/until.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';
import { join } from '../api/support/http-caller.ts';

async function startNode(t: Test, more = {}) {
  const { nodes, stop } = await startNodes(1, {}, more);
  t.teardown(stop);
  const [node] = nodes;
  if (node === undefined) throw new Error('expected a node');
  const observer = await NativeClient.join(node.httpPort, 'observer');
  const online = async (): Promise<string[]> => {
    const { users } = (await observer.query({ op: 'users' })).value as {
      users: { name: string; online: boolean }[];
    };
    return users.filter((user) => user.online).map(({ name }) => name);
  };
  const connectionsAre = (port: string, count: number) =>
    until(`${count} ${port} connections`, 10_000, async () => {
      return (await metric(node, `conclave_connections{port="${port}"}`)) === count;
    });
  return { node, online, connectionsAre };
}

const logins = {
  pipe: '2|ann|pw',
  messenger: 'LOG|ann|pw',
  slash: '/login ann pw',
  words: 'login ann pw',
  irc: 'PASS pw\nNICK ann\nUSER ann 0 * :Ann',
};

for (const [dialect, login] of Object.entries(logins)) {
  t.test(`lost clients: a ${dialect} connection that breaks during its login is not online`, async (t) => {
    const { node, online, connectionsAre } = await startNode(t);
    (await NativeClient.join(node.httpPort, 'ann')).close();
    await connectionsAre('native', 1);
    const client = await LineClient.open(node.chatPort);
    const finishHash = await new Promise<(isRight: boolean) => void>((resolve) => {
      node.hasher.verify = () => new Promise(resolve);
      client.send(login);
    });
    client.reset();
    await connectionsAre('chat', 0);
    finishHash(true);
    t.same(await online(), ['observer']);
  });
}

t.test('lost clients: a connection that closes during `watch` does not become a watcher', async (t) => {
  const { node, online, connectionsAre } = await startNode(t);
  const watches = t.capture(Watchers.prototype, 'watch', Watchers.prototype.watch);
  const ann = await NativeClient.join(node.httpPort, 'ann');
  const { barrier } = node.engine;
  const passBarrier = await new Promise<() => void>((resolve) => {
    node.engine.barrier = () => new Promise(resolve);
    ann.send({ op: 'watch', q: 1 });
  });
  node.engine.barrier = barrier;
  ann.close();
  await connectionsAre('native', 1);
  passBarrier();
  t.same(await online(), ['observer']);
  t.equal(watches().length, 0);
});

t.test('lost clients: one that pings goes offline when it no longer answers', async (t) => {
  const clock = new VirtualClock();
  const { node, online } = await startNode(t, { clock });
  const enter = (name: string) => NativeClient.join(node.httpPort, name);
  const [asleep, quiet, script] = [await enter('asleep'), await enter('quiet'), await enter('script')];
  for (const client of [asleep, quiet]) {
    client.send({ op: 'ping' });
    await client.next(({ ev }) => ev === 'pong');
  }
  asleep.stall();
  script.stall();
  await clock.advance(silenceCheckMs);
  await until('the ping has arrived', 10_000, () => quiet.pings === 1);
  t.same(await online(), ['asleep', 'observer', 'quiet', 'script']);
  await clock.advance(silenceCheckMs);
  t.same(await online(), ['observer', 'quiet', 'script']);
  asleep.resume();
  script.resume();
  t.equal((await asleep.closed()).reason, 'IDLE');
});

t.test(
  'lost clients: a stream of events that waited behind another response ends with its connection',
  async (t) => {
    const { node, online } = await startNode(t);
    const tokens = [await join(node, 'ann'), await join(node, 'bob')];
    const socket = connect(node.httpPort, '127.0.0.1');
    const requests = tokens.map(
      (token) => `GET /api/v1/events HTTP/1.1\r\nhost: x\r\nauthorization: Bearer ${token}\r\n\r\n`,
    );
    socket.write(requests.join(''));
    await until('the first is online', 10_000, async () => (await online()).includes('ann'));
    socket.destroy();
    await until('the first is offline', 10_000, async () => !(await online()).includes('ann'));
    t.same(await online(), ['observer']);
  },
);

/** Blocks this process, so that the node accepts the connection only after its reset. */
function sendAndReset(port: number, text: string): void {
  const program = `const socket = net.connect(${port}, '127.0.0.1');
    socket.write(${JSON.stringify(text)}, () => socket.resetAndDestroy());`;
  const { status, stderr } = spawnSync(process.execPath, ['-e', program], { env: {} });
  if (status !== 0) throw new Error(String(stderr));
}

t.test('lost clients: nothing is read from a connection that was reset before it was accepted', async (t) => {
  const errors: unknown[] = [];
  const logger = { ...silentLogger, error: (fields: unknown) => errors.push(fields) };
  const { node } = await startNode(t, { logger });
  sendAndReset(node.chatPort, '1|ann|pw\n');
  sendAndReset(node.httpPort, 'GET /api/v1/users HTTP/1.1\r\nhost: x\r\n\r\n');
  t.match(await (await LineClient.open(node.chatPort)).ask('1|ann|pw'), /^New account created/);
  t.equal((await fetch(`http://127.0.0.1:${node.httpPort}/api/v1/users`)).status, 200);
  t.same(errors, []);
});

/** Milliseconds until the keepalive probe of a connection to the port, from the kernel's table; null without one. */
function nextProbeMs(port: number): number | null {
  const local = port.toString(16).toUpperCase().padStart(4, '0');
  const row = new RegExp(`^ *\\d+: \\w+:${local} \\S+ 01 \\S+ 02:(\\w+)`, 'm');
  const [, centiseconds] = row.exec(readFileSync('/proc/net/tcp', 'utf8')) ?? [];
  return centiseconds === undefined ? null : 10 * Number.parseInt(centiseconds, 16);
}

const skip = process.platform !== 'linux' && 'reads /proc of Linux';

t.test('lost clients: the kernel probes idle connections of both ports', { skip }, async (t) => {
  const { node } = await startNode(t);
  await LineClient.open(node.chatPort);
  for (const port of [node.chatPort, node.httpPort]) {
    const probeMs = await until('a probe is planned', 10_000, () => nextProbeMs(port) ?? false);
    t.ok(probeMs <= keepAliveMs);
  }
});
