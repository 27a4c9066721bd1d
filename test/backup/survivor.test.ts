import { spawnSync } from 'node:child_process';
import { readdir, readFile, rename, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import t, { type Test } from 'tap';
import { BackupReader } from '../../src/backup/reader.ts';
import { openSurvivor } from '../../src/backup/survivor.ts';
import { systemClock as clock } from '../../src/base/system-clock.ts';
import { pathOf } from '../../src/files/chunk-store.ts';
import { addressOf } from '../../src/files/digest.ts';
import { FOUNDING_INDEX } from '../../src/replication/formats/members.ts';
import { formats } from '../../src/replication/formats/versions.ts';
import { openDataDirectory } from '../../src/replication/storage/data-directory.ts';
import { openDatabase, openLevelOnDisk } from '../../src/store/database.ts';
import { ROW_RANGE, STREAM_RANGE } from '../../src/store/keys.ts';
import { type Range, readKeys } from '../../src/store/view.ts';
import { nodeDisk } from '../../src/wal/node-disk.ts';
import { smallCluster } from './support/small-cluster.ts';

const entriesInLog = 5;

interface Layout {
  /** The position before the first entry of the log, given that of the state. */
  readonly logStart?: (state: Position) => Position;
  readonly format?: number;
  /** Whether the log also has the entries that the state has applied. */
  readonly coversState?: boolean;
}

interface Position {
  readonly index: number;
  readonly term: number;
}

/** The directory of a killed node: nothing is sealed. By default, no entry of its log is applied. */
async function killedNode(t: Test, { logStart = (state) => state, format, coversState }: Layout = {}) {
  const root = join(t.testdir({ disk: {} }), 'disk', 'data');
  const { store: source, pieces, mark } = await smallCluster(t, format);
  const disk = nodeDisk(root);
  const { store, log } = await openDataDirectory({
    root,
    disk,
    clock,
    cluster: 'small',
    node: 2,
    random53: () => 7,
  });
  const install = await store.beginInstall();
  for await (const frame of (await source.exportSnapshot()).chunks) await install.write(frame);
  await install.commit();
  const start = logStart(mark);
  await log.restart({ index: start.index, term: start.term, data: mark.engine }, false);
  const { index, term } = coversState ? mark : start;
  for (let at = start.index + 1; at <= index; at++) {
    const entry = { type: 'normal', index: at, term, data: new Uint8Array(0) } as const;
    await log.append({ hardState: { term, vote: 0, commit: at }, entries: [entry] });
  }
  for (let n = 1; n <= entriesInLog; n++) {
    const entry = { type: 'normal', index: index + n, term: term + 1, data: new Uint8Array(0) } as const;
    await log.append({ hardState: { term: term + 1, vote: 0, commit: index }, entries: [entry] });
  }
  await log.close();
  await store.close();
  const state = join(root, (await readdir(root)).find((name) => name.startsWith('state-')) ?? '');
  await rm(join(state, 'SEAL'));
  for (const [address, content] of pieces) {
    await disk.makeDirectory(dirname(pathOf(address)));
    await disk.replace(pathOf(address), content);
  }
  const [, chunk = ''] = pieces.keys();
  return { root, state, mark, chunk: join(root, pathOf(chunk)) };
}

async function contentOf(directory: string): Promise<readonly string[]> {
  const lines = [];
  for (const name of (await readdir(directory, { recursive: true })).sort()) {
    const path = join(directory, name);
    lines.push((await stat(path)).isFile() ? `${name} ${addressOf(await readFile(path))}` : name);
  }
  return lines;
}

async function rescue(t: Test, root: string, scratch?: string) {
  const before = await contentOf(t.testdirName);
  try {
    const { records, logDamage, close } = await openSurvivor(root, clock, scratch);
    const reader = new BackupReader();
    for await (const piece of records) await reader.write(piece);
    await close();
    const { head, end } = reader.finish();
    return { index: head.index, term: head.term, missing: end.missing, logDamage, damage: head.damage };
  } finally {
    t.strictSame(await contentOf(t.testdirName), before, 'nothing is changed or left behind');
  }
}

function whole({ index, term }: Position) {
  return { index: index + entriesInLog, term: term + 1, missing: 0, logDamage: null, damage: undefined };
}

t.test('survivor: the backup ends with the last entry of the log', async (t) => {
  const { root, mark } = await killedNode(t);
  t.strictSame(await rescue(t, root), whole(mark));
});

t.test('survivor: a log on another disk is copied, not its link', async (t) => {
  const { root, mark } = await killedNode(t);
  await rename(join(root, 'wal'), `${root}-log`);
  await symlink(`${root}-log`, join(root, 'wal'));
  t.strictSame(await rescue(t, root), whole(mark));
});

t.test('survivor: a damaged chunk counts as missing, and stays', async (t) => {
  const { root, mark, chunk } = await killedNode(t);
  await writeFile(chunk, 'rotten');
  await writeFile(`${chunk}.tmp`, 'unfinished');
  t.strictSame(await rescue(t, root), { ...whole(mark), missing: 1 });
});

t.test('survivor: with a damaged or missing log, the state is saved', async (t) => {
  const { root, mark } = await killedNode(t);
  const stateOnly = { index: mark.index, term: mark.term };
  const segment = join(root, 'wal', (await readdir(join(root, 'wal'))).at(-1) ?? '');
  await writeFile(segment, 'rotten', { flag: 'r+' });
  t.match(await rescue(t, root), { ...stateOnly, logDamage: /^wal\/\d+\.log, offset 0: [^.]+\.$/ });
  await rm(join(root, 'wal'), { recursive: true });
  t.match(await rescue(t, root), { ...stateOnly, logDamage: /its log in wal\/ is empty/ });
});

for (const [what, logStart, logDamage] of [
  ['after a gap', ({ index, term }: Position) => ({ index: index + 10, term }), /Entries are missing/],
  ['of a deposed leader', ({ index }: Position) => ({ index: index - 2, term: 1 }), /disagree/],
] as const) {
  t.test(`survivor: entries ${what} are not applied`, async (t) => {
    const { root, mark } = await killedNode(t, { logStart });
    t.match(await rescue(t, root), { index: mark.index, term: mark.term, logDamage, damage: { log: true } });
  });
}

t.test('survivor: a lost state is rebuilt from a log that goes back to the founding', async (t) => {
  const founding = { index: FOUNDING_INDEX, term: 1 };
  const { root, state } = await killedNode(t, { logStart: () => founding });
  await rm(state, { recursive: true });
  t.strictSame(await rescue(t, root), whole(founding));
});

async function damageFirstValue(state: string, range: Range): Promise<void> {
  const database = await openDatabase(openLevelOnDisk, state, false);
  const [key = ''] = await readKeys(database, range);
  await database.put(key, Buffer.from('rotten'));
  await database.close();
}

t.test('survivor: damaged messages are counted, and a damaged row is refused', async (t) => {
  const { root, state, mark } = await killedNode(t);
  await damageFirstValue(state, STREAM_RANGE);
  const damage = { messages: 21, amendments: 0, pictures: 0, log: false };
  t.strictSame(await rescue(t, root), { ...whole(mark), damage });
  await damageFirstValue(state, ROW_RANGE);
  await t.rejects(rescue(t, root), { code: 'DATA_DAMAGED', message: /"r!.* is damaged/ });
});

t.test('survivor: damaged messages are rebuilt from a log that has all entries', async (t) => {
  const logStart = () => ({ index: FOUNDING_INDEX, term: 1 });
  const { root, state, mark } = await killedNode(t, { logStart, coversState: true });
  await damageFirstValue(state, STREAM_RANGE);
  t.strictSame(await rescue(t, root), whole(mark));
});

t.test('survivor: a log that ends before a damaged state does not replace it', async (t) => {
  const { root, state, mark } = await killedNode(t, { logStart: () => ({ index: FOUNDING_INDEX, term: 1 }) });
  await damageFirstValue(state, STREAM_RANGE);
  t.match(await rescue(t, root), { index: mark.index, damage: { messages: 21, log: true }, logDamage: /./ });
});

t.test('survivor: refuses a lost state with a compacted log, and a directory without data', async (t) => {
  const { root, state } = await killedNode(t);
  await rm(state, { recursive: true });
  await t.rejects(rescue(t, root), { code: 'DATA_DAMAGED', message: /another node's directory/ });
  await t.rejects(rescue(t, dirname(root)), { code: 'DATA_FOREIGN' });
});

t.test('survivor: refuses the data of a newer version', async (t) => {
  const { root } = await killedNode(t, { format: formats.newest + 1 });
  await t.rejects(rescue(t, root), { code: 'DATA_NEWER' });
});

t.test('survivor: a read-only disk needs another place for the copy', async (t) => {
  const { root, mark } = await killedNode(t);
  const disk = dirname(root);
  if (spawnSync('mount', ['--bind', '--read-only', disk, disk]).status !== 0) {
    t.pass('a read-only mount', { skip: 'needs Linux and root' });
    return;
  }
  try {
    await t.rejects(rescue(t, root), { code: 'DISK_FAILED', message: /read-only.*--scratch/ });
    t.strictSame(await rescue(t, root, t.testdirName), whole(mark));
  } finally {
    spawnSync('umount', [disk]);
  }
});
