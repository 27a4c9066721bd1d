import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { findProgram } from '../../../src/base/package-files.ts';
import { cpuTimeMs } from '../cpu-time.ts';
import type { Answer, BenchTarget, Measured, Order } from './target.ts';

export interface BenchPlan {
  readonly inFlight: readonly number[];
  /** Load before the first row. */
  readonly firstWarmUpMs: number;
  /** Load before each row. */
  readonly warmUpMs: number;
  readonly measureMs: number;
}

export interface BenchRow {
  readonly inFlight: number;
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly largestMs: number;
  /** In percent of one core. Null where the platform does not report it. */
  readonly loadCpuPercent: number;
  readonly serverCpuPercent: readonly (number | null)[];
  /** CPU seconds of all servers together per 10,000 messages. */
  readonly serverCpuSecondsPer10k: number | null;
}

const loadProgram = findProgram('bench-load');
const patienceMs = 60_000;
/** V8 optimizes a function after thousands of calls. Log writes are most frequent with one message in flight, so that phase is longest. */
const firstWarmUpPhases = [
  { inFlight: 64, share: 0.2 },
  { inFlight: 1, share: 0.6 },
  { inFlight: 256, share: 0.2 },
] as const;

/** Measures a running target from a child process, one row after another. */
export async function runBench(
  target: BenchTarget,
  plan: BenchPlan,
  tell: (row: BenchRow) => void,
): Promise<BenchRow[]> {
  const load = new LoadGenerator(target);
  try {
    await load.open(plan);
    const rows: BenchRow[] = [];
    for (const inFlight of plan.inFlight) {
      const row = await load.measure(inFlight, plan);
      tell(row);
      rows.push(row);
    }
    return rows;
  } finally {
    load.close();
  }
}

/** A child process that puts load on one target. Always call `close`. */
export class LoadGenerator {
  readonly #child: LoadChild;
  readonly #target: BenchTarget;

  constructor(target: BenchTarget) {
    this.#target = target;
    this.#child = new LoadChild(target.loadCommand ?? [process.execPath, loadProgram]);
  }

  async open({ firstWarmUpMs }: BenchPlan): Promise<void> {
    const { driver, settings } = this.#target;
    await this.#child.ask({ kind: 'open', driver, settings }, 'opened');
    if (firstWarmUpMs === 0) return;
    for (const { inFlight, share } of firstWarmUpPhases)
      await this.measure(inFlight, { warmUpMs: 0, measureMs: share * firstWarmUpMs });
  }

  async measure(
    inFlight: number,
    { warmUpMs, measureMs }: Pick<BenchPlan, 'warmUpMs' | 'measureMs'>,
  ): Promise<BenchRow> {
    await this.#child.ask({ kind: 'measure', inFlight, warmUpMs, measureMs }, 'begun');
    const before = await serverCpu(this.#target);
    const measured = await this.#child.next('measured', measureMs);
    const after = await serverCpu(this.#target);
    const used = after.map((cpuMs, at) => difference(cpuMs, before[at] ?? null));
    const all = used.reduce<number | null>((sum, ms) => (sum === null || ms === null ? null : sum + ms), 0);
    return rowOf(inFlight, measured, used, all);
  }

  close(): void {
    this.#child.end();
  }
}

function rowOf(
  inFlight: number,
  measured: Measured,
  used: readonly (number | null)[],
  all: number | null,
): BenchRow {
  const { done, elapsedMs, cpuMs } = measured;
  const percent = (ms: number): number => Math.round((100 * ms) / elapsedMs);
  return {
    inFlight,
    perSecond: Math.round((1_000 * done) / elapsedMs),
    p50Ms: rounded(measured.p50Ms),
    p99Ms: rounded(measured.p99Ms),
    largestMs: rounded(measured.largestMs),
    loadCpuPercent: percent(cpuMs),
    serverCpuPercent: used.map((ms) => (ms === null ? null : percent(ms))),
    serverCpuSecondsPer10k: all === null || done === 0 ? null : rounded((all * 10) / done),
  };
}

function serverCpu(target: BenchTarget): Promise<(number | null)[]> {
  return Promise.all(target.pids().map(cpuTimeMs));
}

function difference(after: number | null, before: number | null): number | null {
  return after === null || before === null ? null : after - before;
}

function rounded(value: number): number {
  return Math.round(value * 100) / 100;
}

/** Sends one order at a time to the load child and reads its answers in order. */
class LoadChild {
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  readonly #answers: Answer[] = [];
  #wake: (() => void) | null = null;
  #ended = false;

  constructor([program, ...args]: NonNullable<BenchTarget['loadCommand']>) {
    this.#child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    // `next` reports a child that has ended.
    this.#child.stdin.on('error', () => undefined);
    createInterface(this.#child.stdout).on('line', (line) => {
      this.#answers.push(JSON.parse(line));
      this.#wake?.();
    });
    this.#child.on('close', () => {
      this.#ended = true;
      this.#wake?.();
    });
  }

  ask<Kind extends Answer['kind']>(order: Order, kind: Kind): Promise<Extract<Answer, { kind: Kind }>> {
    this.#child.stdin.write(`${JSON.stringify(order)}\n`);
    return this.next(kind);
  }

  async next<Kind extends Answer['kind']>(
    kind: Kind,
    expectedMs = 0,
  ): Promise<Extract<Answer, { kind: Kind }>> {
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), expectedMs + patienceMs);
    try {
      while (this.#answers.length === 0 && !this.#ended) {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      }
    } finally {
      clearTimeout(timer);
    }
    const answer = this.#answers.shift();
    if (answer?.kind === kind) return answer as Extract<Answer, { kind: Kind }>;
    const text = answer?.kind === 'failed' ? answer.text : 'it ended or fell silent';
    throw new Error(`the load generator failed: ${text}`);
  }

  end(): void {
    this.#child.stdin.end();
  }
}
