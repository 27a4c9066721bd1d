import { createHash } from 'node:crypto';
import t from 'tap';
import { MIB } from '../../src/base/limits.ts';
import type { Database } from '../../src/store/database.ts';
import { DROP_RANGE } from '../../src/store/keys.ts';
import { readKeys } from '../../src/store/view.ts';
import { until } from '../harness/until.ts';
import { changes, levelOnDisk, mark, streamOf } from './support/backends.ts';

/** Compresses to 40 kB. */
const text = createHash('shake128', { outputLength: 40_000 }).digest('base64');
const records = (stream: string) => Array.from({ length: 50 }, (_, at) => [stream, at + 1, text] as const);

t.test(
  'reclaimer: the scrub frees the space of removed records, and compacts nothing otherwise',
  async (t) => {
    const backend = levelOnDisk.make(t);
    const { disk, clock } = backend;
    const first = await backend.open();
    first.stage(mark(1), changes({}, ['a', 'b', 'c'].flatMap(records)));
    await first.close();
    const opened = new Promise<Database>((resolve) => {
      backend.onOpen = resolve;
    });
    const store = await backend.open();
    const database = (await opened) as Required<Database>;
    const compactions = t.capture(database, 'compactRange', database.compactRange);
    const timers = t.capture(clock, 'after', clock.after);
    store.watch({ damaged: t.error, failed: t.error, digest: () => undefined });
    const scrub = async (freeBytes: number) => {
      disk.space = async () => ({ freeBytes, totalBytes: 2 ** 40 });
      await clock.advance(6 * 3_600_000);
      while (!timers.args().some(([delayMs]) => delayMs > 3_600_000)) await clock.advance(1_000);
      return {
        compactions: compactions().length,
        mib: Math.round((await database.approximateSize('s', 't')) / MIB),
      };
    };

    t.strictSame(await scrub(2 ** 35), { compactions: 0, mib: 6 });
    store.stage(mark(2), changes({}, [], ['c'], [{ stream: 'a', below: 50 }]));
    await store.flush();
    await until(
      'the dropped stream is swept',
      30_000,
      async () => (await readKeys(database, DROP_RANGE)).length === 0,
    );
    t.strictSame(await scrub(50 * MIB), { compactions: 0, mib: 6 }, 'not on a disk that it could fill');
    t.strictSame(await scrub(2 ** 35), { compactions: 1, mib: 2 });
    t.strictSame([(await streamOf(store, 'a')).length, (await streamOf(store, 'b')).length], [1, 50]);
    await store.close();
  },
);
