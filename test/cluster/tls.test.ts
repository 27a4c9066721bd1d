/** The production profile with TLS on every port: clients on each kind of port, a killed leader, and renewed certificates. */

import { execFileSync, spawn } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import t, { type Test } from 'tap';
import { connect } from '../../src/client/index.ts';
import { makeKeyPair } from '../../src/tls/certificate-maker.ts';
import type { SecureTrust } from '../../src/tls/trust.ts';
import { checkout, programArguments } from '../harness/built-programs.ts';
import { LineClient } from '../harness/line-client.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { until } from '../harness/until.ts';
import { runAdmin } from './support/admin.ts';
import { fileTimeoutMs } from './support/file-timeout.ts';

const password = 'correct horse battery';

t.setTimeout(fileTimeoutMs);
const cluster = await RealCluster.start({
  label: 'tls',
  tls: true,
  config: { profile: 'production', registration: 'open', limits: { newConnectionsPerAddress: 0 } },
});
t.teardown(() => cluster.dispose({ keep: !t.passing() }));
t.afterEach((test) => {
  if (!test.passing()) test.comment(cluster.reportAll(30));
});
const trust = pinned();

function pinned(): SecureTrust {
  if (cluster.trust.kind === 'plain') throw new Error('this cluster must use TLS');
  return cluster.trust;
}

const keyPath = (name: string): string => join(cluster.root, 'keys', name);

/** Runs the terminal client with piped input. */
async function terminal(
  flags: readonly string[],
  lines: readonly string[],
): Promise<{ code: number; output: string }> {
  const addresses = cluster.httpAddresses.map(({ host, port }) => `${host}:${port}`).join(',');
  const program = [...programArguments('client'), '--connect', addresses, ...flags];
  const child = spawn(process.execPath, program, { cwd: checkout, stdio: ['pipe', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (chunk) => {
      output += chunk;
    });
  }
  child.stdin.end(lines.map((line) => `${line}\n`).join(''));
  const code = await new Promise<number>((resolve) => child.once('close', (exit) => resolve(exit ?? -1)));
  return { code, output };
}

async function loggedIn(t: Test, node: number, name: string): Promise<LineClient> {
  const line = await LineClient.openSecure(cluster.node(node).chatPort, trust);
  t.teardown(() => line.close());
  t.match(await line.ask(`1|${name}|${password}`), /^New account created!/);
  t.match(await line.ask(`2|${name}|${password}`), /^Login successful/);
  return line;
}

/** Returns the serial number of the port's certificate. */
function serialAt(port: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connectTls({ host: '127.0.0.1', port, rejectUnauthorized: false });
    socket.once('secureConnect', () => {
      resolve(socket.getPeerCertificate().serialNumber);
      socket.destroy();
    });
    socket.once('error', reject);
  });
}

t.test('production: a message sent by line over TLS reaches a library client on another node', async (t) => {
  const ann = await loggedIn(t, 1, 'ann');
  const bob = connect({ nodes: cluster.httpAddresses, trust });
  t.teardown(() => bob.close());
  const texts: string[] = [];
  bob.onMessage(({ text }) => {
    texts.push(text);
  });
  t.match(await bob.register('bob', password), { kind: 'receipt' });
  t.match(await bob.login('bob', password), { kind: 'receipt' });
  t.equal(await ann.ask('d|bob|over TLS'), 'Message sent to bob.');
  await until('the message is there', 30_000, () => texts.length === 1);
  t.match(await bob.send('ann', 'and back'), { kind: 'receipt' });
  t.equal(await ann.next(), '[bob] and back');
});

t.test(
  'production: the terminal client accepts a pinned key or a CA; for another key it names it and exits with code 2',
  async (t) => {
    const login = [`2|ann|${password}`];
    for (const flags of [
      ['--trust', keyPath('public.pem')],
      ['--ca', keyPath('ca.pem')],
    ]) {
      const { code, output } = await terminal(flags, login);
      t.match(output, /^Login successful - welcome back ann!/m, flags.join(' '));
      t.equal(code, 0);
    }
    const foreign = join(cluster.root, 'foreign.pem');
    await writeFile(foreign, makeKeyPair().publicKey);
    const refused = await terminal(['--trust', foreign, '--timeout', '2'], login);
    t.match(refused.output, /has another key than the pinned one/);
    t.equal(refused.code, 2);
  },
);

t.test('production: all clients continue over TLS after the leader was killed', async (t) => {
  const carl = connect({ nodes: cluster.httpAddresses, trust });
  t.teardown(() => carl.close());
  t.match(await carl.register('carl', password), { kind: 'receipt' });
  t.match(await carl.login('carl', password), { kind: 'receipt' });
  const victim = await cluster.leader();
  const survivor = cluster.nodes.find(({ id }) => id !== victim.id)?.id ?? 0;
  const dora = await loggedIn(t, survivor, 'dora');
  await cluster.end(victim.id, 'SIGKILL');
  const [sent] = await Promise.all([carl.send('dora', 'while it dies'), cluster.leader(victim.term)]);
  t.match(sent, { kind: 'receipt' });
  t.equal(await dora.next(), '[carl] while it dies');
  t.equal(await dora.ask('d|carl|heard'), 'Message sent to carl.');
  await cluster.restart(victim.id);
  await cluster.converged();
});

t.test('production: nodes load renewed certificates on SIGHUP, without a restart', async (t) => {
  const config = JSON.parse(await readFile(cluster.configPath, 'utf8')) as object;
  t.match(config, { profile: 'production' });
  const before = await serialAt(cluster.node(1).httpPort);
  const admin = [...programArguments('admin'), 'keys', '--renew', '--config', cluster.configPath];
  const child = spawn(process.execPath, admin, { cwd: checkout, stdio: 'ignore' });
  t.equal(
    await new Promise((resolve) => child.once('close', resolve)),
    0,
    'the new certificates are created while the nodes run',
  );
  t.equal(await serialAt(cluster.node(1).httpPort), before, 'not loaded before the signal');
  for (const { id, httpPort, chatPort } of cluster.nodes) {
    cluster.signal(id, 'SIGHUP');
    await until(`node ${id} shows the new one`, 30_000, async () => (await serialAt(httpPort)) !== before);
    t.equal(await serialAt(chatPort), await serialAt(httpPort));
  }
  // All new peer connections use the new certificates, so a restarted node can connect.
  await cluster.end(3, 'SIGTERM');
  await cluster.restart(3);
  await cluster.converged();
  for (const { id } of cluster.nodes)
    t.same((await cluster.status(id))?.alarms, [], `node ${id} has no alarm`);
});

/** Runs the commands of a section of the manual, and pauses after each step. */
async function* followManual(heading: string): AsyncGenerator<number> {
  const manual = await readFile(join(checkout, 'docs', 'certificates.md'), 'utf8');
  const section = manual.split('\n### ').find((text) => text.startsWith(`${heading}\n`)) ?? '';
  for (const [, step, line = ''] of section.matchAll(/^(\d)\. `(.+)`$/gm)) {
    const words = [
      '-c',
      line.replaceAll('conclave', '"$@"'),
      'sh',
      process.execPath,
      ...programArguments('admin'),
    ];
    execFileSync('sh', words, { cwd: cluster.root });
    yield Number(step);
  }
}

async function reloadAll(): Promise<void> {
  for (const { id } of cluster.nodes) {
    const latest = () =>
      cluster.process(id).output.findLast((line) => line.includes('certificates reloaded'));
    const before = latest();
    cluster.signal(id, 'SIGHUP');
    await until(`node ${id} has reloaded`, 30_000, () => latest() !== before);
  }
}

t.test('production: the manual replaces the CA, and locks nobody out', async (t) => {
  const old = await readFile(keyPath('ca.pem'), 'utf8');
  for await (const step of followManual('The CA')) {
    if (step === 2) {
      // Node 3 has its new certificate before the others.
      await cluster.end(3, 'SIGTERM');
      await cluster.restart(3);
    }
    await reloadAll();
    t.match(await runAdmin(cluster, 'users'), { code: 0, text: /^ann /m }, `after step ${step}`);
  }
  await t.rejects(LineClient.openSecure(cluster.node(1).chatPort, { kind: 'authorities', ca: old }));
});

t.test('production: the manual replaces the pinned key, and locks nobody out', async (t) => {
  for await (const step of followManual('The pinned key')) {
    await reloadAll();
    const pinning = await runAdmin(cluster, 'users', '--trust', join(cluster.root, 'both.pem'));
    t.match(pinning, { code: 0 }, `after step ${step}`);
  }
  t.match(await runAdmin(cluster, 'users'), { code: 0 }, 'with the CA');
  await t.rejects(LineClient.openSecure(cluster.node(1).chatPort, trust));
});
