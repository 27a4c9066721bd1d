/** Runs the bundled test files in its arguments one after another, until one fails. */
import { once } from 'node:events';
import { relative, resolve } from 'node:path';
import { PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import root from 'tap';
import { setCurrentTest } from './current-test.ts';
import { endOfFile } from './result.ts';

// Piped directly to stdout, the root would end when the event loop is first empty.
root.pipe(new PassThrough()).pipe(process.stdout);
// Each file has its own limit.
const { timeout = 0 } = root.options;
root.setTimeout(0);
// Names the test that waits for something which can no longer happen.
process.once('exit', () => root.endAll());

const environment = { ...process.env };

function restoreEnvironment(): void {
  for (const key of Object.keys(process.env)) if (!(key in environment)) delete process.env[key];
  Object.assign(process.env, environment);
}

for (const program of process.argv.splice(2)) {
  const name = relative('.tap/built', program);
  const { pass, fail, skip } = root.counts;
  await root.test(name, { timeout }, async (t) => {
    t.testdirName = resolve('.tap/fixtures', name.replaceAll('/', '-'));
    setCurrentTest(t);
    await import(pathToFileURL(program).href);
  });
  // `beforeExit` comes again only after a turn of the event loop, and an import needs none.
  await nextTurn();
  // A file that leaves a socket or timer open hangs here, and fails.
  if (root.passing()) await once(process, 'beforeExit');
  const { counts } = root;
  console.log(`# { pass: ${counts.pass - pass}, fail: ${counts.fail - fail}, skip: ${counts.skip - skip} }`);
  if (!root.passing()) {
    process.exitCode = 1;
    break;
  }
  restoreEnvironment();
  console.log(endOfFile);
}
