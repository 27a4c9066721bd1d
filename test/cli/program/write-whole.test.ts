import { execFileSync } from 'node:child_process';
import { existsSync, fstatSync, statSync } from 'node:fs';
import { open, readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import { writeWhole } from '../../../src/cli/program/write-whole.ts';

async function* content(breaks = false): AsyncGenerator<string> {
  yield 'one\n';
  if (breaks) throw new Error('the node went away');
  yield 'two\n';
}

t.test(
  'atomic write: creates a file readable only by its owner, and keeps the old file after a failure',
  async (t) => {
    const directory = t.testdir({ old: 'kept' });
    const [file, old] = [join(directory, 'new'), join(directory, 'old')];
    await writeWhole(file, content());
    t.equal(await readFile(file, 'utf8'), 'one\ntwo\n');
    t.equal((await stat(file)).mode & 0o777, 0o600);
    await t.rejects(writeWhole(old, content(true)), { message: 'the node went away' });
    t.equal(await readFile(old, 'utf8'), 'kept');
    t.strictSame((await readdir(directory)).sort(), ['new', 'old']);
  },
);

t.test('atomic write: reports a path that cannot be written as a usage error', async (t) => {
  const file = join(t.testdir({}), 'nowhere', 'file');
  await t.rejects(writeWhole(file, content()), {
    code: 'USAGE',
    message: `${file} cannot be written: ENOENT`,
  });
});

t.test(
  'atomic write: the partial file exists before the content can fail, so that it is always removed',
  async (t) => {
    const directory = t.testdir({});
    const found: boolean[] = [];
    async function* look(part: string): AsyncGenerator<string> {
      found.push(existsSync(part));
      yield* content(true);
    }
    const files = Array.from({ length: 50 }, (_, at) => join(directory, `${at}`));
    await Promise.allSettled(files.map((file) => writeWhole(file, look(`${file}.part`))));
    t.same(
      found,
      files.map(() => true),
    );
    t.same(await readdir(directory), []);
  },
);

t.test(
  'atomic write: syncs the content before the file has its name, and the directory afterwards',
  async (t) => {
    const directory = t.testdir({});
    const file = join(directory, 'new');
    const handle = await open(directory);
    await handle.close();
    const syncs: unknown[] = [];
    t.capture(Object.getPrototypeOf(handle), 'sync', function (this: typeof handle) {
      syncs.push({ isDirectory: fstatSync(this.fd).isDirectory(), isNamed: existsSync(file) });
    });
    await writeWhole(file, content());
    t.same(syncs, [
      { isDirectory: false, isNamed: false },
      { isDirectory: true, isNamed: true },
    ]);
  },
);

t.test('a pipe is refused instead of replaced', async (t) => {
  const pipe = join(t.testdir({}), 'pipe');
  execFileSync('mkfifo', [pipe]);
  await t.rejects(writeWhole(pipe, content()), { code: 'USAGE', message: /device or pipe/ });
  t.ok(statSync(pipe).isFIFO());
});
