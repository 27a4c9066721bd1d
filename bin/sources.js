/** In a checkout: builds the programs again when a source file has changed, so that they always run what the sources say. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const checkout = fileURLToPath(new URL('..', import.meta.url));
const folders = ['src', 'scripts', 'test/harness', 'test/checkers'];
/** Written by the build, with the key of the sources that it was made from. */
export const keyFile = join(checkout, 'dist', 'programs', 'sources.txt');
/** The same for a build with the libraries and their types. */
export const packageKeyFile = join(checkout, 'dist', 'sources.txt');

/** Changes whenever a source file is added, removed or written. */
export function sourceKey() {
  const hash = createHash('sha256').update(process.version);
  for (const folder of folders) {
    for (const file of readdirSync(join(checkout, folder), { recursive: true, encoding: 'utf8' }).sort()) {
      if (!/\.(tsx?|css|html|svg|txt)$/.test(file)) continue;
      const { mtimeMs, size } = statSync(join(checkout, folder, file));
      hash.update(`${folder}/${file} ${mtimeMs} ${size}\n`);
    }
  }
  return hash.digest('hex');
}

/** Exits with the status of a failed build. */
export function buildIfChanged({ wholePackage = false } = {}) {
  if (builtKey(wholePackage ? packageKeyFile : keyFile) === sourceKey()) return;
  const program = join(checkout, 'scripts', 'build.ts');
  const flags = wholePackage ? [] : ['--without-types'];
  // Its report would mix with the output of the program that starts next.
  const { status } = spawnSync(process.execPath, ['--import', 'tsx', program, ...flags], {
    cwd: checkout,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  if (status !== 0) process.exit(status ?? 1);
}

/** @param {string} file */
function builtKey(file) {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return null;
  }
}
