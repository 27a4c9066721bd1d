/** A node on a small file system that fills up: it warns in time, refuses writes, and recovers once there is space. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, statfsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { MIB } from '../../src/base/limits.ts';
import { connect } from '../../src/client/index.ts';
import { nodeDisk } from '../../src/wal/node-disk.ts';
import { httpGet } from '../harness/http-get.ts';
import { LineClient } from '../harness/line-client.ts';
import { NodeProcess } from '../harness/node-process.ts';
import { freePorts } from '../harness/ports.ts';
import { until } from '../harness/until.ts';
import { fileTimeoutMs } from './support/file-timeout.ts';

t.setTimeout(fileTimeoutMs);

const root = await mkdtemp(join(tmpdir(), 'conclave-full-disk-'));
const dataPath = join(root, 'data');
await mkdir(dataPath);
const mounted =
  spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=64m,nr_inodes=1024', 'tmpfs', dataPath]).status === 0;
let node: NodeProcess | null = null;
t.teardown(async () => {
  await node?.end('SIGKILL');
  if (mounted) spawnSync('umount', [dataPath]);
  await rm(root, { recursive: true, force: true });
});
const skip = mounted ? false : 'needs the right to mount a small tmpfs';

const [peerPort = 0, chatPort = 0, httpPort = 0] = await freePorts(3);
const configPath = join(root, 'cluster.config.json');
await writeFile(
  configPath,
  JSON.stringify({
    profile: 'loopback-demo',
    nodes: [{ id: 1, host: '127.0.0.1', peerPort, chatPort, httpPort }],
  }),
);

/** Fills or frees the file system until `freeBytes` are left. */
async function leave(freeBytes: number): Promise<void> {
  const filler = join(dataPath, 'filler');
  await writeFile(filler, '');
  const { freeBytes: left } = await nodeDisk(dataPath).space();
  const bytes = Math.max(0, left - freeBytes);
  // A sparse file would not use any space.
  await writeFile(filler, Buffer.alloc(bytes, 1)).catch(async () => await truncate(filler, bytes));
}

async function alarms(): Promise<readonly string[]> {
  const answer = await httpGet(httpPort, '/cluster');
  return answer === null ? [] : (JSON.parse(answer.body) as { alarms: string[] }).alarms;
}

async function isReady(): Promise<boolean> {
  return (await httpGet(httpPort, '/readyz'))?.status === 200;
}

function start(): NodeProcess {
  node = new NodeProcess({ id: 1, configPath, dataPath });
  return node;
}

const patienceMs = 30_000;

t.test(
  'full disk: writes are refused before the disk is full, and resume without a restart',
  { skip },
  async (t) => {
    start();
    await until('it is ready', patienceMs, isReady);
    const line = await LineClient.open(chatPort);
    t.match(await line.ask('1|ann|pw'), /^New account created/);
    await leave(4 * MIB);
    await until('the alarm', patienceMs, async () => (await alarms()).length > 0);
    t.match((await alarms()).join(), /writes are refused.*low on space \(\d MiB free, mark 8 MiB\)/);
    t.match(await line.ask('1|bob|pw'), /too little disk space is left/);
    const metrics = async (): Promise<string> => (await httpGet(httpPort, '/metrics'))?.body ?? '';
    t.match(await metrics(), /conclave_disk_low_bytes 8388608/);
    // The alarm may have appeared while the disk was still being filled.
    await until('all of it is measured', patienceMs, async () =>
      /conclave_disk_free_bytes [34]\d{6}/.test(await metrics()),
    );
    await leave(40 * MIB);
    await until('the alarm is over', patienceMs, async () => (await alarms()).length === 0);
    t.match(await line.ask('1|bob|pw'), /^New account created/);
    line.close();
  },
);

t.test(
  'full disk: a node started without free space reports it, and joins once there is some',
  { skip },
  async (t) => {
    await node?.end('SIGKILL');
    await leave(0);
    const waiting = start();
    await until('its alarm', patienceMs, async () => (await alarms()).length > 0);
    t.match(await alarms(), [/^disk: no space \(\d MiB free\): this node does not take part until/]);
    t.equal((await httpGet(httpPort, '/healthz'))?.status, 200, 'the process is healthy');
    t.equal((await httpGet(httpPort, '/readyz'))?.status, 503);
    t.equal(waiting.exit, null);
    await leave(40 * MIB);
    await until('it is ready', patienceMs, isReady);
    t.strictSame(await alarms(), []);
    const line = await LineClient.open(chatPort);
    // A busy machine may need a little longer.
    let answer = await line.ask('2|ann|pw');
    await until('it is not busy', patienceMs, async () => {
      if (/BUSY/.test(answer)) answer = await line.ask('2|ann|pw');
      return !/BUSY/.test(answer);
    });
    t.match(answer, /^Login successful/, 'nothing is lost');
    t.match(await line.ask('d|bob|hi'), /^Message/);
    line.close();
  },
);

t.test('full disk: few inodes stop files first, then writes, then a start', { skip }, async (t) => {
  const filler = await mkdtemp(join(dataPath, 'inodes-'));
  const leaveInodes = (free: number): void => {
    for (let left = statfsSync(dataPath).ffree; left > free; left--)
      mkdirSync(join(filler, `${free}-${left}`));
  };
  const client = connect({ nodes: [{ host: '127.0.0.1', port: httpPort }] });
  t.teardown(() => client.close());
  await client.login('ann', 'pw');
  leaveInodes(100);
  const file = { name: 'a', type: '', bytes: 1, read: async () => Uint8Array.of(1) };
  t.match(await client.sendFile('bob', file), { code: 'LOW_SPACE' });
  t.match(await client.send('bob', 'hi'), { kind: 'receipt' });
  await client.close();
  leaveInodes(20);
  await until('the alarm', patienceMs, async () => (await alarms()).length > 0);
  t.match((await alarms()).join(), /writes are refused.*low on space \(\d+ inodes and \d+ MiB free\)/);
  await node?.end('SIGKILL');
  leaveInodes(0);
  start();
  await until('its alarm', patienceMs, async () => (await alarms()).length > 0);
  t.match(await alarms(), [/^disk: no space \(0 inodes/]);
  await rm(filler, { recursive: true });
  await until('it is ready', patienceMs, isReady);
});

t.test('full disk: a node that waits for free space stops on SIGTERM', { skip }, async (t) => {
  t.strictSame(await node?.end('SIGTERM'), { code: 0, signal: null });
  await leave(0);
  const waiting = start();
  await until('its alarm', patienceMs, async () => (await alarms()).length > 0);
  t.strictSame(await waiting.end('SIGTERM'), { code: 0, signal: null });
});

t.test('full disk: a failed write names its cause and leaves nothing behind', { skip }, async (t) => {
  const path = await mkdtemp(join(root, 'tiny-'));
  spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=64k,nr_inodes=2', 'tmpfs', path]);
  t.teardown(() => spawnSync('umount', [path]));
  const disk = nodeDisk(path);
  await t.rejects(disk.replace('large', new Uint8Array(MIB)), { code: 'ENOSPC' });
  t.strictSame(await disk.list('.'), []);
  await t.rejects(disk.makeDirectory('one/too-many'), { code: 'ENOSPC' });
});
