import { readdir, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { backupName, removeOldBackups } from '../../../src/cli/commands/backup-rotation.ts';

const dayMs = 24 * 3_600_000;
const nowMs = Date.UTC(2026, 11, 24, 3);

t.test('rotation: the newest backups stay, and everything that is none', async (t) => {
  t.equal(backupName(nowMs), 'conclave-2026-12-24T03-00-00Z.backup');
  const days = [0, 1, 2, 3, 4].map((ago) => backupName(nowMs - ago * dayMs));
  const others = ['conclave-2020.backup', 'notes.txt', 'conclave-2020-01-01T00-00-00Z.backup.gz'];
  const [abandoned, current] = [`${backupName(nowMs - 9 * dayMs)}.part`, `${backupName(nowMs - dayMs)}.part`];
  const names = [...days, ...others, abandoned, current];
  const directory = t.testdir(Object.fromEntries(names.map((name) => [name, 'x'])));
  await utimes(join(directory, abandoned), new Date(nowMs - 8 * dayMs), new Date(nowMs - 8 * dayMs));
  await utimes(join(directory, current), new Date(nowMs), new Date(nowMs));

  const removed = await removeOldBackups(directory, 3, nowMs);
  t.strictSame([...removed].sort(), [...days.slice(3), abandoned].sort());
  t.strictSame((await readdir(directory)).sort(), [...days.slice(0, 3), ...others, current].sort());
  t.strictSame(await removeOldBackups(directory, 3, nowMs), [], 'nothing is left to remove');
});

t.test('rotation: backups dated in the future do not displace the new one', async (t) => {
  const names = [-1, 0, 400].map((days) => backupName(nowMs + days * dayMs));
  const directory = t.testdir(Object.fromEntries(names.map((name) => [name, 'x'])));
  t.strictSame(await removeOldBackups(directory, 1, nowMs), names.slice(0, 1));
});
