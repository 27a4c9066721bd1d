/**
 * `npm start`, `conclave start`: runs all nodes of the configuration as child processes. Restarts nodes that were killed or whose disk failed,
 * and stops all when one refuses to start. Nodes stop when their IPC channel to this process closes, so none outlives it.
 */
import '../src/cli/program/require-node.ts';
import { type ChildProcess, spawn } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { ClusterConfig } from '../src/base/config.ts';
import { EXIT_DISK_FAILED } from '../src/base/exit-codes.ts';
import { silentLogger } from '../src/base/logger.ts';
import { LossyOutput } from '../src/base/lossy-output.ts';
import { mallocEnvironment } from '../src/base/malloc-settings.ts';
import { adminCommand, findProgram, packageFile, programCommand } from '../src/base/package-files.ts';
import { systemClock } from '../src/base/system-clock.ts';
import { isPlainText } from '../src/base/transport-config.ts';
import { youngGenerationFlag } from '../src/base/v8-settings.ts';
import { readConfig } from '../src/cli/cluster/nodes.ts';
import { type Arguments, configFlag, type Program, runProgram } from '../src/cli/program/arguments.ts';
import { configName, here, type Place, userPlace, usualPlace } from '../src/cli/program/places.ts';
import { decideAfter } from '../src/cli/program/restart-policy.ts';
import { TransportSecurity } from '../src/tls/transport-security.ts';

/** Time for a clean stop before a node is killed. A killed node loses nothing, but starts more slowly. */
const stopMs = 10_000;
/** Longest line of a node's output. */
const lineChars = 16_384;

const log = new LossyOutput(process.stderr, (lines) => console.error(`${lines} log lines were lost`));

const program: Program = {
  command: programCommand('start'),
  summary:
    'Runs all nodes of a cluster in this terminal until Ctrl-C: those of the configuration, or three to try. Data stays between runs.',
  flags: [
    configFlag,
    { name: 'data-root', value: 'DIR', help: 'node N keeps its data in DIR/node-N (default data)' },
    { name: 'log-level', value: 'LEVEL', help: 'debug, info, warn or error (default warn), for all nodes' },
  ],
  notes: [
    [
      'A killed node restarts after about a second, one whose disk failed (exit code 74) after two, and later',
      'with each failure in a row. When a node refuses to start, all stop with its message and exit code; if',
      'its data is damaged (65), the others continue. A node that was stopped by SIGTERM stays stopped.',
    ].join('\n'),
  ],
};

interface ClusterOptions {
  readonly config: ClusterConfig;
  readonly configPath: string;
  /** For the user to see. */
  readonly dataRoot: string;
  readonly dataOf: Place['dataOf'];
  readonly logLevel: string;
}

class NodeRunner {
  readonly id: number;
  readonly #options: ClusterOptions;
  readonly #cluster: Cluster;
  #child: ChildProcess | null = null;
  #startedMs = 0;
  #isReady = false;
  #isExcluded = false;
  #earlyExits = 0;
  #timer: NodeJS.Timeout | null = null;

  constructor(id: number, options: ClusterOptions, cluster: Cluster) {
    this.id = id;
    this.#options = options;
    this.#cluster = cluster;
  }

  get isReady(): boolean {
    return this.#isReady;
  }

  /** It was removed from the cluster or refuses its data; the others continue without it. */
  get isExcluded(): boolean {
    return this.#isExcluded;
  }

  get isRunning(): boolean {
    return this.#child !== null;
  }

  /** Running, or waiting for its restart. */
  get isAlive(): boolean {
    return this.#child !== null || this.#timer !== null;
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  start(): void {
    const { configPath, dataOf, logLevel } = this.#options;
    const program = findProgram('node');
    const flags = ['--config', configPath, '--id', `${this.id}`, '--data', dataOf(this.id)];
    flags.push('--log-level', logLevel);
    this.#timer = null;
    this.#startedMs = systemClock.monotonicMs();
    // In a session of its own, so that Ctrl-C reaches only this process, which then stops the nodes.
    const child = spawn(process.execPath, [youngGenerationFlag, program, ...flags], {
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      env: { ...mallocEnvironment, ...process.env, CONCLAVE_PARENT: 'ipc' },
    });
    this.#child = child;
    eachLine(child.stdout, (line) => this.#forward(line, process.stdout));
    eachLine(child.stderr, (line) => this.#forward(line, log));
    child.on('error', (error) => this.#report(error.message));
    // `close` comes after the last output, `exit` may come before.
    child.once('close', (code, signal) => this.#ended(code, signal));
  }

  signal(signal: NodeJS.Signals): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    this.#child?.kill(signal);
  }

  #forward(line: string, output: Pick<LossyOutput, 'write'>): void {
    output.write(`[node ${this.id}] ${line}\n`);
    if (!line.startsWith(`node ${this.id} ready:`)) return;
    this.#isReady = true;
    if (this.#earlyExits > 0) this.#report(`is back, process ${this.pid}`);
    this.#cluster.nodeReady();
  }

  #report(text: string): void {
    console.error(`[node ${this.id}] ${text}`);
  }

  #ended(code: number | null, signal: NodeJS.Signals | null): void {
    const wasReady = this.#isReady;
    this.#child = null;
    this.#isReady = false;
    if (!this.#cluster.isStopping) this.#decide(code, signal, wasReady);
    this.#cluster.nodeEnded();
  }

  #decide(code: number | null, signal: NodeJS.Signals | null, wasReady: boolean): void {
    const ranMs = systemClock.monotonicMs() - this.#startedMs;
    const decision = decideAfter({ code, signal, wasReady, ranMs, earlyExits: this.#earlyExits });
    switch (decision.kind) {
      case 'restart': {
        const reason =
          code === EXIT_DISK_FAILED
            ? 'left because its disk failed'
            : `ended (${signal ?? `exit code ${code}`})`;
        this.#report(`${reason}; starting it again in ${decision.afterMs / 1_000} s`);
        this.#earlyExits = decision.earlyExits;
        this.#timer = setTimeout(() => this.start(), decision.afterMs);
        return;
      }
      case 'leave':
        this.#report(`stopped; start it again with: ${programCommand('node')} --id ${this.id}`);
        return;
      case 'removed':
        this.#report('is no member any more; the others go on. Take it out of the configuration file.');
        this.#isExcluded = true;
        this.#cluster.nodeReady();
        return;
      case 'damaged':
        this.#report(`refuses its data (exit code ${decision.code}); the others go on`);
        this.#isExcluded = true;
        this.#cluster.nodeExcluded(decision.code);
        return;
      case 'give-up':
        this.#report(`refuses to start (exit code ${decision.code}); stopping all`);
        this.#cluster.stop(decision.code);
    }
  }
}

class Cluster {
  readonly #options: ClusterOptions;
  readonly #nodes: readonly NodeRunner[];
  readonly #finished = Promise.withResolvers<number>();
  #code: number | null = null;
  /** Exit code of the last excluded node, used if no other node is left. */
  #excludedCode = 0;
  #hasShownGuide = false;

  constructor(options: ClusterOptions) {
    this.#options = options;
    this.#nodes = options.config.nodes.map(({ id }) => new NodeRunner(id, options, this));
  }

  get isStopping(): boolean {
    return this.#code !== null;
  }

  /** Resolves with the exit code when no node runs any more. */
  run(): Promise<number> {
    for (const node of this.#nodes) node.start();
    return this.#finished.promise;
  }

  /** Stops all nodes; kills them on the second call, or after `stopMs`. */
  stop(code: number): void {
    if (this.#code !== null) {
      this.#kill();
      return;
    }
    this.#code = code;
    for (const node of this.#nodes) node.signal('SIGTERM');
    setTimeout(() => this.#kill(), stopMs).unref();
    this.nodeEnded();
  }

  nodeExcluded(code: number): void {
    this.#excludedCode = code;
    this.nodeReady();
  }

  nodeReady(): void {
    if (this.#hasShownGuide || !this.#nodes.every((node) => node.isReady || node.isExcluded)) return;
    this.#hasShownGuide = true;
    console.log(this.#guide());
  }

  nodeEnded(): void {
    const isOver = this.#code === null ? !this.#nodes.some((node) => node.isAlive) : !this.#anyRuns();
    if (isOver) this.#finished.resolve(this.#code ?? this.#excludedCode);
  }

  #anyRuns(): boolean {
    return this.#nodes.some((node) => node.isRunning);
  }

  #kill(): void {
    for (const node of this.#nodes) {
      if (node.isRunning) console.error(`[node ${node.id}] did not stop in time: killed`);
      node.signal('SIGKILL');
    }
  }

  #guide(): string {
    const { config, dataRoot, configPath } = this.#options;
    const flags = configPath === usualPlace().configPath ? '' : ` --config ${configPath}`;
    const client = `${programCommand('client')}${flags}`.replace(/ --$/, '');
    const running = this.#nodes.filter((node) => !node.isExcluded);
    const first = config.nodes.find(({ id }) => id === running[0]?.id);
    const { length } = running;
    const name = `"${config.cluster}"`;
    const who = length === 1 ? `The only node of ${name} is` : `All ${length} nodes of ${name} are`;
    const [byHand, gap] = isPlainText(config, 'chat')
      ? ['nc', ' ']
      : ['openssl s_client -quiet -connect', ':'];
    const scheme = isPlainText(config, 'http') ? 'http' : 'https';
    const pids = running.map((node) => `node ${node.id}: ${node.pid}`).join(', ');
    return [
      '',
      `${who} ready.`,
      '',
      `  in a browser     ${scheme}://${first?.host}:${first?.httpPort}/    (the cluster itself, and a button that kills a node: /cluster/ui)`,
      `  at a terminal    ${client}`,
      `  or by hand       ${byHand} ${first?.host}${gap}${first?.chatPort}    (any node; 1|user|password, 2|user|password, h for help)`,
      `  look at it       ${adminCommand('status')}${flags}`,
      `  make it fail     kill -9 PID    (${pids}; it is started again after a second)`,
      '',
      `Ctrl-C stops all. Data stays in ${dataRoot}; to begin afresh, stop and remove that directory.`,
      '',
    ].join('\n');
  }
}

/** Calls `take` for each line. Keeps only the end of a line longer than `lineChars`. */
function eachLine(stream: NodeJS.ReadableStream | null, take: (line: string) => void): void {
  let started = '';
  stream?.setEncoding('utf8');
  stream?.on('data', (chunk: string) => {
    const lines = (started + chunk).split('\n');
    started = (lines.pop() ?? '').slice(-lineChars);
    for (const line of lines) take(line);
  });
  stream?.on('end', () => {
    if (started !== '') take(started);
  });
}

/** Checks the certificates before any node starts, for one message instead of one per node. Rejects with `CodedError` TLS_INVALID. */
async function requireCertificates(config: ClusterConfig, configPath: string, node: number): Promise<void> {
  const options = { config, configPath, node, clock: systemClock, logger: silentLogger };
  const security = await TransportSecurity.load(options);
  security.stop();
}

/** The installed node of this machine is no cluster to run here, so it is not considered. */
function placeOf(args: Arguments): Place {
  const given = args.text('config');
  if (given !== undefined || existsSync(configName)) return here(given ?? configName);
  const user = userPlace();
  if (!existsSync(user.configPath)) {
    mkdirSync(dirname(user.configPath), { recursive: true });
    copyFileSync(packageFile(configName), user.configPath);
  }
  console.log(`Using ${user.configPath}`);
  return user;
}

function dataPlace(
  given: string | undefined,
  { dataOf }: Place,
): Pick<ClusterOptions, 'dataRoot' | 'dataOf'> {
  if (given !== undefined) return { dataRoot: `${given}/`, dataOf: (node) => join(given, `node-${node}`) };
  return { dataRoot: `${dirname(dataOf(1))}/`, dataOf };
}

async function main(args: Arguments): Promise<number> {
  const place = placeOf(args);
  const { configPath } = place;
  const config = readConfig(configPath);
  for (const { id } of config.nodes) await requireCertificates(config, configPath, id);
  const cluster = new Cluster({
    config,
    configPath,
    ...dataPlace(args.text('data-root'), place),
    logLevel: args.text('log-level') ?? 'warn',
  });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => cluster.stop(0));
  // The terminal or the reading process has closed.
  process.stdout.on('error', () => cluster.stop(0));
  return cluster.run();
}

await runProgram(program, main);
