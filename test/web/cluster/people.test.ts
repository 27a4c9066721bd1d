/** The accounts on the cluster view: pages, search, and commands that any node can answer. */
import t from 'tap';
import type { ServerAddress } from '../../../src/client/server-pool.ts';
import type { AdminClient, NodeReply } from '../../../src/web/cluster/admin-client.ts';
import { agoText } from '../../../src/web/cluster/format.ts';
import { actionsFor } from '../../../src/web/cluster/people/account-commands.ts';
import { type AccountInfo, findAccounts, readAccountPage } from '../../../src/web/cluster/people/accounts.ts';
import { PeopleDirectory } from '../../../src/web/cluster/people/directory.ts';

function account(name: string, more: Partial<AccountInfo> = {}): AccountInfo {
  return {
    name,
    kind: 'member',
    displayName: null,
    email: null,
    online: false,
    administrator: false,
    disabled: false,
    seenMs: null,
    access: 'open',
    ...more,
  };
}

/** Two nodes with the same accounts, two on each page. Node 1 can be down. */
class FakeNodes implements AdminClient {
  accounts = ['ann', 'bob', 'carla', 'dora', 'eve'].map((name) => account(name));
  readonly asked: string[] = [];
  isFirstDown = false;
  /** Replaces the reply to every request. */
  refusal: NodeReply | null = null;

  reachableNodes(): readonly ServerAddress[] {
    return [1, 2].map((port) => ({ host: 'h', port }));
  }

  async get({ port }: ServerAddress, path: string): Promise<NodeReply | null> {
    if (port === 1 && this.isFirstDown) return null;
    if (this.refusal !== null) return this.refusal;
    const after = new URL(path, 'http://h').searchParams.get('after') ?? '';
    const rest = this.accounts.filter(({ name }) => name > after);
    return { status: 200, value: { users: rest.slice(0, 2), more: rest.length > 2 } };
  }

  async post({ port }: ServerAddress, path: string, body: unknown): Promise<NodeReply | null> {
    this.asked.push(`${port} ${path} ${JSON.stringify(body)}`);
    if (port === 1 && this.isFirstDown) return null;
    return this.refusal ?? { status: 201, value: { code: 'c0de', lifetimeMs: 86_400_000 } };
  }
}

const namesIn = ({ state }: PeopleDirectory): readonly string[] => state.accounts.map(({ name }) => name);

t.test('people: loads page by page, from another node if one is down', async (t) => {
  const nodes = new FakeNodes();
  const people = new PeopleDirectory(nodes, nodes);
  nodes.isFirstDown = true;
  await people.loadMore();
  t.same(namesIn(people), ['ann', 'bob']);
  t.match(people.state, { access: 'open', hasMore: true });
  await Promise.all([people.loadMore(), people.loadMore()]);
  t.same(namesIn(people), ['ann', 'bob', 'carla', 'dora'], 'two clicks load one page');
  await people.loadAll();
  t.same(namesIn(people), ['ann', 'bob', 'carla', 'dora', 'eve']);
  t.equal(people.state.hasMore, false);
});

t.test('people: shows an account as it is after a command, also a deleted one', async (t) => {
  const nodes = new FakeNodes();
  const people = new PeopleDirectory(nodes, nodes);
  await people.loadAll();
  nodes.accounts = nodes.accounts.map((each) => ({ ...each, disabled: each.name === 'carla' }));
  await people.run({ kind: 'disable', user: 'carla' });
  t.same(nodes.asked, ['1 /api/v1/admin/access {"user":"carla","disabled":true}']);
  t.same(
    people.state.accounts.filter(({ disabled }) => disabled).map(({ name }) => name),
    ['carla'],
  );
  nodes.accounts = nodes.accounts.filter(({ name }) => name !== 'ann');
  await people.run({ kind: 'delete', user: 'ann' });
  t.same(namesIn(people), ['bob', 'carla', 'dora', 'eve'], 'each account once');
  nodes.accounts = [account('abe'), account('al'), ...nodes.accounts];
  nodes.accounts = nodes.accounts.filter(({ name }) => name !== 'bob');
  await people.run({ kind: 'delete', user: 'bob' });
  t.same(namesIn(people), ['abe', 'al', 'carla', 'dora', 'eve'], 'also if new accounts fill its page');
});

t.test('people: a command gives a code, a rejection with its code, or an unknown outcome', async (t) => {
  const nodes = new FakeNodes();
  const people = new PeopleDirectory(nodes, nodes);
  t.same(await people.run({ kind: 'invite', uses: 3, days: 2 }), {
    kind: 'done',
    code: 'c0de',
    lifetimeMs: 86_400_000,
  });
  t.same(nodes.asked, ['1 /api/v1/invitations {"uses":3,"lifetimeMs":172800000}']);
  nodes.refusal = { status: 404, value: { code: 'UNKNOWN_USER', detail: 'No such user.' } };
  const reset = { kind: 'reset', user: 'zoe' } as const;
  t.same(await people.run(reset), { kind: 'rejected', code: 'UNKNOWN_USER', text: 'No such user.' });
  nodes.isFirstDown = true;
  t.same(await people.run(reset), { kind: 'unknown' }, 'the first node may have done it');
});

t.test('people: asks for a login, and says when the account is no administrator', async (t) => {
  const nodes = new FakeNodes();
  const people = new PeopleDirectory(nodes, nodes);
  for (const [status, access] of [
    [401, 'login'],
    [403, 'denied'],
    [503, 'failed'],
  ] as const) {
    nodes.refusal = { status, value: {} };
    await people.loadMore();
    t.equal(people.state.access, access);
  }
  nodes.refusal = null;
  await people.loadMore();
  t.equal(people.state.access, 'open', 'after a login');
  nodes.refusal = { status: 401, value: {} };
  await people.run({ kind: 'unlock', user: 'ann' });
  t.equal(people.state.access, 'login', 'the login has ended');
});

t.test('people: finds accounts by name, display name and address', async (t) => {
  const accounts = [
    account('ann', { displayName: 'Ann Müller' }),
    account('bob', { email: 'robert@example.org' }),
  ];
  const found = (text: string) => findAccounts(accounts, text).map(({ name }) => name);
  t.same(found(' '), ['ann', 'bob']);
  t.same(found('MÜLL'), ['ann']);
  t.same(found('robert'), ['bob']);
  t.same(found('zoe'), []);
  for (const wrong of [null, {}, { users: [{}], more: true }, { users: [] }])
    t.equal(readAccountPage(wrong), null);
});

t.test('people: offers only actions that change something', async (t) => {
  t.same(actionsFor(account('ann')), ['reset', 'disable', 'end-sessions', 'grant', 'delete']);
  t.same(actionsFor(account('ann', { disabled: true })), ['enable', 'delete']);
  t.same(actionsFor(account('ann', { administrator: true, access: 'locked' })), [
    'reset',
    'unlock',
    'disable',
    'end-sessions',
    'revoke',
    'delete',
  ]);
  t.notOk(actionsFor(account('guest1', { kind: 'guest' })).includes('reset'), 'a guest has no password');
});

t.test('people: tells in the language of the page when somebody was last here', async (t) => {
  t.equal(agoText(1, 'en'), '1 minute ago');
  t.equal(agoText(3 * 3_600_000, 'en'), '3 hours ago');
  t.equal(agoText(86_400_000, 'de'), 'gestern');
});
