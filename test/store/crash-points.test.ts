/** Every write of `level` is atomic and synced, so a crash leaves a prefix of them. */
import { deepStrictEqual } from 'node:assert/strict';
import t from 'tap';
import type { Changes } from '../../src/base/changes.ts';
import { type Random, seededRandom } from '../../src/base/prng.ts';
import { type Operation, writeBatch } from '../../src/store/database.ts';
import type { StateStore } from '../../src/store/state-store.ts';
import { changes, copyOf, mark, memoryLevel, rowsOf, streamOf } from './support/backends.ts';

const STREAMS = ['a', 'a0', 'a~'];
const ENTRIES = 30;

/** Appends to, trims and drops streams, each with rows of its own. `states[i]` is the expected content after `i` entries. */
function randomLog(random: Random) {
  const streams = STREAMS.map((name) => ({ name, next: 1, records: [] as string[] }));
  let rows: string[] = [];
  const entries: Changes[] = [];
  const states = [{ rows, streams: streams.map(({ records }) => [...records]) }];
  for (let index = 1; index <= ENTRIES; index++) {
    const stream = streams[random.below(streams.length)] as (typeof streams)[number];
    const prefix = `${stream.name}/`;
    const row = { [prefix + (100 + index)]: '' };
    const kind = random.below(4);
    if (kind === 0) {
      Object.assign(stream, { next: 1, records: [] });
      rows = rows.filter((key) => !key.startsWith(prefix));
      entries.push({ ...changes(row, [], [stream.name]), dropRows: [prefix] });
    } else if (kind === 1) {
      stream.records.splice(0, random.below(4));
      entries.push(
        changes(row, [], [], [{ stream: stream.name, below: stream.next - stream.records.length }]),
      );
    } else {
      const added = [1, 2].map(() => [stream.name, stream.next++, String(index)] as const);
      stream.records.push(...added.map(([, sequence, text]) => `${sequence}:${text}`));
      entries.push(changes(row, added));
    }
    rows = [...rows, `${Object.keys(row)}=`].sort();
    states.push({ rows, streams: streams.map(({ records }) => [...records]) });
  }
  return { entries, states };
}

/** Applies the entries after the store's position, in batches of random sizes. */
async function replay(store: StateStore, entries: readonly Changes[], random: Random): Promise<void> {
  for (const entry of entries.slice(store.syncedIndex)) {
    store.stage(mark((store.mark?.index ?? 0) + 1), entry);
    if (random.below(2) === 0) await store.flush();
  }
  await store.flush();
}

async function contentOf(store: StateStore) {
  return {
    rows: await rowsOf(store),
    streams: await Promise.all(STREAMS.map((name) => streamOf(store, name))),
  };
}

async function checkEveryCrash(seed: number): Promise<number> {
  const random = seededRandom(seed);
  const { entries, states } = randomLog(random);
  const writes: Operation[][] = [];
  const recorded = memoryLevel.make(t);
  recorded.onOpen = (database) => database.on('write', (operations: Operation[]) => writes.push(operations));
  const original = await recorded.open();
  await replay(original, entries, random);
  await original.close();

  for (let kept = 1; kept <= writes.length; kept++) {
    const crashed = memoryLevel.make(t);
    await (await crashed.open()).close();
    await writeBatch(await crashed.raw('state-1'), writes.slice(0, kept).flat());
    const store = await crashed.open();
    const expected = states[store.syncedIndex];
    deepStrictEqual(await contentOf(store), expected);
    deepStrictEqual(await contentOf(await copyOf(t, store)), expected);
    await replay(store, entries, random);
    deepStrictEqual(await contentOf(await copyOf(t, store)), states.at(-1));
    await store.close();
  }
  return writes.length;
}

t.test(
  'state: after a crash at any write, it is the state of its position, and the log continues it',
  async (t) => {
    for (let seed = 1; seed <= 12; seed++) t.ok((await checkEveryCrash(seed)) > 5, `seed ${seed}`);
  },
);
