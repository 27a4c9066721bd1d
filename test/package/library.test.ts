/** The packages as people get them: packed, installed into a separate project and used there, in plain Node. */

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFile, cp, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import t from 'tap';
import { buildIfChanged } from '../../bin/sources.js';
import { isBuilt } from '../../src/base/package-files.ts';
import { checkout } from '../harness/built-programs.ts';
import { freePorts } from '../harness/ports.ts';
import { RealCluster } from '../harness/real-cluster.ts';

const execute = promisify(execFile);

/** Without the hooks that the test runner passes to child processes. */
function run(program: string, args: readonly string[], options: { readonly cwd: string }) {
  return execute('env', ['--unset=NODE_OPTIONS', program, ...args], options);
}

/** Outside of the checkout, whose packages would be found otherwise. */
const project = await mkdtemp(join(tmpdir(), 'conclave-package-'));
t.teardown(() => rm(project, { recursive: true, force: true }));

t.before(async () => {
  await writeFile(join(project, 'package.json'), '{ "type": "module" }');
  // Otherwise the runner has built it, and other tests use the programs.
  if (!isBuilt) buildIfChanged({ wholePackage: true });
  const pack = ['pack', '--silent', '--ignore-scripts', '--pack-destination', project];
  const { stdout } = await run('npm', pack, { cwd: checkout });
  const client = await run('npm', [...pack, '--workspace', 'packages/client'], { cwd: checkout });
  const packed = [stdout, client.stdout].map((text) => `./${text.trim()}`);
  // Offline: they bring everything that they need.
  await run('npm', ['install', '--offline', '--no-audit', '--no-fund', ...packed], { cwd: project });
});

t.test('package: its installation compiles nothing', async (t) => {
  for (const name of ['argon2', 'classic-level']) {
    const files = await readdir(join(project, 'node_modules', 'conclave', 'node_modules', name));
    t.notOk(files.includes('build'), name);
  }
});

t.test('package: conclave/raft runs in plain Node and needs no other package', async (t) => {
  const program = join(project, 'replicated-counter.js');
  await copyFile(join(checkout, 'examples', 'replicated-counter.js'), program);
  const { stdout, stderr } = await run(process.execPath, [program], { cwd: project });
  t.equal(stderr, '');
  const lines = stdout.trim().split('\n');
  t.equal(lines[0], 'three members agree: 6 6 6');
  t.match(lines[1], /^the leader was cut off, another leads: /);
  t.same((lines[1] ?? '').split(': ')[1]?.split(' ').sort(), ['10', '10', '6']);
  t.equal(lines[2], 'back again, it catches up: 10 10 10');
  t.equal(lines.length, 3);
  const source = await readFile(program, 'utf8');
  t.ok(source.trimEnd().split('\n').length <= 80, 'the example is short');
});

t.test('package: its types compile in a strict project without other packages', async (t) => {
  await writeFile(
    join(project, 'types.ts'),
    `import { defaultRaftConfig, MemoryLog, RawNode, type Ready, RaftError } from 'conclave/raft';
const node = new RawNode(defaultRaftConfig({ id: 1, storage: new MemoryLog(), randomBelow: () => 0 }));
const ready: Ready = node.ready();
export const entries: readonly { readonly index: number }[] = ready.entries;
export const refused = (error: unknown): boolean => error instanceof RaftError && error.kind === 'proposal-dropped';
`,
  );
  const flags = '--noEmit --strict --module nodenext --target es2023 --lib es2023 --types'.split(' ');
  const tsc = join(checkout, 'node_modules', 'typescript', 'bin', 'tsc');
  const checked = run(process.execPath, [tsc, ...flags, '', 'types.ts'], { cwd: project });
  await t.resolves(checked.catch((error: { stdout?: string }) => Promise.reject(new Error(error.stdout))));
});

t.test(
  'package: both client libraries compile in a strict project with the types of Node.js only',
  async (t) => {
    await cp(
      join(checkout, 'node_modules', '@types', 'node'),
      join(project, 'node_modules', '@types', 'node'),
      {
        recursive: true,
      },
    );
    await cp(join(checkout, 'node_modules', 'undici-types'), join(project, 'node_modules', 'undici-types'), {
      recursive: true,
    });
    const program = (name: string): string => `import { type Client, connect } from '${name}';
const client: Client = connect({ nodes: '127.0.0.1:7301' });
client.onMessage(({ text }) => console.log(text));
const renamed = await client.request({ op: 'rename-group', group: 'team', name: 'crew' });
export const name: string | null = renamed.kind === 'receipt' ? renamed.value.op : null;
// @ts-expect-error: a field is missing
void client.request({ op: 'rename-group', group: 'team' });
`;
    for (const name of ['conclave', 'conclave-client'])
      await writeFile(join(project, `${name}.ts`), program(name));
    const flags = '--noEmit --strict --module nodenext --target es2023 --types node'.split(' ');
    const tsc = join(checkout, 'node_modules', 'typescript', 'bin', 'tsc');
    const checked = run(process.execPath, [tsc, ...flags, 'conclave.ts', 'conclave-client.ts'], {
      cwd: project,
    });
    await t.resolves(checked.catch((error: { stdout?: string }) => Promise.reject(new Error(error.stdout))));
  },
);

t.test('package: `npx conclave start` runs the cluster, and the other commands find it', async (t) => {
  const home = join(project, 'home');
  await mkdir(join(home, '.config', 'conclave'), { recursive: true });
  await mkdir(join(home, 'elsewhere'));
  const ports = await freePorts(3);
  const [peerPort, chatPort, httpPort] = ports;
  const config = {
    profile: 'loopback-demo',
    nodes: [{ id: 1, host: '127.0.0.1', peerPort, chatPort, httpPort }],
  };
  await writeFile(join(home, '.config', 'conclave', 'cluster.config.json'), JSON.stringify(config));
  const { NODE_OPTIONS: _ours, XDG_CONFIG_HOME: _config, XDG_DATA_HOME: _data, ...rest } = process.env;
  const env = { ...rest, HOME: home, PATH: `${join(project, 'node_modules', '.bin')}:${process.env.PATH}` };
  const options = { cwd: join(home, 'elsewhere'), env };
  const start = spawn('npx', ['conclave', 'start'], {
    ...options,
    stdio: ['ignore', 'pipe', 'inherit'],
    detached: true,
  });
  const ended = once(start, 'close');
  let output = '';
  for await (const chunk of start.stdout) {
    output += String(chunk);
    if (output.includes('Ctrl-C stops all')) break;
  }
  t.match(output, `Using ${home}/.config/conclave/cluster.config.json`);
  t.match(output, / at a terminal {4}conclave client\n/);
  t.match(output, `Data stays in ${home}/.local/share/conclave/`);
  const status = await execute('conclave', ['status'], options);
  t.match(status.stdout, /Node 1 leads in term/);
  t.match(status.stderr, /^Using .*cluster\.config\.json\n$/, 'it names the configuration');
  if (start.pid !== undefined) process.kill(-start.pid, 'SIGTERM');
  await ended;
});

t.test('package: conclave, the client library, works in plain Node with a running node', async (t) => {
  const cluster = await RealCluster.start({ nodes: 1, label: 'package' });
  t.teardown(() => cluster.dispose());
  const program = join(project, 'client.js');
  await writeFile(
    program,
    `import { connect } from 'conclave';
const client = connect({ nodes: process.argv[2] });
const received = new Promise((resolve) => client.onMessage(resolve));
const replies = [await client.register('ann', 'secret'), await client.login('ann', 'secret'), await client.send('ann', 'hi')];
const { text } = await received;
console.log(replies.map(({ kind }) => kind).join(' '), text);
client.close();
`,
  );
  const [address] = cluster.httpAddresses;
  const { stdout } = await run(process.execPath, [program, `${address?.host}:${address?.port}`], {
    cwd: project,
  });
  t.equal(stdout, 'receipt receipt receipt hi\n');
});

/** The exported names of `conclave/raft`, with the file that declares each. */
async function exported(): Promise<ReadonlyMap<string, string>> {
  const folder = join(checkout, 'src', 'raft');
  const index = await readFile(join(folder, 'index.ts'), 'utf8');
  const names = new Map<string, string>();
  for (const [, list = '', file = ''] of index.matchAll(/export (?:\{([^}]*)\}|\*) from '\.\/(.*)';/g)) {
    const path = join(folder, file);
    const source = await readFile(path, 'utf8');
    const declared = [...source.matchAll(/^export (?:abstract )?\w+ (\w+)/gm)].map(([, name = '']) => name);
    const chosen = list.split(',').map((name) => name.replace('type', '').trim());
    for (const name of list === '' ? declared : chosen) if (name !== '') names.set(name, path);
  }
  return names;
}

t.test(
  'package: each export of conclave/raft is documented at its declaration and in the guide',
  async (t) => {
    const guide = await readFile(join(checkout, 'docs', 'raft-library.md'), 'utf8');
    const names = await exported();
    t.ok(names.size > 40, `${names.size} names`);
    for (const [name, path] of names) {
      const source = await readFile(path, 'utf8');
      t.match(source, new RegExp(`\\*/\\nexport (class|function|const|interface|type) ${name}\\b`), name);
      t.match(guide, new RegExp(`\`${name}\``), `${name} in the guide`);
    }
  },
);

t.test('package: each public method of its classes is documented', async (t) => {
  for (const file of ['raw-node.ts', 'memory-log.ts']) {
    const source = await readFile(join(checkout, 'src', 'raft', file), 'utf8');
    const body = source.slice(source.indexOf('export class'));
    const methods = [...body.matchAll(/(\*\/)?\n {2}(?:get )?(\w+)\([^)]*\): [^;]*\{$/gm)];
    t.ok(methods.length > 8, `${methods.length} in ${file}`);
    for (const [, documented, name] of methods) t.equal(documented, '*/', `${file}: ${name}`);
  }
});
