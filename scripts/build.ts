/**
 * Builds dist/: the programs, the libraries `conclave` and `conclave/raft` with their types, and the web pages. npm runs it after an install
 * in a checkout and before packing. `--without-types` builds what programs need.
 */
import '../src/cli/program/require-node.ts';
import { spawnSync } from 'node:child_process';
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { keyFile, packageKeyFile } from '../bin/sources.js';
import { licensesOf } from './support/licenses.ts';
import { buildLibraries, buildPrograms } from './support/program-build.ts';
import { bundleSchemaTypes } from './support/schema-types.ts';
import { buildPages } from './support/web-build.ts';

const checkout = fileURLToPath(new URL('..', import.meta.url));

function compiler(): string | null {
  try {
    return join(dirname(createRequire(import.meta.url).resolve('typescript/package.json')), 'bin', 'tsc');
  } catch {
    return null;
  }
}

/** Returns the exit code. */
function buildTypes(): number {
  const tsc = compiler();
  if (tsc === null) {
    console.log('typescript is not installed: the libraries have no types, everything else works');
    return 0;
  }
  const { status } = spawnSync(process.execPath, [tsc, '--project', 'tsconfig.build.json'], {
    cwd: checkout,
    // Its errors must show when the report of a build is hidden.
    stdio: ['ignore', process.stderr, 'inherit'],
  });
  bundleSchemaTypes(join(checkout, 'dist'));
  return status ?? 1;
}

async function buildAll(): Promise<number> {
  // Removes the output of deleted source files.
  rmSync(join(checkout, 'dist'), { recursive: true, force: true });
  const code = buildTypes();
  const bundled = [...(await buildLibraries(checkout)), ...(await buildPrograms(checkout))];
  const { pages, inputs } = await buildPages(checkout);
  for (const { name, firstLoadBytes } of pages) {
    console.log(`${name}.html: ${(firstLoadBytes / 1024).toFixed(1)} KiB compressed at its first load`);
  }
  writeFileSync(join(checkout, 'dist', 'licenses.txt'), licensesOf(checkout, [...bundled, ...inputs]));
  if (compiler() !== null) copyClientPackage();
  if (code === 0) cpSync(keyFile, packageKeyFile);
  return code;
}

/** The client library is also a package of its own, without the packages of a node. */
function copyClientPackage(): void {
  const target = join(checkout, 'packages', 'client', 'dist');
  rmSync(target, { recursive: true, force: true });
  for (const module of ['client', 'protocol', 'base', 'tls', 'chat', 'typebox']) {
    cpSync(join(checkout, 'dist', module), join(target, module), { recursive: true });
  }
}

if (process.argv.includes('--without-types')) {
  await buildPages(checkout);
  await buildPrograms(checkout);
} else {
  process.exitCode = await buildAll();
}
