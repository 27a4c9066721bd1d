/** Distributes the runs over several processes; with n processes, each takes every nth seed. */
import { type ChildProcess, fork } from 'node:child_process';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RunReport } from '../../../test/simulation/run.ts';
import { bundle } from './bundle.ts';
import type { Job, WorkerMessage } from './jobs.ts';

export async function runInPool(
  job: Omit<Job, 'step'>,
  workers: number,
  onReport: (report: RunReport, last: readonly string[]) => void,
): Promise<void> {
  const program = await bundle('scripts/support/simulate/worker.ts', job.smallBounds);
  const count = Math.max(1, Math.min(workers, job.runs));
  // A process that is killed leaves the search indexes of its run behind.
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'conclave-simulate-'));
  const env = { ...process.env, TMPDIR: scratch.path };
  const children: ChildProcess[] = [];
  let failed = false;
  const one = (at: number): Promise<void> => {
    const runs = Math.floor(job.runs / count) + (at < job.runs % count ? 1 : 0);
    // Reports contain maps, which the default serialization would lose.
    const child = fork(program, [], { env, execArgv: ['--enable-source-maps'], serialization: 'advanced' });
    children.push(child);
    const work: Job = { ...job, firstSeed: job.firstSeed + at, step: count, runs };
    child.send(work);
    return new Promise((resolve, reject) => {
      child.on('message', (said: WorkerMessage) => {
        if (said.kind === 'done') {
          resolve();
          return;
        }
        onReport(said.report, said.last);
        if (!job.untilFailure || said.report.findings.length === 0) return;
        failed = true;
        for (const other of children) other.kill();
      });
      child.once('error', reject);
      child.once('exit', (code) => {
        if (code === 0 || failed) resolve();
        else reject(new Error(`a simulating process ended with exit code ${code}`));
      });
    });
  };
  await Promise.all(Array.from({ length: count }, (_, at) => one(at)));
}
