/** Starts one node of a cluster: creates its parts, connects them, and handles signals and exit codes. */
import './cli/program/require-node.ts';
import { randomBytes } from 'node:crypto';
import { resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { codedDisk } from './base/coded-disk.ts';
import {
  type ClusterConfig,
  isLocalOnly,
  listenHost,
  type NodeConfig,
  nodeConfig,
  servesOtherMachines,
} from './base/config.ts';
import type { Disk } from './base/disk.ts';
import { CodedError } from './base/errors.ts';
import { EXIT_SOFTWARE, exitCodeFor } from './base/exit-codes.ts';
import { jsonLogger, type LogLevel } from './base/json-logger.ts';
import type { Logger } from './base/logger.ts';
import { LossyOutput } from './base/lossy-output.ts';
import { adminCommand, programCommand } from './base/package-files.ts';
import { seededRandom } from './base/prng.ts';
import { systemClock } from './base/system-clock.ts';
import { isPlainText } from './base/transport-config.ts';
import {
  collectStartupGarbage,
  HeapGrowth,
  keepCompiledCode,
  keepNewObjectsYoung,
  limitYoungGeneration,
} from './base/v8-settings.ts';
import { ChatMachine } from './chat/machine.ts';
import type { ChatEvent, Result } from './chat/vocabulary/types.ts';
import { readConfig } from './cli/cluster/nodes.ts';
import {
  type Arguments,
  configFlag,
  type Program,
  runProgram,
  versionText,
} from './cli/program/arguments.ts';
import { findPlace } from './cli/program/places.ts';
import { type Files, openFiles } from './files/files.ts';
import { filePeers } from './gateway/files/file-peers.ts';
import { Gateway } from './gateway/gateway.ts';
import { BackupRecord } from './gateway/operations/backup-record.ts';
import { DiskMetrics } from './gateway/operations/disk-metrics.ts';
import { operationsToken } from './gateway/operations/operations-token.ts';
import { waitForDiskSpace } from './gateway/operations/wait-for-disk-space.ts';
import { formats } from './replication/formats/versions.ts';
import { pollUntil } from './replication/poll-until.ts';
import type { Engine, StorageStatus } from './replication/ports/engine.ts';
import { createEngine, type EngineHandle } from './replication/raft-engine.ts';
import { openDataDirectory, withRemedy } from './replication/storage/data-directory.ts';
import { loadClusterKey } from './replication/transport/cluster-key.ts';
import { createTcpTransport } from './replication/transport/tcp-transport.ts';
import { withVersions } from './replication/transport/versioned-transport.ts';
import { openSearch, type Search } from './search/search.ts';
import type { StateStore } from './store/state-store.ts';
import { TransportSecurity } from './tls/transport-security.ts';
import { nodeDisk } from './wal/node-disk.ts';

/** How often the node checks whether it has caught up. */
const readyCheckMs = 50;
/** After a hand-over, clients follow the leader within this time, and are served here until they have. */
const clientsMoveMs = 250;
/** After this time, the node prints that it still waits for others. */
const waitingNoticeMs = 15_000;

const program: Program = {
  command: programCommand('node'),
  summary: 'Runs one node of a cluster until SIGTERM or Ctrl-C. SIGHUP reloads the certificates.',
  flags: [
    { name: 'id', value: 'N', help: 'number of this node in the configuration' },
    configFlag,
    { name: 'data', value: 'DIR', help: 'data directory of this node (default data/node-N)' },
    {
      name: 'peer-listen',
      value: 'PORT',
      help: 'listen for other nodes on this port, if the configured one is forwarded to it',
    },
    { name: 'log-level', value: 'LEVEL', help: 'debug, info, warn or error (default info)' },
  ],
  notes: [
    [
      'Exit codes: 0 stopped, 64 command line, 65 damaged data, 69 port in use, 70 a bug, 74 the disk failed (start again: it',
      'recovers), 75 data directory in use, 77 cluster key, 78 configuration or certificates, 79 removed from the cluster.',
    ].join('\n'),
  ],
};

interface Node {
  readonly self: NodeConfig;
  readonly store: StateStore;
  readonly files: Files;
  readonly search: Search;
  readonly handle: EngineHandle<Result, ChatEvent>;
  readonly gateway: Gateway;
  readonly security: TransportSecurity;
  readonly logger: Logger;
  isStopping: boolean;
  /** Resolves when this node was removed from the cluster. */
  readonly removed: Promise<CodedError>;
}

async function main(args: Arguments): Promise<number> {
  const id = args.integer('id', 1, 1_000);
  if (id === undefined)
    throw new CodedError('USAGE', '--id is missing: which node of the configuration is this?');
  const place = findPlace(args);
  const configPath = resolve(place.configPath);
  const config = readConfig(configPath);
  const self = nodeConfig(config, id);
  const logger = makeLogger(args.text('log-level') ?? 'info', id);
  const root = resolve(args.text('data') ?? place.dataOf(id));
  const peerListen = args.integer('peer-listen', 1, 65_535) ?? self.peerPort;
  const disk = nodeDisk(root);
  await codedDisk(disk).makeDirectory('.');
  const clock = systemClock;
  const security = await TransportSecurity.load({ config, configPath, node: self.id, clock, logger });
  process.on('SIGHUP', () => void security.reload());
  const key = await loadClusterKey(configPath, config.profile === 'loopback-demo');
  const token = isLocalOnly(self) ? null : operationsToken(key);
  const tls = isPlainText(config, 'http') ? null : security.server;
  const page = { self: { ...self, host: listenHost(self) }, tls, operationsToken: token };
  const diskSpace = { ...page, disk, settings: config.disk, clock, logger, stopRequested };
  if (!(await waitForDiskSpace(diskSpace))) return 0;
  keepNewObjectsYoung();
  limitYoungGeneration();
  const node = await createNode({ config, self, peerListen, root, disk, security, key, logger });
  await start(node);
  const heapGrowth = new HeapGrowth(clock);
  node.handle.bus.onPeer((_peer, isUp) => {
    // The clients of a lost node come here.
    if (!isUp && node.gateway.hasLargeCrowd) heapGrowth.expectSurge();
  });
  keepCompiledCode();
  const reason = await Promise.race([stopRequested(), node.removed]);
  const removed = typeof reason !== 'string';
  logger.info({ reason: removed ? reason.code : reason }, 'stopping');
  await stop(node, { isMember: !removed });
  if (removed) throw reason;
  return 0;
}

interface NodeOptions {
  readonly config: ClusterConfig;
  readonly self: NodeConfig;
  readonly peerListen: number;
  readonly root: string;
  readonly disk: Disk;
  readonly security: TransportSecurity;
  readonly key: Uint8Array;
  readonly logger: Logger;
}

async function createNode(options: NodeOptions): Promise<Node> {
  const { config, self, peerListen, root, disk, security, key, logger } = options;
  const clock = systemClock;
  const random = seededRandom(random53());
  const owner = { cluster: config.cluster, node: self.id, random53 };
  const diskMetrics = new DiskMetrics();
  const { onLogWrite, onBatch } = diskMetrics;
  const machine = new ChatMachine();
  const directory = { root, disk, clock, defer: setImmediate, machine, onLogWrite, onBatch };
  const { identity, log, store, discarded, isLoaded } = await openDataDirectory({ ...owner, ...directory });
  const { promise: removed, resolve: onRemoved } = Promise.withResolvers<CodedError>();
  const transport = createTcpTransport({
    cluster: config.cluster,
    node: self.id,
    incarnation: identity.incarnation,
    host: listenHost(self),
    port: peerListen,
    servesOtherMachines: servesOtherMachines(config, self),
    peers: config.nodes.filter(({ id }) => id !== self.id),
    key,
    tls: security.peer,
    random,
    logger,
    onWrongKey: (error) => die(error, logger),
  });
  const handle = createEngine<Result, ChatEvent>({
    node: self.id,
    cluster: { name: config.cluster, nodes: config.nodes },
    identity,
    log,
    store,
    discarded,
    disk,
    diskSpace: config.disk,
    machine,
    isLoaded,
    transport: withVersions(transport, formats),
    clock,
    random,
    logger,
    timings: config.timings,
    compaction: config.compaction,
    defer: setImmediate,
    onFatal: (error) => die(error, logger),
    onRemoved,
    mayVote: (node) => files.hasEverything(node),
    hasReaders: (node) => gateway.mayHaveReaders(node),
    proposalGapMs: () => gateway.proposalGapMs,
  });
  const { engine, bus, streams } = handle;
  // The engine's callbacks use `files` and `gateway`, but only after it is started.
  const files = await openFiles({
    disk,
    roots: machine.files,
    peers: filePeers(engine, streams),
    clock,
    random,
    logger,
    scrubBytesPerSecond: config.files.scrubBytesPerSecond,
    reserveBytes: config.files.reserveBytes,
  });
  const search = openSearch(root, {
    view: machine,
    store,
    clock,
    logger,
    hasFreeSpace: () => hasSpaceToSpare(engine.status().storage?.freeSpace ?? null),
  });
  streams.onRequest((_node, question) => files.answer(question));
  const gateway = new Gateway({
    config,
    node: self.id,
    engine,
    bus,
    view: machine,
    store,
    storage: {
      state: store,
      log,
      metrics: diskMetrics,
      disk,
      backups: await BackupRecord.open(disk, logger),
      version: versionText(),
    },
    files,
    search,
    security,
    peerRefusals: () => transport.counters.refused,
    clock,
    random,
    logger,
    operatorKey: key,
    killSelf: () => process.kill(process.pid, 'SIGKILL'),
  });
  return {
    self,
    store,
    files,
    search,
    handle,
    gateway,
    security,
    logger,
    isStopping: false,
    removed,
  };
}

async function start(node: Node): Promise<void> {
  const { handle, gateway } = node;
  try {
    await handle.start();
    collectStartupGarbage();
    node.files.start();
    node.search.start();
    await gateway.listen();
  } catch (error) {
    // Open handles would keep the process alive.
    await gateway.stop();
    await handle.engine.stop();
    throw withRemedy(error, node.self.id);
  }
  void announceReady(node);
}

/** Prints that the node is ready once there is a leader and this node has caught up. */
async function announceReady(node: Node): Promise<void> {
  const { self, handle } = node;
  const notice = setTimeout(() => {
    if (node.isStopping) return;
    console.log(`node ${self.id} waits for other nodes; ${adminCommand('doctor')} says what is missing`);
  }, waitingNoticeMs);
  while (!(await hasCaughtUp(handle.engine))) {
    if (node.isStopping) return;
    // A stopped engine rejects at once: without a delay, this loop would block the process.
    await delay(readyCheckMs);
  }
  clearTimeout(notice);
  const { id, host, chatPort, httpPort } = self;
  console.log(`node ${id} ready: chat ${host}:${chatPort} http ${host}:${httpPort}`);
}

async function hasCaughtUp(engine: Engine<Result, ChatEvent>): Promise<boolean> {
  try {
    await engine.barrier();
    return true;
  } catch (error) {
    if (error instanceof CodedError && error.code === 'UNAVAILABLE') return false;
    throw error;
  }
}

/** Transfers leadership, then closes client connections, then the stores: so no request of a library client fails. */
async function stop(node: Node, { isMember }: { readonly isMember: boolean }): Promise<void> {
  node.isStopping = true;
  const { handle, gateway, files, search, security, store, logger } = node;
  const { engine } = handle;
  handle.prepareStop();
  if (engine.status().role === 'leader') {
    const handedOver = await engine.handOver();
    logger.info({ handedOver }, 'leadership');
    if (handedOver) await pollUntil(systemClock, () => !gateway.mayHaveReaders(node.self.id), clientsMoveMs);
  }
  // A removed node gets no more messages to deliver.
  if (isMember) await gateway.drain();
  security.stop();
  await gateway.stop();
  files.stop();
  await search.stop();
  await engine.stop();
  await store.close();
}

/** The search index can be rebuilt, so it stops growing well before the log does. */
function hasSpaceToSpare(space: StorageStatus['freeSpace']): boolean {
  return space === null || space.freeBytes > 2 * space.lowBytes;
}

function stopRequested(): Promise<string> {
  return new Promise((resolve) => {
    process.once('SIGTERM', () => resolve('SIGTERM'));
    process.once('SIGINT', () => resolve('SIGINT'));
    // With this variable, the node also stops when its parent process ends, which closes the channel.
    if (process.env.CONCLAVE_PARENT !== 'ipc') return;
    process.once('disconnect', () => resolve('parent gone'));
    if (!process.connected) resolve('parent gone');
  });
}

/** Exits after a fatal error without any cleanup, which is as safe as a clean stop. */
function die(error: unknown, logger: Logger): never {
  if (error instanceof CodedError) {
    logger.error({ code: error.code, cause: causeOf(error) }, error.message);
    console.error(error.message);
    process.exit(exitCodeFor(error.code));
  }
  const stack = error instanceof Error ? (error.stack ?? error.message) : String(error);
  logger.error({ stack }, 'invariant violated; exiting');
  process.exit(EXIT_SOFTWARE);
}

function causeOf(error: Error): string | undefined {
  return error.cause instanceof Error ? error.cause.message : undefined;
}

function makeLogger(level: string, node: number): Logger {
  const levels: readonly LogLevel[] = ['debug', 'info', 'warn', 'error'];
  const known = levels.find((each) => each === level);
  if (known === undefined) throw new CodedError('USAGE', `--log-level must be one of ${levels.join(', ')}`);
  const output = new LossyOutput(process.stderr, (lines) => logger.error({ lines }, 'log lines were lost'));
  const logger = jsonLogger(known, node, output);
  return logger;
}

function random53(): number {
  return Number(randomBytes(8).readBigUInt64BE() >> 11n);
}

process.on('unhandledRejection', (error) => {
  console.error(error);
  process.exit(EXIT_SOFTWARE);
});
// Log rotation often sends this signal. Node.js would open its debugger, and with it the keys, to every user of the machine.
process.on('SIGUSR1', () => undefined);
// A node serves even if it cannot print that it is ready.
process.stdout.on('error', () => undefined);
// Nothing is left that could let `main` return.
process.on('beforeExit', () => process.exit(EXIT_SOFTWARE));
// Open handles must not keep a stopped node alive. Without `await`, which the bundle of this program cannot have here.
void runProgram(program, main).then(() => process.exit());
