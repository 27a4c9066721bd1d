/** Runs test files, each in a process of its own. */

import { type ChildProcess, spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { readResult, type TestResult } from './result.ts';
import { withSourcePositions } from './source-positions.ts';

/** A file's own limit ends earlier, and says what it waited for. */
const graceMs = 10_000;

export interface FileResult extends TestResult {
  readonly seconds: number;
}

export interface TestProgram {
  readonly program: string;
  readonly env: NodeJS.ProcessEnv;
}

export interface TestPool {
  readonly jobs: number;
  readonly timeoutMs: number;
  readonly cwd: string;
  /** For Node.js. */
  readonly flags: readonly string[];
}

/** Starts the files in their order. */
export async function runFiles<File extends TestProgram>(
  files: readonly File[],
  pool: TestPool,
  report: (file: File, result: FileResult) => void,
): Promise<void> {
  const waiting = [...files];
  const work = async (_: unknown, worker: number): Promise<void> => {
    for (let file = waiting.shift(); file !== undefined; file = waiting.shift()) {
      report(file, await runFile(file, `${worker}/${pool.jobs}`, pool));
    }
  };
  await Promise.all(Array.from({ length: pool.jobs }, work));
}

async function runFile(
  { program, env }: TestProgram,
  worker: string,
  { timeoutMs, cwd, flags }: TestPool,
): Promise<FileResult> {
  const startedMs = performance.now();
  const child = spawn(process.execPath, [...flags, program], {
    cwd,
    env: { ...env, TAP_TIMEOUT: String(timeoutMs / 1_000), CONCLAVE_TEST_WORKER: worker },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const stop = (): void => void child.kill('SIGKILL');
  const timer = setTimeout(stop, timeoutMs + graceMs);
  process.once('exit', stop);
  const [output, errors, exit] = await Promise.all([text(child.stdout), text(child.stderr), endOf(child)]);
  process.off('exit', stop);
  clearTimeout(timer);
  const seconds = (performance.now() - startedMs) / 1_000;
  const printed = `${errors}\n${output}`;
  return { ...readResult(exit === null ? printed : withSourcePositions(printed, cwd), exit), seconds };
}

/** Null for exit code 0. */
function endOf(child: ChildProcess): Promise<string | null> {
  return new Promise((resolve) => {
    child.once('error', ({ message }) => resolve(message));
    child.once('close', (code, signal) =>
      resolve(code === 0 ? null : `ended with ${signal ?? `code ${code}`}`),
    );
  });
}
