/**
 * Bundles the web pages from src/web/ to dist/web/. File names contain a hash of the content, so that browsers can cache them forever. Each
 * file is also stored compressed.
 */

import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { brotliCompressSync, gzipSync, constants as zlib } from 'node:zlib';
import { build, type ImportKind, type Metafile } from 'esbuild';
import { writeWhole } from './program-build.ts';

interface Page {
  readonly name: string;
  /** Relative to src/web/. */
  readonly entry: string;
  readonly template: string;
}

const pages: readonly Page[] = [
  { name: 'index', entry: 'main.tsx', template: 'index.html' },
  { name: 'cluster', entry: 'cluster/main.tsx', template: 'cluster/index.html' },
];
/** Limit for the first load of a page, HTML included, compressed. */
const largestFirstLoadBytes = 200 * 1024;

export interface BuiltPages {
  readonly pages: readonly BuiltPage[];
  /** The files that were bundled. */
  readonly inputs: readonly string[];
}

export interface BuiltPage {
  readonly name: string;
  /** Compressed size of everything that a first visit loads. */
  readonly firstLoadBytes: number;
}

/** Rejects when a source does not compile or imports Node modules, or when a page is too large. */
export async function buildPages(checkout: string): Promise<BuiltPages> {
  const source = join(checkout, 'src', 'web');
  const target = join(checkout, 'dist', 'web');
  const present = pages.filter(({ entry }) => existsSync(join(source, entry)));
  if (present.length === 0) return { pages: [], inputs: [] };
  const { metafile } = await build({
    entryPoints: [
      ...present.map(({ name, entry }) => ({ in: join(source, entry), out: name })),
      { in: join(source, 'icon.svg'), out: 'icon' },
      { in: join(source, 'app-icon.png'), out: 'app-icon' },
    ],
    absWorkingDir: checkout,
    outdir: join(target, 'assets'),
    entryNames: '[name]-[hash]',
    assetNames: '[name]-[hash]',
    chunkNames: 'part-[hash]',
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'browser',
    target: 'es2022',
    minify: true,
    jsx: 'automatic',
    jsxImportSource: 'preact',
    loader: { '.svg': 'copy', '.png': 'copy', '.woff2': 'file' },
    tsconfig: join(source, 'tsconfig.json'),
    legalComments: 'none',
    metafile: true,
    logLevel: 'warning',
  });
  for (const file of Object.keys(metafile.outputs)) {
    if (!/\.(png|woff2)$/.test(file)) compress(join(checkout, file));
  }
  await buildServiceWorker(source, target);
  const built = present.map((page) => writePage(page, { checkout, source, target, metafile }));
  return { pages: built, inputs: Object.keys(metafile.inputs) };
}

/** Has a constant name, where browsers look for a new version. */
async function buildServiceWorker(source: string, target: string): Promise<void> {
  await build({
    entryPoints: [join(source, 'offline', 'service-worker.ts')],
    outfile: join(target, 'service-worker.js'),
    bundle: true,
    format: 'iife',
    platform: 'browser',
    target: 'es2022',
    minify: true,
    tsconfig: join(source, 'tsconfig.json'),
    logLevel: 'warning',
  });
}

interface BuildContext {
  readonly checkout: string;
  readonly source: string;
  readonly target: string;
  readonly metafile: Metafile;
}

function writePage(
  { name, entry, template }: Page,
  { checkout, source, target, metafile }: BuildContext,
): BuiltPage {
  const found = Object.entries(metafile.outputs).find(
    ([, { entryPoint }]) => entryPoint === `src/web/${entry}`,
  );
  if (found === undefined) throw new Error(`${entry} was not bundled`);
  const [script, { cssBundle, imports }] = found;
  const imported = (how: ImportKind): string[] =>
    imports.filter(({ kind }) => kind === how).map(({ path }) => path);
  const parts = imported('import-statement');
  const [appIcon, font] = [findAsset(metafile, 'app-icon-'), findAsset(metafile, 'inter-latin-wght-normal-')];
  const fontPreload = `<link rel="preload" as="font" crossorigin href="${addressOf(font)}" />`;
  const html = readFileSync(join(source, template), 'utf8')
    .replaceAll('{script}', addressOf(script))
    .replaceAll('{style}', cssBundle === undefined ? '' : addressOf(cssBundle))
    .replaceAll('{preloads}', [...parts.map(preloadOf), fontPreload].join('\n    '))
    .replaceAll('{later}', imported('dynamic-import').map(preloadOf).join(''))
    .replaceAll('{icon}', addressOf(findAsset(metafile, 'icon-')))
    .replaceAll('{app-icon}', addressOf(appIcon))
    .replaceAll('{manifest}', () => addressOf(writeManifest(target, appIcon)));
  mkdirSync(target, { recursive: true });
  writeFileSync(join(target, `${name}.html`), html);
  const loaded = [script, ...parts, ...(cssBundle === undefined ? [] : [cssBundle])];
  const firstLoadBytes = loaded.reduce(
    (sum, file) => sum + readFileSync(join(checkout, `${file}.br`)).length,
    Buffer.byteLength(html) + readFileSync(join(checkout, font)).length,
  );
  if (firstLoadBytes > largestFirstLoadBytes) {
    throw new Error(`${name}.html loads ${firstLoadBytes} bytes first, more than ${largestFirstLoadBytes}`);
  }
  return { name, firstLoadBytes };
}

function findAsset({ outputs }: Metafile, prefix: string): string {
  const found = Object.keys(outputs).find((file) => basename(file).startsWith(prefix));
  if (found === undefined) throw new Error(`${prefix}* was not bundled`);
  return found;
}

/** Lets browsers install the chat as an app. Returns the path of the file. */
function writeManifest(target: string, icon: string): string {
  const manifest = JSON.stringify({
    id: '/',
    name: 'Conclave',
    start_url: '/',
    scope: '/',
    display: 'standalone',
    background_color: '#14302b',
    theme_color: '#14302b',
    icons: [{ src: addressOf(icon), sizes: '512x512', type: 'image/png', purpose: 'any maskable' }],
  });
  const hash = createHash('sha256').update(manifest).digest('hex').slice(0, 8);
  const path = join(target, 'assets', `app-${hash}.webmanifest`);
  writeFileSync(path, manifest);
  return path;
}

/** The service worker reads these links, too, to cache all files of the page. */
function preloadOf(file: string): string {
  return `<link rel="modulepreload" href="${addressOf(file)}" />`;
}

function addressOf(file: string): string {
  return `/assets/${basename(file)}`;
}

function compress(path: string): void {
  // The name contains a hash, so an earlier build has compressed the same content.
  if (existsSync(`${path}.br`)) return;
  const content = readFileSync(path);
  writeWhole(`${path}.gz`, gzipSync(content, { level: 9 }));
  const params = { [zlib.BROTLI_PARAM_QUALITY]: 11, [zlib.BROTLI_PARAM_SIZE_HINT]: content.length };
  writeWhole(`${path}.br`, brotliCompressSync(content, { params }));
}
