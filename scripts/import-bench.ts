/** Measures `conclave import` with a generated export and a cluster of its own. Reads /proc, so it needs Linux. */
import '../src/cli/program/require-node.ts';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readFile, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { CodedError } from '../src/base/errors.ts';
import type { Program } from '../src/cli/program/arguments.ts';
import { inColumns } from '../src/cli/program/columns.ts';
import { programArguments } from '../test/harness/built-programs.ts';
import type { RealCluster } from '../test/harness/real-cluster.ts';
import { restartMs } from './support/bench/footprint.ts';
import { cpuTimeMs } from './support/cpu-time.ts';
import { generatedExports } from './support/generated-exports.ts';
import { readCommandLine, runToEnd, withCluster } from './support/program.ts';

const program: Program = {
  command: 'node scripts/import-bench.ts',
  summary:
    'Imports a tenth of the messages, then all of them, each twice, and shows time, peak memory and the next start.',
  flags: [
    { name: 'messages', value: 'M', help: 'in all (default 1,000,000)' },
    { name: 'each', value: 'M', help: 'messages in each conversation (default 50)' },
    { name: 'people', value: 'N', help: 'accounts (default 1,000)' },
    { name: 'format', value: 'slack|sql', help: 'of the export (default slack)' },
    { name: 'nodes', value: 'N', help: 'of the cluster (default 1)' },
    { name: 'once', help: 'only one import of all messages' },
    { name: 'copies', help: 'afterwards also time a backup, its restore, and adding a node' },
  ],
};

const { messages, shape, generate, nodes, isOnce, withCopies } = readCommandLine(program, (args) => {
  const generate = generatedExports.get(args.text('format') ?? 'slack');
  if (generate === undefined) throw new CodedError('USAGE', '--format must be slack or sql');
  return {
    generate,
    messages: args.integer('messages', 1_000, 10_000_000) ?? 1_000_000,
    shape: {
      messagesEach: args.integer('each', 10, 100_000) ?? 50,
      people: args.integer('people', 1_000, 100_000) ?? 1_000,
    },
    nodes: args.integer('nodes', 1, 5) ?? 1,
    isOnce: args.has('once'),
    withCopies: args.has('copies'),
  };
});

await runToEnd(async () => {
  const rows: string[][] = [];
  for (const count of isOnce ? [messages] : [Math.floor(messages / 10), messages]) {
    rows.push(
      ...(await withCluster(
        { label: 'import', nodes, spares: 1, logLevel: 'warn' },
        (cluster) => measure(cluster, count),
        () => false,
      )),
    );
  }
  console.log(
    inColumns(
      [
        'messages',
        'run',
        'seconds',
        'µs each',
        'CPU µs: command',
        'node',
        'peak MB: command',
        'node',
        'start: ms',
        'MB',
      ],
      rows,
    ),
  );
  return 0;
});

async function measure(cluster: RealCluster, count: number): Promise<string[][]> {
  for (const [name, content] of generate({ ...shape, messages: count })) {
    const path = join(cluster.root, 'export', name);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, content);
  }
  const first = await importOnce(cluster, count, 'first');
  const rows = isOnce ? [first] : [first, await importOnce(cluster, count, 'repeated')];
  if (withCopies) console.log(`${count} messages: ${await measureCopies(cluster)}`);
  return rows;
}

async function measureCopies(cluster: RealCluster): Promise<string> {
  const timed = async (command: string): Promise<string> => {
    const startedMs = performance.now();
    const words = [...programArguments('admin'), ...command.split(' '), '--config', cluster.configPath];
    await promisify(execFile)(process.execPath, words, { cwd: cluster.root });
    return `${((performance.now() - startedMs) / 1_000).toFixed(0)} s`;
  };
  const backup = await timed('backup copy');
  const { size } = await stat(join(cluster.root, 'copy'));
  const { id, host, peerPort, chatPort, httpPort } = cluster.node(nodes + 1);
  await cluster.list(cluster.allNodes.map((node) => node.id));
  cluster.run(id);
  const added = await timed(
    `members add ${id} --host ${host} --peer-port ${peerPort} --chat-port ${chatPort} --http-port ${httpPort}`,
  );
  await cluster.stopAll();
  const restore = await timed('restore copy --data restored');
  return `backup ${backup} (${(size / 1e6).toFixed(0)} MB), restore ${restore}, a new node votes after ${added}`;
}

async function importOnce(cluster: RealCluster, count: number, run: 'first' | 'repeated'): Promise<string[]> {
  const node = cluster.process(1).pid;
  const [startedMs, nodeBeforeMs] = [performance.now(), (await cpuTimeMs(node)) ?? 0];
  const words = [...programArguments('admin'), 'import', 'export', '--json', '--config', cluster.configPath];
  const child = spawn(process.execPath, words, { cwd: cluster.root, stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = Promise.all([text(child.stdout), once(child, 'exit')]);
  let [commandMb, commandMs] = [0, 0];
  while (child.pid !== undefined && (child.exitCode ?? child.signalCode) === null) {
    commandMb = Math.max(commandMb, await peakMb(child.pid));
    commandMs = (await cpuTimeMs(child.pid)) ?? commandMs;
    await delay(50);
  }
  const elapsedMs = performance.now() - startedMs;
  const [output, [code]] = await ended;
  const isComplete =
    code === 0 && JSON.parse(output)[run === 'first' ? 'accepted' : 'present'].message === count;
  if (!isComplete) throw new Error(`the import ended with ${code}: ${output.slice(0, 1_000)}`);
  const each = [elapsedMs, commandMs, ((await cpuTimeMs(node)) ?? 0) - nodeBeforeMs].map(
    (ms) => (1_000 * ms) / count,
  );
  const peaks = [commandMb, await peakMb(node)];
  const start = [await restartMs(cluster, 1, 'SIGTERM'), await peakMb(cluster.process(1).pid)];
  return [
    String(count),
    run,
    ...[elapsedMs / 1_000, ...each, ...peaks, ...start].map((value) => value.toFixed(0)),
  ];
}

/** The highest resident size so far; 0 once the process has ended. */
async function peakMb(pid: number): Promise<number> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '');
  return (Number(/^VmHWM:\s+(\d+) kB$/m.exec(status)?.[1] ?? 0) * 1_024) / 1e6;
}
