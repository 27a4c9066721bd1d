/**
 * `npm test`: runs all test files but those of `--long` and `--extra`. With words, `npm test -- WORD…` runs the files whose path contains
 * one of them. `--quick` leaves out the files of `test/slow.json`, which `--record` writes after a run of all.
 * `--within SECONDS` skips the files that might end later.
 */
import '../src/cli/program/require-node.ts';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { buildIfChanged } from '../bin/sources.js';
import { type BatchFile, batchesOf } from './support/tests/batches.ts';
import { buildTests } from './support/tests/build.ts';
import { type FileResult, runBatches } from './support/tests/pool.ts';

const checkout = fileURLToPath(new URL('..', import.meta.url));
const slowFile = join(checkout, 'test', 'slow.json');
/** Seconds from which on a file is slow. */
const slowFrom = 1;
const timeoutMs = 240_000;
/** Pages in a browser, nodes as services, simulations of many seeds. */
const long = /^(browser|simulation|ops\/(growth|install|proxies|service))\b/;
/** The benchmarks, the simulator's own checks, and the container files. */
const extra = /^(browser\/absence-bench|ops\/container|scripts\/bench|simulation\/(mutants|shrink))$/;
/** The first fails if a node gets no CPU for 300 ms, and the second needs receipts within 5 ms. */
const alone = /^cluster\/(overload|stalled-disk)$/;
/** These measure the memory of their process. */
const ownProcess = /^(base\/v8-settings|gateway\/connections\/tls-writes|store\/view)$/;
/** These run npm. Others need no extra certificates, which cost each process that they start 0.1 s. */
const online = /^(package|ops)\//;
const offlineEnv = { ...process.env, NODE_EXTRA_CA_CERTS: undefined };
/**
 * Inlining less and collecting garbage less often save CPU time in short processes.
 * Programs that tests start get none of these flags.
 */
const flags = [
  '--initial-old-space-size=256',
  '--liftoff-only',
  '--max-inlined-bytecode-size-cumulative=300',
  '--min-semi-space-size=16',
  '--no-flush-bytecode',
  '--single-threaded-gc',
];

const { values: options, positionals: words } = parseArgs({
  allowPositionals: true,
  options: {
    quick: { type: 'boolean' },
    long: { type: 'boolean' },
    extra: { type: 'boolean' },
    record: { type: 'boolean' },
    within: { type: 'string' },
    jobs: { type: 'string' },
  },
});
const slow = JSON.parse(readFileSync(slowFile, 'utf8')) as Readonly<Record<string, number>>;
const names = readdirSync(join(checkout, 'test'), { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('.test.ts'))
  .map((path) => path.slice(0, -'.test.ts'.length))
  .filter((name) =>
    words.length === 0
      ? options.record === true || isInRun(name)
      : words.some((word) => `test/${name}.test.ts`.includes(word)),
  )
  .filter((name) => options.quick !== true || slow[name] === undefined);

const startedMs = performance.now();
const total = { passed: 0, failed: 0, skipped: 0 };
const seconds = new Map<string, number>();
const failures: string[] = [];
const skips: string[] = [];

function isInRun(name: string): boolean {
  if (extra.test(name)) return options.extra === true;
  return long.test(name) ? options.long === true : options.long !== true && options.extra !== true;
}

function report({ name }: BatchFile, result: FileResult): void {
  total.passed += result.passed;
  total.failed += result.failed;
  total.skipped += result.skipped;
  seconds.set(name, result.seconds);
  skips.push(...result.skips.map((skip) => `${name}: ${skip}`));
  const isSkipped = result.passed === 0 && result.skipped > 0;
  const mark = result.failed > 0 ? 'FAILED' : isSkipped ? 'skip  ' : 'ok    ';
  console.log(`${mark} ${result.seconds.toFixed(1).padStart(5)} s  ${name} (${result.passed})`);
  if (result.failed > 0) failures.push(`— test/${name}.test.ts`, ...result.failures);
}

for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130));

if (names.some((name) => name.startsWith('package/'))) buildIfChanged({ wholePackage: true });
buildIfChanged();
const directory = await buildTests(
  checkout,
  Object.fromEntries(names.map((name) => [name, `test/${name}.test.ts`])),
);
const files = names.map((name) => ({
  name,
  program: join(directory, `${name}.js`),
  seconds: slow[name] ?? slowFrom / 2,
  needsOwnProcess: ownProcess.test(name),
  env: online.test(name) ? process.env : offlineEnv,
}));
const pool = {
  host: join(directory, 'host.js'),
  jobs: Number(options.jobs ?? Math.ceil(1.5 * availableParallelism())),
  timeoutMs,
  deadlineMs: 1_000 * Number(options.within ?? Number.POSITIVE_INFINITY),
  cwd: checkout,
  flags,
};
await runBatches(batchesOf(files.filter(({ name }) => alone.test(name))), { ...pool, jobs: 1 }, report);
await runBatches(batchesOf(files.filter(({ name }) => !alone.test(name))), pool, report);

if (options.record === true) {
  const measured = [...seconds].filter(([, time]) => time >= slowFrom).sort(([a], [b]) => a.localeCompare(b));
  const rounded = measured.map(([name, time]) => [name, Math.round(time)]);
  writeFileSync(slowFile, `${JSON.stringify(Object.fromEntries(rounded), null, 2)}\n`);
}
for (const skip of skips) console.log(`SKIPPED ${skip}`);
if (failures.length > 0) console.log(['', ...failures].join('\n'));
const minutes = ((performance.now() - startedMs) / 60_000).toFixed(1);
console.log(`${names.length} files in ${minutes} minutes`);
console.log(`${total.passed} passed, ${total.failed} failed, ${total.skipped} skipped`);
process.exitCode = total.failed === 0 && total.passed + total.skipped > 0 ? 0 : 1;
