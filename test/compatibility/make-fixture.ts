/**
 * Writes the fixture of a released version: `node test/compatibility/make-fixture.ts FORMAT`. A node of that version stores
 * data of every kind, exports it, and is killed, so that its directory contains a state and a log.
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import type { connect } from '../../src/client/index.ts';
import { checkout, programArguments } from '../harness/built-programs.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { released, releasedConfig, releases } from './released.ts';

const format = Number(process.argv[2]);
const commit = new Map(Object.entries(releases)).get(String(format));
const release = commit === undefined ? null : await released(commit, ['main', 'cli/admin']);
if (release === null) throw new Error(`no released version has format ${process.argv[2]}`);
const target = join(checkout, 'test', 'compatibility', `format-${format}.tar.gz`);

/** Builds the client library with its packages. */
async function buildClient(outfile: string): Promise<void> {
  await build({
    entryPoints: [join(release?.root ?? '', 'src', 'client', 'index.ts')],
    outfile,
    bundle: true,
    minify: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    banner: {
      js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);",
    },
  });
}

function run(program: string, ...args: readonly string[]): void {
  const { status } = spawnSync(program, args, { stdio: 'inherit', cwd: checkout });
  if (status !== 0) throw new Error(`${program} ended with ${status}`);
}

const cluster = await RealCluster.prepare({ nodes: 1, label: `format-${format}`, config: releasedConfig });
try {
  const client = join(cluster.root, 'client.js');
  await buildClient(client);
  const library = (await import(pathToFileURL(client).href)) as { readonly connect: typeof connect };
  cluster.programs.set(1, release.programs);
  cluster.run(1);
  await cluster.ready(1);
  const people = ['ann', 'bob', 'cleo'].map(() => library.connect({ nodes: cluster.httpAddresses }));
  const [ann, bob, cleo] = people;
  if (ann === undefined || bob === undefined || cleo === undefined) throw new Error('three people');
  const done = async (outcome: Promise<{ readonly kind: string }>): Promise<void> => {
    const { kind, ...rest } = await outcome;
    if (kind !== 'receipt') throw new Error(`a request ended as ${kind}: ${JSON.stringify(rest)}`);
  };
  await done(ann.register('ann', 'ann’s password', { displayName: 'Ann Lee', email: 'ann@example.org' }));
  await done(bob.register('bob', 'grün'));
  await done(cleo.register('cleo', 'pw'));
  await done(ann.login('ann', 'ann’s password'));
  await done(bob.login('bob', 'grün'));
  await done(cleo.login('cleo', 'pw'));
  await done(ann.createGroup('team', 'sesame'));
  await done(bob.joinGroup('team', 'sesame'));
  await done(ann.setGroupRetention('team', 3_650));
  await done(ann.send('bob', 'Grüße, 你好 👍'));
  await done(bob.send('ann', 'an answer', { replyTo: 1 }));
  for (const text of ['first', 'secnd', 'third']) await done(ann.send('#team', text));
  const last = await ann.history('#team', { limit: 1 });
  const team = last.kind === 'receipt' ? (last.value.messages[0]?.conversation ?? '') : '';
  await done(ann.edit(team, 2, 'second'));
  await done(ann.deleteMessage(team, 3));
  await done(bob.react(team, 1, '👍'));
  await done(cleo.send('#lobby', 'to everyone'));
  const content = new TextEncoder().encode('the notes\n');
  const read = async (from: number, to: number) => content.slice(from, to);
  await done(bob.sendFile('#team', { name: 'notes.txt', type: 'text/plain', bytes: content.length, read }));
  for (const person of people) await person.close();
  const admin = programArguments('admin', release.programs);
  run(
    process.execPath,
    ...admin,
    '--config',
    cluster.configPath,
    'export',
    join(cluster.root, 'export.jsonl'),
  );
  await cluster.end(1, 'SIGKILL');
  run('tar', '-czf', target, '-C', cluster.root, '.');
} finally {
  await cluster.dispose();
}
