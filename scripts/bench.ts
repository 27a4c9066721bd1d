/**
 * `npm run bench`: measures durable messages per second through three real nodes, from one client process. Exit code 0 on success, 1 on
 * failure, 64 for a wrong command line, 130 after Ctrl-C.
 */
import '../src/cli/program/require-node.ts';
import { writeFile } from 'node:fs/promises';
import { cpus } from 'node:os';
import { CodedError } from '../src/base/errors.ts';
import { limits } from '../src/base/limits.ts';
import type { Arguments } from '../src/cli/program/arguments.ts';
import { chromiumPath, lacksChromium } from '../test/harness/chromium.ts';
import type { RealCluster, RealClusterOptions } from '../test/harness/real-cluster.ts';
import { measureAbsence } from './support/bench/absence.ts';
import { BareFanOut } from './support/bench/bare-fan-out.ts';
import { measureBot } from './support/bench/bot.ts';
import { compare, comparisonTable } from './support/bench/comparison.ts';
import { comparisonPicture } from './support/bench/comparison-picture.ts';
import { conclaveTarget } from './support/bench/conclave-target.ts';
import { type CrowdPlan, measureCrowd } from './support/bench/crowd.ts';
import { program } from './support/bench/flags.ts';
import { measureFlood } from './support/bench/flood.ts';
import { measureFootprint } from './support/bench/footprint.ts';
import { measureGrowth } from './support/bench/growth.ts';
import { measureLightCrowd } from './support/bench/light-crowd.ts';
import { withLibrary } from './support/bench/peer-libraries.ts';
import { findPeer, PeerClusters, peerSystems } from './support/bench/peer-targets.ts';
import { measurePush } from './support/bench/push.ts';
import { type BenchPlan, runBench } from './support/bench/run.ts';
import { measureScroll } from './support/bench/scroll.ts';
import { measureSearch, type SearchRow } from './support/bench/search-load.ts';
import { formatFacts, formatRow, formatRowTitles, formatTable } from './support/bench/table.ts';
import type { BenchTarget } from './support/bench/target.ts';
import { filesystemOf } from './support/filesystem.ts';
import { readCommandLine, runToEnd, withCluster } from './support/program.ts';

const levels = [1, 16, 64, 256, 1_024];
const peerLevels = [1, 64, 256, 1_024];
const fanOutLevels = [1, 16];
const floodLevels = [1, 64, 1_024];
const warmUpMs = 1_000;

const {
  numbers,
  json,
  mode,
  picture,
  doesJetStreamSync,
  text,
  conversations,
  hasProfiles,
  crowd,
  crowdConfig,
} = readCommandLine(program, (args) => ({
  mode: modeOf(args),
  picture: args.text('picture'),
  doesJetStreamSync: args.has('jetstream-sync'),
  text:
    args.has('one-letter') || args.text('fan-out') !== undefined
      ? ('one letter' as const)
      : ('words' as const),
  conversations: conversationsOf(args),
  hasProfiles: args.has('profiles'),
  crowd: { browsers: args.has('browsers'), signal: signalOf(args) },
  crowdConfig: args.has('production') ? { profile: 'production' } : {},
  numbers: {
    'in-flight': args.integer('in-flight', 1, 16_384) ?? 0,
    scroll: args.integer('scroll', 100, 100_000) ?? 0,
    absence: args.integer('absence', 0, 1_000_000) ?? 0,
    search: args.integer('search', 1_000, 10_000_000) ?? 0,
    'fan-out': args.integer('fan-out', 1, 10_000) ?? 0,
    people: args.integer('people', 50, 10_000) ?? 0,
    flood: args.integer('flood', 4, 10_000) ?? 0,
    push: args.integer('push', 50, 10_000) ?? 0,
    bot: args.integer('bot', 2, 100_000) ?? 0,
    growth: args.integer('growth', 1_000, 20_000_000) ?? 0,
    files: args.integer('files', 0, 1_000_000) ?? 0,
    sessions: args.integer('sessions', 1, limits.sessions) ?? 0,
    groups: args.integer('groups', 1, 20) ?? 1,
    rounds: args.integer('rounds', 1, 99) ?? 3,
    seconds: args.integer('seconds', 1, 3_600) ?? 5,
    'warm-up':
      args.integer('warm-up', 0, 3_600) ??
      ((args.text('people') ?? args.text('growth')) === undefined ? 20 : 0),
    connections: connectionsOf(args),
    bytes: args.integer('bytes', 1, 8_000) ?? 200,
  },
  json: args.has('json'),
}));

const readers = numbers['fan-out'];

const load = { connections: numbers.connections, valueBytes: numbers.bytes, text, conversations, readers };

await runToEnd(mode);

function modeOf(args: Arguments): () => Promise<number> {
  const modes = {
    'fan-out': args.has('bare') ? bareFanOutOnly : throughputOnly,
    peers: peersOnly,
    people: args.has('minimal') ? lightPeopleOnly : peopleOnly,
    growth: growthOnly,
    flood: floodOnly,
    push: pushOnly,
    bot: botOnly,
    idle: idleOnly,
    scroll: scrollOnly,
    absence: absenceOnly,
    search: searchOnly,
  };
  const isGiven = (name: string): boolean => args.has(name) || args.text(name) !== undefined;
  const [first, second] = Object.entries(modes).filter(([name]) => isGiven(name));
  if (first && second) throw new CodedError('USAGE', `--${first[0]} and --${second[0]} exclude each other`);
  const ofPeers = isGiven('peers') ? undefined : ['picture', 'jetstream-sync'].find(isGiven);
  if (ofPeers !== undefined) throw new CodedError('USAGE', `--${ofPeers} needs --peers`);
  if (isGiven('rounds') && !isGiven('peers') && !isGiven('bare'))
    throw new CodedError('USAGE', '--rounds needs --peers or --bare');
  if (isGiven('one-letter') && first && !isGiven('peers'))
    throw new CodedError('USAGE', `--one-letter and --${first[0]} exclude each other`);
  if (isGiven('conversations') && first && !isGiven('peers') && !isGiven('growth'))
    throw new CodedError('USAGE', `--conversations and --${first[0]} exclude each other`);
  if (isGiven('bare') && !isGiven('fan-out')) throw new CodedError('USAGE', '--bare needs --fan-out');
  if (isGiven('groups') && !isGiven('growth') && !isGiven('people'))
    throw new CodedError('USAGE', '--groups needs --growth or --people');
  const ofGrowth = isGiven('growth') ? undefined : ['files', 'sessions', 'profiles'].find(isGiven);
  if (ofGrowth !== undefined) throw new CodedError('USAGE', `--${ofGrowth} needs --growth`);
  const ofCrowd = isGiven('people')
    ? undefined
    : ['browsers', 'minimal', 'stop', 'hang', 'production'].find(isGiven);
  if (ofCrowd !== undefined) throw new CodedError('USAGE', `--${ofCrowd} needs --people`);
  const ofLibrary = isGiven('minimal') ? ['browsers', 'stop', 'hang'].find(isGiven) : undefined;
  if (ofLibrary !== undefined)
    throw new CodedError('USAGE', `--minimal and --${ofLibrary} exclude each other`);
  return first?.[1] ?? throughputOnly;
}

function connectionsOf(given: Arguments): number {
  return given.integer('connections', 1, 64) ?? 4;
}

function conversationsOf(given: Arguments): number | undefined {
  const connections = connectionsOf(given);
  return given.integer('conversations', connections, connections * limits.groupsPerAccount);
}

function signalOf(given: Arguments): CrowdPlan['signal'] {
  if (!given.has('hang')) return given.has('stop') ? 'SIGTERM' : 'SIGKILL';
  if (given.has('stop')) throw new CodedError('USAGE', '--hang and --stop exclude each other');
  return 'SIGSTOP';
}

function onCluster<Result>(
  work: (cluster: RealCluster) => Promise<Result>,
  options: RealClusterOptions = {},
): Promise<Result> {
  return withCluster({ label: 'bench', logLevel: 'warn', ...options }, work, () => false);
}

function planOf(all: readonly number[]): BenchPlan {
  const inFlight = numbers['in-flight'] === 0 ? all : [numbers['in-flight']];
  return {
    inFlight,
    firstWarmUpMs: 1_000 * numbers['warm-up'],
    warmUpMs,
    measureMs: 1_000 * numbers.seconds,
  };
}

async function describeMachine(cluster: RealCluster) {
  return {
    nodeVersion: process.version,
    cores: cpus().length,
    cpu: cpus()[0]?.model ?? 'unknown',
    filesystem: await filesystemOf(cluster.root),
  };
}

async function throughputOnly(): Promise<number> {
  const result = await onCluster(measureAll);
  if (json) console.log(JSON.stringify(result));
  return 0;
}

async function peersOnly(): Promise<number> {
  const installed = peerSystems(doesJetStreamSync).flatMap((system) => {
    const peer = findPeer(system);
    if (peer === undefined)
      console.error(`${system.program} is not on PATH (Debian package ${system.debianPackage})`);
    return peer ?? [];
  });
  if (installed.length === 0) throw new Error('There is nothing to compare with.');
  const comparison = await onCluster(async (cluster) => {
    const peers = new PeerClusters(cluster.root);
    try {
      const targets = [conclaveTarget(cluster, load)];
      for (const peer of installed) {
        const target = await peers.start(peer, load);
        const library = withLibrary(target, cluster.root);
        if (typeof library === 'string') console.error(library);
        else targets.push(library);
        targets.push({ ...target, name: `${target.name}, minimal client` });
      }
      return await compareOn(cluster, targets, peerLevels);
    } finally {
      await peers.stop();
    }
  });
  const { valueBytes, cores, cpu, systems } = comparison;
  const caption = `${valueBytes} bytes of ${text} each; nodes and load share ${cores} cores (${cpu}). JetStream ${doesJetStreamSync ? 'syncs' : 'does not sync'}.`;
  if (picture !== undefined) await writeFile(picture, comparisonPicture(systems, caption));
  return 0;
}

async function bareFanOutOnly(): Promise<number> {
  const bare = await BareFanOut.listen(load);
  try {
    await onCluster((cluster) =>
      compareOn(cluster, [conclaveTarget(cluster, load), bare.target], fanOutLevels),
    );
  } finally {
    bare.close();
  }
  return 0;
}

/** Prints the figures, and returns them. */
async function compareOn(cluster: RealCluster, targets: readonly BenchTarget[], inFlight: readonly number[]) {
  const { rounds, seconds } = numbers;
  const systems = await compare(targets, planOf(inFlight), rounds);
  const about = { ...load, rounds, seconds, ...(await describeMachine(cluster)) };
  console.log(
    json ? JSON.stringify({ ...about, systems }) : `${formatFacts(about)}\n\n${comparisonTable(systems)}`,
  );
  return { ...about, systems };
}

async function peopleOnly(): Promise<number> {
  const plan = { ...numbers, ...crowd, warmUpMs: 1_000 * numbers['warm-up'] };
  return printFacts(
    await onCluster((cluster) => measureCrowd(cluster, plan), { tls: true, config: crowdConfig }),
  );
}

async function lightPeopleOnly(): Promise<number> {
  const plan = { ...numbers, warmUpMs: 1_000 * numbers['warm-up'] };
  return printFacts(
    await onCluster((cluster) => measureLightCrowd(cluster, plan), { tls: true, config: crowdConfig }),
  );
}

async function growthOnly(): Promise<number> {
  const { growth: messages, files, sessions, groups: groupsEach } = numbers;
  const size = { messages, files, groupsEach, hasProfiles, sessions: sessions === 0 ? null : sessions };
  const figures = await onCluster((grown) =>
    onCluster((empty) => measureGrowth({ grown, empty }, size, load, planOf([256]))),
  );
  return printFacts(figures);
}

async function floodOnly(): Promise<number> {
  const plan = { ...planOf(floodLevels), members: numbers.flood, bytes: numbers.bytes };
  const rows = await onCluster((cluster) => measureFlood(cluster, plan));
  console.log(json ? JSON.stringify(rows) : formatTable(rows));
  return 0;
}

async function pushOnly(): Promise<number> {
  return printFacts(await onCluster((cluster) => measurePush(cluster, numbers.push), { tls: true }));
}

async function botOnly(): Promise<number> {
  return printFacts(await onCluster((cluster) => measureBot(cluster, numbers.bot)));
}

function printFacts(figures: object): number {
  console.log(json ? JSON.stringify(figures) : formatFacts(figures));
  return 0;
}

async function idleOnly(): Promise<number> {
  const measure = (cluster: RealCluster) => measureFootprint(cluster, 2 * numbers.seconds);
  const figures = await onCluster(measure);
  if (json) {
    console.log(JSON.stringify(figures));
    return 0;
  }
  console.log(`a node is ready after ${figures.readyMs.join(', ')} ms`);
  for (const [title, nodes] of [
    ['unused', figures.unused],
    ['after a login, a message and a search', figures.used],
  ] as const) {
    console.log(`${title}:`);
    for (const { processes, memoryMib, cpuPercent } of nodes) {
      console.log(`  ${memoryMib} MiB, ${cpuPercent.toFixed(1)} % of a core, processes: ${processes}`);
    }
  }
  return 0;
}

function requireChromium(): string {
  const path = chromiumPath();
  if (path === null) throw new Error(lacksChromium);
  return path;
}

async function absenceOnly(): Promise<number> {
  const path = requireChromium();
  const plan = { missed: numbers.absence, bytes: numbers.bytes };
  return printFacts(await onCluster((cluster) => measureAbsence(cluster, path, plan)));
}

async function scrollOnly(): Promise<number> {
  const path = requireChromium();
  const measure = (cluster: RealCluster) => measureScroll(cluster, path, numbers.scroll, 2 * numbers.seconds);
  const figures = await onCluster(measure);
  if (json) {
    console.log(JSON.stringify(figures));
    return 0;
  }
  const { messages, usableMs, openMs, seconds, passed, longTasks, longestTaskMs } = figures;
  console.log(
    `usable after ${Math.round(usableMs)} ms, opened in ${Math.round(openMs)} ms; of ${messages} messages ${passed} went by in ${seconds} s`,
  );
  console.log(`tasks of more than 50 ms: ${longTasks}, the longest ${Math.round(longestTaskMs)} ms`);
  return 0;
}

async function searchOnly(): Promise<number> {
  const describeRow = ({ question, hits, p50Ms, p99Ms }: SearchRow): void => {
    if (!json)
      console.log(`${question.padEnd(28)}${`${hits}`.padStart(4)} hits${formatMs(p50Ms)}${formatMs(p99Ms)}`);
  };
  if (!json) console.log(`${'200 questions each'.padEnd(28)}           p50 ms    p99 ms`);
  const figures = await measureSearch(numbers.search, describeRow);
  if (json) console.log(JSON.stringify(figures));
  else
    console.log(
      `${figures.messages} messages, indexed at ${figures.indexedPerSecond} per second (the first at ${figures.emptyIndexedPerSecond}), with ${figures.memoryMib} MiB`,
    );
  return 0;
}

function formatMs(value: number): string {
  return value.toFixed(1).padStart(10);
}

async function measureAll(cluster: RealCluster) {
  const target = conclaveTarget(cluster, load);
  const about = {
    target: target.name,
    durability: target.durability,
    nodes: cluster.nodes.length,
    connections: numbers.connections,
    valueBytes: numbers.bytes,
    text,
    ...(readers > 0 ? { readers } : {}),
    fsync: true,
    ...(await describeMachine(cluster)),
  };
  if (!json) console.log(`${formatFacts(about)}\n\n${formatRowTitles(readers)}`);
  const plan = planOf(readers > 0 ? fanOutLevels : levels);
  const rows = await runBench(target, plan, (row) =>
    json ? undefined : console.log(formatRow(row, readers)),
  );
  return { ...about, rows };
}
