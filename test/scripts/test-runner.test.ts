import { join } from 'node:path';
import t from 'tap';
import { batchesOf } from '../../scripts/support/tests/batches.ts';
import { buildTests } from '../../scripts/support/tests/build.ts';
import { type FileResult, runBatches } from '../../scripts/support/tests/pool.ts';
import { checkout } from '../harness/built-programs.ts';

const sources = {
  first: `t.teardown(() => { globalThis.ended = process.env.LEFT = '1'; }); t.test('a', async (t) => { t.pass(); t.pass(); });`,
  shares: `t.ok(globalThis.ended && !process.env.LEFT); t.test('b', { skip: 'no printer' }, () => {});`,
  fresh: 't.notOk(globalThis.ended);',
  differs: `t.test('c', async (t) => t.equal(1, 2));`,
  throws: `t.pass(); throw new Error('while loading');`,
  teardown: `t.pass(); t.teardown(() => Promise.reject(new Error('in the teardown')));`,
  late: `t.pass(); t.teardown(() => { setImmediate(() => Promise.reject(new Error('after the end'))); });`,
  exits: 't.pass(); process.exit(0);',
  waits: `t.test('for ever', () => new Promise(() => {}));`,
  leaks: 't.pass(); setInterval(() => {}, 1_000);',
};
const written = t.testdir(
  Object.fromEntries(
    Object.entries(sources).map(([name, code]) => [`${name}.js`, `import t from 'tap';\n${code}`]),
  ),
);
const built = await buildTests(
  checkout,
  Object.fromEntries(Object.keys(sources).map((name) => [name, join(written, `${name}.js`)])),
);

async function run(
  names: readonly string[],
  { timeoutMs = 60_000, deadlineMs = Number.POSITIVE_INFINITY, seconds = [] as readonly number[] } = {},
): Promise<FileResult[]> {
  const results: FileResult[] = [];
  const batch = names.map((name, at) => ({
    program: join(built, `${name}.js`),
    seconds: seconds[at] ?? 1,
    env: process.env,
  }));
  const pool = { host: join(built, 'host.js'), jobs: 1, timeoutMs, deadlineMs, cwd: checkout, flags: [] };
  await runBatches([batch], pool, (_, result) => results.push(result));
  return results;
}

t.test('test runner: files share a process until one fails, and are counted one by one', async (t) => {
  const results = await run(['first', 'shares', 'differs', 'fresh']);
  t.strictSame(
    results.map(({ passed, failed, skipped }) => [passed, failed, skipped]),
    [
      [2, 0, 0],
      [1, 0, 1],
      [0, 1, 0],
      [1, 0, 0],
    ],
  );
  t.match(results[2]?.failures.join('\n'), /differs\.js\n *lineNumber: 2/);
});

t.test('test runner: each kind of failure counts for its own file', async (t) => {
  const causes = {
    throws: /while loading/,
    teardown: /in the teardown/,
    late: /after the end/,
    exits: /printed no result/,
    waits: /for ever/,
  };
  const results = await run([...Object.keys(causes), 'first']);
  for (const [at, [name, cause]] of Object.entries(causes).entries()) {
    t.ok(results[at]?.failed, name);
    t.match(results[at]?.failures.join('\n'), cause);
  }
  t.match(results.at(-1), { passed: 2, failed: 0 });
});

t.test('test runner: a file that leaves a timer running fails', async (t) => {
  const [leaks] = await run(['leaks', 'first'], { timeoutMs: 2_000 });
  t.match(leaks, { failed: 1, failures: ['ended with SIGKILL'] });
});

t.test('test runner: a file that might end after the deadline is a counted skip', async (t) => {
  const deadlineMs = performance.now() + 1_000_000;
  // The last file fits only because the first one ends sooner than usual.
  const results = await run(['first', 'differs', 'fresh'], { deadlineMs, seconds: [400, 600, 400] });
  t.match(results, [{ passed: 2 }, { failed: 0, skipped: 1, skips: [/too little time/] }, { passed: 1 }]);
});

t.test('test runner: a batch has files of one folder, for a limited time', async (t) => {
  const seconds = { 'a/4': 30, 'b/1': 1, 'a/1': 20, 'a/own': 2, 'a/3/x': 5, 'c/long': 90 };
  const files = Object.entries(seconds).map(([name, seconds]) => ({
    name,
    seconds,
    needsOwnProcess: name === 'a/own',
  }));
  t.strictSame(
    batchesOf(files).map((batch) => batch.map(({ name }) => name)),
    [['c/long'], ['a/4'], ['a/1', 'a/3/x'], ['a/own'], ['b/1']],
  );
});

t.test('test runner: a long run has longer batches', async (t) => {
  const files = Array.from({ length: 72 }, (_, at) => ({
    name: `a/${at}`,
    seconds: 10,
    needsOwnProcess: false,
  }));
  t.equal(batchesOf(files)[0]?.length, 10);
});
