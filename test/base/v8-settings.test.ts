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
