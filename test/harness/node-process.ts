import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { mallocEnvironment } from '../../src/base/malloc-settings.ts';
import { youngGenerationFlag } from '../../src/base/v8-settings.ts';
import { checkout, programArguments } from './built-programs.ts';

export interface NodeProcessOptions {
  readonly id: number;
  readonly configPath: string;
  readonly dataPath: string;
  readonly logLevel?: string;
  /** Port on which it listens for peers, if not the configured one. */
  readonly peerListen?: number | undefined;
  /** Directory from `buildPrograms` with another version. */
  readonly programs?: string | undefined;
  /** For Node.js itself. */
  readonly nodeArguments?: readonly string[];
  /** A command that replaces itself by Node.js, such as `prlimit`. */
  readonly wrapper?: readonly string[];
}

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** Time for child processes of the node to close its outputs after it has ended. */
const outputsMs = 5_000;
const keptLines = 400;
const keptLineChars = 2_000;

/** One node as a child process. With `CONCLAVE_PARENT=ipc` it ends when its IPC channel to this process closes. */
export class NodeProcess {
  readonly id: number;
  readonly exited: Promise<Exit>;
  readonly #child: ChildProcess;
  readonly #lines: string[] = [];
  #exit: Exit | null = null;

  constructor(options: NodeProcessOptions) {
    this.id = options.id;
    const { configPath, dataPath, logLevel = 'info' } = options;
    const flags = [
      '--config',
      configPath,
      '--id',
      `${options.id}`,
      '--data',
      dataPath,
      '--log-level',
      logLevel,
      ...(options.peerListen === undefined ? [] : ['--peer-listen', `${options.peerListen}`]),
    ];
    const [command, ...rest] = [...(options.wrapper ?? []), process.execPath];
    rest.push(youngGenerationFlag, ...(options.nodeArguments ?? []));
    this.#child = spawn(command, [...rest, ...programArguments('node', options.programs), ...flags], {
      cwd: checkout,
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      env: { ...mallocEnvironment, ...process.env, CONCLAVE_PARENT: 'ipc' },
    });
    this.#keep(this.#child.stdout, '');
    this.#keep(this.#child.stderr, 'stderr: ');
    this.exited = this.#watch();
  }

  get pid(): number {
    return this.#child.pid ?? -1;
  }

  /** Null while it runs. */
  get exit(): Exit | null {
    return this.#exit;
  }

  /** Newest lines of both outputs; those of stderr are marked. */
  get output(): readonly string[] {
    return this.#lines;
  }

  signal(signal: NodeJS.Signals): void {
    if (this.#exit === null) this.#child.kill(signal);
  }

  /** Sends the signal and waits for the exit. Sends SIGKILL after `patienceMs`. */
  async end(signal: NodeJS.Signals, timeoutMs = 30_000): Promise<Exit> {
    this.signal(signal);
    const timer = setTimeout(() => this.signal('SIGKILL'), timeoutMs);
    const exit = await this.exited;
    clearTimeout(timer);
    return exit;
  }

  /** The processes that it has started. Linux only. */
  get children(): readonly number[] {
    if (this.#exit !== null) return [];
    const listed = readFileSync(`/proc/${this.pid}/task/${this.pid}/children`, 'utf8');
    return (listed.match(/\d+/g) ?? []).map(Number);
  }

  /** Its children would otherwise close their files cleanly. Linux only. */
  killWithChildren(): Promise<Exit> {
    if (this.#exit !== null) return this.exited;
    // A stopped parent reaps no child, so the ids stay valid.
    this.signal('SIGSTOP');
    for (const pid of this.children) process.kill(pid, 'SIGKILL');
    return this.end('SIGKILL');
  }

  async #watch(): Promise<Exit> {
    // `close` rather than `exit`: all output has been read by then.
    const closed = once(this.#child, 'close');
    this.#child.once('exit', (code, signal) => {
      this.#exit = { code, signal };
      const enough = setTimeout(() => this.#dropOutputs(), outputsMs);
      this.#child.once('close', () => clearTimeout(enough));
    });
    try {
      const [code, signal] = (await closed) as [number | null, NodeJS.Signals | null];
      this.#exit = { code, signal };
    } catch (error) {
      this.#lines.push(`could not be started: ${error instanceof Error ? error.message : 'unknown error'}`);
      this.#exit = { code: -1, signal: null };
    }
    return this.#exit;
  }

  #dropOutputs(): void {
    this.#lines.push('its outputs were still open when it had ended: something that it started lives on');
    this.#child.stdout?.destroy();
    this.#child.stderr?.destroy();
  }

  #keep(stream: NodeJS.ReadableStream | null, mark: string): void {
    let rest = '';
    const take = (line: string): void => {
      if (line === '') return;
      this.#lines.push(mark + line.slice(0, keptLineChars));
      if (this.#lines.length > keptLines) this.#lines.shift();
    };
    stream?.setEncoding('utf8');
    stream?.on('data', (chunk: string) => {
      const lines = (rest + chunk).split('\n');
      rest = (lines.pop() ?? '').slice(0, keptLineChars);
      for (const line of lines) take(line);
    });
    stream?.on('end', () => take(rest));
  }
}
