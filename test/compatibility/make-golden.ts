/** Writes the encodings of a released version: `node test/compatibility/make-golden.ts FORMAT`. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { checkout } from '../harness/built-programs.ts';
import type { ChatCode } from './golden.ts';
import { goldenOf } from './golden.ts';
import { released, releases } from './released.ts';

const format = Number(process.argv[2]);
const commit = new Map(Object.entries(releases)).get(String(format));
const release = commit === undefined ? null : await released(commit);
if (release === null) throw new Error(`no released version has format ${process.argv[2]}`);

const load = (file: string): Promise<object> =>
  import(pathToFileURL(join(release.root, 'src', 'chat', file)).href);
const files = [
  'codecs/receipt-codec.ts',
  'codecs/bytes.ts',
  'machine.ts',
  // Format 2 has these functions elsewhere than later ones.
  ...(format === 2
    ? ['codecs/codec.ts', 'codecs/fingerprint.ts']
    : ['commands/proposal-codec.ts', 'commands/registry.ts']),
];
const code = Object.assign({}, ...(await Promise.all(files.map(load)))) as ChatCode;
const golden = join(checkout, 'test', 'compatibility', `format-${format}.golden.json`);
await writeFile(golden, `${JSON.stringify(goldenOf(code, format), null, 1)}\n`);
