/** Polling and commands of the cluster view, with fake nodes and a virtual clock. */
import t from 'tap';
import type { ServerAddress } from '../../../src/client/server-pool.ts';
import type { AdminClient, NodeReply } from '../../../src/web/cluster/admin-client.ts';
import { mergeReports } from '../../../src/web/cluster/cluster-state.ts';
import { runCommand } from '../../../src/web/cluster/commands.ts';
import { ClusterMonitor } from '../../../src/web/cluster/monitor.ts';
import type { NodeInfo } from '../../../src/web/cluster/node-info.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

const ports = [1, 2, 3];

function info(id: number, leader = 1): NodeInfo {
  return {
    cluster: 'c',
    profile: 'production',
    id,
    nowMs: 5_000,
    upMs: 1,
    role: id === leader ? 'leader' : 'follower',
    term: 1,
    leader,
    lastIndex: 1,
    commitIndex: 1,
    appliedIndex: 1,
    members: ports.map((port) => ({
      id: port,
      host: 'h',
      httpPort: port,
      state: 'voter',
      voter: true,
      promoted: false,
      lag: null,
    })),
    alarms: [],
    disk: null,
    memoryBytes: 1,
    loopDelayMs: 0,
    connections: { native: 0, chat: 0 },
    subscribers: 0,
    accounts: 0,
    events: [],
  };
}

/** Answers by port; a node without an entry does not answer. */
class FakeNodes implements AdminClient {
  readonly says = new Map<number, NodeReply>(ports.map((id) => [id, { status: 200, value: info(id) }]));
  readonly answers = new Map<number, NodeReply>();
  readonly asked: string[] = [];

  async get({ port }: ServerAddress, path: string): Promise<NodeReply | null> {
    if (path.endsWith('/log')) return { status: 200, value: { actions: [] } };
    return this.says.get(port) ?? null;
  }

  async post({ port }: ServerAddress, path: string, body: unknown): Promise<NodeReply | null> {
    this.asked.push(`${port} ${path} ${JSON.stringify(body)}`);
    return this.answers.get(port) ?? null;
  }
}

async function startMonitor(nodes: FakeNodes): Promise<ClusterMonitor> {
  const monitor = new ClusterMonitor(nodes, [{ host: 'h', port: 2 }], new VirtualClock());
  await monitor.poll();
  await monitor.poll();
  return monitor;
}

const up = (monitor: ClusterMonitor): readonly number[] =>
  [...monitor.state.reports].filter(([, { isUp }]) => isUp).map(([id]) => id);

t.test('monitor: finds all nodes through one, and shows a node as down until it answers again', async (t) => {
  const nodes = new FakeNodes();
  const monitor = await startMonitor(nodes);
  t.same([...up(monitor)].sort(), [1, 2, 3]);
  t.same(
    monitor.reachableNodes(),
    [
      { host: 'h', port: 1 },
      { host: 'h', port: 2 },
      { host: 'h', port: 3 },
    ],
    'the leader first',
  );
  const reply = nodes.says.get(2);
  nodes.says.delete(2);
  await monitor.poll();
  t.same([...up(monitor)].sort(), [1, 3], 'the node that served the page can be down, too');
  if (reply !== undefined) nodes.says.set(2, reply);
  await monitor.poll();
  t.same([...up(monitor)].sort(), [1, 2, 3]);
});

t.test(
  'monitor: distinguishes a missing login from missing rights, and a lost majority from a node that is down',
  async (t) => {
    const nodes = new FakeNodes();
    const monitor = await startMonitor(nodes);
    nodes.says.set(3, { status: 503, value: {} });
    await monitor.poll();
    t.match(monitor.state.reports.get(3), { isUp: true, info: { role: 'candidate', leader: null } });
    for (const [status, access] of [
      [401, 'login'],
      [403, 'denied'],
    ] as const) {
      for (const port of ports) nodes.says.set(port, { status, value: {} });
      await monitor.poll();
      t.equal(monitor.state.access, access);
    }
  },
);

t.test(
  'commands: repeat the same request on the next node, and try the node to be removed last',
  async (t) => {
    const nodes = new FakeNodes();
    const monitor = await startMonitor(nodes);
    nodes.answers.set(2, { status: 503, value: { text: 'no leader' } });
    nodes.answers.set(3, { status: 200, value: { status: 'done' } });
    t.same(await runCommand({ kind: 'remove', node: 1 }, monitor, nodes, 'aa'), { kind: 'done' });
    const request = '/api/v1/admin/members {"tag":"aa","change":{"kind":"remove","node":1}}';
    t.same(nodes.asked, [`2 ${request}`, `3 ${request}`]);
  },
);

t.test(
  'commands: show the text of a rejection, but stay unknown if an earlier attempt may have succeeded',
  async (t) => {
    const nodes = new FakeNodes();
    const monitor = await startMonitor(nodes);
    nodes.answers.set(1, { status: 409, value: { code: 'LAST_VOTER', text: 'the last one' } });
    t.same(await runCommand({ kind: 'lead', node: 2 }, monitor, nodes, 'aa'), {
      kind: 'rejected',
      text: 'the last one',
    });
    nodes.answers.delete(1);
    nodes.answers.set(2, { status: 409, value: { code: 'MEMBERS_CHANGING', text: 'wait' } });
    t.same(await runCommand({ kind: 'lead', node: 2 }, monitor, nodes, 'aa'), { kind: 'unknown' });
    t.same(await runCommand({ kind: 'kill', node: 3 }, monitor, nodes, 'aa'), { kind: 'unknown' });
    t.match(nodes.asked.at(-1), /^3 .*kill/, 'no other node can execute it');
  },
);

t.test('monitor: behind a proxy, a node is up while the one that answers is connected with it', async (t) => {
  const nodes = new FakeNodes();
  nodes.says.clear();
  const proxy = { host: 'proxy', port: 443 };
  const monitor = new ClusterMonitor(nodes, [proxy], new VirtualClock());
  const states = () => mergeReports(monitor.state.reports)?.nodes.map(({ state }) => state);
  const answer = async (id: number, dead = 0): Promise<void> => {
    const members = info(id).members.map((member) => ({ ...member, reachable: member.id !== dead }));
    nodes.says.set(proxy.port, { status: 200, value: { ...info(id), members } });
    await monitor.poll();
  };
  for (const id of [2, 3, 1]) {
    await answer(id);
    t.same(states(), ['leader', 'follower', 'follower']);
  }
  nodes.says.set(proxy.port, { status: 200, value: { ...info(3), leader: null } });
  await monitor.poll();
  await answer(1);
  t.equal(mergeReports(monitor.state.reports)?.nodes[2]?.isCutOff, false, 'an old report does not count');
  await answer(2, 3);
  t.same(states(), ['leader', 'follower', 'down']);
  t.same(monitor.reachableNodes(), [proxy, proxy]);

  nodes.says.clear();
  await monitor.poll();
  t.same(states(), ['leader', 'follower', 'down'], 'one failed poll changes nothing');
  await monitor.poll();
  await monitor.poll();
  t.same(states(), ['down', 'down', 'down']);
});

t.test('monitor: follows a replaced node, which is up even if it cannot answer the page', async (t) => {
  const nodes = new FakeNodes();
  const monitor = await startMonitor(nodes);
  const third = () => mergeReports(monitor.state.reports)?.nodes[2];
  const moved = (id: number, reachable: boolean): NodeReply => {
    const members = info(id).members.map((one) => (one.id === 3 ? { ...one, httpPort: 33, reachable } : one));
    return { status: 200, value: { ...info(id), members } };
  };
  nodes.says.delete(3);
  for (const [reachable, state] of [
    [false, 'down'],
    [true, 'follower'],
  ] as const) {
    for (const id of [1, 2]) nodes.says.set(id, moved(id, reachable));
    await monitor.poll();
    t.match(third(), { state, httpPort: 33, info: null });
  }
  nodes.says.set(33, moved(3, true));
  await monitor.poll();
  t.equal(third()?.info?.id, 3);
});

t.test('monitor: polls go on while the log of actions waits for a majority', async (t) => {
  const [nodes, clock] = [new FakeNodes(), new VirtualClock()];
  const get: AdminClient['get'] = (address, path) =>
    path.endsWith('/log') ? new Promise(() => undefined) : nodes.get(address, path);
  const monitor = new ClusterMonitor({ get, post: async () => null }, [{ host: 'h', port: 2 }], clock);
  monitor.start();
  await clock.advance(2_000);
  nodes.says.delete(3);
  await clock.advance(2_000);
  monitor.stop();
  t.same([...up(monitor)].sort(), [1, 2]);
});
