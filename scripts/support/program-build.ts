/** Bundles the programs to dist/programs/, and the libraries to dist/client/ and dist/raft/. Only packages with native code stay outside. */
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { type BuildOptions, build } from 'esbuild';
import { keyFile, sourceKey } from '../../bin/sources.js';
import { nodeBundle, programs } from '../../src/base/package-files.ts';
import { bytecodeOf } from './bytecode.ts';

/** The packages of package.json, and those that only a checkout has. */
const external = ['argon2', 'classic-level', 'esbuild', 'playwright-core', '@nats-io/*'];
/** Programs that run load some of their files late. */
const keptMs = 3_600_000;

/** For CommonJS packages in a bundled module. */
export const requireBanner = {
  js: "import { createRequire as requireFor } from 'node:module'; const require = requireFor(import.meta.url);",
};

/** Names are not minified: stack traces show them. */
const common = {
  bundle: true,
  platform: 'node',
  format: 'esm',
  target: 'node26',
  // Otherwise such a literal becomes a call of `RegExp`, made each time that its line runs.
  supported: { 'regexp-unicode-property-escapes': true },
  external,
  sourcemap: true,
  metafile: true,
  logLevel: 'warning',
  banner: requireBanner,
} as const satisfies BuildOptions;

const program = {
  ...common,
  // V8 scans the whole source at each start, and keeps it in memory.
  minifyWhitespace: true,
  lineLimit: 200,
  // They are in licenses.txt. With one character beyond ASCII, a file is decoded more slowly.
  legalComments: 'none',
  // The maps are used only in a checkout, which has the sources.
  sourcesContent: false,
  write: false,
} as const satisfies BuildOptions;

/** One function, which `scripts/node.ts` calls: Node.js takes bytecode for a script, but not for a module. */
const nodeScript = {
  ...program,
  outfile: nodeBundle.script,
  format: 'cjs',
  supported: { ...common.supported, 'dynamic-import': false },
  define: { 'import.meta': 'importMeta' },
  // These globals are accessors, which optimized code would call at each use.
  banner: {
    js: "(function (require, importMeta) { 'use strict'; const { Buffer, performance, process } = globalThis;",
  },
  footer: { js: '})' },
} as const satisfies BuildOptions;

/** Returns the files that were bundled. */
export async function buildPrograms(checkout: string): Promise<readonly string[]> {
  const key = sourceKey();
  const directory = join(checkout, 'dist', 'programs');
  mkdirSync(directory, { recursive: true });
  const entries = Object.entries({ ...programs, node: 'scripts/node.ts' });
  const entryPoints = entries.map(([out, path]) => ({ in: path, out }));
  const builds = await Promise.all([
    build({ ...nodeScript, entryPoints: [programs.node], absWorkingDir: checkout }),
    build({ ...program, entryPoints, absWorkingDir: checkout, outdir: directory, splitting: true }),
  ]);
  const outputFiles = builds.flatMap(({ outputFiles }) => outputFiles);
  // Other programs may start at the same time: they find each file whole.
  for (const { path, contents } of outputFiles) writeWhole(path, contents);
  const script = join(checkout, nodeBundle.script);
  writeWhole(join(checkout, nodeBundle.bytecode), bytecodeOf(readFileSync(script), script));
  const pages = dirname(createRequire(import.meta.url).resolve('@fastify/swagger-ui/package.json'));
  cpSync(join(pages, 'static'), join(directory, 'api-docs'), { recursive: true });
  removeOld(directory, new Set(outputFiles.map(({ path }) => path)));
  writeWhole(keyFile, key);
  return builds.flatMap(({ metafile }) => Object.keys(metafile.inputs));
}

/** Returns the files that were bundled. */
export async function buildLibraries(checkout: string): Promise<readonly string[]> {
  const { metafile } = await build({
    ...common,
    absWorkingDir: checkout,
    entryPoints: ['src/client/index.ts', 'src/raft/index.ts'],
    outbase: 'src',
    outdir: join(checkout, 'dist'),
  });
  return Object.keys(metafile.inputs);
}

export function writeWhole(path: string, content: string | Uint8Array): void {
  writeFileSync(`${path}.${process.pid}`, content);
  renameSync(`${path}.${process.pid}`, path);
}

function removeOld(directory: string, written: ReadonlySet<string>): void {
  for (const name of readdirSync(directory)) {
    const path = join(directory, name);
    if (!/\.js(\.map)?$/.test(name) || written.has(path)) continue;
    if (Date.now() - statSync(path).mtimeMs > keptMs) rmSync(path, { force: true });
  }
}
