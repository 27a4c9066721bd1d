/**
 * Checks the layers: imports point to lower layers except for a few listed ones, there are no cycles, and pure modules use neither the
 * platform nor time nor randomness. Reads the source text only.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, normalize, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';

const root = fileURLToPath(new URL('../..', import.meta.url));

const layerOf: Readonly<Record<string, number>> = {
  bin: 0,
  base: 0,
  tls: 1,
  raft: 1,
  chat: 1,
  protocol: 1,
  wal: 2,
  store: 2,
  files: 2,
  replication: 2,
  delivery: 2,
  search: 2,
  backup: 2,
  dialects: 2,
  gateway: 3,
  client: 3,
  cli: 4,
  web: 4,
  main: 4,
  scripts: 4,
  // The drill uses the checkers of the tests.
  test: 4,
};
/** Allowed imports within a layer. `types` allows `import type` only. */
const sideways: Readonly<Record<string, 'any' | 'types'>> = {
  'protocol → chat': 'types',
  'replication → wal': 'any',
  'replication → store': 'any',
  'delivery → store': 'any',
  'delivery → replication': 'types',
  'search → store': 'types',
  'search → delivery': 'any',
  'backup → wal': 'any',
  'backup → store': 'any',
  'backup → files': 'any',
  'backup → replication': 'any',
};
/**
 * Forbidden although they point to a lower layer: the consensus core and the chat core stay independent, and clients use no server module.
 */
const forbidden = [
  'replication → chat',
  'wal → chat',
  'store → chat',
  'store → raft',
  'gateway → raft',
  'gateway → wal',
  'delivery → raft',
  'backup → raft',
  'client → raft',
  'client → wal',
  'client → store',
  'client → replication',
  'client → delivery',
  'client → backup',
  'cli → raft',
  'web → raft',
  'web → wal',
  'web → store',
  'web → replication',
  'web → delivery',
  'web → gateway',
  'web → chat',
];
const pureModules = new Set(['raft', 'chat', 'protocol']);
/** Data and pure functions only. */
const purePackages = new Set(['@sinclair/typebox']);
/** Modules that run in the simulation get time and randomness through ports. The listed files are adapters to the platform. */
const simulatedModules = new Set(['wal', 'store', 'files', 'replication', 'delivery', 'client']);
const adapters = new Set([
  'src/base/system-clock.ts',
  'src/wal/node-disk.ts',
  'src/replication/transport/tcp-transport.ts',
  'src/replication/transport/peer-sockets.ts',
  'src/replication/transport/timers.ts',
  'src/client/ws-dialer.ts',
  'src/client/http-caller.ts',
  'src/client/local-files.ts',
]);

/**
 * Order of the modules within a folder: each imports earlier ones only. Files beside them assemble them, come last, and are imported by
 * none.
 */
const moduleOrders: Readonly<Record<string, readonly string[]>> = {
  cli: ['program', 'cluster', 'doctor', 'transfer', 'install', 'commands', 'dialogues', 'terminal', ''],
  chat: ['vocabulary', 'codecs', 'names', 'rows', 'sessions', 'accounts', 'conversations', 'commands', ''],
  gateway: [
    'connections',
    'secrets',
    'reads',
    'files',
    'requests',
    'native',
    'lines',
    'irc',
    'http',
    'operations',
    'transfer',
    'bots',
    'previews',
    'push',
    'api',
    '',
  ],
  replication: [
    'ports',
    'formats',
    'transport',
    'peers',
    'storage',
    'replica',
    'requests',
    'membership',
    'repair',
    '',
  ],
};

interface Import {
  readonly file: string;
  readonly specifier: string;
  readonly typeOnly: boolean;
}

function sources(directory: string): string[] {
  return readdirSync(join(root, directory), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && /\.tsx?$/.test(entry.name))
    .map((entry) => relative(root, join(entry.parentPath, entry.name)));
}

function textOf(file: string): string {
  return readFileSync(join(root, file), 'utf8');
}

function importsOf(file: string): Import[] {
  const pattern =
    /(?:^|\n)\s*(?:import|export)\s+(type\s)?(?:[^'";]*?\sfrom\s+)?'([^']+)'|import\('([^']+)'\)/g;
  return [...textOf(file).matchAll(pattern)].map((match) => ({
    file,
    specifier: match[2] ?? match[3] ?? '',
    typeOnly: match[1] !== undefined,
  }));
}

function moduleOf(file: string): string {
  const parts = file.split('/');
  if (parts[0] !== 'src') return parts[0] ?? '';
  return parts.length === 2 ? (parts[1] ?? '').replace(/\.ts$/, '') : (parts[1] ?? '');
}

function targetOf({ file, specifier }: Import): string | null {
  return specifier.startsWith('.') ? normalize(join(dirname(file), specifier)) : null;
}

const files = [...sources('src'), ...sources('scripts')];
const imports = files.flatMap(importsOf);

function violationOf(line: Import): string | null {
  const target = targetOf(line);
  if (target === null) return null;
  const [from, to] = [moduleOf(line.file), moduleOf(target)];
  if (from === to) return null;
  const [upper, lower] = [layerOf[from], layerOf[to]];
  if (upper === undefined || lower === undefined) return 'a module without a layer';
  const arrow = `${from} → ${to}`;
  if (forbidden.includes(arrow)) return 'a forbidden arrow';
  if (upper > lower) return null;
  if (upper === 4 && from !== 'cli' && from !== 'web') return null;
  const allowed = sideways[arrow];
  if (allowed === undefined) return 'does not point down';
  return allowed === 'types' && !line.typeOnly ? 'may import types only' : null;
}

t.test('imports: every import points to a lower layer or is a listed exception', async (t) => {
  t.ok(files.length > 20, 'the sources were found');
  const faults = imports.flatMap((line) => {
    const fault = violationOf(line);
    return fault === null ? [] : [`${line.file} imports ${line.specifier}: ${fault}`];
  });
  t.strictSame(faults, []);
});

/** The module within its folder; `''` for files beside the modules. */
function submoduleOf(file: string): string {
  const [, , submodule, ...rest] = file.split('/');
  return rest.length === 0 ? '' : (submodule ?? '');
}

function orderViolationOf(line: Import): string | null {
  const target = targetOf(line);
  const folder = moduleOf(line.file);
  const order = moduleOrders[folder];
  if (target === null || order === undefined || moduleOf(target) !== folder) return null;
  const [from, to] = [submoduleOf(line.file), submoduleOf(target)];
  if (from === to) return null;
  const [upper, lower] = [order.indexOf(from), order.indexOf(to)];
  if (upper === -1 || lower === -1) return `a module of ${folder} that is not in the table`;
  return upper > lower ? null : `points up within ${folder}`;
}

t.test('imports: the modules of a folder import earlier ones only', async (t) => {
  for (const [folder, order] of Object.entries(moduleOrders)) {
    const found = new Set(files.filter((file) => moduleOf(file) === folder).map(submoduleOf));
    t.strictSame([...found].sort(), [...order].sort(), `${folder}: its modules are those in the table`);
  }
  const faults = imports.flatMap((line) => {
    const fault = orderViolationOf(line);
    return fault === null ? [] : [`${line.file} imports ${line.specifier}: ${fault}`];
  });
  t.strictSame(faults, []);
});

t.test('imports: the check detects a wrong import between the modules of a folder', async (t) => {
  const fault = (file: string, specifier: string): string | null =>
    orderViolationOf({ file, specifier, typeOnly: true });
  t.equal(fault('src/gateway/reads/x.ts', '../requests/y.ts'), 'points up within gateway');
  t.equal(fault('src/gateway/lines/x.ts', '../edge.ts'), 'points up within gateway');
  t.equal(fault('src/gateway/lines/dialects/x.ts', '../../edge.ts'), 'points up within gateway');
  t.equal(fault('src/chat/codecs/x.ts', '../rows/y.ts'), 'points up within chat');
  t.equal(fault('src/chat/attic/x.ts', '../rows/y.ts'), 'a module of chat that is not in the table');
  t.equal(fault('src/chat/commands/x.ts', '../rows/y.ts'), null);
});

t.test('imports: pure modules use neither the platform nor packages, not even indirectly', async (t) => {
  const byFile = groupByFile(imports);
  const faults: string[] = [];
  for (const start of files.filter((file) => pureModules.has(moduleOf(file)))) {
    const seen = new Set<string>();
    const queue = [start];
    for (let file = queue.pop(); file !== undefined; file = queue.pop()) {
      if (seen.has(file)) continue;
      seen.add(file);
      for (const line of byFile.get(file) ?? []) {
        if (line.typeOnly) continue;
        const target = targetOf(line);
        if (target !== null) queue.push(target);
        else if (!purePackages.has(line.specifier))
          faults.push(`${start} reaches ${line.specifier} in ${file}`);
      }
    }
  }
  t.strictSame([...new Set(faults)], []);
});

function groupByFile(lines: readonly Import[]): Map<string, Import[]> {
  const groups = new Map<string, Import[]>();
  for (const line of lines) groups.set(line.file, [...(groups.get(line.file) ?? []), line]);
  return groups;
}

const impure: readonly [name: string, pattern: RegExp][] = [
  ['a clock', /\bDate\b|\bperformance\b|\bprocess\.hrtime\b/],
  ['chance', /\bMath\.random\b|\bcrypto\b|\brandomBytes\b/],
  ['a timer', /\bset(Timeout|Interval|Immediate)\b/],
];
const asynchronous: readonly [string, RegExp] = [
  'something asynchronous',
  /\basync\b|\bawait\b|\bPromise\b|\bqueueMicrotask\b/,
];

function codeOf(file: string): string {
  return textOf(file)
    .replace(/\/\*[\s\S]*?\*\//g, '')
    .replace(/\/\/.*$/gm, '')
    .replace(/'(?:[^'\\\n]|\\.)*'/g, "''");
}

t.test('imports: pure modules use no clock, randomness, timers or asynchronous code', async (t) => {
  const faults = files
    .filter((file) => pureModules.has(moduleOf(file)))
    .flatMap((file) =>
      [...impure, asynchronous]
        .filter(([, pattern]) => pattern.test(codeOf(file)))
        .map(([name]) => `${file}: ${name}`),
    )
    // The port of the state machine is asynchronous only where it loads rows.
    .filter((fault) => fault !== 'src/chat/machine.ts: something asynchronous');
  t.strictSame(faults, []);
});

/** Returns the imports that close a cycle. */
function findCycles(graph: ReadonlyMap<string, readonly string[]>): string[] {
  const closing: string[] = [];
  const open = new Set<string>();
  const done = new Set<string>();
  const visit = (file: string): void => {
    open.add(file);
    for (const target of graph.get(file) ?? []) {
      if (open.has(target)) closing.push(`${file} → ${target}`);
      else if (!done.has(target)) visit(target);
    }
    open.delete(file);
    done.add(file);
  };
  for (const file of graph.keys()) if (!done.has(file)) visit(file);
  return closing;
}

// Cycles of types only work, but then neither file can be understood before the other.
t.test('imports: there are no cycles, not even of types', async (t) => {
  const lines = [...imports, ...sources('test').flatMap(importsOf)];
  const graph = new Map(
    [...groupByFile(lines)].map(([file, own]) => [file, own.flatMap((line) => targetOf(line) ?? [])]),
  );
  t.strictSame(findCycles(graph), []);
});

t.test('imports: the check detects a cycle', async (t) => {
  const graph = new Map([
    ['a', ['b', 'd']],
    ['b', ['c']],
    ['c', ['b', 'd']],
    ['e', ['e']],
  ]);
  t.strictSame(findCycles(graph), ['c → b', 'e → e']);
});

/** The file and everything it imports within its module, without types. */
function reachableInModule(start: string): ReadonlySet<string> {
  const byFile = groupByFile(imports);
  const seen = new Set([start]);
  for (const file of seen) {
    for (const line of byFile.get(file) ?? []) {
      const target = line.typeOnly ? null : targetOf(line);
      if (target !== null && moduleOf(target) === moduleOf(start)) seen.add(target);
    }
  }
  return seen;
}

t.test('imports: simulated modules get time and randomness through ports only', async (t) => {
  const edge = reachableInModule('src/gateway/edge.ts');
  t.ok(
    edge.has('src/gateway/native/native-session.ts'),
    'the simulation runs the edge of the gateway with its sessions',
  );
  const faults = files
    .filter((file) => (simulatedModules.has(moduleOf(file)) && !adapters.has(file)) || edge.has(file))
    .flatMap((file) =>
      impure.filter(([, pattern]) => pattern.test(codeOf(file))).map(([name]) => `${file}: ${name}`),
    );
  t.strictSame(faults, []);
});

t.test('imports: the check detects a wrong import', async (t) => {
  t.equal(
    violationOf({ file: 'src/raft/x.ts', specifier: '../chat/y.ts', typeOnly: true }),
    'does not point down',
  );
  t.equal(
    violationOf({ file: 'src/wal/x.ts', specifier: '../gateway/y.ts', typeOnly: false }),
    'does not point down',
  );
  t.equal(
    violationOf({ file: 'src/replication/x.ts', specifier: '../chat/y.ts', typeOnly: true }),
    'a forbidden arrow',
  );
  t.equal(
    violationOf({ file: 'src/protocol/x.ts', specifier: '../chat/y.ts', typeOnly: false }),
    'may import types only',
  );
  t.equal(violationOf({ file: 'src/protocol/x.ts', specifier: '../chat/y.ts', typeOnly: true }), null);
});
