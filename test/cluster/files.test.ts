/** Files on a cluster: while the leader is killed, for a node with a wiped disk, and with damaged chunks. */
import { createHash, randomBytes } from 'node:crypto';
import { renameSync, rmSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { type Client, connect, type FileSource } from '../../src/client/index.ts';
import { chunkBytes, chunkCount } from '../../src/protocol/manifest.ts';
import type { FileEntry, MessageEntry } from '../../src/protocol/requests.ts';
import { RealCluster, type RealNode } from '../harness/real-cluster.ts';
import { until } from '../harness/until.ts';
import { runAdmin } from './support/admin.ts';
import { fileTimeoutMs } from './support/file-timeout.ts';

t.setTimeout(fileTimeoutMs);
const cluster = await RealCluster.start({ label: 'files' });
t.teardown(() => cluster.dispose({ keep: !t.passing() }));
t.afterEach((test) => {
  if (!test.passing()) test.comment(cluster.reportAll(30));
});

const waitMs = 60_000;
const hash = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

function source(content: Uint8Array): FileSource {
  return {
    name: 'a.bin',
    type: '',
    bytes: content.length,
    read: async (from, to) => content.subarray(from, to),
  };
}

async function person(name: string): Promise<Client> {
  const client = connect({ nodes: cluster.httpAddresses });
  t.teardown(() => client.close());
  await client.register(name, 'pw');
  const outcome = await client.login(name, 'pw');
  if (outcome.kind !== 'receipt') throw new Error(outcome.text);
  return client;
}

/** Asks exactly this node, which the library does not: it moves to the leader. */
async function hashFrom({ host, httpPort }: RealNode, { session }: Client, file: FileEntry): Promise<string> {
  const headers = { authorization: `Bearer ${session.id}.${session.secret}` };
  let body = new Uint8Array();
  await until('the node serves the file', waitMs, async () => {
    // A node that has just started refuses or breaks off until it reaches the others.
    try {
      const answer = await fetch(`http://${host}:${httpPort}/api/v1/files/${file.id}`, { headers });
      body = new Uint8Array(await answer.arrayBuffer());
      return answer.ok;
    } catch {
      return false;
    }
  });
  return hash(body);
}

async function metric(node: RealNode, name: string): Promise<number> {
  const text = await (await fetch(`http://${node.host}:${node.httpPort}/metrics`)).text();
  const line = text.split('\n').find((candidate) => candidate.startsWith(`${name} `));
  return Number(line?.split(' ').at(-1));
}

const content = randomBytes(20 * chunkBytes + 77);
const chunks = chunkCount(content.length) + 1;
const ann = await person('ann');
const bob = await person('bob');
const got: MessageEntry[] = [];
bob.onMessage((message) => void got.push(message));

t.test('file: it arrives once and intact on every node when the leader dies during the upload', async (t) => {
  const leader = await cluster.leader();
  let killed = false;
  const sent = await ann.sendFile('bob', source(content), (bytes) => {
    if (killed || bytes < content.length / 3) return;
    killed = true;
    cluster.signal(leader.id, 'SIGKILL');
  });
  t.match(sent, { kind: 'receipt' });
  t.ok(killed);
  await cluster.restart(leader.id);
  await ann.send('bob', 'that was it');
  await until('both messages', waitMs, () => got.length >= 2);
  t.equal(got.length, 2);
  const file = got[0]?.file;
  if (file === undefined) throw new Error('no file');
  for (const node of cluster.nodes) {
    t.equal(await hashFrom(node, bob, file), hash(content), `from node ${node.id}`);
  }
  for (const node of cluster.nodes) {
    await until('every chunk', waitMs, async () => (await metric(node, 'conclave_file_chunks')) === chunks);
  }
});

t.test('file: nodes with missing or damaged chunks serve it and repair themselves', async (t) => {
  const file = got[0]?.file;
  if (file === undefined) throw new Error('no file');
  const [lost, damaged] = cluster.nodes as [RealNode, RealNode, RealNode];
  const directory = (node: RealNode): string => join(cluster.dataPath(node.id), 'files');
  for (const node of [lost, damaged]) await cluster.end(node.id, 'SIGTERM');
  await rm(directory(lost), { recursive: true });
  const address = hash(content.subarray(chunkBytes, 2 * chunkBytes));
  await writeFile(join(directory(damaged), address.slice(0, 2), address), 'not what it was');
  for (const node of [lost, damaged]) await cluster.restart(node.id);
  await until('fetched again', waitMs, async () => (await metric(lost, 'conclave_file_chunks')) === chunks);
  t.equal(await hashFrom(lost, bob, file), hash(content));
  t.equal(await hashFrom(damaged, bob, file), hash(content));
  t.equal(await metric(damaged, 'conclave_file_chunks_damaged_total'), 1);
  await until(
    'repaired',
    waitMs,
    async () =>
      (await metric(damaged, 'conclave_file_chunks')) === chunks &&
      (await metric(damaged, 'conclave_file_chunks_missing')) === 0,
  );
});

t.test('file: one that all nodes have lost is reported, and sending it again restores it', async (t) => {
  const file = got[0]?.file;
  if (file === undefined) throw new Error('no file');
  const address = hash(content.subarray(chunkBytes, 2 * chunkBytes));
  for (const { id } of cluster.nodes)
    rmSync(join(cluster.dataPath(id), 'files', address.slice(0, 2), address));
  t.match(await bob.fetchFile(file, async () => undefined), { code: 'UNKNOWN_FILE', text: /is lost/ });
  const node = cluster.node(1);
  await until('node 1 knows', waitMs, async () => (await metric(node, 'conclave_file_chunks_gone')) === 1);
  const headers = { authorization: `Bearer ${bob.session.id}.${bob.session.secret}` };
  const answer = await fetch(`http://${node.host}:${node.httpPort}/api/v1/files/${file.id}`, { headers });
  t.match(await answer.json(), { status: 404, detail: /is lost/ });
  t.equal(answer.headers.get('content-disposition'), null, 'the error is not saved as the file');
  t.match((await runAdmin(cluster, 'doctor')).text, /1 parts are on no node/);
  t.match(cluster.report(1), address, 'the log names the chunk');
  t.match(await ann.sendFile('bob', source(content)), { kind: 'receipt' });
  t.match(await bob.fetchFile(file, async () => undefined), { kind: 'fetched' });
});

t.test('file: an upload that all nodes lose just before its message is repeated', async (t) => {
  const fresh = randomBytes(2 * chunkBytes);
  let isLost = false;
  const sent = await ann.sendFile('bob', source(fresh), (bytes) => {
    if (isLost || bytes < fresh.length) return;
    isLost = true;
    for (const { id } of cluster.nodes)
      renameSync(join(cluster.dataPath(id), 'files'), join(cluster.root, `lost-${id}`));
  });
  t.match(sent, { kind: 'receipt' });
  const file = await until(
    'its message',
    waitMs,
    () => got.find(({ file }) => file?.bytes === fresh.length)?.file,
  );
  t.match(await bob.fetchFile(file, async () => undefined), { kind: 'fetched' });
});
