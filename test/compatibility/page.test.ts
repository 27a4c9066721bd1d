/** During an update, a page from an updated node may connect to a node of the previous version. */
import t from 'tap';
import { openPage } from '../../scripts/support/bench/crowd-members.ts';
import { connect } from '../../src/client/index.ts';
import { dialerFor } from '../../src/client/ws-dialer.ts';
import { plainTrust } from '../../src/tls/trust.ts';
import { fileTimeoutMs } from '../cluster/support/file-timeout.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { until } from '../harness/until.ts';
import { missingHistory, released, releasedConfig, releases } from './released.ts';

t.setTimeout(fileTimeoutMs);
const stepMs = 20_000;
const release = await released(releases[5]);
const skip = release === null && missingHistory(releases[5]);

t.test('format 5: a page gets people, presence, members and threads from its node', { skip }, async (t) => {
  const cluster = await RealCluster.prepare({ nodes: 1, label: 'old-node', config: releasedConfig });
  t.teardown(() => cluster.dispose({ keep: !t.passing() }));
  cluster.programs.set(1, release?.programs ?? '');
  cluster.run(1);
  await cluster.ready(1);
  const node = { host: cluster.node(1).host, port: cluster.node(1).httpPort };
  const register = async (user: string, displayName: string) => {
    const client = connect({ nodes: [node] });
    t.teardown(() => client.close());
    await client.ask({ op: 'register', user, password: 'pw', displayName });
    return client;
  };
  const join = async (user: string, displayName: string) => {
    const client = await register(user, displayName);
    await client.login(user, 'pw');
    await client.ask({ op: 'join-group', group: 'team', create: true });
    return client;
  };
  const ann = await join('ann', 'Ann A.');
  await ann.send('#team', 'question');
  t.match(await ann.ask({ op: 'people', users: 'ann' }), { code: 'BAD_REQUEST' }, 'the node has no filters');
  await ann.close();

  const person = { name: 'ann', session: ann.session, group: 'team' };
  const { app, close } = await openPage({
    node,
    dialer: dialerFor(plainTrust),
    person,
    onMessage: () => undefined,
  });
  t.teardown(close);
  const { store, chat } = app;
  const shown = (user: string) => store.state.people.get(user)?.displayName;
  t.equal(shown('ann'), 'Ann A.');

  const bob = await join('bob', 'Bob B.');
  await bob.send('#team', 'answer', { thread: 1 });
  await until('bob is online', stepMs, () => store.state.online.has('bob') && shown('bob') === 'Bob B.');
  await until('bob is a member', stepMs, () => store.state.details.memberCount === 2);
  const thread = await until('the thread is listed', stepMs, () => store.state.followedThreads[0]);
  t.match(thread.root, { text: 'question', replies: { count: 1 } });

  await register('cat', 'Cat C.');
  await chat.people.find('ca');
  await until('cat is found', stepMs, () => shown('cat') === 'Cat C.');
});
