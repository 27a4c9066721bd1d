/** Export and import of file contents between two clusters of real nodes. */

import { createHash } from 'node:crypto';
import t, { type Test } from 'tap';
import { CodedError } from '../../../src/base/errors.ts';
import { systemClock } from '../../../src/base/system-clock.ts';
import { decodeStream } from '../../../src/base/text-decoding.ts';
import { encodeProposal } from '../../../src/chat/commands/proposal-codec.ts';
import { maxLineChars, textLines } from '../../../src/cli/transfer/input/text.ts';
import type { Line } from '../../../src/cli/transfer/line-import.ts';
import type { Target } from '../../../src/cli/transfer/target.ts';
import { type Client, connect } from '../../../src/client/index.ts';
import { Exporter } from '../../../src/gateway/transfer/exporter.ts';
import { Importer } from '../../../src/gateway/transfer/importer.ts';
import { Inventory } from '../../../src/gateway/transfer/inventory.ts';
import { chunkBytes } from '../../../src/protocol/manifest.ts';
import { makeFile } from '../../files/support/file-cluster.ts';
import { startNodes, type TestNode, tellAddresses } from '../../harness/gateway.ts';
import { importLines } from '../../harness/transfer.ts';

interface TestCluster {
  readonly nodes: readonly [TestNode, TestNode];
  join(name: string): Promise<Client>;
}

async function startCluster(t: Test): Promise<TestCluster> {
  const { nodes, stop } = await startNodes(2);
  const [one, two] = nodes;
  if (one === undefined || two === undefined) throw new Error('two nodes');
  tellAddresses(nodes);
  t.teardown(stop);
  const join = async (name: string): Promise<Client> => {
    const client = connect({ nodes: `127.0.0.1:${one.httpPort}` });
    t.teardown(() => client.close());
    await client.request({ op: 'register', user: name, password: 'pw' });
    await client.request({ op: 'login', user: name, password: 'pw' });
    return client;
  };
  return { nodes: [one, two], join };
}

async function linesOf({ engine, files }: TestNode, withFiles = true): Promise<readonly Line[]> {
  const lines: Line[] = [];
  const exporter = new Exporter(engine.machine, engine.store, withFiles ? files.reader : null, systemClock);
  // Serialized, as in an export file.
  for await (const line of exporter.lines()) lines.push(JSON.parse(JSON.stringify(line)));
  return lines;
}

function intoNode({ engine, files, hasher }: TestNode): Target['send'] {
  const importer = new Importer({
    hasher,
    inventory: new Inventory(engine.machine, engine.store, { names: 'ascii', keepDays: null }),
    files,
    proposeOwn: (command) => engine.propose(encodeProposal({ numbering: null, actor: null, command })),
  });
  return (records) => importer.run(records);
}

const large = makeFile(2 * chunkBytes + 1_000, 1).content;
const small = makeFile(300, 2).content;

async function sendFile(from: Client, to: string, name: string, content: Uint8Array): Promise<void> {
  const read = async (start: number, end: number) => content.subarray(start, end);
  const outcome = await from.sendFile(to, { name, type: 'text/plain', bytes: content.length, read });
  if (outcome.kind !== 'receipt') throw new Error(`not sent: ${JSON.stringify(outcome)}`);
}

/** Sends files of several sizes, one of them twice, and one from an account that is deleted afterwards. */
async function startPopulatedCluster(t: Test): Promise<TestCluster> {
  const cluster = await startCluster(t);
  const [ann, bob, eve] = [await cluster.join('ann'), await cluster.join('bob'), await cluster.join('eve')];
  await ann.request({ op: 'create-group', group: 'team' });
  await bob.request({ op: 'join-group', group: 'team' });
  await ann.request({ op: 'send', to: 'bob', text: 'before' });
  await sendFile(ann, 'bob', 'large.bin', large);
  await sendFile(bob, '#team', 'again.bin', large);
  await sendFile(bob, 'ann', 'empty', new Uint8Array(0));
  await sendFile(eve, 'ann', 'small.txt', small);
  await ann.request({ op: 'send', to: 'bob', text: 'after' });
  await eve.request({ op: 'delete', user: 'eve' });
  return cluster;
}

const kindsOf = (lines: readonly Line[], kind: string): readonly Line[] =>
  lines.filter((line) => line.kind === kind);

t.test(
  'export: includes the content of files, and the cluster that imports it exports the same',
  async (t) => {
    const { nodes } = await startPopulatedCluster(t);
    const before = await linesOf(nodes[0]);
    t.equal(kindsOf(before, 'file').length, 3, 'each content once, even if two users sent it');
    t.equal(kindsOf(before, 'chunk').length, 4);
    t.same(await linesOf(nodes[1]), before, 'every node exports the same');

    const { nodes: others } = await startCluster(t);
    const report = await importLines(before, intoNode(others[0]));
    t.equal(report.refused, 0, report.problems.join('; '));
    t.same(await linesOf(others[1]), before);

    const bob = connect({ nodes: `127.0.0.1:${others[1].httpPort}` });
    t.teardown(() => bob.close());
    await bob.request({ op: 'login', user: 'bob', password: 'pw' });
    const history = await bob.request({ op: 'history', with: 'ann', limit: 10 });
    if (history.kind !== 'receipt' || history.value.op !== 'history') throw new Error('no history');
    const texts = history.value.messages.map(({ text, file }) => file?.name ?? text);
    t.same(texts, ['before', 'large.bin', 'empty', 'after']);
    const sent = history.value.messages.find(({ file }) => file?.name === 'large.bin')?.file;
    if (sent === undefined) throw new Error('no file');
    const digest = createHash('sha256');
    const fetched = await bob.fetchFile(sent, async (piece) => void digest.update(piece));
    t.match(fetched, { kind: 'fetched', bytes: large.length });
    t.equal(digest.digest('hex'), createHash('sha256').update(large).digest('hex'));
  },
);

t.test('export: an interrupted import with files can be repeated from the start', async (t) => {
  const { nodes } = await startPopulatedCluster(t);
  const before = await linesOf(nodes[0]);
  const { nodes: others } = await startCluster(t);
  const chunks = before.flatMap(({ kind }, at) => (kind === 'chunk' ? [at] : []));
  await importLines(before.slice(0, chunks[1]), intoNode(others[0]));
  const report = await importLines(before, intoNode(others[1]));
  t.equal(report.refused, 0, report.problems.join('; '));
  t.same(await linesOf(others[0]), before);
});

t.test('import: a message never refers to missing file content', async (t) => {
  const { nodes } = await startPopulatedCluster(t);
  const whole = await linesOf(nodes[0]);
  const withoutFiles = await linesOf(nodes[0], false);
  t.same(kindsOf(withoutFiles, 'file'), []);
  t.same(
    withoutFiles,
    whole.filter(({ kind }) => kind !== 'file' && kind !== 'chunk'),
  );
  const { nodes: others } = await startCluster(t);
  const report = await importLines(withoutFiles, intoNode(others[0]));
  t.equal(report.refused, 0, report.problems.join('; '));
  const bodies = kindsOf(await linesOf(others[0]), 'message').map(({ body }) => body);
  t.ok(bodies.some((body) => JSON.stringify(body).includes('sent a file: large.bin')));
  t.notOk(bodies.some((body) => JSON.stringify(body).includes('manifest')));

  // A missing or wrong chunk omits only its file, not the message.
  const last = whole.findLastIndex(({ kind }) => kind === 'chunk');
  const lost = whole.filter((_, at) => at !== last);
  const { nodes: third } = await startCluster(t);
  t.equal((await importLines(lost, intoNode(third[0]))).refused, 0);
  const wrong = whole.map((line, at) => (at === last ? { ...line, content: 'AAAA' } : line));
  const { nodes: fourth } = await startCluster(t);
  const partial = await importLines(wrong, intoNode(fourth[0]));
  t.equal(partial.refused, 1, partial.problems.join('; '));
  const count = kindsOf(whole, 'message').length;
  for (const node of [third[0], fourth[0]]) t.equal(kindsOf(await linesOf(node), 'message').length, count);

  const message = kindsOf(whole, 'message').find(({ body }) => JSON.stringify(body).includes('manifest'));
  const { nodes: fifth } = await startCluster(t);
  const [refusal] = await intoNode(fifth[0])([
    { ...message, conversation: 'lobby', sequence: 1, from: 1, to: null },
  ]);
  t.match(refusal, { kind: 'refused', code: 'UNKNOWN_UPLOAD' });
});

t.test('export: marks an unreadable chunk in its place, and exports the rest', async (t) => {
  const { nodes } = await startPopulatedCluster(t);
  const before = await linesOf(nodes[0]);
  const address =
    before.flatMap(({ kind, manifest }) => (kind === 'file' ? [String(manifest)] : []))[0] ?? '';
  const { engine, files } = nodes[0];
  const [chunk] = (await files.reader.manifest(address)).chunks;
  const read = (wanted: string) =>
    wanted === chunk ? Promise.reject(new CodedError('UNAVAILABLE')) : files.reader.read(wanted);
  const lines: Line[] = [];
  for await (const line of new Exporter(engine.machine, engine.store, { read }, systemClock).lines())
    lines.push(line);
  t.same(kindsOf(lines, 'unreadable'), [{ kind: 'unreadable', manifest: address, place: 0 }]);
  t.equal(lines.length, before.length);
});

t.test('lines: are the same for every chunk size, and an endless line is rejected', async (t) => {
  const text = '{"a":"é"}\r\n\n{"b":2}\r \n{"c":3}';
  const bytes = Buffer.from(text);
  for (let size = 1; size <= bytes.length; size++) {
    const lines: string[] = [];
    for await (const line of textLines(decodeStream(pieces(bytes, size), 'utf-8'), 'f'))
      if (line.text.trim() !== '') lines.push(line.text);
    t.same(lines, ['{"a":"é"}', '{"b":2}', '{"c":3}']);
  }
  const endless = textLines(
    decodeStream(pieces(new Uint8Array(maxLineChars + 2).fill(0x61), 65_536), 'utf-8'),
    'f',
  );
  await t.rejects(endless.next(), { code: 'USAGE' });
});

async function* pieces(bytes: Uint8Array, size: number): AsyncGenerator<Uint8Array, void, void> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}
