import * as fc from 'fast-check';
import t from 'tap';
import { encodeProposal } from '../../../src/chat/commands/proposal-codec.ts';
import { connect } from '../../../src/client/index.ts';
import { ConversationReads } from '../../../src/gateway/reads/conversation-reads.ts';
import {
  type ListPage,
  ListPager,
  maxWaitingLists,
  pageItems,
} from '../../../src/gateway/reads/name-lists.ts';
import { listUsers } from '../../../src/gateway/reads/people-reads.ts';
import { listIn } from '../../../src/protocol/requests.ts';
import { World } from '../../chat/support/world.ts';
import { startNodes } from '../../harness/gateway.ts';
import { LineClient } from '../../harness/line-client.ts';
import { NativeClient } from '../../harness/native-client.ts';

const many = Array.from({ length: 2 * pageItems + 100 }, (_, at) => `${at % 2 ? 'P' : 'p'}${10_000 + at}`);

/** `turn` runs whenever a reader waits. */
function pagerWith(turn = () => undefined as unknown): ListPager {
  return new ListPager({ waiting: 0, wait: async () => void turn() });
}

function read(names: string[], pattern: string, page = {}, pager = pagerWith()) {
  const view = { accountNames: () => names.map((name, id) => ({ id, name, displayName: null })) };
  return pager.pages(() => listUsers(view, { isOnline: () => false }, { op: 'search', pattern }), page);
}

async function collect(pages: AsyncIterable<ListPage>) {
  const found = { names: [] as string[], more: [] as boolean[] };
  for await (const { value, more } of pages) {
    found.names.push(...(listIn(value)?.entries ?? []).map((entry) => Object(entry).name));
    found.more.push(more);
  }
  return found;
}

t.test('lists: accounts are found by prefix or glob', async (t) => {
  const names = ['an', 'ann', 'Anna', 'bob', 'Bobby', 'zed'];
  const search = async (pattern: string) => (await collect(read(names, pattern))).names.join(' ');
  t.equal(await search('AN'), 'an ann Anna');
  t.equal(await search('bob'), 'bob Bobby');
  t.equal(await search(''), 'an ann Anna bob Bobby zed');
  t.equal(await search('q'), '');
  t.equal(await search('*b*'), 'bob Bobby');
  t.equal(await search('?nn?'), 'Anna');
  t.equal(await search('A*n'), 'an ann');
  t.equal(await search('*'), 'an ann Anna bob Bobby zed');
  t.equal(await search('???'), 'ann bob zed');
  await t.rejects(search('?*'.repeat(40)), { code: 'TOO_LONG' });
});

t.test('lists: the pages together are what was asked for, and a short answer is one page', async (t) => {
  const edge = fc.constantFrom(
    1,
    pageItems - 1,
    pageItems,
    pageItems + 1,
    2 * pageItems,
    many.length - 1,
    undefined,
  );
  const pattern = fc.constantFrom('', 'p1', 'P12', '*7', 'p1?*', '*99?', 'x');
  await t.resolves(
    fc.assert(
      fc.property(pattern, edge, edge, async (pattern, skipped, limit) => {
        const source = pattern.replaceAll('*', '.*').replaceAll('?', '.');
        const matcher = new RegExp(`^${source}${source === pattern ? '' : '$'}`, 'i');
        const expected = many
          .slice(skipped)
          .filter((name) => matcher.test(name))
          .slice(0, limit);
        const after = many[(skipped ?? 0) - 1]?.toUpperCase();
        const { names, more } = await collect(read(many, pattern, { after, limit }));
        const isSingle = more.length === 1 || expected.length >= pageItems;
        return names.join() === expected.join() && more.indexOf(false) === more.length - 1 && isSingle;
      }),
      { seed: 1, numRuns: 100 },
    ),
  );
});

t.test('lists: whoever exists all the while is listed once, whatever happens between pages', async (t) => {
  const names = [...many];
  let turns = 0;
  const change = () => ++turns > 1 && names.splice(0, pageItems, `a${turns}`);
  t.same((await collect(read(names, '', {}, pagerWith(change)))).names, many);
  t.equal(turns, 3, 'each page has its own turn');
});

t.test('lists: short ones wait for a turn only when together they fill a page', async (t) => {
  let turns = 0;
  const pager = pagerWith(() => turns++);
  const readTenth = () => collect(read(many, '', { limit: pageItems / 10 }, pager));
  await Promise.all(Array.from({ length: 9 }, readTenth));
  t.equal(turns, 0);
  await readTenth();
  await readTenth();
  t.equal(turns, 1);
  await Promise.all(Array.from({ length: 50 }, readTenth));
  t.equal(turns, 1 + 42);
});

t.test(
  'lists: behind a full queue, a search through many pages is refused even with a small limit',
  async (t) => {
    const pager = new ListPager({ waiting: maxWaitingLists, wait: async () => undefined });
    await t.rejects(collect(read(many, '*x', { limit: 5 }, pager)), { code: 'BUSY' });
    t.equal((await collect(read(many, 'p', { limit: 5 }, pager))).names.length, 5);
  },
);

t.test('lists: groups come in pages, with the own hidden ones and without those of others', async (t) => {
  const world = new World();
  const owners = Array.from({ length: 20 }, (_, at) => world.register(`owner${at}`));
  const [reader = 0] = owners;
  const isPrivate = (at: number) => at % 3 === 0;
  for (const [at, name] of many.entries()) {
    const owner = owners[at % owners.length];
    world.raw({ kind: 'join-group', name, seen: null, create: true, passwordHash: null }, owner);
    if (isPrivate(at)) world.raw({ kind: 'set-group-private', name, isPrivate: true }, owner);
  }
  const reads = new ConversationReads(world.machine, { isOnline: () => false, online: () => [] });
  for (const account of [reader, null]) {
    const visible = many.filter((_, at) => !isPrivate(at) || owners[at % owners.length] === account);
    for (const limit of [1, pageItems, pageItems + 1, undefined]) {
      for (const skipped of [0, 1, 7, visible.length - pageItems, visible.length]) {
        const page = { after: visible[skipped - 1]?.toUpperCase() ?? '', ...(limit && { limit }) };
        const { names } = await collect(
          pagerWith().pages((window) => reads.groups(account, {}, window), page),
        );
        t.ok(
          names.join() === visible.slice(skipped).slice(0, limit).join(),
          `${account} ${limit} ${skipped}`,
        );
      }
    }
  }
  t.equal(reads.groups(reader, {}, { after: '', count: 5 }).items.length, 5, 'a short page reads few');
});

t.test('lists: a node answers long ones over every protocol, and other requests meanwhile', async (t) => {
  const { cluster, nodes, stop } = await startNodes(1);
  t.teardown(stop);
  const { httpPort = 0, chatPort = 0 } = nodes[0] ?? {};
  for (const name of many) {
    const command = { kind: 'register', name, passwordHash: 'plain pw' } as const;
    cluster.append(encodeProposal({ numbering: null, actor: null, command }));
  }
  const client = connect({ nodes: `127.0.0.1:${httpPort}` });
  t.teardown(() => client.close());
  await client.login('p10000', 'pw');
  const order: string[] = [];
  const [people] = await Promise.all(
    (['people', 'online'] as const).map((op) => client.ask({ op }).finally(() => order.push(op))),
  );
  t.same(order, ['online', 'people']);
  t.equal(JSON.stringify(Object(people).value.people), JSON.stringify(many.map((name) => ({ name }))));

  const line = await LineClient.open(chatPort);
  t.teardown(() => line.close());
  await line.ask('2|P10001|pw');
  t.equal((await line.list('4')).join().replaceAll(' ✅', ''), many.join());

  const raw = await NativeClient.join(httpPort, 'zed');
  t.teardown(() => raw.close());
  await raw.change({ op: 'create-group', group: 'Open' });
  await raw.change({ op: 'create-group', group: 'hidden', private: true });
  for (const [group, names] of [
    ['open', ['Open']],
    ['hidden', []],
    ['none', []],
  ] as const) {
    const { groups } = Object(await client.ask({ op: 'groups', group })).value;
    t.same(
      groups.map(({ name }: { name: string }) => name),
      names,
      group,
    );
  }
  for (const group of ['b', 'C', 'a'])
    await client.request({ op: 'create-group', group, private: group === 'b' });
  for (const [filter, names] of [
    [{ joined: true }, 'a,b,C'],
    [{ joined: true, after: 'A', limit: 1 }, 'b'],
    [{ joined: true, group: 'c' }, 'C'],
    [{ joined: true, group: 'open' }, ''],
    [{ joined: false }, 'a,b,C,Open'],
  ] as const) {
    const { groups } = Object(await client.ask({ op: 'groups', ...filter })).value;
    t.equal(groups.map(({ name }: { name: string }) => name).join(), names, JSON.stringify(filter));
  }
  const asStranger = await fetch(`http://127.0.0.1:${httpPort}/api/v1/groups?joined=true`);
  t.same(await asStranger.json(), { groups: [] });
  t.equal(Object(await client.ask({ op: 'search', pattern: 'p', limit: 3 })).value.users.length, 3);
  const asked = Array.from({ length: maxWaitingLists + 1 }, (_, q) => ({ op: 'search', pattern: '*x', q }));
  raw.send(asked);
  const replies = await Promise.all(asked.map(({ q }) => raw.next((frame) => frame.q === q)));
  t.same(replies.map(({ code }) => code).filter(Boolean), [], 'one connection cannot fill the queue');
});
