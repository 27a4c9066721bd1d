import t from 'tap';
import { readMissed, type Start } from '../../src/delivery/catch-up.ts';
import { Outbox } from '../../src/delivery/outbox.ts';
import type { Sink } from '../../src/delivery/ports.ts';
import { maxUnskipped } from '../../src/delivery/skipping.ts';
import { bytesPerWeight } from '../../src/delivery/weight.ts';
import { textTo } from '../chat/support/world.ts';
import { World } from './support/outbox-world.ts';

const { each, eachOfMany, together } = maxUnskipped;
const many = Array.from({ length: together / each }, (_, at) => `group${at}`);
const inMany = (count: number) => Object.fromEntries(many.map((name) => [`#${name}`, count]));

function write(world: World, counts: Readonly<Record<string, number>>, text = 'x'): void {
  for (const [to, count] of Object.entries(counts)) {
    for (let at = 0; at < count; at++) world.append(world.accounts[0] ?? 0, textTo(to, text));
  }
  world.apply();
}

/** How many messages to each address bob gets. */
async function countReceived(world: World, start: Start): Promise<Record<string, number>> {
  const { view, store, clock } = world.ports;
  const counts: Record<string, number> = {};
  const count = (name: string): void => {
    counts[name] = (counts[name] ?? 0) + 1;
  };
  const ports = { view, store, clock, pause: async () => undefined };
  for await (const push of readMissed(ports, world.accounts[1] ?? 0, start, null, () => count('skipped')))
    if (push.kind === 'message') count(push.toName);
  return counts;
}

for (const [what, written, changes] of [
  ['a backlog at the limit is delivered', { '#team': together, '#lobby': each }, {}],
  ['direct messages are delivered', { bob: together + 1, '#team': each + 1 }, {}],
  [
    'only the busy group is skipped',
    { '#team': together + 1, '#lobby': each, bob: each + 1 },
    { '#team': 1, skipped: 1 },
  ],
  [
    'busy groups count together',
    { '#team': together - each, '#lobby': each + 1 },
    { '#team': 1, '#lobby': 1, skipped: 2 },
  ],
  ['many groups at the limit are delivered', { ...inMany(each), '#team': eachOfMany }, {}],
  [
    'many moderate backlogs count together',
    { ...inMany(each), '#team': eachOfMany + 1, '#lobby': eachOfMany, bob: each },
    { ...inMany(1), '#team': 1, skipped: many.length + 1 },
  ],
  [
    'a busy group does not count towards the moderate ones',
    { ...inMany(eachOfMany + 1), '#team': together + 1, '#lobby': each },
    { '#team': 1, skipped: 1 },
  ],
] as const) {
  t.test(`skipping: ${what}`, async (t) => {
    const world = new World();
    for (const name of many) {
      for (const account of world.accounts)
        world.append(account, { kind: 'join-group', name, seen: null, create: true, passwordHash: null });
    }
    write(world, { ...inMany(3), '#team': 3, '#lobby': 3, bob: 3 });
    const { index } = world.engine;
    write(world, written);
    const starts: Start[] = [
      { kind: 'after', index },
      { kind: 'delivered', delivered: () => 3, lobbyAfter: index },
    ];
    for (const start of starts)
      t.strictSame(await countReceived(world, start), { ...written, ...changes }, start.kind);
  });
}

const weight = 4;

for (const [what, short, long, expected] of [
  ['long texts at the limit are delivered', 0, together / weight, { '#team': together / weight }],
  ['more of them are skipped', 0, together / weight + 1, { '#team': 1, skipped: 1 }],
  ['a few long texts at the end do not decide', together - 3, 3, { '#team': together }],
] as const) {
  t.test(`skipping: ${what}`, async (t) => {
    const world = new World();
    write(world, { '#team': short });
    write(world, { '#team': long }, 'x'.repeat((weight - 1) * bytesPerWeight));
    t.strictSame(await countReceived(world, { kind: 'after', index: 0 }), expected);
  });
}

t.test('skipping: only on request, and without a gap before messages that arrive meanwhile', async (t) => {
  const world = new World();
  write(world, { '#team': together + 1 });
  world.readMs = 1;
  const [skipping, other] = [true, false].map((maySkip) => {
    const events: (number | string)[] = [];
    const sink: Sink = {
      lags: false,
      maySkip,
      skipped: () => events.push('skipped'),
      push: ({ message }) => {
        events.push(message.sequence);
        return 0;
      },
      caughtUp: () => undefined,
      cut: (code) => events.push(code),
    };
    const account = world.accounts[1] ?? 0;
    new Outbox(world.ports, {
      account,
      start: { kind: 'after', index: 0 },
      sink,
      accountDeleted: () => undefined,
    });
    return events;
  });
  write(world, { '#team': 2 });
  await world.clock.advance(1_000);
  t.strictSame(skipping, ['skipped', together + 1, together + 2, together + 3]);
  t.equal(other?.length, together + 3);
});
