import t from 'tap';
import { type NodeStatus, readStatus } from '../../../src/cli/cluster/status-table.ts';
import { type ClusterFacts, findingsOf, type NodeFacts } from '../../../src/cli/doctor/findings.ts';
import type { Finding } from '../../../src/cli/doctor/verdicts.ts';

const nowMs = 1_800_000_000_000;
const dayMs = 86_400_000;

function status(id: number): NodeStatus {
  const members = [1, 2, 3].map((member) => ({ id: member, lag: 0, voter: true, state: 'voter' }));
  const role = id === 2 ? 'leader' : 'follower';
  return { id, role, term: 4, leader: 2, commitIndex: 9, appliedIndex: 9, members, alarms: [] };
}

function node(id: number): NodeFacts & { readonly checkup: NonNullable<NodeFacts['checkup']> } {
  return {
    id,
    address: `10.0.0.${id}:7301`,
    status: status(id),
    reason: null,
    clockSkewMs: 20,
    closedPorts: [],
    checkup: {
      node: id,
      version: 'conclave 1.0.0',
      platform: 'Node',
      timeMs: nowMs,
      format: 2,
      disk: { freeBytes: 100e9, totalBytes: 200e9, lowBytes: 128e6 },
      syncMs: { median: 2, slowest: 5 },
      logBytes: 1,
      memoryBytes: 1,
      missingChunks: 0,
      backupFinishedMs: nowMs - dayMs,
      certificates: [{ path: 'certificate.pem', notAfterMs: nowMs + 200 * dayMs }],
    },
  };
}

const ports = { peerPort: 7101, chatPort: 7201, httpPort: 7301 };
const listed = [1, 2, 3].map((id) => ({ id, host: `10.0.0.${id}`, ...ports }));

const healthy: ClusterFacts = {
  nowMs,
  profile: 'default',
  listed,
  members: listed,
  nodes: [1, 2, 3].map(node),
  files: [{ name: 'cluster.key', kind: 'cluster key', mode: 0o600, ageMs: dayMs, notAfterMs: null }],
};

/** Findings with another verdict than `good`, as `check, about: verdict`. */
function problemsIn(facts: ClusterFacts): readonly string[] {
  const isBad = ({ verdict }: Finding): boolean => verdict !== 'good';
  return findingsOf(facts)
    .filter(isBad)
    .map(({ check, about, verdict }) => `${check}, ${about}: ${verdict}`);
}

function withNode(id: number, change: Partial<NodeFacts>): ClusterFacts {
  return {
    ...healthy,
    nodes: healthy.nodes.map((facts) => (facts.id === id ? { ...facts, ...change } : facts)),
  };
}

function withCheckup(change: Partial<NonNullable<NodeFacts['checkup']>>): ClusterFacts {
  return withNode(1, { checkup: { ...node(1).checkup, ...change } });
}

t.test('doctor: reports no problem and no remedy for a healthy cluster', async (t) => {
  t.strictSame(problemsIn(healthy), []);
  t.ok(findingsOf(healthy).every(({ remedy }) => remedy === null));
});

t.test('doctor: reports each problem with a verdict and a remedy', async (t) => {
  const disk = node(1).checkup.disk;
  const leader = status(2);
  const file = { name: 'k', kind: 'private key', mode: 0o600, ageMs: 0, notAfterMs: null } as const;
  const cases: readonly (readonly [string, ClusterFacts, readonly string[]])[] = [
    [
      'no answer',
      withNode(3, { status: null, checkup: null }),
      ['answers, node 3: wrong', 'quorum, cluster: wrong'],
    ],
    [
      'followers without a link',
      withNode(1, { status: readStatus({ ...status(1), members: [{ id: 3, reachable: false }] }) }),
      ['links, node 1: wrong'],
    ],
    ['closed port', withNode(3, { closedPorts: [{ name: 'peer', port: 7101 }] }), ['ports, node 3: look']],
    ['clock skew', withNode(1, { clockSkewMs: -5_000 }), ['clock, node 1: look']],
    ['large clock skew', withNode(1, { clockSkewMs: 60_000 }), ['clock, node 1: wrong']],
    ['alarm', withNode(1, { status: { ...status(1), alarms: ['disk: low'] } }), ['alarms, node 1: wrong']],
    ['low disk space', withCheckup({ disk: { ...disk, freeBytes: 300e6 } }), ['room, node 1: look']],
    ['no disk space', withCheckup({ disk: { ...disk, freeBytes: 100e6 } }), ['room, node 1: wrong']],
    [
      'few inodes',
      withCheckup({ disk: { ...disk, inodes: { free: 3_000, total: 1e6 } } }),
      ['room, node 1: look'],
    ],
    [
      'no inodes',
      withCheckup({ disk: { ...disk, inodes: { free: 300, total: 1e6 } } }),
      ['room, node 1: wrong'],
    ],
    ['slow fsync', withCheckup({ syncMs: { median: 50, slowest: 90 } }), ['fsync, node 1: look']],
    ['very slow fsync', withCheckup({ syncMs: { median: 500, slowest: 900 } }), ['fsync, node 1: wrong']],
    ['failed write', withNode(3, { checkup: null, diskFailure: 'ENOSPC' }), ['fsync, node 3: wrong']],
    ['missing chunks', withCheckup({ missingChunks: 3 }), ['files, node 1: look']],
    ['unchecked files', withCheckup({ uncheckedFiles: 3 }), ['files, node 1: look']],
    [
      'certificate expires soon',
      withCheckup({ certificates: [{ path: 'p', notAfterMs: nowMs + dayMs }] }),
      ['certificate, node 1: look'],
    ],
    [
      'expired certificate',
      withCheckup({ certificates: [{ path: 'p', notAfterMs: nowMs - 1 }] }),
      ['certificate, node 1: wrong'],
    ],
    [
      'external certificate before its renewal is overdue',
      withCheckup({
        certificates: [{ path: 'p', notAfterMs: nowMs + 20 * dayMs, overdueMs: nowMs + dayMs }],
      }),
      [],
    ],
    [
      'external certificate with an overdue renewal',
      withCheckup({ certificates: [{ path: 'p', notAfterMs: nowMs + 9 * dayMs, overdueMs: nowMs - dayMs }] }),
      ['certificate, node 1: look'],
    ],
    ['mixed versions', withCheckup({ version: 'conclave 1.1.0' }), ['version, cluster: look']],
    [
      'listed node that is no member',
      { ...healthy, files: [], listed: [...healthy.listed, { id: 4, host: 'h', ...ports }] },
      ['nodes, configuration: look', 'members, node 4: look'],
    ],
    [
      'member that is not listed',
      { ...healthy, listed: healthy.listed.slice(0, 2) },
      ['nodes, configuration: look', 'members, node 3: look'],
    ],
    [
      'all nodes on one host',
      {
        ...healthy,
        listed: healthy.listed.map((place) => ({ ...place, host: 'h' })),
        members: null,
      },
      ['hosts, configuration: look'],
    ],
    [
      'wildcard address as host',
      {
        ...healthy,
        listed: listed.map((node) => (node.id === 2 ? { ...node, host: '0.0.0.0' } : node)),
        members: null,
      },
      ['hosts, node 2: look'],
    ],
    [
      'lagging follower',
      withNode(2, {
        status: {
          ...leader,
          members: leader.members.map((member) => ({ ...member, lag: member.id === 3 ? 20_000 : 0 })),
        },
      }),
      ['lag, node 3: look'],
    ],
    [
      'private key readable by everyone',
      { ...healthy, files: [{ ...file, mode: 0o644 }] },
      ['private key, k: wrong'],
    ],
    ['private key readable by its group', { ...healthy, files: [{ ...file, mode: 0o640 }] }, []],
    [
      'cluster key readable by its group',
      { ...healthy, files: [{ ...file, kind: 'cluster key', mode: 0o640 }] },
      ['cluster key, k: wrong'],
    ],
    [
      'certificate that does not name the host',
      {
        ...healthy,
        files: [{ ...file, kind: 'certificate', notAfterMs: nowMs + 99 * dayMs, unnamedHosts: ['h'] }],
      },
      ['certificate, k: look'],
    ],
    ['old private key', { ...healthy, files: [{ ...file, ageMs: 400 * dayMs }] }, ['private key, k: look']],
    [
      'key of the CA beside the node',
      { ...healthy, files: [{ ...file, kind: 'key of the CA' }] },
      ['key of the CA, k: look'],
    ],
    [
      'missing cluster key',
      { ...healthy, files: [{ ...file, kind: 'cluster key', mode: null }] },
      ['cluster key, k: look'],
    ],
    [
      'expired certificate file',
      { ...healthy, files: [{ ...file, kind: 'certificate', notAfterMs: nowMs - dayMs }] },
      ['certificate, k: wrong'],
    ],
  ];
  for (const [name, facts, expected] of cases) {
    t.strictSame(problemsIn(facts), expected, name);
    t.ok(
      findingsOf(facts).every(({ verdict, remedy }) => (verdict === 'good') === (remedy === null)),
      name,
    );
  }
});

t.test('doctor: chooses the remedy for an unreachable node by its connection error', async (t) => {
  const foundText = (reason: string | null): string => {
    const facts = withNode(3, { status: null, checkup: null, reason });
    const answers = findingsOf(facts).find(({ check, about }) => check === 'answers' && about === 'node 3');
    return `${answers?.found} ${answers?.remedy}`;
  };
  t.match(foundText('ECONNREFUSED'), /^nothing at 10\.0\.0\.3:7301: ECONNREFUSED Start it/);
  t.match(foundText('ERR_TLS_CERT_ALTNAME_INVALID'), /does not name this host .*keys --renew/);
  t.match(foundText('DEPTH_ZERO_SELF_SIGNED_CERT'), /not trusted.*--ca/);
  t.match(foundText('UNABLE_TO_VERIFY_LEAF_SIGNATURE'), /not trusted.*--ca/);
  t.match(foundText('answered 401'), /^10\.0\.0\.3:7301 answered 401 It has another cluster key/);
});

t.test('doctor: reports clock skew in milliseconds, seconds, hours or days', async (t) => {
  const foundText = (clockSkewMs: number): string | undefined =>
    findingsOf(withNode(1, { clockSkewMs })).find(({ check }) => check === 'clock')?.found;
  t.equal(foundText(-20), '20 ms behind this machine');
  t.equal(foundText(61_000), '61 s ahead of this machine');
  t.equal(foundText(17_999_992), '5.0 hours ahead of this machine');
  t.equal(foundText(-365 * dayMs), '365 days behind this machine');
});

t.test(
  'doctor: compares the ports of each member with the configuration file, also without a leader',
  async (t) => {
    const moved = {
      ...healthy,
      members: listed.map((node) => (node.id === 3 ? { ...node, peerPort: 7111 } : node)),
    };
    t.strictSame(problemsIn(moved), ['members, node 3: look']);
    const found = findingsOf(moved).find(({ about, check }) => check === 'members' && about === 'node 3');
    t.equal(found?.found, 'peerPort 7111, in this file 7101');
    const leaderless = moved.nodes.map((facts) => ({
      ...facts,
      status: { ...status(facts.id), role: 'candidate' },
    }));
    t.strictSame(problemsIn({ ...moved, nodes: leaderless }), [
      'leader, cluster: wrong',
      'members, node 3: look',
    ]);
  },
);

t.test('doctor: reports a cluster without a leader, and one without any backup', async (t) => {
  const leaderless = {
    ...healthy,
    nodes: healthy.nodes.map((facts) => ({ ...facts, status: { ...status(facts.id), role: 'candidate' } })),
  };
  t.strictSame(problemsIn(leaderless), ['leader, cluster: wrong']);
  const withoutBackup = {
    ...healthy,
    nodes: healthy.nodes.map((facts) => ({
      ...facts,
      checkup: { ...node(facts.id).checkup, backupFinishedMs: null },
    })),
  };
  t.strictSame(problemsIn(withoutBackup), ['backup, cluster: look']);
});
