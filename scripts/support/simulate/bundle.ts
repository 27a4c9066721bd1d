/**
 * Bundles a part of the simulator into one JavaScript file. It gives the same runs as from source with less CPU time: the TypeScript loader
 * names each closure at run time, thousands of times in each run.
 */
import { mkdirSync, readFileSync, renameSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { smallBounds } from '../../../test/simulation/small-bounds.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const directory = join(root, 'dist/simulate');

/** `entry` is relative to the repository. Returns the path of the bundle, which resolves `node_modules` from there. */
export async function bundle(entry: string, hasSmallBounds: boolean): Promise<string> {
  mkdirSync(directory, { recursive: true });
  const name = join(directory, basename(entry, '.ts') + (hasSmallBounds ? '-small' : ''));
  const [made, program] = [`${name}-${process.pid}.mjs`, `${name}.mjs`];
  await build({
    entryPoints: [join(root, entry)],
    outfile: made,
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    target: 'node26',
    sourcemap: 'inline',
    logLevel: 'error',
    plugins: hasSmallBounds ? [variableBounds] : [],
  });
  // Another search may start at the same time.
  renameSync(made, program);
  return program;
}

const variableBounds: Plugin = {
  name: 'variable bounds',
  setup(bundler) {
    const sources = new Map(Object.keys(smallBounds).map((file) => [file, withVariableBounds(file)]));
    bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const contents = sources.get(relative(root, path));
      return contents === undefined ? undefined : { contents, loader: 'ts' };
    });
  },
};

/** Keeps the numbers of the lines. */
function withVariableBounds(file: string): string {
  let source = readFileSync(join(root, file), 'utf8');
  source += `import { registerBound } from ${JSON.stringify(join(root, 'test/simulation/small-bounds.ts'))};\n`;
  for (const [name, range] of Object.entries(smallBounds[file] ?? {})) {
    source = source.replace(`const ${name} =`, `let ${name} =`);
    source += `registerBound({ name: '${file} ${name}', range: [${range}], usual: ${name}, set: (value) => { ${name} = value; } });\n`;
  }
  return source;
}
