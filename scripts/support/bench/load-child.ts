/**
 * The load generator: a separate process, so that it does not share an event loop with the measured program. Reads orders from stdin, and
 * answers on stdout.
 */
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import type { Answer, DriverName, LoadDriver, Measured, OpenDriver, Order } from './target.ts';

/** Maximum of stored latencies per measurement; more would not change the percentiles. */
const mostSamples = 4_000_000;
/** Shared by all measurements: allocating it starts a full garbage collection. */
const samples = new Float64Array(mostSamples);

const drivers: Readonly<Record<DriverName, () => Promise<{ readonly openDriver: OpenDriver }>>> = {
  conclave: () => import('./conclave-driver.ts'),
  'fan-out': () => import('./fan-out-driver.ts'),
  'bare-fan-out': () => import('./bare-fan-out.ts'),
  etcd: () => import('./etcd-driver.ts'),
  jetstream: () => import('./jetstream-driver.ts'),
  'nats-library': () => import('./nats-library-driver.ts'),
};

let driver: LoadDriver | undefined;

createInterface(process.stdin)
  .on('line', (line) => {
    execute(JSON.parse(line)).catch((error: unknown) => {
      answer({ kind: 'failed', text: error instanceof Error ? error.message : String(error) });
    });
  })
  .on('close', () => {
    driver?.close();
    process.exit(0);
  });

async function execute(order: Order): Promise<void> {
  switch (order.kind) {
    case 'open': {
      const { openDriver } = await drivers[order.driver]();
      driver = await openDriver(order.settings);
      answer({ kind: 'opened' });
      return;
    }
    case 'measure':
      if (driver === undefined) throw new Error('measure before open');
      answer({ kind: 'measured', ...(await measure(driver, order)) });
  }
}

/** Keeps `inFlight` messages pending: each answer triggers the next send. */
async function measure(
  target: LoadDriver,
  order: { readonly inFlight: number; readonly warmUpMs: number; readonly measureMs: number },
): Promise<Measured> {
  let done = 0;
  let measuring = false;
  let running = true;
  const slot = async (number: number): Promise<void> => {
    while (running) {
      const sentMs = performance.now();
      await target.send(number);
      if (!measuring) continue;
      if (done < mostSamples) samples[done] = performance.now() - sentMs;
      done++;
    }
  };
  const all = Promise.all(Array.from({ length: order.inFlight }, (_, number) => slot(number)));
  // The first failure ends the whole measurement.
  await Promise.race([delay(order.warmUpMs), all]);
  const cpuBefore = process.cpuUsage();
  const begunMs = performance.now();
  measuring = true;
  answer({ kind: 'begun' });
  await Promise.race([delay(order.measureMs), all]);
  measuring = false;
  const elapsedMs = performance.now() - begunMs;
  const cpu = process.cpuUsage(cpuBefore);
  const counted = done;
  running = false;
  await all;
  const sorted = samples.subarray(0, Math.min(counted, mostSamples)).sort();
  const at = (share: number): number => sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? 0;
  return {
    done: counted,
    elapsedMs,
    p50Ms: at(0.5),
    p99Ms: at(0.99),
    largestMs: at(1),
    cpuMs: (cpu.user + cpu.system) / 1_000,
  };
}

function answer(message: Answer): void {
  console.log(JSON.stringify(message));
}
