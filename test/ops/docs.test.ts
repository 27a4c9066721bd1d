/** The documentation names existing commands, flags, keys, requests, codes and pages, and lists all of them. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { KindGuard, type TSchema } from '@sinclair/typebox';
import t from 'tap';
import { configSchema } from '../../src/base/config.ts';
import { type ErrorCode, errorTable } from '../../src/base/errors.ts';
import { exitCodeFor } from '../../src/base/exit-codes.ts';
import { commands } from '../../src/cli/commands/table.ts';
import { fieldsOf } from '../../src/protocol/native-fields.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const read = (file: string): string => readFileSync(join(root, file), 'utf8');
const pages = [
  'README.md',
  'CONTRIBUTING.md',
  ...readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name}`),
];
const program = [
  'admin',
  'transfer/import-start',
  'commands/backup',
  'commands/install',
  'commands/keys',
  'cluster/trust',
  'cluster/nodes',
  'program/arguments',
]
  .map((name) => read(`src/cli/${name}.ts`))
  .join('\n');

/** Commands of `conclave` with flags of their own. */
const otherPrograms = new Set(['start', 'node', 'client', 'admin', 'drill', 'bench', 'COMMAND']);

t.test('docs: every admin command and flag that a page names exists', async (t) => {
  const flags = new Set([...program.matchAll(/name: '([a-z-]+)'/g)].map(([, name]) => name));
  t.ok(flags.size > 15, 'they were found');
  const typed = /(?:npm run (?:-s )?admin --|[`$#] ?conclave(?: admin)?) ([^`\n]+)/g;
  for (const page of pages) {
    for (const [, line = ''] of read(page).matchAll(typed)) {
      const [name = ''] = line.split(/[ ;|]/);
      if (!/^[a-z]/.test(name) || otherPrograms.has(name)) continue;
      t.ok(Object.hasOwn(commands, name), `${page}: ${line}`);
      for (const [, flag = ''] of line.matchAll(/ --([a-z-]+)/g)) t.ok(flags.has(flag), `${page}: --${flag}`);
    }
  }
});

t.test('docs: the page that `doctor` names explains every alarm', async (t) => {
  const page = read('docs/failures.md');
  const alarms = [
    ['replication/transport/peer-addresses', 'address: '],
    ['gateway/connections/refusals', 'limit: '],
    ['gateway/lines/group-ports', 'group port: '],
    ['gateway/bots/hook-runner', 'webhooks suspended: '],
    ['tls/transport-security', 'certificates not reloaded: '],
    ['tls/transport-security', 'certificate '],
  ] as const;
  for (const [source, begin] of alarms) {
    t.ok(read(`src/${source}.ts`).includes(`\`${begin}`), `${source}: ${begin}`);
    t.ok(page.includes(`\`${begin}`), begin);
  }
});

t.test('docs: every error code is in the table of errors or of exit codes', async (t) => {
  const [ends, codes] = [read('docs/failures.md'), read('docs/errors.md')];
  for (const code of Object.keys(errorTable) as ErrorCode[]) {
    const { http, retry } = errorTable[code];
    const [, exit] = new RegExp(`^\\| \`${code}\` \\| (\\d+) \\|`, 'm').exec(ends) ?? [];
    const [, status, canRetry] =
      new RegExp(`^\\| \`${code}\` \\| .* \\| (\\d+) \\| (yes|no) \\|$`, 'm').exec(codes) ?? [];
    if (exit !== undefined) t.equal(Number(exit), exitCodeFor(code), `${code}: its exit code`);
    else t.strictSame([status, canRetry], [`${http}`, retry ? 'yes' : 'no'], `${code}: HTTP status, retry`);
  }
});

t.test('docs: the protocol page lists every request with its required and optional keys', async (t) => {
  const page = read('docs/protocol.md');
  const keysIn = (cell: string): string[] => [...cell.matchAll(/`(\w+)`/g)].map(([, key = '']) => key);
  for (const [heading, common] of [
    ['Changes', ['n', 'low']],
    ['Reads', ['q']],
    ['Notifications', []],
  ] as const) {
    const [, chapter = ''] = page.split(`\n### ${heading}\n`);
    const [table = ''] = chapter.split('\n#');
    const rows = [...table.matchAll(/^\| `([a-z-]+)` \|([^|]*)\|([^|]*)\|/gm)].map(
      ([, op, required = '', optional = '']) => [
        op,
        [...common, ...keysIn(required)].sort(),
        keysIn(optional).sort(),
      ],
    );
    const declared = [...fieldsOf]
      .filter(([op, fields]) => op !== 'hello' && kindOf(fields) === heading)
      .map(([op, fields]) => {
        const keys = [...fields].filter(([key]) => key !== 'stale');
        const named = (isRequired: boolean): string[] =>
          keys.flatMap(([key, field]) => (field.isRequired === isRequired ? [key] : [])).sort();
        return [op, named(true), named(false)];
      });
    t.strictSame(rows.sort(), declared.sort(), heading);
  }
});

t.test('docs: every configuration key has one row', async (t) => {
  const rows = [...read('docs/configuration.md').matchAll(/^\| `([\w.[\]]+)` \|/gm)].map(([, key]) => key);
  t.strictSame(rows.sort(), keysOf(configSchema).sort());
});

t.test('docs: every page and section that a source file or rule names exists', async (t) => {
  const files = ['src', 'ops', 'examples'].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name)),
  );
  const named = files.flatMap((file) => [
    ...readFileSync(file, 'utf8').matchAll(
      /(?<![\w/.])(docs\/[a-z/-]+\.md)(?:, "([^"]+)"(?: and "([^"]+)")?)?/g,
    ),
  ]);
  t.ok(named.length > 30, 'they were found');
  for (const [text, page = '', ...chapters] of named) {
    t.ok(pages.includes(page), text);
    if (!pages.includes(page)) continue;
    for (const chapter of chapters) {
      if (chapter !== undefined) t.match(read(page), new RegExp(`^##+ ${chapter}$`, 'm'), text);
    }
  }
});

t.test('docs: every link leads to an existing file and section', async (t) => {
  for (const page of pages) {
    for (const [, target = ''] of read(page).matchAll(/\]\(([^)\s]+)\)/g)) {
      if (/^[a-z]+:/.test(target)) continue;
      const [path = '', chapter] = target.split('#');
      const file = path === '' ? join(root, page) : resolve(root, dirname(page), path);
      t.ok(existsSync(file), `${page}: ${target}`);
      if (chapter === undefined || !file.endsWith('.md') || !existsSync(file)) continue;
      t.ok(anchorsOf(readFileSync(file, 'utf8')).has(chapter), `${page}: ${target}`);
    }
  }
});

/** For example `nodes[].id`. Certificates (`tls`) count as one key. */
function keysOf(schema: TSchema, path = ''): string[] {
  if (KindGuard.IsArray(schema) && KindGuard.IsObject(schema.items)) {
    return [...(path === 'nodes' ? [] : [path]), ...keysOf(schema.items, `${path}[]`)];
  }
  if (!KindGuard.IsObject(schema) || /tls$/i.test(path)) return [path];
  return Object.entries(schema.properties).flatMap(([key, value]) =>
    keysOf(value, path === '' ? key : `${path}.${key}`),
  );
}

function kindOf(fields: ReadonlyMap<string, unknown>): string {
  if (fields.has('n')) return 'Changes';
  return fields.has('q') ? 'Reads' : 'Notifications';
}

/** Anchors of the headings, as code hosting sites generate them. */
function anchorsOf(text: string): ReadonlySet<string> {
  const titles = [...text.matchAll(/^#+ (.+)$/gm)].map(([, title = '']) => title);
  return new Set(
    titles.map((title) =>
      title
        .toLowerCase()
        .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
        .replaceAll(' ', '-'),
    ),
  );
}
