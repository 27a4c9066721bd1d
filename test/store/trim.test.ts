/** Trimmed streams: the remaining records are read, exported, compared and scrubbed as before. */
import { setTimeout as delay } from 'node:timers/promises';
import * as fc from 'fast-check';
import t from 'tap';
import type { StateDamage } from '../../src/store/damage.ts';
import type { Database } from '../../src/store/database.ts';
import type { StateStore } from '../../src/store/state-store.ts';
import {
  type Backend,
  type BackendKind,
  changes,
  copyOf,
  levelOnDisk,
  mark,
  memoryLevel,
  streamOf,
} from './support/backends.ts';

function records(stream: string, from: number, to: number): [string, number, string][] {
  return Array.from({ length: to - from + 1 }, (_, at) => [stream, from + at, `text ${from + at}`]);
}

function texts(from: number, to: number): readonly string[] {
  return records('', from, to).map(([, sequence, text]) => `${sequence}:${text}`);
}

function trim(below: number, stream = 'd1') {
  return changes({}, [], [], [{ stream, below }]);
}

async function reopened(backend: Backend, store: StateStore): Promise<StateStore> {
  await store.close();
  return backend.open();
}

async function digestOf(store: StateStore, index: number): Promise<string> {
  const reported: string[] = [];
  store.watch({
    damaged: (damage) => reported.push(damage.message),
    failed: () => undefined,
    digest: (at, digest) => reported.push(`${at} ${digest}`),
  });
  store.stage(mark(index), changes({}), true);
  await store.flush();
  return reported.join('; ');
}

async function chunksOf(raw: Database): Promise<string[]> {
  return await raw.keys({ gte: 's!d1!', lt: 's!d1"' }).all();
}

async function tampered(backend: Backend, tamper: (raw: Database) => Promise<void>): Promise<void> {
  const raw = await backend.raw('state-1');
  await tamper(raw);
  await raw.close();
}

function conformance(kind: BackendKind): void {
  const title = (scenario: string): string => `trim (${kind.name}): ${scenario}`;

  t.test(
    title('trimmed records disappear at once and after reopening, and later records remain'),
    async (t) => {
      const backend = kind.make(t);
      let store = await backend.open();
      store.stage(mark(1), changes({}, [...records('d1', 1, 600), ['d10', 1, 'kept']]));
      await store.flush();
      store.stage(mark(2), changes({}, records('d1', 601, 610)));
      store.stage(mark(3), trim(300));
      t.strictSame(await streamOf(store, 'd1'), texts(300, 610), 'staged');
      const reading = streamOf(store, 'd1', { from: 250, limit: 100 });
      await store.flush();
      t.strictSame(await reading, texts(300, 399), 'during the write');
      t.strictSame(await streamOf(store, 'd1', { to: 299 }), []);
      t.strictSame(await streamOf(store, 'd1', { fromEnd: true, limit: 2 }), texts(609, 610));
      t.strictSame(await streamOf(store, 'd1', { to: 301, fromEnd: true, limit: 9 }), texts(300, 301));
      store = await reopened(backend, store);
      t.strictSame(await streamOf(store, 'd1'), texts(300, 610), 'after reopening');
      store.stage(mark(4), changes({}, records('d1', 611, 612)));
      store.stage(mark(5), trim(612));
      t.strictSame(await streamOf(store, 'd1'), texts(612, 612));
      store = await reopened(backend, store);
      t.strictSame(await streamOf(store, 'd1'), texts(612, 612));
      t.strictSame(await streamOf(store, 'd10'), ['1:kept'], 'a stream with a longer name is not affected');
      await store.close();
      await tampered(backend, async (raw) => {
        t.equal((await chunksOf(raw)).length, 1, 'trimmed records use no space');
      });
    },
  );

  t.test(title('a completely trimmed stream continues with the next sequence'), async (t) => {
    const backend = kind.make(t);
    let store = await backend.open();
    store.stage(mark(1), changes({}, records('d1', 1, 5)));
    store.stage(mark(2), trim(6));
    t.strictSame(await streamOf(store, 'd1'), []);
    store = await reopened(backend, store);
    t.strictSame(await streamOf(store, 'd1'), []);
    const copy = await copyOf(t, store, kind);
    for (const each of [store, copy]) {
      each.stage(mark(3), changes({}, records('d1', 6, 7)));
      t.strictSame(await streamOf(each, 'd1'), texts(6, 7));
    }
    t.equal(await digestOf(store, 4), await digestOf(copy, 4));
    store.stage(mark(5), changes({}, [], ['d1']));
    store.stage(mark(6), changes({}, records('d1', 1, 1)));
    store = await reopened(backend, store);
    t.strictSame(await streamOf(store, 'd1'), texts(1, 1), 'a dropped stream starts again at 1');
    await store.close();
    await copy.close();
  });

  t.test(title('a stream without records can start at any sequence'), async (t) => {
    const digests: string[] = [];
    for (const together of [true, false]) {
      const backend = kind.make(t);
      let store = await backend.open();
      store.stage(mark(1), trim(100));
      if (!together) store = await reopened(backend, store);
      store.stage(mark(2), changes({}, records('d1', 100, 104)));
      t.strictSame(await streamOf(store, 'd1'), texts(100, 104));
      if (!together) await store.flush();
      store.stage(mark(3), trim(102));
      store = await reopened(backend, store);
      t.strictSame(await streamOf(store, 'd1', { from: 50 }), texts(102, 104));
      const copy = await copyOf(t, store, kind);
      t.strictSame(await streamOf(copy, 'd1'), texts(102, 104));
      digests.push(await digestOf(store, 4), await digestOf(copy, 4));
      await store.close();
      await copy.close();
    }
    t.equal(new Set(digests).size, 1);
  });

  t.test(title('the digest depends only on the remaining records, also after an export'), async (t) => {
    const digests: string[] = [];
    for (const every of [1, 7, 50]) {
      const store = await kind.make(t).open();
      for (let first = 1; first <= 50; first += every) {
        const last = Math.min(50, first + every - 1);
        store.stage(mark(last), changes({}, records('d1', first, last)));
        await store.flush();
      }
      store.stage(mark(51), trim(12));
      if (every === 7) await store.flush();
      store.stage(mark(52), trim(30));
      digests.push(await digestOf(store, 53));
      const copy = await copyOf(t, store, kind);
      t.strictSame(await streamOf(copy, 'd1'), texts(30, 50));
      digests.push((await digestOf(copy, 54)).replace('54 ', '53 '));
      await store.close();
      await copy.close();
    }
    t.equal(new Set(digests).size, 1, digests.join('\n'));
    t.match(digests[0], /^53 [0-9a-f]{64}$/);
    const whole = await kind.make(t).open();
    whole.stage(mark(52), changes({}, records('d1', 1, 50)));
    t.not(await digestOf(whole, 53), digests[0], 'an untrimmed stream has another digest');
    await whole.close();
  });

  t.test(
    title('damage to a trimmed stream is detected on read, on export and on the next trim'),
    async (t) => {
      const backend = kind.make(t);
      let store = await backend.open();
      for (let at = 1; at <= 9; at++) {
        store.stage(mark(at), changes({}, records('d1', at, at)));
        await store.flush();
      }
      store.stage(mark(10), trim(4));
      await store.close();
      await tampered(backend, async (raw) => {
        const [first] = await chunksOf(raw);
        await raw.del(first ?? '');
      });
      store = await backend.open();
      const reported: StateDamage[] = [];
      store.watch({
        damaged: (damage) => reported.push(damage),
        failed: () => undefined,
        digest: () => undefined,
      });
      await t.rejects(streamOf(store, 'd1'), { code: 'DATA_DAMAGED', kind: 'gap' });
      const exported = await store.exportSnapshot();
      const read = async (): Promise<void> => {
        for await (const frame of exported.chunks) t.ok(frame.length > 0);
      };
      await t.rejects(read(), { code: 'DATA_DAMAGED', kind: 'gap' }, 'the damaged stream is not exported');
      t.equal(reported.length, 2);
      store.stage(mark(11), trim(6));
      await t.rejects(store.flush(), { code: 'DISK_FAILED' });
      await store.close().catch(() => undefined);
      await t.rejects(
        backend.open(),
        { code: 'DATA_DAMAGED' },
        'a state that cannot be trimmed is not used again',
      );
    },
  );

  t.test(
    title('the scrub detects damage in the remaining records, and accepts trims while it runs'),
    async (t) => {
      for (const breaks of [false, true]) {
        const backend = kind.make(t);
        let store = await backend.open();
        for (let at = 1; at <= 200; at++) {
          store.stage(mark(at), changes({}, records('d1', at, at)));
          await store.flush();
        }
        store.stage(mark(201), trim(20));
        store = await reopened(backend, store);
        if (breaks) {
          await store.close();
          await tampered(backend, async (raw) => raw.del((await chunksOf(raw)).at(-1) ?? ''));
          store = await backend.open();
        }
        const reported: StateDamage[] = [];
        store.watch({
          damaged: (damage) => reported.push(damage),
          failed: () => undefined,
          digest: () => undefined,
        });
        let trimmed = 20;
        // Without a pending timer, the scrub is reading files, which takes real time.
        for (let passedMs = 0; passedMs < 60_000 && reported.length === 0;) {
          if (backend.clock.timers === 0) {
            await delay(1);
            continue;
          }
          await backend.clock.advance(25);
          passedMs += 25;
          // Trims the records that the scrub is about to read.
          if (passedMs < 30_000 || passedMs > 30_100 || breaks) continue;
          trimmed += 30;
          store.stage(mark(201 + trimmed), trim(trimmed));
          await store.flush();
        }
        t.equal(reported.length, breaks ? 1 : 0, `${reported[0]?.message}`);
        await store.close();
      }
    },
  );
}

conformance(levelOnDisk);
conformance(memoryLevel);

type Step =
  | { readonly kind: 'append'; readonly count: number }
  | { readonly kind: 'trim'; readonly share: number }
  | { readonly kind: 'flush' | 'reopen' | 'copy' | 'drop' };

const steps: fc.Arbitrary<Step[]> = fc.array(
  fc.oneof(
    {
      weight: 5,
      arbitrary: fc.record({ kind: fc.constant('append' as const), count: fc.integer({ min: 1, max: 300 }) }),
    },
    { weight: 4, arbitrary: fc.record({ kind: fc.constant('trim' as const), share: fc.nat({ max: 100 }) }) },
    { weight: 3, arbitrary: fc.record({ kind: fc.constant('flush' as const) }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('reopen' as const) }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('copy' as const) }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('drop' as const) }) },
  ),
  { minLength: 5, maxLength: 30 },
);

t.test(
  'trim: a stream keeps exactly its untrimmed records under random writes, reopenings and exports',
  async (t) => {
    await fc.assert(
      fc.property(steps, async (plan) => {
        let backend = memoryLevel.make(t);
        let store = await backend.open();
        let [first, last, index] = [1, 0, 0];
        for (const step of plan) {
          index += 1;
          if (step.kind === 'append') {
            store.stage(mark(index), changes({}, records('d1', last + 1, last + step.count)));
            last += step.count;
          } else if (step.kind === 'trim') {
            first += Math.floor(((last + 1 - first) * step.share) / 100);
            store.stage(mark(index), trim(first));
          } else if (step.kind === 'drop') {
            store.stage(mark(index), changes({}, [], ['d1']));
            [first, last] = [1, 0];
          } else if (step.kind === 'flush') await store.flush();
          else if (step.kind === 'reopen') store = await reopened(backend, store);
          else if (store.mark !== null) {
            const target = memoryLevel.make(t);
            const copy = await target.open();
            const install = await copy.beginInstall();
            for await (const frame of (await store.exportSnapshot()).chunks) await install.write(frame);
            await install.commit();
            await store.close();
            [backend, store] = [target, copy];
          }
          const found = await streamOf(store, 'd1');
          const expected = texts(first, last);
          if (found.join() !== expected.join())
            throw new Error(`${found.length} records instead of ${expected.length}`);
        }
        await store.close();
      }),
      { numRuns: 40 },
    );
  },
);
