import { deepStrictEqual } from 'node:assert';
import t from 'tap';
import { type Random, seededRandom } from '../../../src/base/prng.ts';
import { type Entry, emptyConfState, MemoryLog, StorageError } from '../../../src/raft/index.ts';
import { PackedLog } from '../../../src/replication/replica/packed-log.ts';

function outcomeOf(read: () => unknown): unknown {
  try {
    return read();
  } catch (error) {
    if (error instanceof StorageError) return error.kind;
    throw error;
  }
}

function randomEntry(random: Random, index: number, term: number): Entry {
  const bytes = random.below(40) === 0 ? random.below(400_000) : random.below(4);
  const type = random.below(10) === 0 ? 'conf-change-v2' : 'normal';
  return { term, index, type, data: new Uint8Array(bytes).fill(random.below(256)) };
}

function changeBoth(random: Random, term: number, model: MemoryLog, log: PackedLog): void {
  const count = model.lastIndex() - model.firstIndex() + 1;
  const choice = random.below(30);
  if (choice === 0) {
    const meta = { index: model.firstIndex() + random.below(count + 5), term, confState: emptyConfState };
    model.applySnapshot({ meta, data: new Uint8Array(0) });
    log.restart(meta);
  } else if (choice < 4 && count > 0) {
    const index = model.firstIndex() + random.below(count);
    for (const each of [model, log]) each.compact(index);
  } else {
    const first = Math.max(1, model.lastIndex() + 1 - (choice < 12 ? random.below(8) : 0));
    const entries = Array.from({ length: random.below(8) }, (_, at) => randomEntry(random, first + at, term));
    for (const each of [model, log]) each.append(entries);
  }
}

t.test('packed log: answers like MemoryLog, and later changes leave its answers intact', async (t) => {
  for (let seed = 1; seed <= 30; seed++) {
    const random = seededRandom(seed);
    const model = new MemoryLog();
    const log = new PackedLog({ index: 0, term: 0 });
    const answers: [unknown, unknown][] = [];
    for (let step = 0; step < 300; step++) {
      changeBoth(random, 1 + (step >> 3), model, log);
      const lo = model.firstIndex() - 2 + random.below(model.lastIndex() - model.firstIndex() + 5);
      const hi = lo + random.below(12);
      const maxBytes = random.below(2) === 0 ? random.below(60) : Number.POSITIVE_INFINITY;
      const read = (each: MemoryLog | PackedLog): unknown => [
        each.firstIndex(),
        each.lastIndex(),
        outcomeOf(() => each.term(lo)),
        outcomeOf(() => each.entries(lo, hi, maxBytes)),
      ];
      answers.push([read(log), read(model)]);
      const all = model.entries(model.firstIndex(), model.lastIndex() + 1, Number.POSITIVE_INFINITY);
      const within = all.filter(({ index }) => index >= lo && index < hi);
      answers.push([log.bytes(lo, hi), within.reduce((sum, { data }) => sum + data.length, 0)]);
    }
    t.doesNotThrow(() => {
      for (const [found, wanted] of answers) deepStrictEqual(found, wanted);
    }, `seed ${seed}`);
  }
});
