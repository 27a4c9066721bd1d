/**
 * npm runs this after an install in a checkout, and before it packs one.
 *
 * `npm install --global git+URL` prepares a temporary checkout with the same flag, so it installs no packages there, and puts a link to it where
 * the command shall be (https://github.com/npm/cli/issues/8440). Both are corrected here.
 */
import { spawnSync } from 'node:child_process';
import { lstatSync, mkdirSync, realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const checkout = fileURLToPath(new URL('..', import.meta.url));
const { npm_execpath: npm, npm_config_global: isGlobal, npm_config_global_prefix: prefix } = process.env;

/** @param {readonly string[]} args */
function run(...args) {
  const { status } = spawnSync(process.execPath, args, { cwd: checkout, stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}

function hasPackages() {
  try {
    import.meta.resolve('tsx');
    return true;
  } catch {
    return false;
  }
}

/** @param {string} place */
function removeLink(place) {
  const isLink = lstatSync(place, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  if (!isLink || realpathSync(place) !== realpathSync(checkout)) return;
  rmSync(place);
  mkdirSync(place);
}

// npm 10 runs this in spite of `npm pack --ignore-scripts`.
if (process.env.npm_command === 'pack' && process.env.npm_config_ignore_scripts === 'true') process.exit(0);
if (isGlobal === 'true' && npm !== undefined && !hasPackages()) {
  run(npm, 'install', '--no-global', '--ignore-scripts', '--include=dev', '--no-audit', '--no-fund');
}
run('--import', 'tsx', 'scripts/build.ts');
if (isGlobal === 'true' && prefix !== undefined) removeLink(join(prefix, 'lib', 'node_modules', 'conclave'));
