import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chown, mkdir, readdir, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import t, { type Test } from 'tap';
import { BackupReader, type BackupSink } from '../../src/backup/reader.ts';
import { type BackupRecord, encodeRecord, RecordReader } from '../../src/backup/records.ts';
import { RESTORE_GAP, Restorer } from '../../src/backup/restorer.ts';
import { backupRecords } from '../../src/backup/source.ts';
import { systemClock } from '../../src/base/system-clock.ts';
import { ChatMachine } from '../../src/chat/machine.ts';
import { ChunkStore } from '../../src/files/chunk-store.ts';
import { Exporter } from '../../src/gateway/transfer/exporter.ts';
import type { ExportLine } from '../../src/gateway/transfer/file-exporter.ts';
import { decodeDirectory } from '../../src/replication/formats/members.ts';
import { formats } from '../../src/replication/formats/versions.ts';
import { openDataDirectory } from '../../src/replication/storage/data-directory.ts';
import { nodeDisk } from '../../src/wal/node-disk.ts';
import { sessionId } from '../chat/support/world.ts';
import { DiskImage, lackingFor } from '../harness/disk-image.ts';
import { nodeAddresses, type SmallCluster, smallCluster } from './support/small-cluster.ts';

const invalid = { code: 'BACKUP_INVALID' };
const random53 = (): number => Number(randomBytes(6).readUIntBE(0, 6));

async function recordsOf(cluster: SmallCluster): Promise<readonly BackupRecord[]> {
  const reader = new RecordReader();
  const records: BackupRecord[] = [];
  for await (const bytes of backupRecords(cluster.source)) records.push(...reader.read(bytes));
  return records;
}

async function read(records: readonly BackupRecord[], sink: BackupSink = {}): ReturnType<typeof finish> {
  const reader = new BackupReader(sink);
  const bytes = Buffer.concat(records.map(encodeRecord));
  // Splits the backup in the middle of records.
  for (let at = 0; at < bytes.length; at += 999) await reader.write(bytes.subarray(at, at + 999));
  return finish(reader);
}

async function finish(reader: BackupReader) {
  return reader.finish();
}

async function linesOf(exporter: Exporter): Promise<readonly ExportLine[]> {
  const lines: ExportLine[] = [];
  for await (const line of exporter.lines()) lines.push(line);
  return lines;
}

function restoreTarget(t: Test) {
  const root = join(t.testdir({}), 'data', 'node-2');
  const target = { root, cluster: 'new', node: 2, nodes: nodeAddresses, random53, clock: systemClock };
  return { root, target, names: () => readdir(join(root, '..')) };
}

t.test('backup: contains the state at one log index and each file once', async (t) => {
  const cluster = await smallCluster(t);
  const records = await recordsOf(cluster);
  const { head, end } = await read(records);
  t.match(head, { cluster: 'small', node: 2, index: cluster.mark.index, term: cluster.mark.term });
  t.strictSame({ pieces: end.pieces, missing: end.missing }, { pieces: 2, missing: 0 });
  t.equal(cluster.holds, 0, 'chunks may be removed again');
});

t.test('backup: an abandoned backup does not keep preventing the removal of chunks', async (t) => {
  const cluster = await smallCluster(t);
  // More than the limit for concurrent exports.
  for (let n = 0; n < 12; n++) {
    const records = backupRecords(cluster.source);
    await records.next();
    const { holds } = cluster;
    await records.return();
    t.strictSame([holds, cluster.holds], [1, 0]);
  }
});

t.test('backup: rejects missing, changed, reordered or additional records', async (t) => {
  const records = await recordsOf(await smallCluster(t));
  const kinds = records.map(({ kind }) => kind);
  const without = (kind: BackupRecord['kind']): readonly BackupRecord[] =>
    records.filter((_, at) => at !== kinds.indexOf(kind));
  for (const kind of new Set(kinds)) await t.rejects(read(without(kind)), invalid, `no ${kind}`);
  const frames = records.filter(({ kind }) => kind === 'frame');
  t.ok(frames.length >= 2);
  const swapped = [records[0], frames[1], frames[0], ...frames.slice(2), ...records.slice(1 + frames.length)];
  await t.rejects(read(swapped.flatMap((record) => record ?? [])), invalid, 'frames reordered');
  await t.rejects(read([...records, ...records.slice(-1)]), invalid, 'a record after the end');
  const changed = records.map((record) =>
    record.kind === 'piece' ? { ...record, content: new Uint8Array(record.content.length) } : record,
  );
  await t.rejects(read(changed), invalid, 'changed content');
  const bytes = Buffer.concat(records.map(encodeRecord));
  const reader = new BackupReader();
  await reader.write(bytes.subarray(0, -1));
  await t.rejects(finish(reader), invalid, 'truncated');
  const long = Buffer.from([2, 255, 255, 255, 127]);
  await t.rejects(new BackupReader().write(long), invalid, 'an excessive length');
});

t.test('backup: reports a chunk that no node has and saves everything else', async (t) => {
  const cluster = await smallCluster(t);
  const [, chunk = ''] = cluster.pieces.keys();
  cluster.pieces.delete(chunk);
  const { end } = await read(await recordsOf(cluster));
  t.strictSame({ pieces: end.pieces, missing: end.missing }, { pieces: 1, missing: 1 });
});

t.test(
  'restore: creates the saved state with a new history and one member that expects the others',
  async (t) => {
    const cluster = await smallCluster(t);
    const { root, target, names } = restoreTarget(t);
    const restorer = await Restorer.begin(target);
    await read(await recordsOf(cluster), restorer);
    t.strictSame(await names(), ['node-2.restoring'], 'the data directory appears only when it is complete');
    await restorer.commit();
    t.strictSame(await names(), ['node-2']);

    const disk = nodeDisk(root);
    const owner = { cluster: 'new', node: 2, random53 };
    const { identity, log, store } = await openDataDirectory({ ...owner, root, disk, clock: systemClock });
    t.equal(identity.founded, true);
    t.equal(store.mark?.index, cluster.mark.index + RESTORE_GAP);
    t.match(log.recovered, { sealed: true, entries: [], start: { index: store.mark?.index, term: 4 } });
    t.match(log.recovered.hardState, { term: 4, vote: 0, commit: store.mark?.index });
    const { members, founding, expected, removed } = decodeDirectory(store.mark?.engine ?? new Uint8Array(0));
    t.match(members, [{ node: 2, incarnation: identity.incarnation, httpPort: 302 }]);
    t.strictSame(founding, members);
    t.strictSame(removed, [], 'members of the original cluster are not marked as removed');
    t.match(
      expected,
      [1, 3, 4, 5].map((id) => ({ id, promote: true })),
    );

    const machine = new ChatMachine();
    await machine.load(store.rows());
    const lines = await linesOf(new Exporter(machine, store, null, systemClock));
    t.strictSame(lines, await linesOf(new Exporter(cluster.world.machine, cluster.store, null, systemClock)));
    t.ok(cluster.world.machine.session(sessionId(1)), 'the backed-up cluster had a session');
    t.equal(machine.session(sessionId(1)), undefined, 'sessions are not restored');
    t.strictSame([...machine.files.leased()], []);
    const chunks = await ChunkStore.open({ disk, hasFreeSpace: async () => true, onLost: () => undefined });
    for (const [address, piece] of cluster.pieces) t.strictSame(await chunks.read(address), piece);
    await log.close();
    await store.close();
  },
);

t.test(
  'restore: rejects a directory with data; a failed restore leaves nothing and can be repeated',
  async (t) => {
    const records = await recordsOf(await smallCluster(t));
    const { root, target, names } = restoreTarget(t);
    const broken = await Restorer.begin(target);
    await t.rejects(read(records.slice(0, -1), broken), invalid);
    await broken.abort();
    t.strictSame(await names(), []);
    await mkdir(`${root}.restoring`);
    await writeFile(join(`${root}.restoring`, 'left'), 'of a restore that was killed');
    const again = await Restorer.begin(target);
    await read(records, again);
    await again.commit();
    t.strictSame(await names(), ['node-2']);
    await t.rejects(Restorer.begin(target), { code: 'DATA_FOREIGN', message: /is not empty/ });
  },
);

t.test('restore: rejects a state in a newer data format', async (t) => {
  const records = await recordsOf(await smallCluster(t, formats.newest + 1));
  const { target, names } = restoreTarget(t);
  const restorer = await Restorer.begin(target);
  await t.rejects(read(records, restorer), { code: 'DATA_NEWER' });
  await restorer.abort();
  t.strictSame(await names(), []);
});

t.test('restore: does not overwrite a data directory that was created during the restore', async (t) => {
  const { root, target, names } = restoreTarget(t);
  const restorer = await Restorer.begin(target);
  await read(await recordsOf(await smallCluster(t)), restorer);
  await mkdir(root);
  await writeFile(join(root, 'identity.json'), 'of a node that was started');
  await t.rejects(restorer.commit(), { code: 'DATA_FOREIGN' });
  await restorer.abort();
  t.strictSame(await names(), ['node-2']);
  t.strictSame(await readdir(root), ['identity.json']);
});

t.test('restore: refuses a link or a mount point before it writes anything', async (t) => {
  const { root, target, names } = restoreTarget(t);
  await mkdir(join(dirname(root), 'disk'), { recursive: true });
  await symlink('disk', root);
  await t.rejects(Restorer.begin(target), { code: 'DATA_FOREIGN', message: /symbolic link/ });
  await rm(root);
  await mkdir(root);
  if (spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', root]).status === 0) {
    await t.rejects(Restorer.begin(target), { code: 'DATA_FOREIGN', message: /mount point/ });
    spawnSync('umount', [root]);
  } else t.pass('a mount point', { skip: 'needs the right to mount a small tmpfs' });
  t.strictSame(await names(), ['disk', 'node-2']);
});

const lacking = lackingFor('btrfs');
const skip = lacking === null ? false : `needs ${lacking}`;

t.test('restore: the files keep their new owner through a power cut', { skip }, async (t) => {
  const { root: parent, target } = restoreTarget(t);
  const disk = await DiskImage.create(parent, 'btrfs');
  try {
    await chown(parent, 1234, 1234);
    const root = join(parent, 'data');
    const restorer = await Restorer.begin({ ...target, root });
    await read(await recordsOf(await smallCluster(t)), restorer);
    await restorer.commit();
    await disk.cutPower();
    const names = await readdir(root, { recursive: true });
    const owners = await Promise.all(names.map(async (name) => (await stat(join(root, name))).uid));
    t.same([...new Set(owners)], [1234]);
  } finally {
    await disk.close();
  }
});
