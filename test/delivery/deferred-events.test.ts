import t from 'tap';
import {
  crowdReaders,
  handedPerTurn,
  maxDeferredEvents,
  maxSlowEvents,
  peoplePerRound,
  urgentPerRound,
} from '../../src/delivery/deferred-events.ts';
import { Outbox } from '../../src/delivery/outbox.ts';
import type { AmendmentPush } from '../../src/delivery/ports.ts';
import { bytesPerWeight } from '../../src/delivery/weight.ts';
import { textOf, textTo } from '../chat/support/world.ts';
import { group, World } from './support/outbox-world.ts';

/** Longer than a round through the subscribers of a crowd. */
const roundMs = 2 * crowdReaders.notices;
/** The same for a fast round through the larger crowd, at a turn a millisecond. */
const fastRoundMs = 150;

/** Ann has sent a message to `to`. Cleo has two connections, one of them like an IRC client. */
async function announced(crowdSize: number, to = group) {
  const world = new World({ crowdSize });
  const [ann = 0, bob = 0, cleo = 0] = world.accounts;
  const listen = (account: number, wantsEveryReaction = false): string[] => {
    const seen: string[] = [];
    const note = (text: string): number => {
      seen.push(text);
      return 0;
    };
    const amended = ({ entry }: AmendmentPush) =>
      note('reactions' in entry ? entry.reactions.map(({ reaction }) => reaction).join('') : 'edit');
    void new Outbox(world.ports, {
      account,
      start: { kind: 'after', index: world.engine.index },
      sink: {
        lags: false,
        wantsEveryReaction,
        push: ({ message }) => note(textOf(message.body)),
        amended,
        caughtUp: () => undefined,
        cut: note,
      },
      hints: {
        changed: (change) =>
          note(change.what === 'pin' && !change.pinned ? 'unpin' : (Object(change).freedName ?? change.what)),
        group: ({ kind }) => note(kind),
      },
      accountDeleted: () => undefined,
    });
    return seen;
  };
  const settled = async (): Promise<void> => {
    world.apply();
    await world.clock.advance(10);
  };
  world.append(ann, textTo(to, 'news'));
  await settled();
  const { index } = world.engine;
  const { id = '' } =
    [...world.engine.machine.conversationsOf(ann)].find((each) => each.lastIndex === index) ?? {};
  const message = { conversation: id, sequence: 1, index, from: ann };
  const react = (reaction: string, present = true): void =>
    world.append(bob, { kind: 'react', message, reaction, present });
  const readers = { bob: listen(bob), cleo: listen(cleo), irc: listen(cleo, true) };
  await settled();
  return { world, ann, bob, message, react, settled, listen, readers };
}

for (const to of [group, '#lobby']) {
  t.test(`deferred events: a crowd gets the newest reactions and statuses later, in ${to}`, async (t) => {
    const { world, bob, react, settled, readers } = await announced(crowdReaders.notices, to);
    for (const reaction of ['a', 'b']) {
      react(reaction);
      world.append(bob, { kind: 'set-status', text: reaction });
      await settled();
    }
    t.same(readers, { bob: ['a', 'person', 'ab', 'person'], cleo: [], irc: [] }, 'their author at once');
    await world.clock.advance(roundMs);
    t.same(readers.cleo, ['ab', 'person']);
    t.same(readers.irc, ['a', 'ab', 'person']);
    await world.clock.advance(2 * roundMs);
    t.same([readers.bob.length, readers.cleo.length], [4, 2], 'nothing comes twice');
  });
}

t.test('deferred events: everybody learns of a deleted account, a crowd later', async (t) => {
  for (const [crowdSize, atOnce] of [
    [0, ['ann']],
    [crowdReaders.notices, []],
  ] as const) {
    const { world, ann, settled, readers } = await announced(crowdSize, '#lobby');
    const told = () => readers.cleo.filter((seen) => seen === 'ann');
    world.append(ann, { kind: 'delete-account', name: 'ann' });
    await settled();
    t.same(told(), atOnce);
    await world.clock.advance(roundMs);
    t.same(told(), ['ann']);
  }
});

t.test('deferred events: they come before a later message or edit, which does not wait', async (t) => {
  const { world, ann, message, react, settled, readers } = await announced(crowdReaders.notices);
  react('a');
  world.append(ann, textTo('cleo', 'direct'));
  await settled();
  react('b');
  world.append(ann, textTo(group, 'to all'));
  await settled();
  react('c');
  world.append(ann, { kind: 'edit-message', message, text: 'corrected' });
  await settled();
  t.same(readers.cleo, ['a', 'direct', 'ab', 'to all', 'abc', 'edit']);
});

t.test('deferred events: the members of a crowded group get its newest pins and topic later', async (t) => {
  const { world, ann, message, settled, listen, readers } = await announced(crowdReaders.notices);
  world.append(null, { kind: 'register', name: 'dan', passwordHash: 'x' });
  await settled();
  const [author, dan] = [listen(ann), listen(world.engine.machine.accountByName('dan')?.id ?? 0)];
  for (const pinned of [true, false]) {
    world.append(ann, { kind: 'pin', message, pinned });
    world.append(ann, { kind: 'describe-group', name: group.slice(1), topic: `${pinned}` });
    await settled();
  }
  t.same([author, readers.cleo], [['pin', 'group', 'unpin', 'group'], []]);
  await world.clock.advance(roundMs);
  t.same([readers.cleo, dan], [['unpin', 'group'], []]);
});

t.test('deferred events: a pin that cannot be deferred does not overtake one that is', async (t) => {
  const { world, ann, message, react, settled, readers } = await announced(crowdReaders.notices);
  world.append(ann, { kind: 'pin', message, pinned: true });
  for (let count = 1; count < maxDeferredEvents; count++) react('a', count % 2 === 1);
  world.append(ann, { kind: 'pin', message, pinned: false });
  await settled();
  await world.clock.advance(roundMs);
  t.same(readers.cleo, ['pin', 'a', 'unpin']);
});

t.test(
  'deferred events: any number of statuses delays no message, and all arrive in later rounds',
  async (t) => {
    const { world, ann, bob, readers } = await announced(crowdReaders.notices);
    const people = 3 * peoplePerRound;
    for (let at = 0; at < people; at++)
      world.append(world.engine.machine.accountByName(`absent${at}`)?.id ?? 0, {
        kind: 'set-status',
        text: 'a',
      });
    for (let at = 0; at < maxDeferredEvents; at++) world.append(bob, { kind: 'set-status', text: `${at}` });
    world.append(ann, textTo('cleo', 'direct'));
    world.apply();
    t.equal(readers.cleo.indexOf('direct'), peoplePerRound);
    t.equal(readers.bob.length, maxDeferredEvents, 'their author at once');
    await world.clock.advance(6 * roundMs);
    t.equal(readers.cleo.filter((seen) => seen === 'person').length, people + 1);
  },
);

t.test('deferred events: somebody outside the group gets none of its reactions', async (t) => {
  const { world, react, settled, listen } = await announced(crowdReaders.notices);
  world.append(null, { kind: 'register', name: 'dan', passwordHash: 'x' });
  await settled();
  const dan = listen(world.engine.machine.accountByName('dan')?.id ?? 0);
  react('a');
  await settled();
  await world.clock.advance(roundMs);
  t.same(dan, []);
});

t.test('deferred events: a round with several conversations gives each reader only its own', async (t) => {
  const { world, ann, settled, listen, readers } = await announced(crowdReaders.messages);
  world.append(null, { kind: 'register', name: 'dan', passwordHash: 'x' });
  await settled();
  const dan = listen(world.engine.machine.accountByName('dan')?.id ?? 0);
  await world.clock.advance(fastRoundMs);
  const places = ['#lobby', group, group, '#lobby', group];
  for (const to of places) world.append(ann, textTo(to, to));
  world.apply();
  await world.clock.advance(2 * fastRoundMs);
  t.same([readers.cleo, dan], [places, ['#lobby', '#lobby']]);
});

t.test('deferred events: nothing waits without a crowd, or in a small conversation', async (t) => {
  for (const [crowdSize, to] of [
    [0, '#lobby'],
    [crowdReaders.notices, 'bob'],
  ] as const) {
    const { ann, react, settled, listen } = await announced(crowdSize, to);
    const seen = listen(ann);
    await settled();
    react('a');
    await settled();
    t.same(seen, ['a'], to);
  }
});

t.test('deferred events: a burst delays no message, and makes the round fast', async (t) => {
  const { world, ann, react, listen, readers } = await announced(crowdReaders.notices);
  const last = listen(world.engine.machine.accountByName('absent0')?.id ?? 0);
  await world.clock.advance(1);
  for (let at = 0; at <= 2 * maxSlowEvents; at++) react('a', at % 2 === 0);
  world.append(ann, textTo('cleo', 'direct'));
  world.apply();
  t.same([readers.cleo, last], [['a', 'direct'], []]);
  await world.clock.advance(fastRoundMs);
  t.same(last, ['a']);
});

t.test('deferred events: superseded reactions do not make a round longer', async (t) => {
  const { world, ann, message, listen, readers } = await announced(crowdReaders.messages);
  await world.clock.advance(fastRoundMs);
  const last = listen(world.engine.machine.accountByName('absent0')?.id ?? 0);
  await world.clock.advance(1);
  const count = maxDeferredEvents - 1;
  for (let at = 0; at < count; at++)
    world.append(ann, { kind: 'react', message, reaction: 'a', present: at % 2 === 0 });
  world.apply();
  await world.clock.advance(fastRoundMs);
  t.same([last, readers.irc.length], [['a'], count]);
});

t.test('deferred events: those above the limit come in order, and later ones wait again', async (t) => {
  const { world, ann, react, settled, readers } = await announced(crowdReaders.notices);
  for (let at = 0; at < maxDeferredEvents; at++) react('a', at % 2 === 0);
  react('b');
  world.append(ann, textTo('cleo', 'direct'));
  world.apply();
  t.same(readers.cleo, []);
  await world.clock.advance(2 * roundMs);
  t.same(readers.cleo.splice(0), ['b', 'direct']);
  t.equal(readers.irc.length, maxDeferredEvents + 2);
  react('c');
  await settled();
  t.same(readers.cleo, []);
});

t.test(
  'deferred events: an edit for a whole crowd delays no message, and nothing supersedes it',
  async (t) => {
    const { world, ann, message, react, listen, readers } = await announced(crowdReaders.messages);
    await world.clock.advance(fastRoundMs);
    const last = listen(world.engine.machine.accountByName('absent0')?.id ?? 0);
    await world.clock.advance(1);
    world.append(ann, { kind: 'edit-message', message, text: 'corrected' });
    react('a');
    world.append(ann, textTo('cleo', 'direct'));
    world.apply();
    t.same([readers.cleo, last], [['edit', 'a', 'direct'], []]);
    await world.clock.advance(fastRoundMs);
    t.same(last, ['edit', 'a']);
  },
);

t.test('deferred events: other messages do not wait for one to a whole crowd, and follow it', async (t) => {
  const { world, ann, listen, readers } = await announced(crowdReaders.messages);
  await world.clock.advance(fastRoundMs);
  const last = listen(world.engine.machine.accountByName('absent0')?.id ?? 0);
  await world.clock.advance(1);
  world.append(ann, textTo(group, 'to all'));
  world.append(ann, textTo('cleo', 'direct'));
  world.apply();
  t.same([readers.cleo, last], [['to all', 'direct'], []]);
  await world.clock.advance(fastRoundMs);
  t.same([readers.cleo, last], [['to all', 'direct'], ['to all']]);
});

t.test(
  'deferred events: a message comes before a later event of its group, and only to who was a member',
  async (t) => {
    const { world, ann, settled, listen, readers } = await announced(crowdReaders.messages);
    for (const name of ['dan', 'eve']) world.append(null, { kind: 'register', name, passwordHash: 'x' });
    await settled();
    await world.clock.advance(fastRoundMs);
    const [dan = 0, eve = 0] = ['dan', 'eve'].map((name) => world.engine.machine.accountByName(name)?.id);
    const seen = { dan: listen(dan), eve: listen(eve) };
    await settled();
    world.append(ann, textTo(group, 'before'));
    world.append(dan, { kind: 'join-group', name: 'team', seen: null, create: false, passwordHash: null });
    world.append(ann, { kind: 'rename-group', name: 'team', newName: 'all' });
    await settled();
    await world.clock.advance(fastRoundMs);
    t.same(readers.cleo, ['before', 'group-renamed']);
    t.same(seen, { dan: ['member-joined', 'group-renamed'], eve: [] });
  },
);

t.test(
  'deferred events: a flood to a whole crowd takes several rounds, and delays no other message',
  async (t) => {
    const { world, ann, listen, readers } = await announced(crowdReaders.messages);
    await world.clock.advance(fastRoundMs);
    const last = listen(world.engine.machine.accountByName('absent0')?.id ?? 0);
    await world.clock.advance(1);
    const texts = Array.from({ length: 2 * urgentPerRound }, (_, at) => `${at}`);
    for (const text of texts) world.append(ann, textTo(group, text));
    world.append(ann, textTo('cleo', 'direct'));
    world.apply();
    t.same([readers.cleo, last], [[...texts, 'direct'], []]);
    t.equal(world.hub.floods.refresh().length, 1);
    const lengths = new Set<number>();
    for (let turn = 0; turn < 2 * fastRoundMs; turn++) {
      await world.clock.advance(1);
      lengths.add(last.length);
    }
    t.ok(lengths.has(urgentPerRound));
    t.same([last, readers.cleo.length, world.hub.floods.refresh()], [texts, texts.length + 1, []]);
  },
);

t.test('deferred events: messages whose readers first need a whole flood take several turns', async (t) => {
  const { world, ann, listen, readers } = await announced(crowdReaders.messages);
  const others = Array.from({ length: handedPerTurn / urgentPerRound }, (_, at) => `absent${at}`);
  for (const name of others) listen(world.engine.machine.accountByName(name)?.id ?? 0);
  await world.clock.advance(fastRoundMs);
  for (let at = 0; at < urgentPerRound; at++) world.append(ann, textTo(group, 'flood'));
  world.apply();
  for (const name of others) world.append(ann, textTo(name, 'direct'));
  world.append(ann, textTo('cleo', 'direct'));
  world.applyTogether();
  t.same(readers.cleo, []);
  await world.clock.advance(2);
  t.equal(readers.cleo.indexOf('direct'), urgentPerRound);
});

const weight = 16;
const longText = 'ж'.repeat(((weight - 1) * bytesPerWeight) / 2);

for (const what of ['messages', 'edits']) {
  t.test(`deferred events: a round takes fewer long ${what}, and fewer are a flood`, async (t) => {
    const { world, ann, message, readers } = await announced(crowdReaders.messages);
    await world.clock.advance(fastRoundMs);
    const perRound = urgentPerRound / weight;
    for (let at = 0; at < 2 * perRound; at++) {
      const text = longText + at;
      world.append(ann, what === 'edits' ? { kind: 'edit-message', message, text } : textTo(group, text));
      world.apply();
    }
    t.same([world.hub.waiting, world.hub.floods.refresh()], [perRound, [message.conversation]]);
    for (let ms = 0; ms < fastRoundMs && readers.cleo.length === 0; ms++) await world.clock.advance(1);
    t.equal(readers.cleo.length, perRound);
    await world.clock.advance(2 * fastRoundMs);
    t.same([readers.cleo.length, world.hub.floods.refresh()], [2 * perRound, []]);
  });
}
