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

t.test('frequent full collections make room for 48 MiB of buffers, until the next check', async (t) => {
  const url = (path: string) => new URL(path, import.meta.url);
  const program = `import { getHeapStatistics } from 'node:v8';
    import { HeapGrowth } from '${url('../../src/base/v8-settings.ts')}';
    import { VirtualClock } from '${url('../harness/virtual-clock.ts')}';
    globalThis.kept = [Array.from({ length: 8_000 }, () => new Array(1_000).fill(1)), Buffer.alloc(${100 * MIB})];
    gc();
    const [clock, rooms] = [new VirtualClock(), []];
    let [percent, seen] = [0, 0];
    new HeapGrowth(clock, (flag) => (percent = Number(flag.split('=')[1])));
    new PerformanceObserver((list) => (seen += list.getEntries().length)).observe({ type: 'gc' });
    for (const kinds of [['major', 'major', 'minor', 'minor'], ['major', 'major', 'major'], ['major']]) {
      seen = 0;
      for (const type of kinds) type === 'major' ? gc() : gc({ type });
      while (seen < kinds.length) await new Promise(setImmediate);
      await clock.advance(1_000);
      rooms.push({ percent, mib: (percent / 100) * getHeapStatistics().used_heap_size / ${MIB} });
    }
    console.log(JSON.stringify(rooms));`;
  const flags = ['--expose-gc', '--no-incremental-marking', '--input-type=module'];
  const output = execFileSync(process.execPath, [...flags, '-e', program], { encoding: 'utf8' });
  const [two, three, one] = JSON.parse(output);
  t.equal(two.percent, 30, 'young collections do not count');
  t.ok(Math.abs(three.mib - 48) < 2, `${three.mib} MiB`);
  t.equal(one.percent, 30);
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
    const flags = ['--allow-natives-syntax', '--max-semi-space-size=1', '--input-type=module'];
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
      // While it marks, V8 lets the young generation overflow.
      '--no-incremental-marking',
      '--input-type=module',
    ];
    const bytes = Number(execFileSync(process.execPath, [...flags, '-e', program]));
    return 2 ** Math.round(Math.log2(bytes / MIB));
  };
  t.equal(largestMibAfter('limitYoungGeneration()'), 16);
  t.equal(largestMibAfter(''), 32, 'without the setting');
});
