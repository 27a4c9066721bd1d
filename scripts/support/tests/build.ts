/**
 * Bundles test files to JavaScript, all at once. Compiling them one by one as they start, with a module loader in each process, takes half of
 * the CPU time of a whole run.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { extname, join, sep } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build, type Loader, type Plugin } from 'esbuild';
import { requireBanner } from '../program-build.ts';

const beside = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
const host = beside('host.ts');
/** Of runs that were killed. */
const keptMs = 3_600_000;

/**
 * `files` has the source for each name. Returns the directory with `NAME.js` for each, and with `host.js`, which runs them. Each run has its own,
 * so that runs do not disturb each other.
 */
export async function buildTests(checkout: string, files: Readonly<Record<string, string>>): Promise<string> {
  // Not in dist/, which a build removes. Packages are found from below the checkout only.
  const all = join(checkout, '.tap', 'built');
  const directory = join(all, String(process.pid));
  mkdirSync(directory, { recursive: true });
  for (const name of readdirSync(all)) {
    if (Date.now() - statSync(join(all, name)).mtimeMs > keptMs) rmSync(join(all, name), { recursive: true });
  }
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  await build({
    absWorkingDir: checkout,
    entryPoints: { ...files, host },
    outdir: directory,
    bundle: true,
    splitting: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    sourcemap: true,
    sourcesContent: false,
    logLevel: 'warning',
    external: packagesOutside(checkout),
    alias: { 'async-hook-domain': beside('domain.ts') },
    banner: requireBanner,
    plugins: [keepAddresses(checkout), rootOfEachFile],
  });
  return directory;
}

const rootOfEachFile: Plugin = {
  name: 'root-of-each-file',
  setup({ onResolve }) {
    onResolve({ filter: /^tap$/ }, ({ importer }) =>
      importer === host ? null : { path: beside('current-test.ts') },
    );
  },
};

/** Their many modules take 0.4 s to load in each process otherwise. */
const bundled = new Set(['tap', 'yaml', 'fast-check']);

/** Those with native code, and those that only tests and scripts use. */
function packagesOutside(checkout: string): string[] {
  const { dependencies, devDependencies } = JSON.parse(
    readFileSync(join(checkout, 'package.json'), 'utf8'),
  ) as {
    readonly dependencies: object;
    readonly devDependencies: object;
  };
  const named = [...Object.keys(dependencies), ...Object.keys(devDependencies)];
  return ['esbuild', ...named.filter((name) => !bundled.has(name))];
}

/** Not in the text of `requireBanner`. */
const ownAddress = /(?<!requireFor\()import\.meta\.url/g;

/** Modules find files beside their source. Those of `src/` are told that they are built programs, so they start built programs as well. */
function keepAddresses(checkout: string): Plugin {
  const built = join(checkout, 'dist', 'programs', 'test.js');
  return {
    name: 'keep-addresses',
    setup({ onLoad }) {
      onLoad({ filter: /\.(tsx?|js)$/ }, ({ path }) => {
        if (path.includes(`${sep}node_modules${sep}`)) return;
        const text = readFileSync(path, 'utf8');
        if (!text.includes('import.meta.url')) return;
        const address = pathToFileURL(path.startsWith(join(checkout, 'src') + sep) ? built : path).href;
        return {
          contents: text.replace(ownAddress, JSON.stringify(address)),
          loader: extname(path).slice(1) as Loader,
        };
      });
    },
  };
}
