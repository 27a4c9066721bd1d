import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { programs } from '../../../src/base/package-files.ts';

const checkout = fileURLToPath(new URL('../../..', import.meta.url));
const read = (file: string): string => readFileSync(`${checkout}${file}`, 'utf8');

t.test('programs: each one checks the version of Node.js before any other import', async (t) => {
  const ofScripts = [...read('package.json').matchAll(/node (\S+\.ts)/g)];
  t.ok(ofScripts.length > 5, 'the programs in package.json were found');
  const { 'require-node': _check, hasher, 'search-index': index, 'bench-load': load, ...direct } = programs;
  t.ok(hasher && index && load, 'programs that others start');
  for (const file of [...ofScripts.map(([, file = '']) => file), ...Object.values(direct)]) {
    t.match(/^import .*/m.exec(read(file))?.[0], /require-node\.ts/, file);
  }
});

t.test('programs: refuse Node.js 24 with a one-line error', async (t) => {
  const old =
    'Object.defineProperty(process, "versions", { value: { ...process.versions, node: "24.16.0" } })';
  const flags = ['--import', `data:text/javascript,${encodeURIComponent(old)}`];
  const { status, stdout, stderr } = spawnSync(process.execPath, [...flags, 'scripts/cluster.ts'], {
    cwd: checkout,
    encoding: 'utf8',
  });
  t.match(stderr, /^Conclave needs Node\.js 26 or later; .* is 24\.16\.0\. .*\n$/);
  t.equal(stdout, '');
  t.equal(status, 78);
});
