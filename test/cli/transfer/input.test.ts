/** Import files in the encodings that editors write, and files of the wrong kind. */
import { gzipSync } from 'node:zlib';
import t from 'tap';
import { messenger } from '../../../src/cli/transfer/readers/messenger.ts';
import { sql } from '../../../src/cli/transfer/readers/sql.ts';
import { World } from '../../chat/support/world.ts';
import { tarOf, zipOf } from './support/archives.ts';
import { type Files, importFiles, type Settings, transcriptOf } from './support/imports.ts';
import { samples } from './support/samples.ts';

async function passwordIn(file: Buffer | string, settings: Settings = {}): Promise<string | undefined> {
  const world = new World();
  await importFiles(world, { file }, settings);
  return world.machine.accountByName('gerd')?.passwordHash;
}

const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');
const utf16 = (text: string): Buffer => Buffer.from(`\ufeff${text}`, 'utf16le');

const database = JSON.stringify({ user_list: [{ username: 'gerd', password: 'grün' }] });
const dump = `CREATE TABLE users (id int, name text, password text) CHARSET=latin1;
INSERT INTO users VALUES (1,'gerd','grün');
`;
const lines = `{"kind":"conclave-export","version":1}
{"kind":"account","account":"00000000-0000-4000-8000-000000000001","accountKind":"member","name":"gerd","displayName":null,"email":null,"password":"grün","createdMs":0,"sent":0}
{"kind":"end"}
`;
const forms = [database, dump, lines];

t.test('import: reads the same password from a file in any supported encoding', async (t) => {
  for (const text of forms) {
    for (const content of [
      text,
      `\ufeff${text}`,
      utf16(text),
      utf16(text).swap16(),
      latin1(text),
      text.replaceAll('\n', '\r\n'),
      gzipSync(text),
    ])
      t.equal(await passwordIn(content), 'plain grün');
  }
});

t.test('import: every system gives the same result however its files are saved or packed', async (t) => {
  for (const [system, files] of Object.entries(samples)) {
    const saved = (save: (text: string) => string | Buffer): Files =>
      Object.fromEntries(
        Object.entries(files).map(([path, content]) => [
          path,
          typeof content === 'string' ? save(content) : content,
        ]),
      );
    const variants = {
      mark: saved((text) => `\ufeff${text.replaceAll('\n', '\r\n')}`),
      cr: saved((text) => text.replaceAll('\n', '\r')),
      utf16: saved(utf16),
      zip: { 'a.zip': zipOf({ ...files, '__MACOSX/._channels.json': 'x' }) },
      tar: { 'a.tgz': gzipSync(await tarOf(files)) },
    };
    const expected = await transcriptOf(files);
    for (const [name, variant] of Object.entries(variants))
      t.same(await transcriptOf(variant), expected, `${system}, ${name}`);
  }
});

t.test('import: rejects an unpaired surrogate and names its position', async (t) => {
  for (const text of [database, lines]) {
    await t.rejects(passwordIn(text.replace('grün', 'gr\\udcfcn')), {
      code: 'USAGE',
      message: /(?:user_list\.0\.password|file:2) holds half/,
    });
  }
});

t.test('import: rejects an ambiguous encoding until it is declared', async (t) => {
  for (const text of forms) {
    const content = latin1(text.replace('grün', 'Muñoz').replace(' CHARSET=latin1', ''));
    await t.rejects(passwordIn(content), {
      code: 'BAD_ENCODING',
      message: /0xF1 may be "ñ" .* or "ń" .*--encoding windows-1252/,
    });
    t.equal(await passwordIn(content, { encoding: 'latin1' }), 'plain Muñoz');
  }
  t.equal(
    await passwordIn(latin1(`/*!40101 SET NAMES latin1 */;\n${dump.replace('grün', 'Muñoz')}`)),
    'plain Muñoz',
  );
  await t.rejects(passwordIn(dump, { encoding: 'klingon' }), { code: 'UNKNOWN_CHARSET' });
});

t.test('import: names the cause for a wrong kind of file before importing anything', async (t) => {
  const changedZip = latin1(zipOf({ dump }).toString('latin1').replace('gerd', 'gert'));
  const cases: [content: string | Buffer, cause: RegExp, settings?: Settings][] = [
    ['', /it is empty/],
    [latin1('PK\x03\x04\x14'), /ZIP archive is incomplete/],
    [changedZip, /does not match its checksum/],
    [gzipSync(dump).subarray(0, 40), /cannot be read: unexpected end/],
    [(await tarOf({ dump })).subarray(0, 550), /cannot be read/],
    [zipOf({ dump, lines }), /import one system at a time/],
    ['CONCLAVE BACKUP\n', /restore/],
    ['<!DOCTYPE html>', /export again, as JSON/],
    ['[{"ts":"1.2"}]', /import the whole archive/],
    ['Dear Ida', /it begins with "Dear Ida"/],
    [lines, /is an export of Conclave, not a JSON database/, { reader: messenger }],
    ['[12:00] <ann> hi\n', /file:1: the log does not name its date/],
    [lines.replace('{"kind":"end"}\n', ''), /cut: its last line is not/],
    [utf16(dump.replace('ü', '├╝')), /--result-file/],
    ['', /no SQL dump/, { reader: sql }],
    ['CREATE TABLE cats (name text);', /no rows of users, groups or messages; its tables are cats/],
    ["INSERT INTO users (id, wer) VALUES (1, 'a');", /users has no column name or username: it has id, wer/],
    ['{"users":[]}', /user_list is missing; there is users/, { reader: messenger }],
    ['{"user_list":[}', /no JSON: line 1, column 15/],
    ['{"guild":{},\n"channel":{},\n"messages":[{}', /file:3: invalid JSON: the file is cut/],
    [`{"guild":{},\n"a":${'['.repeat(999)}`, /file:2: invalid JSON: more than 200 levels/],
  ];
  for (const [file, message, settings] of cases) {
    const world = new World();
    await t.rejects(importFiles(world, { file }, settings), { code: 'USAGE', message }, String(message));
    t.equal(world.index, 0);
  }
});
