/** Merging the reports of all nodes into one state and one history. */
import t from 'tap';
import { mergeReports, type NodeReport } from '../../../src/web/cluster/cluster-state.ts';
import { buildHistory, type HistoryEntry } from '../../../src/web/cluster/history.ts';
import {
  type AdminAction,
  type NodeEvent,
  type NodeInfo,
  readActions,
  readNode,
} from '../../../src/web/cluster/node-info.ts';

function info(id: number, more: Partial<NodeInfo> = {}): NodeInfo {
  const members = [1, 2, 3].map((member) => ({
    id: member,
    host: '127.0.0.1',
    httpPort: 7300 + member,
    state: 'voter' as const,
    voter: true,
    promoted: false,
    lag: null,
  }));
  return {
    cluster: 'c',
    profile: 'loopback-demo',
    id,
    nowMs: 0,
    upMs: 1,
    role: id === 1 ? 'leader' : 'follower',
    term: 1,
    leader: 1,
    lastIndex: 10,
    commitIndex: 10,
    appliedIndex: 10,
    members,
    alarms: [],
    disk: null,
    memoryBytes: 1,
    loopDelayMs: 0,
    connections: { native: 0, chat: 0 },
    subscribers: 2,
    accounts: 5,
    events: [],
    ...more,
  };
}

function reportsOf(...all: readonly (NodeInfo | NodeReport)[]): Map<number, NodeReport> {
  return new Map(
    all.map((one) => {
      const reports = 'info' in one ? one : { info: one, isUp: true, clockAheadMs: 0 };
      return [reports.info.id, reports];
    }),
  );
}

const down = (of: NodeInfo): NodeReport => ({ info: of, isUp: false, clockAheadMs: 0 });

t.test('cluster view: shows which nodes are up, and the lag that the leader reports', async (t) => {
  const leading = info(1);
  const members = leading.members.map((member) => ({ ...member, lag: member.id === 3 ? 7 : 0 }));
  const cluster = mergeReports(reportsOf({ ...leading, members }, info(2), info(3, { commitIndex: 12 })));
  t.match(cluster, { leader: 1, voters: 3, votersUp: 3, hasMajority: true, commitIndex: 12, subscribers: 6 });
  t.same(
    cluster?.nodes.map(({ state, lag }) => [state, lag]),
    [
      ['leader', null],
      ['follower', 0],
      ['follower', 7],
    ],
  );
  t.equal(mergeReports(new Map()), null);
});

t.test('cluster view: does not show a leader that is down, even if other nodes still name it', async (t) => {
  const cluster = mergeReports(reportsOf(down(info(1)), info(2), info(3)));
  t.match(cluster, { leader: null, votersUp: 2, hasMajority: true });
  t.same(
    cluster?.nodes.map(({ state }) => state),
    ['down', 'follower', 'follower'],
  );
  const after = mergeReports(
    reportsOf(
      down(info(1)),
      info(2, { term: 2, leader: 2, role: 'leader' }),
      info(3, { term: 2, leader: 2 }),
    ),
  );
  t.match(after, { leader: 2, term: 2 });
  t.match(mergeReports(reportsOf(down(info(1)), down(info(2)), info(3))), {
    hasMajority: false,
    leader: null,
  });
});

t.test('cluster view: nodes that answer the page may be cut off from each other', async (t) => {
  const lost = (id: number, reachable: boolean, nowMs = 0) =>
    info(id, {
      role: 'candidate',
      leader: null,
      nowMs,
      events: [{ kind: 'leader', atMs: 0, term: 1, leader: null }],
      members: info(id).members.map((member) => ({ ...member, reachable })),
    });
  t.match(mergeReports(reportsOf(info(1), info(2), lost(3, true))), {
    hasMajority: true,
    nodes: [{ isCutOff: false }, { isCutOff: false }, { isCutOff: true }],
  });
  const hasMajority = (reachable: boolean, nowMs: number) =>
    mergeReports(reportsOf(...[1, 2, 3].map((id) => lost(id, reachable, nowMs))))?.hasMajority;
  t.equal(hasMajority(true, 100), true, 'during an election');
  t.equal(hasMajority(false, 100), false, 'with closed connections');
  t.equal(hasMajority(true, 10_000), false, 'with silent connections');
});

t.test('cluster view: of two nodes that claim to lead, shows the one with the newer term', async (t) => {
  const cluster = mergeReports(reportsOf(info(1), info(2, { term: 2, leader: 2, role: 'leader' }), info(3)));
  t.match(cluster, { leader: 2, term: 2, nodes: [{ state: 'candidate' }, { state: 'leader' }, {}] });
});

t.test('cluster view: shows a node that is not a member, but does not count it as a voter', async (t) => {
  const guest = info(4, { role: 'observer', leader: null, term: 0 });
  const own = { ...guest.members[0], id: 4, httpPort: 7304 } as NodeInfo['members'][number];
  const cluster = mergeReports(
    reportsOf(info(1), info(2), info(3), { ...guest, members: [...guest.members, own] }),
  );
  t.match(cluster, { voters: 3, nodes: [{}, {}, {}, { id: 4, state: 'observer', isVoter: false }] });
});

const leader = (atMs: number, term: number, id: number | null): NodeEvent => ({
  kind: 'leader',
  atMs,
  term,
  leader: id,
});
const peer = (atMs: number, node: number, up: boolean): NodeEvent => ({ kind: 'peer', atMs, node, up });
const transfer = (beganMs: number, subject: string): AdminAction => ({
  number: 5,
  by: { kind: 'account', name: 'ann' },
  action: 'transfer',
  subject,
  node: 1,
  beganMs,
  outcome: 'done',
  times: 1,
});

function elections(entries: readonly HistoryEntry[]) {
  return entries.flatMap((entry) => (entry.kind === 'elected' ? [entry] : []));
}

t.test(
  'history: names the loss of the leader as the cause, with the longest outage that one node saw',
  async (t) => {
    const reports = reportsOf(
      down(info(1, { events: [leader(1_000, 1, 1)] })),
      info(2, {
        events: [leader(1_001, 1, 1), peer(9_000, 1, false), leader(9_001, 1, null), leader(9_050, 2, 3)],
      }),
      // This clock is ten seconds ahead.
      {
        info: info(3, { events: [leader(11_002, 1, 1), peer(19_002, 1, false), leader(19_040, 2, 3)] }),
        isUp: true,
        clockAheadMs: 10_000,
      },
    );
    const entries = buildHistory(reports, []);
    t.match(elections(entries), [
      { term: 2, leader: 3, previous: 1, cause: { kind: 'lost', gapMs: 50 }, atMs: 9_040, seenBy: [2, 3] },
      { term: 1, leader: 1, previous: null, cause: { kind: 'first' }, seenBy: [1, 2, 3] },
    ]);
    t.match(entries.at(1), { kind: 'down', node: 1, atMs: 9_000, seenBy: [2, 3] });
    t.equal(entries.length, 3);
  },
);

t.test('history: names the administrator who requested a leadership transfer, if any', async (t) => {
  const events = [leader(1_000, 1, 1), leader(20_000, 2, 2), leader(90_000, 3, 3), peer(90_200, 2, false)];
  const asked = transfer(19_900, 'node 2');
  t.match(elections(buildHistory(reportsOf(info(3, { events })), [asked])), [
    { term: 3, cause: { kind: 'transferred', by: null } },
    { term: 2, cause: { kind: 'transferred', by: 'ann' } },
    { term: 1, cause: { kind: 'first' } },
  ]);
});

t.test(
  'history: a requested transfer is the cause, even if a connection broke at the same time',
  async (t) => {
    const events = [
      leader(1_000, 1, 1),
      peer(2_000, 1, false),
      leader(2_010, 1, null),
      leader(2_900, 2, 2),
      peer(2_950, 1, true),
      peer(4_000, 2, false),
      leader(4_100, 3, 3),
    ];
    const told = (...asked: AdminAction[]) => elections(buildHistory(reportsOf(info(3, { events })), asked));
    for (const subject of ['node 2', '']) {
      t.match(told(transfer(1_990, subject)), [
        { term: 3, cause: { kind: 'lost' } },
        { term: 2, cause: { kind: 'transferred', by: 'ann' } },
        { term: 1 },
      ]);
    }
    t.match(told(transfer(1_990, 'node 1'))[1], { term: 2, cause: { kind: 'lost', gapMs: 900 } });
  },
);

t.test('history: distinguishes a silent leader from a lost one', async (t) => {
  const events = [leader(1_000, 1, 1), leader(5_000, 1, null), leader(5_400, 2, 3)];
  t.match(elections(buildHistory(reportsOf(info(2, { events })), []))[0], {
    cause: { kind: 'silent', gapMs: 400 },
  });
});

t.test('history: a connection that was restored is not the cause of a later election', async (t) => {
  const events = [
    leader(1_000, 1, 1),
    peer(1_200, 1, false),
    peer(1_900, 1, true),
    leader(3_000, 1, null),
    leader(3_010, 2, 2),
  ];
  t.match(elections(buildHistory(reportsOf(info(2, { events })), []))[0], { cause: { kind: 'transferred' } });
});

t.test('history: groups simultaneous starts, and shows a restarted node as back', async (t) => {
  const started = (atMs: number): NodeEvent => ({ kind: 'started', atMs });
  const reports = reportsOf(
    info(1, { events: [started(100), peer(150, 2, true), peer(7_000, 2, false), peer(8_000, 2, true)] }),
    info(2, { events: [started(7_900), peer(7_950, 1, true)] }),
    info(3, { events: [started(140), peer(7_001, 2, false), peer(8_005, 2, true)] }),
  );
  t.match(buildHistory(reports, []), [
    { kind: 'back', node: 2, atMs: 8_000, seenBy: [1, 3] },
    { kind: 'down', node: 2, atMs: 7_000, seenBy: [1, 3] },
    { kind: 'started', nodes: [1, 3] },
  ]);
});

t.test('history: a replaced connection does not mean that the node is down', async (t) => {
  const events = [peer(100, 2, true), peer(200, 2, false), peer(210, 2, true), peer(9_000, 2, false)];
  t.match(buildHistory(reportsOf(info(1, { events })), []), [{ kind: 'down', node: 2, atMs: 9_000 }]);
});

t.test('cluster view: ignores invalid reports and invalid action logs', async (t) => {
  t.match(readNode(JSON.parse(JSON.stringify(info(1)))), { id: 1 });
  for (const wrong of [null, 1, {}, { ...info(1), events: null }, { ...info(1), term: '1' }])
    t.equal(readNode(wrong), null);
  t.same(readActions({ actions: [] }), []);
  for (const wrong of [null, {}, { actions: [{}] }, { actions: 1 }]) t.equal(readActions(wrong), null);
});
