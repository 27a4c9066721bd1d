/**
 * `npm run drill`: injects faults into a real cluster under load and checks the guarantees from the clients' side. Exit code 0 when all
 * held, 1 when one did not, 64 for a wrong command line, 130 after Ctrl-C.
 */
import '../src/cli/program/require-node.ts';
import { randomInt } from 'node:crypto';
import { CodedError } from '../src/base/errors.ts';
import { programCommand } from '../src/base/package-files.ts';
import type { Arguments, Program } from '../src/cli/program/arguments.ts';
import { type FileSystem, fileSystems, lackingFor } from '../test/harness/disk-image.ts';
import { runDamage } from '../test/harness/drill/damage/damage-drill.ts';
import { type Hanging, runDrill } from '../test/harness/drill/drill.ts';
import { runFile } from '../test/harness/drill/file.ts';
import { membersDrillSize, runMembers } from '../test/harness/drill/members.ts';
import { runMix } from '../test/harness/drill/mix/mix-drill.ts';
import { compactionFor, runPowerCuts } from '../test/harness/drill/power-cuts.ts';
import { runRolling } from '../test/harness/drill/rolling.ts';
import { runTransfers } from '../test/harness/drill/transfers.ts';
import type { RealCluster, RealClusterOptions } from '../test/harness/real-cluster.ts';
import { readCommandLine, runToEnd, withCluster } from './support/program.ts';

const program: Program = {
  command: programCommand('drill'),
  summary:
    'Kills nodes of its own cluster under load, and checks from the clients that nothing acknowledged was lost, doubled or reordered.',
  flags: [
    { name: 'kills', value: 'N', help: 'how often the leader is killed (default 5)' },
    { name: 'hang', help: 'pause the leader with SIGSTOP instead of killing it' },
    { name: 'hang-disk', help: 'hold back the log writes of the leader instead of killing it' },
    { name: 'hand-overs', value: 'N', help: 'instead: restart the leader N times; no request may fail' },
    { name: 'transfers', value: 'N', help: 'instead: transfer the leadership N times, without a restart' },
    { name: 'rolling', help: 'instead: restart each node in turn; no request may fail' },
    { name: 'rounds', value: 'N', help: 'with --rolling: restarts of each node (default 3)' },
    { name: 'mix', help: 'instead: clients of all line dialects, with groups and files' },
    { name: 'members', help: 'instead: change the members, from 3 to 5 nodes, with kills and partitions' },
    { name: 'changes', value: 'N', help: 'with --members: how many changes (default 50)' },
    { name: 'damage', value: 'N', help: 'instead: damage the files of a stopped node at N random positions' },
    { name: 'file', value: 'MIB', help: 'instead: send a file of that size and kill the leader meanwhile' },
    {
      name: 'power-cuts',
      value: 'N',
      help: 'instead: all nodes lose their unsynced writes N times; needs root',
    },
    { name: 'file-system', value: 'NAME', help: 'with --power-cuts: ext4 (default), xfs or btrfs' },
    { name: 'tls', help: 'TLS on every port' },
    { name: 'production', help: 'the profile "production": TLS, and its limits for each address' },
    {
      name: 'round-trip',
      value: 'MS',
      help: 'delay between the nodes, as between distant sites; without TLS',
    },
    { name: 'rate', value: 'R', help: 'sends a second, all writers together (default 400)' },
    { name: 'writers', value: 'W', help: 'accounts that write (default 4)' },
    { name: 'nodes', value: '1|3|5', help: 'nodes of the cluster (default 3)' },
    { name: 'seed', value: 'S', help: 'seed of the times of the kills (default: random, printed)' },
    { name: 'json', help: 'print JSON instead of a table' },
  ],
  notes: [
    'An outage is the longest time between two acknowledgements of one writer around a kill.',
    'Exit code 1 after any violation, too few acknowledgements, or a writer or node that did not recover.',
  ],
};

const { numbers, args, json } = readCommandLine(program, (given) => ({
  numbers: {
    kills: given.integer('kills', 0, 1_000) ?? 5,
    handOvers: given.integer('hand-overs', 1, 1_000) ?? null,
    transfers: given.integer('transfers', 1, 1_000) ?? null,
    damage: given.integer('damage', 1, 1_000_000) ?? null,
    file: given.integer('file', 1, 16_000) ?? null,
    powerCuts: powerCutsOf(given),
    rounds: given.integer('rounds', 1, 100) ?? 3,
    changes: given.integer('changes', 1, 1_000) ?? 50,
    roundTripMs: roundTripOf(given),
    hangs: hangingOf(given),
    rate: given.integer('rate', 1, 20_000) ?? 400,
    writers: given.integer('writers', 1, 64) ?? 4,
    nodes: nodesOf(given.text('nodes') ?? '3', firstGiven(given, ['hang', 'hang-disk', 'transfers'])),
    seed: given.integer('seed', 0, 2 ** 32) ?? randomInt(2 ** 31),
  },
  args: given,
  json: given.has('json'),
}));

function firstGiven(given: Arguments, flags: readonly string[]): string | undefined {
  return flags.find((flag) => given.has(flag) || given.text(flag) !== undefined);
}

/** `flag`: one that was given and needs a second node. */
function nodesOf(text: string, flag: string | undefined): number {
  if (flag !== undefined && text === '1') throw new CodedError('USAGE', `--${flag} needs 3 or 5 nodes`);
  if (/^[135]$/.test(text)) return Number(text);
  throw new CodedError('USAGE', `--nodes must be 1 or 3 or 5, not "${text}"`);
}

function hangingOf(given: Arguments): Hanging {
  if (!given.has('hang-disk')) return given.has('hang') ? 'process' : null;
  refuseOtherFaults(given, 'hang-disk');
  return 'disk';
}

function powerCutsOf(given: Arguments): { readonly cuts: number; readonly fileSystem: FileSystem } | null {
  const cuts = given.integer('power-cuts', 1, 200);
  const name = given.text('file-system');
  if (cuts === undefined && name !== undefined)
    throw new CodedError('USAGE', '--file-system needs --power-cuts');
  if (cuts === undefined) return null;
  refuseOtherFaults(given, 'power-cuts');
  const fileSystem = name ?? 'ext4';
  if (!isFileSystem(fileSystem))
    throw new CodedError('USAGE', `--file-system must be ext4 or xfs or btrfs, not "${name}"`);
  const lacking = lackingFor(fileSystem);
  if (lacking !== null) throw new CodedError('USAGE', `--power-cuts needs ${lacking}`);
  return { cuts, fileSystem };
}

function isFileSystem(name: string): name is FileSystem {
  return Object.hasOwn(fileSystems, name);
}

function refuseOtherFaults(given: Arguments, flag: string): void {
  const faults = [
    'hang',
    'hang-disk',
    'hand-overs',
    'transfers',
    'rolling',
    'mix',
    'members',
    'damage',
    'file',
  ];
  const other = firstGiven(
    given,
    faults.filter((fault) => fault !== flag),
  );
  if (other !== undefined) throw new CodedError('USAGE', `--${flag} and --${other} exclude each other`);
}

function roundTripOf(given: Arguments): number {
  const roundTripMs = given.integer('round-trip', 1, 250) ?? 0;
  const other = firstGiven(given, ['tls', 'production', 'damage']);
  if (roundTripMs > 0 && other !== undefined)
    throw new CodedError('USAGE', `--round-trip and --${other} exclude each other`);
  return roundTripMs;
}

const tell = (line: string): void => {
  if (json) process.stderr.write(`${line}\n`);
  else console.log(line);
};

/** Every drill adds its own figures. */
interface Report {
  readonly failures: readonly string[];
}

function say(report: Report): number {
  console.log(json ? JSON.stringify(report) : table(report));
  return report.failures.length === 0 ? 0 : 1;
}

interface DrillKind {
  readonly what: string;
  readonly cluster: RealClusterOptions;
  readonly run: (cluster: RealCluster) => Promise<Report>;
}

function kindOf(): DrillKind {
  const { kills, rounds, changes, nodes } = numbers;
  const options = { ...numbers, tell };
  if (args.has('members')) {
    const cluster = { ...membersDrillSize, proxied: true };
    return { what: `${changes} changes of members`, cluster, run: (at) => runMembers(at, options) };
  }
  if (args.has('mix')) {
    return { what: `${kills} kills, all dialects`, cluster: { nodes: 3 }, run: (at) => runMix(at, options) };
  }
  if (args.has('rolling')) {
    return { what: `${rounds} rounds of restarts`, cluster: { nodes }, run: (at) => runRolling(at, options) };
  }
  if (numbers.handOvers !== null) {
    const plan = { ...options, rounds: numbers.handOvers, isLeaderOnly: true };
    return { what: `${plan.rounds} hand-overs`, cluster: { nodes }, run: (at) => runRolling(at, plan) };
  }
  if (numbers.transfers !== null) {
    const plan = { ...options, transfers: numbers.transfers };
    return { what: `${plan.transfers} transfers`, cluster: { nodes }, run: (at) => runTransfers(at, plan) };
  }
  if (numbers.powerCuts !== null) {
    const { cuts, fileSystem } = numbers.powerCuts;
    const run = (at: RealCluster) => runPowerCuts(at, { ...options, cuts });
    return {
      what: `${cuts} power cuts on ${fileSystem}`,
      cluster: { nodes, fileSystem, config: { compaction: compactionFor(numbers.rate) } },
      run,
    };
  }
  if (numbers.file !== null) {
    const mebibytes = numbers.file;
    const config = { files: { fileBytes: (mebibytes + 1) * 1_048_576 } };
    const run = (at: RealCluster) => runFile(at, { ...options, mebibytes });
    return { what: `a file of ${mebibytes} MiB`, cluster: { nodes, config }, run };
  }
  return {
    what: `${kills} ${options.hangs ? 'hangs' : 'kills'}`,
    cluster: { nodes, disksCanHang: options.hangs === 'disk' },
    run: (at) => runDrill(at, options),
  };
}

await runToEnd(async () => {
  if (numbers.damage !== null)
    return say(await runDamage({ positions: numbers.damage, seed: numbers.seed, tell }));
  const { what, cluster, run } = kindOf();
  const tls = args.has('tls') || args.has('production');
  const profile = args.has('production') ? { profile: 'production', registration: 'open' } : {};
  const pace = args.has('mix') ? 'one message after the other' : `${numbers.rate} sends a second`;
  tell(`seed ${numbers.seed}: ${what}, ${pace}, ${cluster.nodes} nodes${tls ? ', over TLS' : ''}`);
  const report = await withCluster<Report>(
    {
      proxied: numbers.roundTripMs > 0,
      ...cluster,
      tls,
      config: { ...profile, ...cluster.config },
      label: 'drill',
    },
    (at) => {
      if (at.proxy !== null) at.proxy.roundTripMs = numbers.roundTripMs;
      return run(at);
    },
    (result) => result.failures.length > 0,
  );
  return say(report);
});

function figure(value: unknown): string {
  if (Array.isArray(value)) return value.join(' ');
  return typeof value === 'object' ? JSON.stringify(value) : String(value);
}

function table({ failures, ...figures }: Report): string {
  const rows = Object.entries(figures).map(([name, value]) => {
    return `  ${name.padEnd(22)} ${figure(value)}`;
  });
  const verdict = failures.length === 0 ? 'All guarantees held.' : 'FAILED:';
  return ['', ...rows, '', verdict, ...failures.map((failure) => `  ${failure}`)].join('\n');
}
