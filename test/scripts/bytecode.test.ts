import { spawnSync } from 'node:child_process';
import { cpSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { bytecodeOf, fromBytecode } from '../../scripts/support/bytecode.ts';
import { nodeBundle } from '../../src/base/package-files.ts';
import { youngGenerationFlag } from '../../src/base/v8-settings.ts';
import { checkout } from '../harness/built-programs.ts';

const source = Buffer.from('(function (n) { const twice = () => 2 * n; return twice(); })');
const stored = bytecodeOf(source, 'made.js');

t.test('bytecode: a script runs from it', async (t) => {
  t.equal(fromBytecode(source, 'loaded.js', stored)?.runInThisContext()(21), 42);
});

t.test('bytecode: that of another source of the same length is not used', async (t) => {
  const other = Buffer.from(String(source).replace('2 * n', '3 * n'));
  t.equal(fromBytecode(other, 'other.js', stored), null);
});

t.test('bytecode: it is not used when a byte is changed or its end is missing', async (t) => {
  const used = [...stored.keys()].filter((at) => {
    const changed = Buffer.from(stored);
    changed.writeUInt8(stored.readUInt8(at) ^ 1, at);
    return [changed, stored.subarray(0, at)].some((each) => fromBytecode(source, 'bad.js', each) !== null);
  });
  t.same(used, []);
});

t.test('bytecode: the built node uses it, and where it cannot, compiles only what runs', async (t) => {
  // Below the checkout, whose native packages it needs.
  const copy = t.testdir({
    'package.json': readFileSync(join(checkout, 'package.json')),
    'spy.cjs': `const vm = require('node:vm');
      const run = vm.Script.prototype.runInThisContext;
      vm.Script.prototype.runInThisContext = function () {
        const isWhole = this.createCachedData().length > ${statSync(join(checkout, nodeBundle.bytecode)).size / 2};
        console.log(this.cachedDataRejected === false ? 'from bytecode' : isWhole ? 'compiled whole' : 'from source');
        process.on('exit', () => console.log(require('node:v8').getHeapStatistics().heap_size_limit >> 20));
        return run.call(this);
      };`,
  });
  const filter = (path: string): boolean => !/\.map$|api-docs$/.test(path);
  cpSync(join(checkout, 'dist/programs'), join(copy, 'dist/programs'), { recursive: true, filter });
  const help = (...flags: readonly string[]): string => {
    const args = [...flags, '--require', './spy.cjs', 'dist/programs/node.js', '--help'];
    const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: copy, encoding: 'utf8' });
    return stdout + stderr;
  };
  t.match(help(), /^from bytecode\nUsage: /);
  t.match(
    help(youngGenerationFlag, '--max-old-space-size=300'),
    /^from bytecode\n.*\n348\n$/s,
    'with limits of the heap, which hold',
  );
  t.match(help('--expose-gc'), /^from source\nUsage: /, 'with other flags of V8');
  writeFileSync(join(copy, nodeBundle.bytecode), '');
  t.match(help(), /^from source\nUsage: /, 'with an empty file');
  rmSync(join(copy, nodeBundle.bytecode));
  t.match(help(), /^from source\nUsage: /, 'without the file');
});

// The bundler escapes strings, but not regular expressions.
t.test('bytecode: the source of the node is ASCII, which V8 keeps in half the memory', async (t) => {
  const lines = readFileSync(join(checkout, nodeBundle.script), 'utf8').split('\n');
  t.same(
    lines.filter((line) => /\P{ASCII}/u.test(line)),
    [],
  );
});
