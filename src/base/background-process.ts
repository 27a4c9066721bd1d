/** Child processes for work that would block the event loop, such as hashing and search. */
import { type ChildProcess, fork } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { Socket } from 'node:net';
import { constants, getPriority, setPriority } from 'node:os';
import type { Clock } from './clock.ts';
import type { Logger } from './logger.ts';
import { findProgram, type ProgramName } from './package-files.ts';

export interface BackgroundProgram {
  readonly program: ProgramName;
  readonly args?: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
}

/**
 * Starts a child process that communicates by messages, exits with its parent and does not keep it alive. Null if that fails, for example for
 * lack of memory or processes.
 */
export function startInBackground(
  { program, args = [], env = {} }: BackgroundProgram,
  logger: Logger,
): ChildProcess | null {
  const report = (error: unknown): void =>
    logger.error({ program, cause: String(error) }, 'a background process failed');
  let child: ChildProcess;
  try {
    child = fork(findProgram(program), args, {
      execArgv: [],
      env: { ...process.env, ...env },
      // An inherited stderr would become blocking, for the node too. The child only holds it open, so that a supervisor waits for both.
      stdio: ['ignore', 'ignore', 'pipe', 'ipc', process.stderr.fd],
    });
  } catch (error) {
    report(error);
    return null;
  }
  child.on('error', report);
  // Node.js then emits `error`, but no `exit`.
  if (child.pid === undefined) return null;
  child.stderr
    ?.setEncoding('utf8')
    .on('data', (text: string) => logger.error({ program, text }, 'output of a background process'));
  if (child.stderr instanceof Socket) child.stderr.unref();
  child.unref();
  child.channel?.unref();
  return child;
}

/** Added to the node's nice value. Beside a busy thread, hashing gets a third of the core, since logins wait for it; search gets a tenth. */
export const priorities = { hashing: 3, search: 10 } as const;

/** Lowers the priority. On a busy machine, a start at low priority takes seconds: if a user waits, call this after the start. */
export function giveWay(child: ChildProcess, priority: number, logger: Logger): void {
  if (child.pid === undefined) return;
  try {
    const nice = Math.min(getPriority() + priority, constants.priority.PRIORITY_LOW);
    for (const thread of threadsOf(child.pid)) setPriority(thread, nice);
  } catch (error) {
    const cause = error instanceof Error ? error.message : 'unknown';
    logger.warn({ cause, program: child.spawnargs.at(-1) }, 'a background process runs at normal priority');
  }
}

/** On Linux each thread has its own priority, which new threads inherit (setpriority(2)). Elsewhere the process has one. */
function threadsOf(pid: number): readonly number[] {
  return process.platform === 'linux' ? readdirSync(`/proc/${pid}/task`).map(Number) : [pid];
}

/** Resolves when the process has exited. Kills it after a second. */
export async function endInBackground(child: ChildProcess | null, clock: Clock): Promise<void> {
  if (child === null || child.exitCode !== null || child.signalCode !== null) return;
  const exited = new Promise((resolve) => child.once('exit', resolve));
  // Keep this process alive until the child has exited.
  child.ref();
  if (child.connected) child.disconnect();
  const killTimer = clock.after(1_000, () => child.kill('SIGKILL'));
  await exited;
  killTimer.cancel();
}
