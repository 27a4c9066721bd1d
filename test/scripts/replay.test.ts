import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { replay } from '../../scripts/support/simulate/replay.ts';
import { fileTimeoutMs } from '../cluster/support/file-timeout.ts';
import { loadRegressions } from '../simulation/regressions.ts';

t.setTimeout(fileTimeoutMs);

t.test('replay: the trace of a failing run is complete and ends with the violation', async (t) => {
  const plan = loadRegressions().find(({ name }) => name.startsWith('idle-state-failure'))?.plan ?? null;
  t.ok(plan);
  const traceFile = join(t.testdir({}), 'trace.txt');
  const told: string[] = [];
  const code = await replay({
    firstSeed: 0,
    seconds: 0,
    nodes: null,
    profile: null,
    mutant: 'full-forever',
    smallBounds: false,
    plan: plan && {
      ...plan,
      faults: [
        { atMs: 20_000, fault: { kind: 'full-disk', node: 1, freeBytes: 0, forMs: 2_000 } },
        { atMs: 20_000, fault: { kind: 'full-disk', node: 2, freeBytes: 0, forMs: 2_000 } },
      ],
    },
    planFile: 'plan.json',
    traceFile,
    saveFile: null,
    shrink: false,
    tell: (line) => told.push(line),
  });
  t.equal(code, 1);
  t.match(told.join('\n'), /FAILED.*again.* -- --plan plan.json --mutant full-forever --trace/s);
  const lines = (await readFile(traceFile, 'utf8')).trimEnd().split('\n');
  t.ok(lines.length > 100, `${lines.length} lines`);
  t.match(lines.at(-1), /FOUND {4}/);
});

t.test('replay: a run with small bounds names them in its trace, and every promise holds', async (t) => {
  const traceFile = join(t.testdir({}), 'trace.txt');
  const run = {
    firstSeed: 24,
    seconds: 30,
    nodes: null,
    profile: 'clients',
    mutant: null,
    plan: null,
  } as const;
  const code = await replay({
    ...run,
    smallBounds: true,
    traceFile,
    saveFile: null,
    shrink: false,
    tell: (line) => t.comment(line),
  });
  t.equal(code, 0);
  t.match(await readFile(traceFile, 'utf8'), /^src\/client\/inbox.ts maxQueuedEvents = \d$/m);
});
