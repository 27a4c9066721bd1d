/** A bot has a direct conversation with everybody. */
import assert from 'node:assert/strict';
import t from 'tap';
import { sliceItems } from '../../src/base/slices.ts';
import { encodeProposal } from '../../src/chat/commands/proposal-codec.ts';
import type { Command } from '../../src/chat/commands/registry.ts';
import { connect } from '../../src/client/index.ts';
import { pageItems } from '../../src/gateway/reads/name-lists.ts';
import { textOf, textTo } from '../chat/support/world.ts';
import { startNodes } from '../harness/gateway.ts';
import { until } from '../harness/until.ts';
import { Reader, World } from './support/outbox-world.ts';

const people = (count: number) => Array.from({ length: count }, (_, at) => `person${at}`);

t.test('many conversations: a catch-up takes turns, and loses nothing that arrives meanwhile', async (t) => {
  const world = new World();
  const [bot = 0] = world.accounts;
  const names = people(2 * sliceItems + 1);
  for (const name of names) {
    world.append(null, { kind: 'register', name, passwordHash: 'x' });
    world.append(bot, textTo(name, 'welcome'));
  }
  world.apply();
  const reader = new Reader(world, bot);
  reader.open();
  t.ok(world.reads === 0 && reader.queued === 0);
  // The first conversation has been looked at, the last one not yet.
  world.append(bot, textTo(names[0] ?? '', 'early'));
  world.append(bot, textTo(names.at(-1) ?? '', 'late'));
  world.apply();
  const texts = () => reader.seen.map(({ message }) => textOf(message.body));
  while (reader.isOpen && !(reader.caughtUps.length > 0 && reader.queued === 0)) {
    await world.clock.advance(1);
    reader.take(5);
  }
  t.same(texts().slice(names.length - 1), ['welcome', 'early', 'late']);
});

t.test('many conversations: a client lists them all, and its cursors move after it resumes', async (t) => {
  const { cluster, nodes, stop } = await startNodes(1);
  t.teardown(stop);
  const { engine, httpPort } = nodes[0] ?? assert.fail('no node');
  const view = engine.machine;
  const append = (command: Command, name?: string) => {
    const actor = name === undefined ? null : { account: view.accountByName(name)?.id ?? 0, session: null };
    cluster.append(encodeProposal({ numbering: null, actor, command }));
  };
  const names = people(pageItems + 1);
  for (const name of ['bot', ...names]) append({ kind: 'register', name, passwordHash: 'plain pw' });
  const address = `127.0.0.1:${httpPort}`;
  const first = connect({ nodes: address });
  await first.login('bot', 'pw');
  const { session } = first;
  await first.close();
  for (const name of names) append(textTo('bot', 'hello'), name);
  append({ kind: 'join-group', name: 'team', seen: null, create: true, passwordHash: null }, 'bot');
  engine.applyAll();

  const client = connect({ nodes: address, session, after: engine.index });
  t.teardown(() => client.close());
  client.onMessage(() => undefined);
  const { conversations } = Object(await client.conversations()).value;
  const listed = conversations.map(({ name }: { name: string }) => name);
  t.ok(listed.join() === [...names.toReversed(), '#team'].join(), 'newest first');

  const [bot = 0, one = 0, other = 0] = ['bot', ...names].map((name) => view.accountByName(name)?.id ?? 0);
  append(textTo(names[1] ?? '', 'private'), names[0]);
  await client.send('#team', 'acknowledged');
  for (const [conversation, count] of [
    [view.directConversation(bot, one), 1],
    [view.directConversation(one, other), 0],
    ['lobby', 0],
    ['g:0', 0],
  ] as const) {
    const reply = await client.ask({ op: 'conversations', conversation });
    t.equal(Object(reply).value.conversations.length, count, conversation);
  }
  const last = [...view.conversationsOf(bot)].findLast(({ kind }) => kind === 'direct');
  await until('the last one counts as delivered', 10_000, () => last?.delivered(bot) === 1);
});
