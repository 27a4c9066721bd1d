import t from 'tap';
import { seededRandom } from '../../src/base/prng.ts';
import { graceMs, Presence } from '../../src/delivery/presence.ts';
import { type PresenceScope, type Watcher, Watchers } from '../../src/delivery/watchers.ts';
import { FakeCluster } from '../harness/fake-engine.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';
import { names, World } from './support/outbox-world.ts';

/** Two nodes that know the same three accounts, who are all in a group. */
function pair() {
  const world = new World();
  const { accounts, engine } = world;
  const view = engine.machine;
  const clock = new VirtualClock();
  const cluster = new FakeCluster();
  const nodes = [1, 2].map((id) => {
    const node = cluster.node(id);
    const presence = new Presence(clock, seededRandom(id), node.bus);
    return { bus: node.bus, presence, watchers: new Watchers({ clock, presence, view }) };
  });
  const [one, two] = nodes;
  const [ann, bob, cleo] = accounts;
  if (one === undefined || two === undefined) throw new Error('two nodes');
  if (ann === undefined || bob === undefined || cleo === undefined) throw new Error('three accounts');
  const group = view.groupByName('team')?.id ?? '';
  return { world, clock, one, two, ann, bob, cleo, group };
}

function listener(
  account: number,
  scope: PresenceScope = 'everybody',
): Watcher & { readonly heard: string[] } {
  const heard: string[] = [];
  return {
    account,
    scope,
    heard,
    presence: ({ users, complete }) => {
      const told = users.map(({ name, online }) => `${online ? '+' : '-'}${name}`);
      heard.push(`${complete ? 'all ' : ''}${told.sort().join(' ')}`);
    },
    typing: ({ conversation, user }) => heard.push(`${user} types in ${conversation}`),
  };
}

t.test(
  'watchers: a watcher receives the online users first, and then the changes on all nodes',
  async (t) => {
    const { clock, one, two, ann, bob, cleo } = pair();
    one.presence.connect(ann);
    const watcher = listener(ann);
    const end = one.watchers.watch(watcher);
    t.same(watcher.heard, [`all +${names[0]}`]);
    const left = two.presence.connect(bob);
    two.presence.connect(cleo);
    await clock.advance(300);
    t.same(
      watcher.heard.splice(0),
      ['all +ann', '+bob +cleo'],
      'simultaneous changes share one notification',
    );
    left();
    await clock.advance(300);
    t.same(watcher.heard.splice(0), ['-bob']);
    two.presence.connect(bob)();
    await clock.advance(300);
    t.same(watcher.heard.splice(0), [], 'a connection that ended at once is not reported');
    two.bus.link(1, false);
    one.bus.link(2, false);
    await clock.advance(graceMs + 300);
    t.same(watcher.heard.splice(0), ['-cleo'], 'users of a lost node are offline');
    end();
    one.presence.connect(bob);
    await clock.advance(300);
    t.same(watcher.heard, []);
  },
);

for (const begins of ['before', 'after']) {
  t.test(
    `watchers: one that begins ${begins} a new account is online learns of it once the node has applied it`,
    async (t) => {
      const { world, clock, one, two, ann } = pair();
      const watcher = listener(ann);
      if (begins === 'before') one.watchers.watch(watcher);
      const ahead = new World();
      const command = { kind: 'register', name: 'dan', passwordHash: 'x' } as const;
      ahead.append(null, command);
      ahead.engine.applyAll();
      two.presence.connect(ahead.engine.machine.accountByName('dan')?.id ?? 0);
      await clock.advance(1_000);
      if (begins === 'after') one.watchers.watch(watcher);
      t.same(watcher.heard.splice(0), ['all ']);
      world.append(null, command);
      world.engine.applyAll();
      await clock.advance(300);
      t.same(watcher.heard, ['+dan']);
    },
  );
}

t.test('watchers: a deleted account goes offline, even if its name is registered again', async (t) => {
  const { world, clock, one, two, ann, bob } = pair();
  const left = two.presence.connect(bob);
  const watcher = listener(ann);
  one.watchers.watch(watcher);
  t.same(watcher.heard.splice(0), ['all +bob']);
  world.append(bob, { kind: 'delete-account', name: 'bob' });
  world.engine.applyAll();
  left();
  await clock.advance(300);
  t.same(watcher.heard.splice(0), ['-bob']);
  world.append(null, { kind: 'register', name: 'bob', passwordHash: 'x' });
  world.engine.applyAll();
  const again = world.engine.machine.accountByName('bob')?.id ?? 0;
  two.presence.connect(again);
  await clock.advance(300);
  t.same(watcher.heard.splice(0), ['+bob']);
  world.append(again, { kind: 'delete-account', name: 'bob' });
  world.append(null, { kind: 'register', name: 'bob', passwordHash: 'x' });
  world.engine.applyAll();
  two.presence.connect(world.engine.machine.accountByName('bob')?.id ?? 0);
  await clock.advance(300);
  t.same(watcher.heard, ['-bob', '+bob']);
});

t.test('watchers: typing is reported to the other watching members, at most every two seconds', async (t) => {
  const { clock, one, two, ann, bob, cleo, group } = pair();
  const [writer, here, there] = [listener(ann), listener(bob), listener(cleo)];
  one.watchers.watch(writer);
  one.watchers.watch(here);
  two.watchers.watch(there);
  for (const { heard } of [writer, here, there]) heard.splice(0);
  for (let at = 0; at < 5; at++) {
    one.watchers.typing(ann, group);
    await clock.advance(500);
  }
  const twice = [`ann types in ${group}`, `ann types in ${group}`];
  t.same(here.heard, twice);
  t.same(there.heard, twice);
  t.same(writer.heard, []);
  t.equal(one.presence.malformed + two.presence.malformed, 0);
});

t.test('watchers: typing by unknown users or in unknown conversations is not reported', async (t) => {
  const { one, two, ann, cleo, group } = pair();
  const watcher = listener(ann);
  one.watchers.watch(watcher);
  watcher.heard.splice(0);
  two.presence.announceTyping(999, group);
  two.presence.announceTyping(cleo, 'g:999');
  two.presence.announceTyping(cleo, 'x'.repeat(65));
  t.same(watcher.heard, []);
  t.equal(one.presence.malformed, 1, 'a frame with an overlong id is malformed');
});

t.test('watchers: who asks for contacts learns only of them, also among hundreds of watchers', async (t) => {
  const { world, clock, one, two, ann, bob, cleo } = pair();
  world.append(cleo, { kind: 'leave-group', name: 'team' });
  world.apply();
  const leaves = [bob, cleo].map((account) => two.presence.connect(account));
  await clock.advance(300);
  const watchers = Array.from({ length: 200 }, () => listener(ann, 'contacts'));
  for (const watcher of watchers) one.watchers.watch(watcher);
  for (const leave of leaves) leave();
  await clock.advance(260);
  two.presence.connect(bob);
  await clock.advance(1_000);
  world.send(0, 2, 'a direct conversation');
  world.apply();
  two.presence.connect(cleo);
  await clock.advance(1_000);
  t.same([...new Set(watchers.map(({ heard }) => heard.join()))], ['all +bob,-bob,+bob,+cleo']);
});

t.test('watchers: who asks for direct contacts learns of nobody through a group', async (t) => {
  const { world, clock, one, two, ann, bob, cleo } = pair();
  world.send(0, 2, 'a direct conversation');
  world.apply();
  const leaves = [ann, bob, cleo].map((account) => two.presence.connect(account));
  await clock.advance(300);
  const watchers = [listener(ann, 'direct'), listener(ann, 'contacts')];
  for (const watcher of watchers) one.watchers.watch(watcher);
  for (const leave of leaves.slice(1)) {
    leave();
    await clock.advance(300);
  }
  t.same(
    watchers.map(({ heard }) => heard),
    [
      ['all +ann +cleo', '-cleo'],
      ['all +ann +bob +cleo', '-bob', '-cleo'],
    ],
  );
});

t.test('watchers: a change costs one look at a group, however many of its members watch', async (t) => {
  const { world, clock, one, two, ann, bob, cleo } = pair();
  const watchers = [ann, ann, bob].map((account) => listener(account, 'contacts'));
  for (const watcher of watchers) one.watchers.watch(watcher);
  const group = Object(world.engine.machine.groupByName('team'));
  const looks = t.capture(group, 'members', group.members);
  two.presence.connect(cleo);
  await clock.advance(300);
  t.same(
    watchers.map(({ heard }) => heard.at(-1)),
    ['+cleo', '+cleo', '+cleo'],
  );
  t.equal(looks().length, 1);
});
