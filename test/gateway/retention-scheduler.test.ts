/** Retention: how nodes expire old messages, and what readers see afterwards. */

import t from 'tap';
import { sliceItems } from '../../src/base/slices.ts';
import { decodeProposal } from '../../src/chat/commands/proposal-codec.ts';
import type { Command } from '../../src/chat/commands/registry.ts';
import { Outbox } from '../../src/delivery/outbox.ts';
import type { AmendmentPush, Push } from '../../src/delivery/ports.ts';
import { HistoryReader } from '../../src/gateway/reads/history.ts';
import { checkMs, RetentionScheduler } from '../../src/gateway/retention-scheduler.ts';
import { retentionDue, textOf } from '../chat/support/world.ts';
import { group, World } from '../delivery/support/outbox-world.ts';
import { startNodes } from '../harness/gateway.ts';
import { NativeClient } from '../harness/native-client.ts';
import { settle, VirtualClock } from '../harness/virtual-clock.ts';

const ageMs = 100_000;

/** Applies the command that the leader would propose. */
function retain(world: World, conversation: string): void {
  world.append(null, { kind: 'retain', conversation, defaultMs: ageMs });
  world.apply();
}

t.test('retention: subscribers and history start at the first remaining message', async (t) => {
  const world = new World();
  const { machine: view, store } = world.engine;
  const id = view.groupByName('team')?.id ?? '';
  for (let at = 1; at <= 300; at++) world.send(1, 3, `text ${at}`);
  world.apply();
  const cursor = (view.conversation(id)?.lastIndex ?? 0) - 250;
  retain(world, id);
  world.cluster.aheadMs += ageMs;
  world.send(1, 3, 'text 301');
  retain(world, id);
  const first = view.conversation(id)?.firstSequence ?? 0;
  t.equal(first, 257, 'one command expires 256 messages');
  for (const start of [
    { kind: 'after', index: cursor } as const,
    { kind: 'after', index: 0 } as const,
    { kind: 'delivered', delivered: () => 0, lobbyAfter: null } as const,
  ]) {
    const seen: string[] = [];
    let caughtUp = false;
    const push = (one: Push | AmendmentPush): number => {
      if (one.kind === 'message') seen.push(textOf(one.message.body));
      return 0;
    };
    const outbox = new Outbox(world.ports, {
      account: world.accounts[0] ?? 0,
      start,
      sink: {
        lags: false,
        push,
        amended: push,
        caughtUp: () => {
          caughtUp = true;
        },
        cut: (code) => t.fail(code),
      },
      accountDeleted: () => undefined,
    });
    for (let turn = 0; turn < 100 && !caughtUp; turn++) await world.clock.advance(1);
    t.equal(seen[0], `text ${first}`, JSON.stringify(start));
    t.equal(seen.at(-1), 'text 301');
    outbox.close();
  }
  const history = new HistoryReader({ view, store, clock: world.clock });
  const ask = (range: object) =>
    history.read(world.accounts[0] ?? 0, { op: 'history', with: group, limit: 1_000, ...range });
  for (const range of [{}, { after: 0 }, { after: 10 }, { since: 0 }]) {
    t.equal((await ask(range))[0]?.sequence, first, JSON.stringify(range));
  }
  t.same(await ask({ before: first }), []);
});

t.test('retention: a subscriber that is behind continues with the remaining messages', async (t) => {
  const world = new World();
  const { machine: view } = world.engine;
  const id = view.groupByName('team')?.id ?? '';
  for (let at = 1; at <= 200; at++) world.send(1, 3, `text ${at}`);
  world.apply();
  retain(world, id);
  const seen: string[] = [];
  const taken: (() => void)[] = [];
  let caughtUp = false;
  const outbox: Outbox = new Outbox(world.ports, {
    account: world.accounts[0] ?? 0,
    start: { kind: 'after', index: 0 },
    sink: {
      lags: false,
      push: (push) => {
        seen.push(textOf(push.message.body));
        taken.push(() => outbox.taken(100_000));
        return 100_000;
      },
      caughtUp: () => {
        caughtUp = true;
      },
      cut: (code) => t.fail(code),
    },
    accountDeleted: () => undefined,
  });
  await world.clock.advance(5);
  t.equal(seen.length, 1, 'the window is full');
  world.send(1, 3, 'the last');
  world.cluster.aheadMs += ageMs;
  retain(world, id);
  t.equal(view.conversation(id)?.firstSequence, 201);
  for (let turn = 0; turn < 1_000 && seen.at(-1) !== 'the last'; turn++) {
    taken.shift()?.();
    await world.clock.advance(1);
  }
  t.ok(caughtUp);
  t.notOk(seen.includes('text 200'), 'expired messages are not delivered');
  t.equal(seen.at(-1), 'the last');
  outbox.close();
});

t.test('retention: a history whose next pages expire continues behind them', async (t) => {
  const world = new World();
  const id = world.engine.machine.groupByName('team')?.id ?? '';
  for (let at = 1; at <= 300; at++) world.send(1, 3, `text ${at}`);
  retain(world, id);
  world.cluster.aheadMs += ageMs;
  const request = { op: 'history', with: group, after: 0, limit: 1_000 } as const;
  const ends: (number | undefined)[] = [];
  for await (const page of await new HistoryReader(world.ports).pages(world.accounts[0] ?? 0, request)) {
    if (ends.push(page.at(-1)?.sequence) === 1) retain(world, id);
  }
  t.same(ends, [64, 300]);
});

t.test('retention: only the leader proposes due commands, until none are due', async (t) => {
  const world = new World();
  const proposed: Command[] = [];
  let leads = false;
  const scheduler = new RetentionScheduler({
    clock: world.clock,
    view: world.engine.machine,
    clusterClock: { nowMs: () => world.engine.machine.clusterMs + 1 },
    leads: () => leads,
    defaultMs: ageMs,
    proposeOwn: async (command) => {
      proposed.push(command);
      world.append(null, command);
      world.apply();
      return {
        kind: 'applied',
        index: world.engine.index,
        result: { ok: true, receipt: { kind: 'cursors-advanced' } },
      };
    },
  });
  for (let at = 1; at <= 10; at++) world.send(1, 3, `text ${at}`);
  world.apply();
  await world.clock.advance(checkMs);
  t.same(proposed, [], 'this node is not the leader');
  leads = true;
  await world.clock.advance(checkMs);
  await settle();
  const id = world.engine.machine.groupByName('team')?.id ?? '';
  t.equal(proposed.length, 1, 'the first command records progress');
  world.cluster.aheadMs += ageMs;
  world.send(0, 0, 'time goes on');
  world.apply();
  await world.clock.advance(checkMs);
  await settle();
  t.equal(world.engine.machine.conversation(id)?.firstSequence, 11);
  t.ok(proposed.every((command) => command.kind === 'retain'));
  t.same(retentionDue(world.engine.machine, ageMs, world.engine.machine.clusterMs), []);
  scheduler.stop();
  const before = proposed.length;
  world.send(1, 3, 'more');
  world.apply();
  await world.clock.advance(2 * checkMs);
  t.equal(proposed.length, before);
});

t.test('retention: many conversations are checked once each, over several turns', async (t) => {
  const clock = new VirtualClock();
  const ids = Array.from({ length: 3 * sliceItems }, (_, at) => `g:${at}`);
  const due = new Set(ids);
  let [checks, pauses] = [0, 0];
  const scheduler = new RetentionScheduler({
    clock: {
      monotonicMs: () => 0,
      wallMs: () => 0,
      after: (delayMs, action) => {
        if (delayMs === 0) pauses++;
        return clock.after(delayMs, action);
      },
    },
    view: { conversationIds: () => ids, isRetentionDue: (id) => ++checks > 0 && due.has(id) },
    clusterClock: { nowMs: () => 0 },
    leads: () => true,
    defaultMs: ageMs,
    proposeOwn: async (command) => {
      if (command.kind === 'retain') due.delete(command.conversation);
      return { kind: 'applied', index: 1, result: { ok: true, receipt: { kind: 'cursors-advanced' } } };
    },
  });
  await clock.advance(checkMs + 10);
  scheduler.stop();
  t.strictSame({ due: due.size, checks, pauses }, { due: 0, checks: 2 * ids.length, pauses: 3 });
});

t.test('retention: the owner of a group sets its retention, and the list of groups shows it', async (t) => {
  const { cluster, nodes, stop } = await startNodes(1);
  t.teardown(stop);
  const [node] = nodes;
  if (node === undefined) throw new Error('one node');
  const ann = await NativeClient.join(node.httpPort, 'ann');
  await ann.change({ op: 'create-group', group: 'team' });
  t.match(await ann.change({ op: 'set-group-retention', group: 'team', days: 30 }), {
    ok: true,
    value: { op: 'set-group-retention', group: 'team' },
  });
  const groups = await ann.query({ op: 'groups' });
  t.match(Object(groups.value).groups, [{ name: 'team', keepDays: 30 }]);
  t.match(await ann.change({ op: 'set-group-retention', group: 'team', days: 36_501 }), {
    ok: false,
    code: 'BAD_REQUEST',
  });
  const commands = cluster.log.map(({ command }) => decodeProposal(command)?.command);
  t.ok(commands.some((command) => command?.kind === 'set-group-retention'));
  ann.close();
});
