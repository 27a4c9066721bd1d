/** A worker process: receives one job, reports each run and exits. */
import { simulateSeed } from '../../../test/simulation/simulate.ts';
import { Trace } from '../../../test/simulation/trace.ts';
import type { Job, WorkerMessage } from './jobs.ts';

const LAST_LINES = 16;

function tell(said: WorkerMessage): void {
  // The parent may have exited and closed the channel.
  if (process.connected) process.send?.(said);
  else process.exit(1);
}

/** Traces are expensive, so a failed run is repeated with one; it is the same run. */
async function lastOf(options: Parameters<typeof simulateSeed>[0]): Promise<readonly string[]> {
  const trace = new Trace(null, LAST_LINES);
  await simulateSeed({ ...options, trace });
  return trace.lines;
}

async function work(job: Job): Promise<void> {
  for (let i = 0; i < job.runs; i++) {
    const options = { ...job, seed: job.firstSeed + i * job.step };
    const report = await simulateSeed(options);
    const failed = report.findings.length > 0 && !job.untilFailure;
    tell({ kind: 'report', report, last: failed ? await lastOf(options) : [] });
    // Lets Node do its own work, such as sending the reports.
    await new Promise((resolve) => setImmediate(resolve));
    if (job.untilFailure && report.findings.length > 0) break;
  }
  tell({ kind: 'done' });
  process.disconnect?.();
}

process.once('message', (job: Job) => void work(job));
