/** `npm run verify`: all checks for a commit. Runs every check even when one fails, and changes no files (`npm run fix` does). */
import '../src/cli/program/require-node.ts';
import { spawnSync } from 'node:child_process';
import { availableParallelism } from 'node:os';

interface Check {
  readonly name: string;
  readonly command: readonly string[];
  /** Exit code of a check that could not run. */
  readonly skipped?: number;
}

/** Each checker repeats work of the others, so more of them than cores only take time. */
const tsc = ['tsc', '--noEmit', '--checkers', `${Math.min(4, availableParallelism())}`];

const checks: Check[] = [
  { name: 'types', command: tsc },
  { name: 'types of the browser client', command: [...tsc, '--project', 'src/web'] },
  { name: 'types of the library', command: [...tsc, '--project', 'tsconfig.build.json'] },
  { name: 'lint and format', command: ['biome', 'check', '--error-on-warnings', '.'] },
  { name: 'import rules', command: ['node', 'test/architecture/imports.test.ts'] },
];
if (!process.argv.includes('--without-tests')) {
  checks.push({ name: 'known vulnerabilities', command: ['npm', 'run', '--silent', 'audit'], skipped: 2 });
  checks.push({ name: 'tests', command: ['npm', 'test', '--silent'] });
  checks.push({ name: 'long tests', command: ['npm', 'run', '--silent', 'test:long'] });
  checks.push({ name: 'extra tests', command: ['npm', 'run', '--silent', 'test:extra'] });
}

const failed: string[] = [];
const skipped: string[] = [];
for (const { name, command, skipped: skipCode } of checks) {
  console.log(`— ${name}: ${command.join(' ')}`);
  const [program = '', ...args] = command;
  const { status } = spawnSync(program, args, { stdio: 'inherit' });
  if (status === skipCode) skipped.push(name);
  else if (status !== 0) failed.push(name);
}
for (const name of skipped) console.error(`SKIPPED: ${name}`);
for (const name of failed) console.error(`FAILED: ${name}`);
const passed = checks.length - failed.length - skipped.length;
const rest = skipped.length === 0 ? '' : `, ${skipped.length} skipped`;
console.log(`${passed} passed, ${failed.length} failed${rest}`);
process.exit(failed.length === 0 ? 0 : 1);
