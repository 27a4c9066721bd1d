import t from 'tap';
import { crowdReaders, maxDeferredEvents } from '../../src/delivery/deferred-events.ts';
import { Outbox } from '../../src/delivery/outbox.ts';
import type { AmendmentPush } from '../../src/delivery/ports.ts';
import { textTo } from '../chat/support/world.ts';
import { group, World } from './support/outbox-world.ts';

/** Longer than a round through the subscribers of a crowd. */
const roundMs = 2 * crowdReaders;

/** Ann has sent a message to `to`. Cleo has two connections, one of them like an IRC client. */
async function announced(crowd: boolean, to = group) {
  const world = new World({ crowd });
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
        push: () => note('message'),
        amended,
        caughtUp: () => undefined,
        cut: note,
      },
      hints: { changed: ({ what }) => note(what) },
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
    world.engine.machine.conversationsOf(ann).find((each) => each.lastIndex === index) ?? {};
  const message = { conversation: id, sequence: 1, index, from: ann };
  const react = (reaction: string, present = true): void =>
    world.append(bob, { kind: 'react', message, reaction, present });
  const readers = { bob: listen(bob), cleo: listen(cleo), irc: listen(cleo, true) };
  await settled();
  return { world, ann, bob, message, react, settled, listen, readers };
}

for (const to of [group, '#lobby']) {
  t.test(`deferred events: a crowd gets the newest reactions and statuses later, in ${to}`, async (t) => {
    const { world, bob, react, settled, readers } = await announced(true, to);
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

t.test('deferred events: they come before a later message or edit, which does not wait', async (t) => {
  const { world, ann, message, react, settled, readers } = await announced(true);
  react('a');
  world.append(ann, textTo('cleo', 'direct'));
  await settled();
  react('b');
  world.append(ann, textTo(group, 'to all'));
  await settled();
  react('c');
  world.append(ann, { kind: 'edit-message', message, text: 'corrected' });
  await settled();
  t.same(readers.cleo, ['a', 'message', 'ab', 'message', 'abc', 'edit']);
});

t.test('deferred events: somebody outside the group gets none of its reactions', async (t) => {
  const { world, react, settled, listen } = await announced(true);
  world.append(null, { kind: 'register', name: 'dan', passwordHash: 'x' });
  await settled();
  const dan = listen(world.engine.machine.accountByName('dan')?.id ?? 0);
  react('a');
  await settled();
  await world.clock.advance(roundMs);
  t.same(dan, []);
});

t.test('deferred events: nothing waits without a crowd, or in a small conversation', async (t) => {
  for (const [crowd, to] of [
    [false, '#lobby'],
    [true, 'bob'],
  ] as const) {
    const { ann, react, settled, listen } = await announced(crowd, to);
    const seen = listen(ann);
    await settled();
    react('a');
    await settled();
    t.same(seen, ['a'], to);
  }
});

t.test(
  'deferred events: above their limit they are delivered at once, until a round has ended',
  async (t) => {
    const { world, react, settled, readers } = await announced(true);
    for (let at = 0; at < maxDeferredEvents; at++) react('a', at % 2 === 0);
    await settled();
    t.same(readers.cleo, []);
    react('b');
    await settled();
    t.same(readers.cleo.splice(0), ['', 'b']);
    t.equal(readers.irc.length, maxDeferredEvents + 1);
    await world.clock.advance(2 * roundMs);
    react('c');
    await settled();
    t.same(readers.cleo, []);
  },
);
