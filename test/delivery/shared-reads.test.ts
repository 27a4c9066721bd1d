import * as fc from 'fast-check';
import t from 'tap';
import { readMissed } from '../../src/delivery/catch-up.ts';
import { bytesPerTurn } from '../../src/delivery/record-pacer.ts';
import { blockRecords, keptMs, maxBlocks, maxBytes, SharedReads } from '../../src/delivery/shared-reads.ts';
import type { ReadRange } from '../../src/store/staged-reader.ts';
import { textOf } from '../chat/support/world.ts';
import { settle, VirtualClock } from '../harness/virtual-clock.ts';
import { World } from './support/outbox-world.ts';

/** The texts that the second account has missed after a log index. */
async function missed(world: World, index: number, sharedReads = world.ports.sharedReads) {
  const ports = { ...world.ports, sharedReads, pause: () => Promise.reject(new Error('paused')) };
  const texts = [];
  for await (const push of readMissed(ports, world.accounts[1] ?? 0, { kind: 'after', index }))
    if (push.kind === 'message') texts.push(textOf(push.message.body));
  return texts;
}

/** Every stream has the records from `first` to `last`. */
function fakeStore(recordBytes = 1) {
  const record = new Uint8Array(recordBytes);
  const clock = new VirtualClock();
  const store = {
    first: 1,
    last: blockRecords,
    reads: 0,
    fails: false,
    async readStream(_stream: string, { from, to, limit, fromEnd }: ReadRange) {
      store.reads++;
      if (store.fails) throw new Error('cannot read');
      const all = [];
      for (let sequence = Math.max(from, store.first); sequence <= Math.min(to, store.last); sequence++)
        all.push({ sequence, record });
      return fromEnd ? all.slice(-limit) : all.slice(0, limit);
    },
  };
  const shared = new SharedReads(store, clock);
  const read = async (stream: string, from: number, limit = 1) => {
    const { last } = store;
    const records = await shared.read({ stream, identity: stream, last }, { from, to: last, limit });
    return records.map(({ sequence }) => sequence);
  };
  return { store, clock, read };
}

t.test('shared reads: a crowd that missed many messages of a busy group reads each once', async (t) => {
  const world = new World();
  const { index } = world.engine;
  const sent: string[] = [];
  const send = () => {
    sent.push(`message ${sent.length}`);
    world.send(0, 3, sent.at(-1) ?? '');
    world.apply();
  };
  while (sent.length < 4 * blockRecords) send();
  const waves = 5;
  for (let wave = 0; wave < waves; wave++) {
    send();
    const reading = Promise.all(Array.from({ length: 20 }, (_, seen) => missed(world, index + seen)));
    await settle();
    await world.clock.advance(10);
    const all = await reading;
    t.strictSame(
      all,
      all.map((_, seen) => sent.slice(seen)),
    );
  }
  t.equal(world.reads, 4 + waves, 'one read for each full block, and one for each new message');
});

t.test('shared reads: a direct conversation that began anew has none of its earlier messages', async (t) => {
  const [before, after] = [new World(), new World()];
  before.send(0, 1, 'deleted');
  after.send(0, 2, 'to somebody else');
  after.send(0, 1, 'new');
  for (const world of [before, after]) world.apply();
  let { store } = before;
  const shared = new SharedReads(
    { readStream: (stream, range) => store.readStream(stream, range) },
    before.clock,
  );
  t.strictSame(await missed(before, 0, shared), ['deleted']);
  store = after.store;
  t.strictSame(await missed(after, 0, shared), ['new']);
});

t.test('shared reads: return consecutive records while a stream grows and is trimmed', async (t) => {
  const step = fc.record({ added: fc.nat(100), trimmed: fc.nat(30), at: fc.nat(), limit: fc.nat(99) });
  let checked = 0;
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), async (steps) => {
      const { store, read } = fakeStore();
      for (const { added, trimmed, at, limit } of steps) {
        store.last += added;
        store.first = Math.min(store.last, store.first + trimmed);
        const from = store.first + (at % (store.last - store.first + 1));
        const blockEnd = Math.ceil(from / blockRecords) * blockRecords;
        const to = Math.min(store.last, blockEnd, from + limit);
        const expected = Array.from({ length: to - from + 1 }, (_, offset) => from + offset);
        if (`${await read('s', from, limit + 1)}` !== `${expected}`) return false;
        checked++;
      }
      return true;
    }),
    { seed: 1 },
  );
  t.ok(checked > 100);
});

for (const [bound, recordBytes, kept] of [
  ['count', 1, maxBlocks],
  ['bytes', maxBytes / blockRecords / 4, 4],
] as const) {
  t.test(`shared reads: blocks are bounded by their ${bound}, and expire`, async (t) => {
    const { store, clock, read } = fakeStore(recordBytes);
    const readsFor = async (stream: string) => {
      const before = store.reads;
      t.strictSame([await read(stream, 1), await read(stream, 2)], [[1], [2]]);
      return store.reads - before;
    };
    for (let at = 0; at < kept; at++) await read(`s${at}`, 1);
    t.strictSame([await readsFor(`s${kept - 1}`), await readsFor('more')], [0, 2]);
    await clock.advance(keptMs);
    t.strictSame([await readsFor('s0'), await readsFor('more')], [1, 1]);
  });
}

t.test('shared reads: a failed read is not kept', async (t) => {
  const { store, read } = fakeStore();
  store.fails = true;
  await t.rejects(read('s', 1), /cannot read/);
  store.fails = false;
  t.strictSame(await read('s', 1), [1]);
});

t.test('shared reads: the readers of a large block get it over several turns', async (t) => {
  const { clock, read } = fakeStore(bytesPerTurn / 4 / blockRecords);
  let served = 0;
  for (let reader = 0; reader < 10; reader++) void read('g:1', 1, blockRecords).then(() => served++);
  await settle();
  t.equal(served, 4);
  await clock.advance(10);
  t.equal(served, 10);
});
