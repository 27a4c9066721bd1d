import { execFileSync } from 'node:child_process';
import t from 'tap';
import { MIB } from '../../src/base/limits.ts';
import { HeapGrowth } from '../../src/base/v8-settings.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';

t.test('a large process grows little between collections, except for a while after a surge', async (t) => {
  // Makes this process large. The teardown keeps it from being collected.
  const held = Buffer.alloc(200 * MIB);
  t.teardown(() => void held.length);
  const clock = new VirtualClock();
  const flags: string[] = [];
  const growth = new HeapGrowth(clock, (flag) => void flags.push(flag));
  t.same(flags.splice(0), ['--heap-growing-percent=30']);
  await clock.advance(1_500);
  t.same(flags.splice(0), ['--heap-growing-percent=30'], 'it checks each second');
  growth.expectSurge();
  await clock.advance(9_000);
  t.same(flags.splice(0), ['--heap-growing-percent=300'], 'the check that was due does not end it');
  await clock.advance(1_000);
  t.same(flags.splice(0), ['--heap-growing-percent=30']);
});

t.test('new objects stay young, although all earlier ones from the same place have survived', async (t) => {
  const settings = new URL('../../src/base/v8-settings.ts', import.meta.url);
  const isYoungAfter = (statement: string) => {
    const program = `import { keepNewObjectsYoung } from '${settings}';
      ${statement};
      const [make, kept] = [(number) => ({ number }), []];
      %PrepareFunctionForOptimization(make);
      for (let number = 0; number < 500_000; number++) kept.push(make(number));
      %PrepareFunctionForOptimization(make);
      %OptimizeFunctionOnNextCall(make);
      console.log(%InYoungGeneration(make(0)));`;
    const flags = [
      '--allow-natives-syntax',
      '--max-semi-space-size=1',
      '--import=tsx',
      '--input-type=module',
    ];
    return execFileSync(process.execPath, [...flags, '-e', program], { encoding: 'utf8' }).trim();
  };
  t.equal(isYoungAfter('keepNewObjectsYoung()'), 'true');
  t.equal(isYoungAfter(''), 'false', 'without the setting');
});

t.test('a semi-space grows to 16 MiB, also where V8 would allow more', async (t) => {
  const settings = new URL('../../src/base/v8-settings.ts', import.meta.url);
  const largestMibAfter = (statement: string) => {
    const program = `import { getHeapSpaceStatistics } from 'node:v8';
      import { keepNewObjectsYoung, limitYoungGeneration } from '${settings}';
      keepNewObjectsYoung();
      ${statement};
      let [kept, largest] = [[], 0];
      for (let turn = 0; turn < 300; turn++) {
        kept.push(Array.from({ length: 40 }, () => new Array(1_000).fill(turn)));
        await new Promise(setImmediate);
        const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
        largest = Math.max(largest, young.space_used_size + young.space_available_size);
      }
      console.log(largest);`;
    const flags = [
      '--min-semi-space-size=1',
      '--max-semi-space-size=32',
      // While it marks, Node.js 24 lets the young generation overflow.
      '--no-incremental-marking',
      '--import=tsx',
      '--input-type=module',
    ];
    const bytes = Number(execFileSync(process.execPath, [...flags, '-e', program]));
    return 2 ** Math.round(Math.log2(bytes / MIB));
  };
  t.equal(largestMibAfter('limitYoungGeneration()'), 16);
  t.equal(largestMibAfter(''), 32, 'without the setting');
});
