/** Runs batches of test files, each in a process of its own. */

import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { endOfFile, readResult, type TestResult } from './result.ts';
import { withSourcePositions } from './source-positions.ts';

/** A file's own limit ends earlier, and says what it waited for. */
const graceFactor = 1.05;
/** A slow machine takes this many times the usual time of a file. */
const slowFactor = 2;

export interface FileResult extends TestResult {
  readonly seconds: number;
}

export interface TestProgram {
  readonly program: string;
  /** Its usual time. */
  readonly seconds: number;
  /** The same for all files of a batch. */
  readonly env: NodeJS.ProcessEnv;
}

export interface TestPool {
  /** The bundle of `host.ts`. */
  readonly host: string;
  readonly jobs: number;
  /** For each file. */
  readonly timeoutMs: number;
  /** By `performance.now()`. A file that might not end before it is skipped. */
  readonly deadlineMs: number;
  readonly cwd: string;
  /** For Node.js. */
  readonly flags: readonly string[];
}

const outOfTime: FileResult = {
  passed: 0,
  failed: 0,
  skipped: 1,
  failures: [],
  skips: ['the whole file, since too little time is left'],
  seconds: 0,
};

type Report<File> = (file: File, result: FileResult) => void;

/** Starts the batches in their order. After a failed file, the rest of its batch gets a new process. */
export async function runBatches<File extends TestProgram>(
  batches: readonly (readonly File[])[],
  pool: TestPool,
  report: Report<File>,
): Promise<void> {
  const waiting = [...batches];
  const work = async (_: unknown, worker: number): Promise<void> => {
    for (let batch = waiting.shift(); batch !== undefined; batch = waiting.shift()) {
      while (batch.length > 0) {
        const count = countInTime(batch, pool.deadlineMs);
        const [first, ...rest]: readonly File[] = batch;
        if (count === 0 && first !== undefined) {
          report(first, outOfTime);
          batch = rest;
          continue;
        }
        const unreached: readonly File[] = await runProcess(
          batch.slice(0, count),
          `${worker}/${pool.jobs}`,
          pool,
          report,
        );
        batch = [...unreached, ...batch.slice(count)];
      }
    }
  };
  await Promise.all(Array.from({ length: pool.jobs }, work));
}

/** How many of the first files would end before the deadline on a slow machine. */
function countInTime(files: readonly TestProgram[], deadlineMs: number): number {
  let endMs = performance.now();
  for (const [at, { seconds }] of files.entries()) {
    endMs += slowFactor * seconds * 1_000;
    if (endMs > deadlineMs) return at;
  }
  return files.length;
}

/** Returns the files that it did not reach. */
async function runProcess<File extends TestProgram>(
  batch: readonly File[],
  worker: string,
  { host, timeoutMs, cwd, flags }: TestPool,
  report: Report<File>,
): Promise<readonly File[]> {
  const child = spawn(process.execPath, [...flags, host, ...batch.map(({ program }) => program)], {
    cwd,
    env: { ...batch[0]?.env, TAP_TIMEOUT: String(timeoutMs / 1_000), CONCLAVE_TEST_WORKER: worker },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const stop = (): void => void child.kill('SIGKILL');
  const timer = setTimeout(stop, timeoutMs * graceFactor);
  process.once('exit', stop);
  const left = [...batch];
  const lines: string[] = [];
  let startedMs = performance.now();
  const finishFile = (exit: string | null): void => {
    const file = left.shift();
    const printed = lines.splice(0).join('\n');
    const result = readResult(exit === null ? printed : withSourcePositions(printed, cwd), exit);
    if (file !== undefined) report(file, { ...result, seconds: (performance.now() - startedMs) / 1_000 });
    startedMs = performance.now();
    timer.refresh();
  };
  createInterface(child.stderr).on('line', (line) => lines.push(line));
  createInterface(child.stdout).on('line', (line) => {
    // The last file also answers for the exit code.
    if (line === endOfFile && left.length > 1) finishFile(null);
    else lines.push(line);
  });
  finishFile(await endOf(child));
  process.off('exit', stop);
  clearTimeout(timer);
  return left;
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
