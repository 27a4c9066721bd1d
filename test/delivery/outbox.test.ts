import * as fc from 'fast-check';
import t from 'tap';
import { limits } from '../../src/base/limits.ts';
import {
  catchUpStallMs,
  congestedReaders,
  missedCheckMs,
  Outbox,
  stallMs,
} from '../../src/delivery/outbox.ts';
import { SharedReads } from '../../src/delivery/shared-reads.ts';
import type { StateStore } from '../../src/store/state-store.ts';
import { textOf } from '../chat/support/world.ts';
import { settle } from '../harness/virtual-clock.ts';
import { names, Reader, World } from './support/outbox-world.ts';
import { address, person, playWorld, type WorldStep, worldSteps } from './support/world-steps.ts';

type Step =
  { readonly kind: 'send'; readonly from: number; readonly to: number; readonly count: number } | WorldStep;

const steps: fc.Arbitrary<Step[]> = fc.array(
  fc.oneof(
    {
      weight: 5,
      arbitrary: fc.record({
        kind: fc.constant('send' as const),
        from: person,
        to: address,
        count: fc.integer({ min: 1, max: 20 }),
      }),
    },
    ...worldSteps,
  ),
  { minLength: 20, maxLength: 60 },
);

async function play(world: World, reader: Reader, step: Step): Promise<void> {
  if (step.kind !== 'send') return playWorld(world, reader, step);
  for (let at = 0; at < step.count; at++) world.send(step.from, step.to, `${at}`);
}

/** Reads until all expected messages have arrived, and reconnects after a disconnection. */
async function finish(world: World, reader: Reader, expected: number): Promise<void> {
  world.apply();
  for (let round = 0; round < 10_000 && reader.seen.length < expected; round++) {
    reader.open();
    await world.clock.advance(2);
    reader.take(3);
  }
  await world.clock.advance(10);
  reader.take(1_000);
}

t.test('outbox: a reader that reconnects at random receives each message once and in order', async () => {
  await fc.assert(
    fc.property(steps, fc.boolean(), async (plan, crowd) => {
      const world = new World({ crowd });
      const reader = new Reader(world, world.accounts[0] ?? 0);
      for (const step of plan) {
        await play(world, reader, step);
        if (reader.queued > 6) throw new Error('more messages were pushed than the window allows');
      }
      const sent = plan.flatMap((step) =>
        step.kind === 'send' ? Array.from({ length: step.count }, () => step) : [],
      );
      const expected = sent.filter(({ from, to }) => from === 0 || to === 0 || to === names.length).length;
      await finish(world, reader, expected);
      const indexes = reader.seen.map((push) => push.message.index);
      const ascending = indexes.every((index, at) => at === 0 || index > (indexes[at - 1] ?? 0));
      if (!ascending) throw new Error(`out of order or twice: ${indexes.join(' ')}`);
      if (indexes.length !== expected) throw new Error(`saw ${indexes.length} of ${expected}`);
    }),
    { numRuns: 100 },
  );
});

t.test('outbox: a reader receives its whole backlog, even if it spans many pages of the store', async (t) => {
  const world = new World();
  const reader = new Reader(world, world.accounts[0] ?? 0);
  const texts = Array.from({ length: 300 }, (_, at) => `${at}`);
  for (const text of texts) world.send(1, 0, text);
  await finish(world, reader, texts.length);
  t.same(
    reader.seen.map(({ message }) => textOf(message.body)),
    texts,
  );
});

t.test('outbox: a reader whose cursor is ahead of this node receives no message again', async (t) => {
  const world = new World();
  for (let at = 0; at < 4; at++) world.send(1, 0, `${at}`);
  const ahead = world.engine.index + 3;
  const pushed: string[] = [];
  new Outbox(world.ports, {
    account: world.accounts[0] ?? 0,
    start: { kind: 'after', index: ahead },
    sink: {
      lags: false,
      push: (push) => pushed.push(textOf(push.message.body)),
      caughtUp: (index) => t.equal(index, ahead),
      cut: () => undefined,
    },
    accountDeleted: () => undefined,
  });
  await settle();
  world.apply();
  await settle();
  t.same(pushed, ['3']);
});

t.test('outbox: a reader is told once that it caught up, with the applied index', async (t) => {
  const world = new World();
  for (let at = 0; at < 4; at++) world.send(1, 0, 'x');
  world.send(1, 2, 'of no concern');
  world.apply();
  const reader = new Reader(world, world.accounts[0] ?? 0);
  reader.open();
  await settle();
  t.equal(reader.queued, 4);
  t.same(reader.caughtUps, [world.engine.index]);
});

t.test('outbox: a reader that takes nothing is disconnected after stallMs, a slow one is not', async (t) => {
  const world = new World();
  const stalled = new Reader(world, world.accounts[0] ?? 0);
  const slow = new Reader(world, world.accounts[0] ?? 0);
  stalled.open();
  slow.open();
  await settle();
  for (let at = 0; at < 40; at++) world.send(1, 0, 'x');
  world.apply();
  for (let round = 0; round < 40; round++) {
    await world.clock.advance(stallMs - 100);
    slow.take(1);
  }
  t.same(stalled.cuts, ['SLOW_READER']);
  t.same(slow.cuts, []);
  t.equal(slow.seen.length, 40);
});

t.test('outbox: a reader is not disconnected while the node has yet to write to it', async (t) => {
  const world = new World();
  const reader = new Reader(world, world.accounts[0] ?? 0);
  reader.open();
  await settle();
  reader.awaitsFlush = true;
  for (let at = 0; at < 10; at++) world.send(1, 0, 'x');
  world.apply();
  await world.clock.advance(5 * stallMs);
  t.same(reader.cuts, []);
  reader.awaitsFlush = false;
  await world.clock.advance(stallMs);
  t.same(reader.cuts, ['SLOW_READER']);
});

t.test('outbox: readers that stall together have more time, until each has caught up', async (t) => {
  const world = new World();
  const open = (): Reader => {
    const reader = new Reader(world, world.accounts[0] ?? 0);
    reader.open();
    return reader;
  };
  const [dead, ...others] = [open(), ...Array.from({ length: congestedReaders - 1 }, open)] as const;
  const burst = async (): Promise<void> => {
    await settle();
    for (let at = 0; at < 10; at++) world.send(1, 0, 'x');
    world.apply();
    await world.clock.advance(stallMs);
  };
  await burst();
  for (const reader of others) {
    while (reader.queued > 0) {
      reader.take(1);
      if (reader.queued === 5) await world.clock.advance(stallMs);
    }
  }
  t.same(
    [dead, ...others].flatMap(({ cuts }) => cuts),
    [],
  );
  await world.clock.advance(catchUpStallMs);
  t.same([dead.cuts, world.hub.stalledReaders], [['SLOW_READER'], 0]);
  await burst();
  t.ok(
    others.every(({ cuts }) => cuts.length === 1),
    'fewer have the usual time',
  );
});

t.test('outbox: a reader has more time for what it missed, and for what arrives meanwhile', async (t) => {
  const world = new World();
  for (let at = 0; at < 10; at++) world.send(1, 0, 'missed');
  world.apply();
  const stalled = new Reader(world, world.accounts[0] ?? 0);
  const slow = new Reader(world, world.accounts[0] ?? 0);
  stalled.open();
  slow.open();
  await settle();
  for (let at = 0; at < 10; at++) world.send(1, 0, 'new');
  world.apply();
  for (let round = 0; round < 20; round++) {
    await world.clock.advance(catchUpStallMs - 100);
    slow.take(1);
  }
  t.same([stalled.cuts, slow.cuts, slow.seen.length], [['SLOW_READER'], [], 20]);
});

t.test('outbox: a reader with a full window stays connected if no more messages wait', async (t) => {
  const world = new World();
  for (let at = 0; at < 5; at++) world.send(1, 0, 'x');
  world.apply();
  const reader = new Reader(world, world.accounts[0] ?? 0);
  reader.open();
  await world.clock.advance(10 * stallMs);
  t.same(reader.cuts, []);
  t.equal(reader.queued, 5);
});

t.test('outbox: a failed read from the store disconnects the reader instead of leaving a gap', async (t) => {
  const world = new World();
  world.send(1, 0, 'x');
  world.apply();
  const failing: Pick<StateStore, 'readStream'> = { readStream: () => Promise.reject(new Error('damaged')) };
  const cuts: unknown[] = [];
  new Outbox(
    { ...world.ports, store: failing, sharedReads: new SharedReads(failing, world.clock) },
    {
      account: world.accounts[0] ?? 0,
      start: { kind: 'after', index: 0 },
      sink: {
        lags: false,
        push: () => 1,
        caughtUp: () => undefined,
        cut: (code, cause) => cuts.push(code, cause),
      },
      accountDeleted: () => undefined,
    },
  );
  await settle();
  t.match(cuts, ['INTERNAL', /damaged/]);
});

t.test('outbox: delivery waits for records that are staged later than their events', async (t) => {
  const world = new World();
  world.send(1, 0, 'late');
  world.apply();
  let ready = false;
  const late: Pick<StateStore, 'readStream'> = {
    readStream: (stream, range) =>
      ready ? world.engine.store.readStream(stream, range) : Promise.resolve([]),
  };
  const pushed: string[] = [];
  new Outbox(
    { ...world.ports, store: late, sharedReads: new SharedReads(late, world.clock) },
    {
      account: world.accounts[0] ?? 0,
      start: { kind: 'after', index: 0 },
      sink: {
        lags: false,
        push: (push) => pushed.push(textOf(push.message.body)),
        caughtUp: () => undefined,
        cut: () => pushed.push('cut'),
      },
      accountDeleted: () => undefined,
    },
  );
  await world.clock.advance(20);
  t.same(pushed, []);
  ready = true;
  await world.clock.advance(20);
  t.same(pushed, ['late']);
});

t.test('outbox: resuming near the end of a long conversation needs few reads', async (t) => {
  const world = new World();
  for (let at = 0; at < 3_000; at++) world.send(1, 0, 'x');
  world.apply();
  let reads = 0;
  const counting: Pick<StateStore, 'readStream'> = {
    readStream: (stream, range) => {
      reads += 1;
      return world.engine.store.readStream(stream, range);
    },
  };
  const indexes: number[] = [];
  new Outbox(
    { ...world.ports, store: counting },
    {
      account: world.accounts[0] ?? 0,
      start: { kind: 'after', index: world.engine.index - 10 },
      sink: {
        lags: false,
        push: (push) => {
          indexes.push(push.message.index);
          return 0;
        },
        caughtUp: () => undefined,
        cut: () => undefined,
      },
      accountDeleted: () => undefined,
    },
  );
  await world.clock.advance(5);
  t.equal(indexes.length, 10);
  t.ok(reads < 15, `${reads} reads`);
});

t.test('outbox: a reader with a full window receives receipts but no hints', async (t) => {
  const world = new World();
  const told: string[] = [];
  let lags = false;
  const account = world.accounts[0] ?? 0;
  const outbox = new Outbox(world.ports, {
    account,
    start: { kind: 'after', index: world.engine.index },
    sink: {
      get lags() {
        return lags;
      },
      push: () => limits.outboxBytes,
      caughtUp: () => undefined,
      cut: () => undefined,
    },
    hints: {
      advanced: () => told.push('advanced'),
      receipt: () => told.push('receipt'),
      group: () => told.push('group'),
    },
    accountDeleted: () => undefined,
  });
  await settle();
  const tell = (): void => {
    outbox.advanced({ account: 2, conversation: 'd:1:2', delivered: 1, read: 0 });
    outbox.receipt({ from: account, number: 1, to: 2, conversation: 'd:1:2', sequence: 1 });
  };
  tell();
  t.same(told.splice(0), ['advanced', 'receipt']);
  world.send(1, 0, 'x');
  world.apply();
  tell();
  t.same(told.splice(0), ['receipt']);
  outbox.taken(limits.outboxBytes);
  tell();
  t.same(told.splice(0), ['advanced', 'receipt']);
  lags = true;
  tell();
  t.same(told.splice(0), ['receipt'], 'no hints for a connection that lags');
  lags = false;
  outbox.close();
  tell();
  t.same(told, []);
});

t.test('outbox: messages taken during a push free the window at once, and the order is kept', async (t) => {
  const world = new World();
  const pushed: number[] = [];
  const cuts: string[] = [];
  const account = world.accounts[0] ?? 0;
  let takesDuringPush = false;
  const outbox: Outbox = new Outbox(world.ports, {
    account,
    start: { kind: 'after', index: world.engine.index },
    sink: {
      lags: false,
      push: (push) => {
        if (takesDuringPush) outbox.taken(limits.outboxBytes / 2);
        pushed.push(push.message.index);
        return limits.outboxBytes / 2;
      },
      caughtUp: () => undefined,
      cut: (code) => cuts.push(code),
    },
    accountDeleted: () => undefined,
  });
  await settle();
  for (let at = 0; at < 6; at++) world.send(1, 0, 'x');
  world.apply();
  t.equal(pushed.length, 2, 'the window is full');
  takesDuringPush = true;
  outbox.taken(limits.outboxBytes / 2);
  for (let at = 0; at < 6; at++) world.send(1, 0, 'x');
  world.apply();
  t.equal(pushed.length, 12);
  t.same(
    pushed,
    [...pushed].sort((a, b) => a - b),
  );
  await world.clock.advance(5_000);
  t.same(cuts, []);
});

t.test('outbox: readers that missed the same messages share one read of the store', async (t) => {
  const world = new World();
  const received = async (readers: number) => {
    world.send(0, 3, 'to the group');
    world.apply();
    const all = Array.from({ length: readers }, () => new Reader(world, world.accounts[1] ?? 0));
    for (const reader of all) reader.open();
    await world.clock.advance(10);
    return all.map((reader) => reader.queued);
  };
  t.same([await received(3), world.reads], [[1, 1, 1], 1]);
  t.same([await received(2), world.reads], [[2, 2], 2], 'a newer message is read again');
});

t.test('outbox: ending the pushes stops a catch-up, and does not disconnect the reader', async (t) => {
  const world = new World();
  for (let at = 0; at < 200; at++) world.send(1, 0, `${at}`);
  world.apply();
  const reader = new Reader(world, world.accounts[0] ?? 0);
  const start = { kind: 'after', index: 0 } as const;
  const outbox = new Outbox(world.ports, {
    account: reader.account,
    start,
    sink: reader,
    accountDeleted: () => undefined,
  });
  await world.clock.advance(1);
  const { reads } = world;
  outbox.endPushes();
  await world.clock.advance(catchUpStallMs);
  outbox.taken(limits.outboxBytes);
  outbox.reset();
  await world.clock.advance(1);
  t.strictSame([reader.queued, reader.cuts, reader.caughtUps, world.reads], [5, [], [], reads]);
});

t.test('outbox: hints that a full window has skipped are reported once, when it has room', async (t) => {
  const world = new World();
  for (let at = 0; at < 6; at++) world.send(1, 0, `${at}`);
  world.apply();
  const sink = new Reader(world, world.accounts[0] ?? 0);
  const heard: string[] = [];
  const hints = { changed: () => heard.push('changed'), missed: () => heard.push('missed') };
  const start = { kind: 'after', index: 0 } as const;
  const outbox = new Outbox(world.ports, {
    account: sink.account,
    start,
    sink,
    hints,
    accountDeleted: () => undefined,
  });
  await world.clock.advance(1);
  for (const account of world.accounts) outbox.changed({ what: 'person', account });
  await world.clock.advance(4 * missedCheckMs);
  t.strictSame(heard, []);
  outbox.taken(limits.outboxBytes);
  await world.clock.advance(4 * missedCheckMs);
  t.strictSame(heard, ['missed']);
});
