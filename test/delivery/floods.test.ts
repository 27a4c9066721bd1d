import t from 'tap';
import type { ChatEvent } from '../../src/chat/vocabulary/types.ts';
import { Floods, maxFloods, minAccounts, sampleEvery, sampleLifetimeMs } from '../../src/delivery/floods.ts';
import { backlogMessages, Outbox, toleratedBacklog } from '../../src/delivery/outbox.ts';
import { textTo } from '../chat/support/world.ts';
import { settle, VirtualClock } from '../harness/virtual-clock.ts';
import { pushBytes, World } from './support/outbox-world.ts';

const enough = toleratedBacklog + 2 * sampleEvery;
const numbers = (length: number): number[] => Array.from({ length }, (_, at) => at);

/** A lobby with `fast` readers, and a slow connection for each entry of `slow`, which numbers its account. */
async function scene(slow: readonly number[], fast = 0) {
  const world = new World();
  const [writer = 0] = world.accounts;
  let slowBytes = pushBytes;
  const open = (account: number, push: () => number): Outbox => {
    const ignore = (): void => undefined;
    const stallMs = 2 * sampleLifetimeMs;
    const sink = { lags: false, stallMs, push, amended: push, caughtUp: ignore, cut: ignore };
    const start = { kind: 'after', index: world.hub.index } as const;
    return new Outbox(world.ports, { account, start, sink, accountDeleted: ignore });
  };
  for (const at of new Set(slow))
    world.append(null, { kind: 'register', name: `slow${at}`, passwordHash: 'x' });
  world.apply();
  const outboxes = slow.map((at) =>
    open(world.engine.machine.accountByName(`slow${at}`)?.id ?? 0, () => slowBytes),
  );
  for (const _ of numbers(fast)) open(writer, () => 0);
  await settle();
  const write = (count: number): void => {
    for (const _ of numbers(count)) {
      world.append(writer, textTo('#lobby', 'x'));
      world.apply();
    }
  };
  const speedUp = (): void => {
    slowBytes = 0;
    for (const outbox of outboxes) outbox.taken(5 * pushBytes);
  };
  return { world, writer, write, speedUp, flooded: () => world.hub.floods.refresh() };
}

t.test('floods: one lasts while more than a quarter of the readers are behind', async (t) => {
  const { write, speedUp, flooded } = await scene(numbers(minAccounts), 3 * minAccounts - 1);
  write(toleratedBacklog);
  t.same(flooded(), []);
  write(sampleEvery);
  t.same(flooded(), ['lobby']);
  speedUp();
  t.same(flooded(), []);
});

t.test('floods: edits cause one too', async (t) => {
  const { world, writer, write, flooded } = await scene(numbers(minAccounts));
  write(1);
  const message = { conversation: 'lobby', sequence: 1, index: world.hub.index, from: writer };
  for (const at of numbers(enough)) {
    world.append(writer, { kind: 'edit-message', message, text: `${at}` });
    world.apply();
  }
  t.same(flooded(), ['lobby']);
});

for (const [who, slow, fast] of [
  ['a quarter of the readers', numbers(minAccounts), 3 * minAccounts],
  ['a few accounts with many connections', numbers(20).map((at) => at % (minAccounts - 1)), 0],
] as const) {
  t.test(`floods: ${who} do not cause one`, async (t) => {
    const { write, flooded } = await scene(slow, fast);
    write(enough);
    t.same(flooded(), []);
  });
}

t.test('floods: one lasts while readers catch up from the store', async (t) => {
  const { world, write, speedUp, flooded } = await scene(numbers(minAccounts));
  write(backlogMessages + sampleEvery);
  world.readMs = 1;
  speedUp();
  await world.clock.advance(5);
  t.same(flooded(), ['lobby']);
  await world.clock.advance(sampleLifetimeMs / 10);
  t.same(flooded(), []);
});

t.test('floods: slow readers prolong one only while it is written', async (t) => {
  const { world, write, flooded } = await scene(numbers(minAccounts));
  write(enough);
  await world.clock.advance(sampleLifetimeMs / 2);
  write(sampleEvery);
  await world.clock.advance(sampleLifetimeMs / 2);
  t.same(flooded(), ['lobby']);
  await world.clock.advance(sampleLifetimeMs / 2);
  t.same(flooded(), []);
});

t.test('floods: their number is limited', async (t) => {
  const readersOf = () => numbers(minAccounts).map((account) => ({ account, isBacklogged: true }));
  const floods = new Floods({
    waiting: () => 0,
    undeliveredIn: () => 0,
    readersOf,
    clock: new VirtualClock(),
  });
  const messages = numbers(2 * maxFloods).map((at) => ({ conversation: `g:${at}`, sequence: sampleEvery }));
  floods.sample(messages.map((message) => ({ kind: 'message', message }) as ChatEvent));
  t.equal(floods.refresh().length, maxFloods);
});
