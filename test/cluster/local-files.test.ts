/** Commands whose own files cannot be written: one line names the cause, no node is blamed, and nothing is left half done. */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { programArguments } from '../harness/built-programs.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { fileTimeoutMs } from './support/file-timeout.ts';

t.setTimeout(fileTimeoutMs);
const cluster = await RealCluster.start({ nodes: 1, tls: true, label: 'local-files' });
t.teardown(() => cluster.dispose());
const canLimit = spawnSync('prlimit', ['--version']).status === 0 && existsSync('/dev/full');
const skip = !canLimit && 'needs Linux and prlimit (Debian package util-linux)';

/** Beyond `fileBytes`, a write is cut short and the next one fails, as on a full disk. */
function admin(line: string, fileBytes?: number) {
  const limit = fileBytes === undefined ? [] : ['prlimit', `--fsize=${fileBytes}`];
  const command = [...limit, process.execPath, ...programArguments('admin')];
  const { status, stdout, stderr } = spawnSync('sh', ['-c', `"$@" ${line}`, 'sh', ...command], {
    cwd: cluster.root,
    encoding: 'utf8',
  });
  return { status, stdout, stderr };
}

t.test('local files: a path that cannot exist', async (t) => {
  writeFileSync(join(cluster.root, 'file'), '');
  t.match(admin('export file/x'), { status: 64, stderr: /^file\/x cannot be written: ENOTDIR.*\n$/ });
  t.match(admin('keys --out file/x'), { status: 74, stderr: /^ENOTDIR: .*file\/x'\n$/ });
});

t.test('local files: export writes to the standard output for the name -, as without a name', async (t) => {
  t.equal(admin('export >whole').status, 0);
  const whole = readFileSync(join(cluster.root, 'whole'), 'utf8');
  t.match(whole, /\{"kind":"end"\}\n$/);
  t.strictSame(admin('export -'), { status: 0, stdout: whole, stderr: '' });
  t.notOk(existsSync(join(cluster.root, '-')));
});

t.test('local files: a standard output that loses its last byte, or everything', { skip }, async (t) => {
  const { size } = statSync(join(cluster.root, 'whole'));
  const failed = { status: 74, stderr: /^The standard output cannot be written: E(FBIG|NOSPC)\n$/ };
  t.match(admin('export >cut', size - 1), failed);
  t.match(admin('token >/dev/full'), failed);
});

t.test('local files: keys are replaced all together or not at all', { skip }, async (t) => {
  const keys = join(cluster.root, 'keys');
  const content = () => readdirSync(keys).map((name) => readFileSync(join(keys, name), 'utf8'));
  const before = content();
  const betweenKeyAndCertificate = 400;
  t.match(admin('keys --force', betweenKeyAndCertificate), {
    status: 74,
    stderr: /No key or certificate was changed/,
  });
  t.strictSame(content(), before);
});

t.test('local files: no key is overwritten', async (t) => {
  for (const [command, name] of [
    ['backup', 'backup.key'],
    ['export', 'cluster.key'],
  ] as const) {
    t.match(admin(`${command} ./${name}`), { status: 64, stderr: /is not overwritten/ });
    t.match(readFileSync(join(cluster.root, name), 'utf8'), /^[0-9a-f]{64}\n$/);
  }
});
