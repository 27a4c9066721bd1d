/** The files of folders and archives: their list, and their bytes. */
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import * as fc from 'fast-check';
import t, { type Test } from 'tap';
import { CodedError } from '../../../src/base/errors.ts';
import { FileList } from '../../../src/cli/transfer/input/file-list.ts';
import { headOf, Input } from '../../../src/cli/transfer/input/input.ts';
import { tarOf, zipOf } from './support/archives.ts';
import { writeFiles } from './support/imports.ts';

async function opened(folder: string, path: string): Promise<Input> {
  const scratch = join(folder, `scratch-${readdirSync(folder).length}`);
  mkdirSync(scratch);
  const input = new Input({ scratch, encoding: undefined, withFiles: true });
  await input.open(path);
  return input;
}

async function contentsOf(input: Input): Promise<readonly Buffer[]> {
  const contents: Buffer[] = [];
  for (const file of input.files()) contents.push(await buffer(input.read(file)));
  return contents;
}

/** Returns a function that reads all files of an archive. */
function unpacker(t: Test): (archive: Buffer) => Promise<readonly Buffer[]> {
  const folder = t.testdir();
  return async (archive) => contentsOf(await opened(folder, writeFiles(folder, { archive })));
}

const counted = (length: number): Buffer => Buffer.from(Uint8Array.from({ length }, (_, at) => at % 251));

t.test('file list: finds and orders paths in any spelling of accents, and keeps the spelling', async (t) => {
  const path = fc.string({ unit: fc.constantFrom('a', '/', ' ', '"', 'é', 'e\u0301', '\ufeff', '😀') });
  const property = fc.property(fc.array(path, { size: 'large' }), path, async (paths, prefix) => {
    const list = new FileList();
    const sources = ['even', 'odd'].map((name) =>
      list.source(async function* (place: number, given) {
        yield Buffer.from(`${name} ${place} ${given}`);
      }),
    );
    const model = new Map<string, string>();
    for (const [at, each] of paths.entries()) {
      sources[at % 2]?.({ path: each, modifiedMs: at, place: at });
      model.set(each.normalize('NFC'), `${at % 2 === 0 ? 'even' : 'odd'} ${at} ${each}`);
    }
    const expected = [...model]
      .filter(([key]) => key.startsWith(prefix.normalize('NFC')))
      .sort(([a], [b]) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
    const found: string[] = [];
    for (const file of list.startingWith(prefix)) {
      found.push(String(await buffer(file.read())));
      if (list.get(file.path.normalize('NFD'))?.modifiedMs !== file.modifiedMs) return false;
    }
    return list.size === model.size && found.join('\n') === expected.map(([, text]) => text).join('\n');
  });
  await t.resolves(fc.assert(property, { seed: 19, numRuns: 200 }));
});

t.test('input: a folder, ZIP and tar give the same bytes at every size', async (t) => {
  const sizes = [0, 1, 63, 64, 65_500, 65_535, 65_536, 65_537, 200_000];
  const files = Object.fromEntries(sizes.map((size, at) => [`d/${at}`, counted(size)]));
  const folder = t.testdir();
  const forms = {
    folder: files,
    zip: { archive: zipOf(files) },
    deflated: { archive: zipOf(files, { level: 9 }) },
    stored: { archive: zipOf(files, { isStored: true }) },
    tar: { archive: await tarOf(files) },
  };
  for (const [name, form] of Object.entries(forms)) {
    const input = await opened(folder, writeFiles(join(folder, name), form));
    t.equal([...input.unused()].length, sizes.length, name);
    t.ok(
      (await contentsOf(input)).every((content, at) => content.equals(counted(sizes[at] ?? -1))),
      name,
    );
    t.same([...input.unused()], [], name);
  }
});

t.test('input: refuses a file of a ZIP archive that is larger or smaller than stated', async (t) => {
  const unpack = unpacker(t);
  for (const size of [10, 1_000, 200_000]) {
    for (const statedBytes of [0, size - 1, size + 1]) {
      await t.rejects(
        unpack(zipOf({ file: counted(size) }, { level: 9, statedBytes })),
        { code: 'USAGE', message: /file cannot be read: it does not have the size/ },
        `${size} as ${statedBytes}`,
      );
    }
  }
});

t.test('input: reads an empty file that a ZIP archive calls compressed', async (t) => {
  const archive = zipOf({ file: '' }, { isStored: true });
  // The method, in the file's header and in the archive's list.
  for (const at of [8, archive.indexOf('PK\x01\x02') + 10]) archive[at] = 8;
  t.same(await unpacker(t)(archive), [Buffer.alloc(0)]);
});

t.test('input: a ZIP archive with any one byte changed is refused, or gives the right bytes', async (t) => {
  const unpack = unpacker(t);
  const content = counted(40);
  const archive = zipOf({ file: content }, { level: 9 });
  const wrong: number[] = [];
  let refused = 0;
  // With another signature it is no archive.
  for (let at = 4; at < archive.length; at++) {
    try {
      const contents = await unpack(Buffer.from(archive.with(at, (archive[at] ?? 0) ^ 0x55)));
      if (!contents.every((each) => each.equals(content))) wrong.push(at);
    } catch (error) {
      if (!(error instanceof CodedError)) throw error;
      refused += 1;
    }
  }
  t.same(wrong, []);
  t.ok(refused > content.length);
});

t.test('input: closes a file of which only the beginning is read', async (t) => {
  const folder = t.testdir();
  writeFileSync(join(folder, 'plain'), counted(500_000));
  const [file] = (await opened(folder, join(folder, 'plain'))).files();
  if (file === undefined) throw new Error('the file is not listed');
  const before = readdirSync('/dev/fd').length;
  for (let count = 0; count < 10; count++) await headOf(file);
  t.equal(readdirSync('/dev/fd').length, before);
});
