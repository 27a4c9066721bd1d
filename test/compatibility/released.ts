/** Builds released versions from the history of this repository. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { requireBanner } from '../../scripts/support/program-build.ts';
import { checkout } from '../harness/built-programs.ts';

export interface Released {
  /** The sources of that version. */
  readonly root: string;
  /** For `NodeProcess` and `RealCluster`. */
  readonly programs: string;
}

/** The commit of each released data format. */
export const releases = {
  2: '2c923fe',
  3: '3ba1ba9',
  4: '5804d6b',
  5: '19c6398',
  6: '25f7536',
  7: '30cb34a',
  8: 'b022c16',
} as const;

/** Released sources need these earlier major versions. */
const releasedPackages = { cookie: 'released-cookie', '@fastify/static': 'released-fastify-static' };

/** Leaves out the keys of the harness that released versions refuse. */
export const releasedConfig = { previews: undefined };

/**
 * Null without the history, as in a shallow clone. It lies within the checkout, so that its packages are found, but not in `node_modules`,
 * where Node.js runs no TypeScript.
 */
export async function released(
  commit: string,
  entries: readonly string[] = ['main'],
): Promise<Released | null> {
  const root = join(checkout, '.cache', `released-${commit}`);
  if (!existsSync(root) && !extract(commit, root)) return null;
  return { root, programs: await buildPrograms(root, entries) };
}

/** The reason to skip a test if `released` returns null. */
export function missingHistory(commit: string): string {
  return `commit ${commit} is not in this clone (git fetch --unshallow brings it)`;
}

function extract(commit: string, root: string): boolean {
  const archive = spawnSync('git', ['archive', commit, 'src', 'package.json'], {
    cwd: checkout,
    maxBuffer: 256 * 1024 * 1024,
  });
  if (archive.status !== 0) return false;
  const unfinished = `${root}-${process.pid}`;
  mkdirSync(unfinished, { recursive: true });
  const { status } = spawnSync('tar', ['-x', '-C', unfinished], { input: archive.stdout });
  if (status !== 0) throw new Error('tar could not extract the archive');
  try {
    renameSync(unfinished, root);
  } catch {
    rmSync(unfinished, { recursive: true, force: true });
  }
  return true;
}

/** Builds `root`/src with the packages of the checkout. Returns the directory of the programs. */
async function buildPrograms(root: string, entries: readonly string[]): Promise<string> {
  const target = join(root, ['programs', ...entries].join('-').replaceAll('/', '-'));
  if (existsSync(target)) return target;
  const source = join(root, 'src');
  const unfinished = mkdtempSync(`${target}-`);
  await build({
    entryPoints: entries.map((entry) => join(source, `${entry}.ts`)),
    outbase: source,
    outdir: unfinished,
    bundle: true,
    splitting: true,
    // Loading the other packages file by file would slow down each start.
    external: ['argon2', 'classic-level', 'node-sqlite3-wasm', 'esbuild', '@fastify/swagger-ui'],
    alias: releasedPackages,
    banner: requireBanner,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    plugins: [sourceAddresses],
    logLevel: 'warning',
  });
  try {
    renameSync(unfinished, target);
  } catch {
    // Another process has built the same sources in the meantime.
    rmSync(unfinished, { recursive: true, force: true });
  }
  return target;
}

/** Keeps `import.meta.url` pointing to the source, beside which modules of these versions find their files. */
const sourceAddresses: Plugin = {
  name: 'source-addresses',
  setup({ onLoad }) {
    onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const text = await readFile(path, 'utf8');
      const address = JSON.stringify(pathToFileURL(path).href);
      return {
        contents: text.replace(/import\.meta\.url/g, address),
        loader: 'ts',
        resolveDir: dirname(path),
      };
    });
  },
};
