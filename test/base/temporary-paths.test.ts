import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import t from 'tap';

/** The thread pool deletes and renames files while the directory is removed, as `level` does. */
const program = `import { mkdirSync, rename, unlink, writeFileSync } from 'node:fs';
  import { removeAtExit } from '${new URL('../../src/base/temporary-paths.ts', import.meta.url)}';
  const files = Array.from({ length: 200 }, (_, number) => 'copy/state/' + number);
  mkdirSync('copy/state', { recursive: true });
  for (const file of files) writeFileSync(file, 'private');
  process.on('exit', () => {
    for (const [at, file] of files.entries())
      if (at % 2 === 0) unlink(file, () => {});
      else rename(file, file + '.old', () => {});
  });
  removeAtExit('copy');
  setInterval(() => {}, 60_000);
  process.kill(process.pid, process.argv[1]);`;

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
  t.test(`temporary paths: ${signal} removes a directory that other threads change`, async (t) => {
    const cwd = t.testdir();
    const args = ['--input-type=module', '-e', program, signal];
    const { status, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8', timeout: 60_000 });
    t.same({ status, stderr, left: readdirSync(cwd) }, { status: 130, stderr: '', left: [] });
  });
}
