import { buildSync } from 'esbuild';
import t from 'tap';
import { readResult } from '../../scripts/support/tests/result.ts';
import { withSourcePositions } from '../../scripts/support/tests/source-positions.ts';

const passing = `TAP version 14
ok 1 - works # time=2ms
ok 2 - later # SKIP needs a printer
1..2
# { pass: 3, fail: 0, skip: 1 }
# time=9ms
`;
const failing = `# Subtest: sum
    not ok 1 - should be equal
      ---
      compare: ===
      at:
        fileName: test/sum.test.ts
        lineNumber: 6
      source: |2
          t.equal(a, 2);
      diff: |
        --- expected
        +++ actual
        -2
        +1
      ...
    1..1
not ok 1 - sum # time=3ms
1..1
# { pass: 0, fail: 1, skip: 0 }
`;

t.test('test runner: counts what passed and names what was skipped', async (t) => {
  t.same(readResult(passing, null), {
    passed: 3,
    failed: 0,
    skipped: 1,
    failures: [],
    skips: ['ok 2 - later # SKIP needs a printer'],
  });
});

t.test('test runner: shows where a test failed and what differed', async (t) => {
  const { failed, failures } = readResult(failing, 'ended with code 1');
  t.equal(failed, 1);
  t.same(
    failures.map((line) => line.trim()),
    [
      'not ok 1 - should be equal',
      'fileName: test/sum.test.ts',
      'lineNumber: 6',
      'diff: |',
      '--- expected',
      '+++ actual',
      '-2',
      '+1',
      'not ok 1 - sum # time=3ms',
    ],
  );
});

t.test('test runner: a file that ends without a result has failed', async (t) => {
  t.match(readResult('TypeError: x', 'ended with code 1'), { failed: 1, failures: ['ended with code 1'] });
  t.match(readResult('', null), { failed: 1, failures: ['printed no result'] });
  t.match(readResult(passing, 'ended with SIGKILL'), { failed: 1, failures: ['ended with SIGKILL'] });
});

t.test('test runner: maps positions in a bundle to the source', async (t) => {
  const cwd = t.testdir({ 'sum.ts': 'type Unused = 1;\n\nthrow new Error();\n' });
  buildSync({
    absWorkingDir: cwd,
    entryPoints: ['sum.ts'],
    outdir: 'built',
    sourcemap: true,
    tsconfigRaw: {},
  });
  const printed = `fileName: built/sum.js\n  lineNumber: 1\n  columnNumber: 7\nat file://${cwd}/built/sum.js:1:7\nat f (other.js:4:2)`;
  t.equal(
    withSourcePositions(printed, cwd),
    'fileName: sum.ts\n  lineNumber: 3\nat sum.ts:3\nat f (other.js:4:2)',
  );
});
