import t from 'tap';
import { limits } from '../../src/base/limits.ts';
import { encodeProposal } from '../../src/chat/commands/proposal-codec.ts';
import type { Command } from '../../src/chat/commands/registry.ts';
import type { ChatEvent, Message } from '../../src/chat/vocabulary/types.ts';
import { handedPerTurn } from '../../src/delivery/deferred-events.ts';
import { conversationOf } from '../../src/delivery/event-queue.ts';
import { Hub, runWeight, sliceReaders, unslicedPerTurn, waitingEvents } from '../../src/delivery/hub.ts';
import type { Subscriber } from '../../src/delivery/subscriber.ts';
import { bytesPerWeight } from '../../src/delivery/weight.ts';
import { textOf, textTo } from '../chat/support/world.ts';
import { FakeCluster } from '../harness/fake-engine.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';

function hub(): Hub {
  return new Hub(new FakeCluster().node(1).machine, 0, (action) => setImmediate(action), new VirtualClock());
}

function subscriber(account: number, heard: string[]): Subscriber {
  return {
    account,
    amended: () => 0,
    message: (push) => heard.push(`${account} ${textOf(push.message.body)}`),
    advanced: () => heard.push(`${account} advanced`),
    receipt: () => heard.push(`${account} receipt`),
    group: (event) => heard.push(`${account} ${event.kind}`),
    changed: () => undefined,
    accountDeleted: () => heard.push(`${account} deleted`),
    reset: () => heard.push(`${account} reset`),
  };
}

function message(from: number, to: number, text: string): ChatEvent {
  const content: Message = {
    conversation: 'd:1:2',
    sequence: 1,
    index: 1,
    from,
    to,
    number: 1,
    replyTo: null,
    body: { kind: 'text', text },
    sentMs: 0,
  };
  return { kind: 'message', message: content, fromName: `${from}`, toName: `${to}` };
}

t.test('hub: an event reaches each subscriber of the accounts it concerns exactly once', async (t) => {
  const heard: string[] = [];
  const target = hub();
  for (const account of [1, 1, 2, 3]) target.subscribe(subscriber(account, heard));
  target.publish({ index: 1, events: [message(1, 2, 'hi')] });
  target.publish({ index: 2, events: [message(3, 3, 'note')] });
  target.publish({ index: 3, events: [{ kind: 'account-deleted', account: 2, name: 'x' }] });
  t.same(heard, ['1 hi', '1 hi', '2 hi', '3 note', '2 deleted']);
});

t.test('hub: all readers of a message share one encoding', async (t) => {
  const target = hub();
  const forms = new Set<object>();
  const quiet = subscriber(1, []);
  for (let count = 0; count < 3; count++) {
    target.subscribe({ ...quiet, message: (push) => forms.add(push.forms) });
  }
  target.publish({ index: 1, events: [message(2, 1, 'hi')] });
  t.equal(forms.size, 1);
});

t.test('hub: a subscriber can unsubscribe during its notification', async (t) => {
  const heard: string[] = [];
  const target = hub();
  const leave = target.subscribe({
    ...subscriber(1, heard),
    message: () => leave(),
    accountDeleted: () => heard.push('too late'),
  });
  target.subscribe(subscriber(1, heard));
  target.publish({ index: 1, events: [message(1, 2, 'hi')] });
  target.publish({ index: 2, events: [{ kind: 'account-deleted', account: 1, name: 'x' }] });
  t.same(heard, ['1 hi', '1 deleted']);
  t.equal(target.subscribers, 1);
});

t.test('hub: the end of a session is reported only to its watchers', async (t) => {
  const target = hub();
  const ended: string[] = [];
  target.logins.watchSession('a', () => ended.push('a'));
  const forget = target.logins.watchSession('b', () => ended.push('b'));
  forget();
  for (const session of ['a', 'b', 'c'])
    target.publish({ index: 1, events: [{ kind: 'session-ended', session }] });
  t.same(ended, ['a']);
});

t.test('hub: a reset after a snapshot reports the sessions and accounts that no longer exist', async (t) => {
  const target = hub();
  const heard: string[] = [];
  target.logins.watchSession('gone', () => heard.push('session gone'));
  target.subscribe(subscriber(9, heard));
  target.reset(50);
  t.same(heard, ['session gone', '9 deleted']);
  t.equal(target.index, 50);
});

t.test('hub: publishing entries out of order throws', async (t) => {
  const target = hub();
  target.publish({ index: 2, events: [] });
  t.throws(() => target.publish({ index: 1, events: [] }), /log order/);
});

/** A node with a group of `readers` members, and one connection of each of them. */
function crowd(readers: number) {
  const engine = new FakeCluster().node(1);
  let index = 0;
  const apply = (account: number | null, command: Command): readonly ChatEvent[] => {
    const actor = account === null ? null : { account, session: null };
    index += 1;
    const time = { wallMs: 0, clusterMs: index };
    const proposal = encodeProposal({ numbering: null, actor, command });
    return engine.machine.apply({ index, time, command: proposal }).events;
  };
  const join = { kind: 'join-group', name: 'team', seen: null, create: true, passwordHash: null } as const;
  for (let account = 1; account <= readers; account++) {
    apply(null, { kind: 'register', name: `user${account}`, passwordHash: 'h' });
  }
  for (let account = 1; account <= readers; account++) apply(account, join);
  const turns: (() => void)[] = [];
  const hub = new Hub(engine.machine, index, (action) => turns.push(action), new VirtualClock());
  const heard: string[][] = [];
  for (let account = 1; account <= readers; account++) {
    const lines: string[] = [];
    heard.push(lines);
    hub.subscribe({
      ...subscriber(account, lines),
      message: (push) => lines.push(textOf(push.message.body)),
    });
  }
  const publish = (events: readonly ChatEvent[]): void => hub.publish({ index, events });
  const turn = (): number => {
    const due = turns.splice(0);
    for (const action of due) action();
    return due.length;
  };
  return { hub, heard, apply, publish, turn };
}

t.test('hub: members of a large group receive messages in slices, each member in log order', async (t) => {
  const readers = 2 * sliceReaders + 10;
  const { heard, apply, publish, turn } = crowd(readers);
  for (const text of ['1', '2']) publish(apply(1, textTo('#team', text)));
  publish(apply(1, textTo('user2', 'direct')));
  publish(apply(1, textTo('#team', '3')));
  t.equal(heard.flat().length, 0, 'nothing is delivered while the entry is published');
  turn();
  t.same([heard[0], heard[sliceReaders - 1], heard[sliceReaders]], [['1', '2'], ['1', '2'], []]);
  while (turn() > 0);
  t.same(heard[0], ['1', '2', 'direct', '3'], 'the sender as well');
  t.same(heard[1], ['1', '2', 'direct', '3']);
  t.ok(heard.slice(2).every((lines) => lines.join() === '1,2,3'));
});

t.test(
  'hub: a reader that unsubscribes gets no later slice, and the end of a session is reported at once',
  async (t) => {
    const { hub, heard, apply, publish, turn } = crowd(sliceReaders + 20);
    const gone: string[] = [];
    const leave = hub.subscribe({ ...subscriber(sliceReaders + 5, gone) });
    hub.logins.watchSession('s', () => gone.push('ended'));
    publish(apply(1, textTo('#team', '1')));
    turn();
    leave();
    leave();
    publish([{ kind: 'session-ended', session: 's' }]);
    t.same(gone, ['ended']);
    while (turn() > 0);
    t.same(gone, ['ended']);
    t.equal(heard.at(-1)?.join(), '1');
    t.equal(hub.subscribers, sliceReaders + 20);
  },
);

t.test('hub: when too many events wait, every reader is reset and continues from the store', async (t) => {
  const { heard, apply, publish, turn } = crowd(sliceReaders + 1);
  for (let sent = 0; sent <= waitingEvents; sent++) publish(apply(1, textTo('#team', 'x')));
  t.ok(heard.every((lines) => lines.at(-1)?.endsWith('reset') === true));
  while (turn() > 0);
  t.ok(heard.every((lines) => lines.length === 1));
  publish(apply(1, textTo('#team', 'again')));
  while (turn() > 0);
  t.ok(heard.every((lines) => lines.at(-1) === 'again'));
});

t.test(
  "hub: a crowd's cursors do not overflow the queue; progress in a direct conversation waits",
  async (t) => {
    const { hub, heard, apply, publish, turn } = crowd(sliceReaders + 1);
    const sendAndRead = (to: string): ChatEvent[] => {
      const events = apply(1, textTo(to, to));
      publish(events);
      const conversation = events.map(conversationOf).find((id) => id !== null) ?? '';
      return [{ kind: 'cursor-advanced', advance: { account: 2, conversation, delivered: 1, read: 1 } }];
    };
    const inGroup = sendAndRead('#team');
    for (let count = 0; count < waitingEvents; count++) publish(inGroup);
    t.equal(hub.waiting, 1);
    publish(sendAndRead('user2'));
    while (turn() > 0);
    t.same(heard[0], ['#team', 'user2', '1 advanced']);
  },
);

t.test('hub: a new member does not receive messages sent before it joined', async (t) => {
  const { hub, apply, publish } = crowd(3);
  const late: string[] = [];
  apply(null, { kind: 'register', name: 'late', passwordHash: 'h' });
  const account = 7;
  hub.subscribe(subscriber(account, late));
  const before = apply(1, textTo('#team', 'before'));
  const joined = apply(account, {
    kind: 'join-group',
    name: 'team',
    seen: null,
    create: false,
    passwordHash: null,
  });
  const after = apply(1, textTo('#team', 'after'));
  for (const events of [before, joined, after]) publish(events);
  t.same(late, ['7 member-joined', '7 after']);
});

t.test(
  'hub: cursors are published only in direct conversations, and a removal also to the removed member',
  async (t) => {
    const { heard, apply, publish } = crowd(3);
    const advance = (conversation: string): ChatEvent => ({
      kind: 'cursor-advanced',
      advance: { account: 1, conversation, delivered: 1, read: 0 },
    });
    apply(1, textTo('user2', 'x'));
    publish([advance('d:1:2'), advance('g:4'), advance('lobby')]);
    t.same(heard, [[], ['2 advanced'], []]);
    publish(apply(1, { kind: 'remove-member', name: 'team', member: 'user3' }));
    t.same(
      heard.map((lines) => lines.at(-1)),
      ['1 member-left', '2 member-left', '3 member-left'],
    );
    publish(apply(1, { kind: 'delete-group', name: 'team' }));
    t.same(
      heard.map((lines) => lines.at(-1)),
      ['1 group-deleted', '2 group-deleted', '3 member-left'],
    );
  },
);

t.test(
  'hub: large groups publish joins and departures only to the user concerned, other changes to everyone',
  async (t) => {
    const readers = limits.noticeMembers + 1;
    const { hub, heard, apply, publish, turn } = crowd(readers);
    const newcomer = 2 * readers + 1;
    const late: string[] = [];
    apply(null, { kind: 'register', name: 'late', passwordHash: 'h' });
    hub.subscribe(subscriber(newcomer, late));
    const join = { kind: 'join-group', name: 'team', seen: null, create: false, passwordHash: null } as const;
    publish(apply(newcomer, join));
    publish(apply(newcomer, { kind: 'leave-group', name: 'team' }));
    while (turn() > 0);
    t.same(late, [`${newcomer} member-joined`, `${newcomer} member-left`]);
    t.equal(heard.flat().length, 0);
    publish(apply(1, { kind: 'rename-group', name: 'team', newName: 'crew' }));
    t.equal(heard.flat().length, 0, 'nothing is delivered while the entry is published');
    while (turn() > 0);
    publish(apply(1, { kind: 'delete-group', name: 'crew' }));
    while (turn() > 0);
    t.ok(heard.every((lines, at) => lines.join() === `${at + 1} group-renamed,${at + 1} group-deleted`));
    t.equal(late.length, 2);
  },
);

t.test('hub: it keeps up with two large conversations that get a message in each turn', async (t) => {
  const { hub, heard, apply, publish, turn } = crowd(3 * sliceReaders);
  const texts = Array.from({ length: 200 }, (_, at) => `${at}`);
  let mostWaiting = 0;
  for (const [at, text] of texts.entries()) {
    publish(apply(1, textTo(at % 2 === 0 ? '#team' : '#lobby', text)));
    turn();
    mostWaiting = Math.max(mostWaiting, hub.waiting);
  }
  t.ok(mostWaiting < 10, `at most ${mostWaiting} events waited`);
  let turns = 0;
  while (turn() > 0) turns++;
  t.ok(turns < 60, `all are delivered after ${turns} further turns`);
  t.ok(heard.every((lines) => lines.join() === texts.join()));
});

t.test('hub: waiting direct messages take the deferred ones along over several turns', async (t) => {
  const readers = sliceReaders + 1;
  const { heard, apply, publish, turn } = crowd(readers);
  publish(apply(1, textTo('#lobby', 'first')));
  for (let sent = 0; sent < 200; sent++) publish(apply(1, textTo('#team', 'x')));
  for (let to = 2; to <= readers; to++) publish(apply(1, textTo(`user${to}`, 'direct')));
  let most = 0;
  for (let before = 0; turn() > 0; before = heard.flat().length)
    most = Math.max(most, heard.flat().length - before);
  t.ok(most < 2 * handedPerTurn, `${most} deliveries in one turn`);
  t.ok(heard.slice(1).every((lines) => lines.indexOf('direct') === 201));
});

t.test(
  'hub: many departures from a large group share their rounds, in order with its messages',
  async (t) => {
    const [staying, leaving] = [3 * sliceReaders, 100];
    const { heard, apply, publish, turn } = crowd(staying + leaving);
    for (let left = 1; left <= leaving; left++)
      publish(apply(staying + left, { kind: 'leave-group', name: 'team' }));
    publish(apply(1, textTo('#team', 'after')));
    let turns = 0;
    while (turn() > 0) turns++;
    t.ok(turns < leaving, `${turns} turns`);
    t.ok(heard.slice(0, staying).every((lines) => lines.indexOf('after') === leaving));
    t.ok(heard.slice(staying).every((lines, at) => lines.join() === `${staying + at + 1} member-left`));
  },
);

t.test('hub: a burst to a group of one slice takes several turns, and is a flood until then', async (t) => {
  const { hub, heard, apply, publish, turn } = crowd(sliceReaders);
  const texts = Array.from({ length: (8 * unslicedPerTurn) / sliceReaders }, (_, at) => `${at}`);
  publish(texts.flatMap((text) => apply(1, textTo('#lobby', text))));
  publish(apply(1, textTo('#team', 'last')));
  t.same([heard.flat().length, hub.floods.refresh()], [unslicedPerTurn, ['lobby']]);
  turn();
  t.equal(heard.flat().length, 2 * unslicedPerTurn);
  while (turn() > 0);
  t.ok(heard.every((lines) => lines.join() === `${texts.join()},last`));
  t.same(hub.floods.refresh(), []);
});

t.test('hub: the news of many deleted accounts takes several turns', async (t) => {
  const readers = sliceReaders / 2;
  const { hub, apply, publish, turn } = crowd(readers - 1);
  const told: string[] = [];
  hub.subscribe({ ...subscriber(1, []), changed: (change) => told.push(Object(change).freedName) });
  const names = Array.from({ length: 100 }, (_, at) => `user${at + 2}`);
  publish(
    names
      .flatMap((name, at) => apply(at + 2, { kind: 'delete-account', name }))
      .filter(({ kind }) => kind === 'account-deleted'),
  );
  t.equal(told.length, unslicedPerTurn / readers);
  while (turn() > 0);
  t.same(told, names);
});

t.test('hub: direct messages are a flood when many wait behind a large event', async (t) => {
  const { hub, apply, publish } = crowd(sliceReaders + 1);
  publish(apply(1, textTo('#team', 'large')));
  for (let sent = 0; sent < sliceReaders; sent++) publish(apply(1, textTo('user2', 'x')));
  publish(apply(1, textTo('user3', 'x')));
  t.same(hub.floods.refresh(), ['d:1:2']);
});

for (const [readers, turns, firstWeight] of [
  [sliceReaders, 0, unslicedPerTurn],
  [sliceReaders + 1, 1, sliceReaders * runWeight],
] as const) {
  t.test(`hub: a turn takes fewer long texts to ${readers} readers, and fewer are a flood`, async (t) => {
    const weight = 16;
    const { hub, heard, apply, publish, turn } = crowd(readers);
    const texts = Array.from({ length: 32 }, (_, at) => 'x'.repeat((weight - 1) * bytesPerWeight) + at);
    publish(texts.flatMap((text) => apply(1, textTo('#team', text))));
    for (let at = 0; at < turns; at++) turn();
    t.same([heard.flat().length, hub.floods.refresh().length], [firstWeight / weight, 1]);
    while (turn() > 0);
    t.ok(heard.every((lines) => lines.join() === texts.join()));
    t.same(hub.floods.refresh(), []);
  });
}
