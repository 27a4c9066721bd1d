/** Prometheus evaluates ops/alerts.yml over the series of made-up incidents. Exactly the named alerts must fire. */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';

/** By metric: a constant, or a sample for each step in the notation of promtool. */
type Series = Readonly<Record<string, number | string>>;

interface Incident {
  readonly name: string;
  /** Deviations from a healthy node; null: it does not answer. */
  readonly nodes: readonly (Series | null)[];
  readonly firing: readonly string[];
  /** Of the first alert. */
  readonly summary?: string;
}

const rulesPath = fileURLToPath(new URL('../../ops/alerts.yml', import.meta.url));
const steps = 12;
const rules = readFileSync(rulesPath, 'utf8');
const day = 86_400;
const follower = 'conclave_raft_role{role="follower"}';
const reachable = 'conclave_voters_reachable';
const backup = 'conclave_backup_finished_timestamp_seconds';
const started = 'process_start_time_seconds';

/** The time of promtool begins at 0. */
const healthy = (voters: number): Series => ({
  [follower]: 1,
  [reachable]: voters,
  [backup]: 2 * day,
  [started]: -9 * day,
  conclave_voters: voters,
  conclave_raft_has_leader: 1,
  conclave_raft_applied_index: 0,
  conclave_disk_low_bytes: 100,
  conclave_disk_free_bytes: 1_000,
  conclave_state_rebuilds_total: 0,
});

const rising = (perStep: number): string => `0+${perStep}x${steps}`;
const reaching = (...counts: (number | null)[]): (Series | null)[] =>
  counts.map((count) => (count === null ? null : { [reachable]: count }));
const cutOff = { [reachable]: 1, conclave_raft_has_leader: 0 };
const certificate = (validDays: number, renewDays: number): Series => ({
  'conclave_certificate_not_after_seconds{file="a.pem"}': validDays * day,
  'conclave_certificate_renew_by_seconds{file="a.pem"}': renewDays * day,
});
const alone = (name: string, node: Series, ...firing: string[]): Incident => ({
  name,
  nodes: [node],
  firing,
});

const incidents: readonly Incident[] = [
  { name: 'none', nodes: [{}, {}, {}], firing: [] },
  { name: 'one of three is down', nodes: reaching(2, 2, null), firing: ['NodeDown', 'MajorityAtRisk'] },
  { name: 'one of five is down', nodes: reaching(4, 4, 4, 4, null), firing: ['NodeDown'] },
  { name: 'one of five is cut off', nodes: [...reaching(4, 4, 4, 4), cutOff], firing: ['NoLeader'] },
  { name: 'one of four is down', nodes: reaching(3, 3, 3, null), firing: ['NodeDown', 'MajorityAtRisk'] },
  {
    name: 'two of five are down',
    nodes: reaching(3, 3, 3, null, null),
    firing: ['NodeDown', 'MajorityAtRisk'],
  },
  { name: 'two of three have no link', nodes: reaching(3, 2, 2), firing: ['MajorityAtRisk'] },
  { name: 'two of five have no link', nodes: reaching(5, 5, 5, 4, 4), firing: [] },
  { name: 'only Prometheus misses two nodes', nodes: reaching(3, null, null), firing: ['NodeDown'] },
  {
    name: 'a learner reaches both voters that have no link',
    nodes: [3, 2, 2, 3].map((count, at) => ({
      conclave_voters: 3,
      [reachable]: count,
      [follower]: at < 3 ? 1 : 0,
    })),
    firing: ['MajorityAtRisk'],
  },
  {
    name: 'a new node waits to be added',
    nodes: [3, 3, 3, 0].map((count) => ({ conclave_voters: count, [reachable]: count })),
    firing: [],
  },
  alone('a node ends every two minutes', { [started]: '0x1 1x1 2x1 3x1 4x4' }, 'Restarts'),
  alone('an upgrade, and the way back', { [started]: '0x3 1x3 2x4' }),
  alone('elections', { conclave_leader_changes_total: rising(1) }, 'Elections'),
  alone('an alarm', { conclave_alarms: 1 }, 'Alarm'),
  alone('a disk fills', { conclave_disk_free_bytes: 300 }, 'DiskFilling'),
  alone('a disk is full', { conclave_disk_free_bytes: 50 }, 'DiskLow'),
  alone('free space is unknown', { conclave_disk_free_bytes: 0, conclave_disk_low_bytes: 0 }),
  alone(
    'slow syncs',
    {
      'conclave_log_sync_seconds_bucket{le="0.1"}': rising(90),
      'conclave_log_sync_seconds_bucket{le="1"}': rising(100),
      'conclave_log_sync_seconds_bucket{le="+Inf"}': rising(100),
    },
    'DiskSlow',
  ),
  alone('a follower lags', { 'conclave_peer_lag_entries{peer="2"}': 20_000 }, 'FollowerBehind'),
  alone('applying lags', { conclave_raft_commit_index: 20_000 }, 'ApplyBehind'),
  alone('a late loop', { 'conclave_event_loop_delay_seconds{percentile="100"}': 1 }, 'LoopLate'),
  alone('unknown outcomes', { 'conclave_proposals_total{outcome="unknown"}': rising(60) }, 'UnknownOutcomes'),
  alone('a repair', { conclave_state_rebuilds_total: '0x3 1x8' }, 'StateRebuilt'),
  alone('a repair at the start', { conclave_state_rebuilds_total: 1, [started]: 0 }, 'StateRebuilt'),
  alone('a repair last week', { conclave_state_rebuilds_total: 1 }),
  alone('lost chunks', { conclave_file_chunks_gone: 1 }, 'FilesLost'),
  alone('slow readers', { conclave_slow_readers_total: rising(600) }, 'ReadersCutOff'),
  alone('guessed passwords', { conclave_attempts_limited_total: rising(1_000) }, 'PasswordsTriedOut'),
  alone(
    'another key',
    { 'conclave_peer_connections_refused_total{reason="wrong-key"}': rising(120) },
    'PeersRefused',
  ),
  alone('a certificate for six days is new', certificate(6, 4.5)),
  {
    ...alone('a certificate is not renewed', certificate(20, -10), 'CertificateExpires'),
    summary: 'a.pem of 1 is not renewed. It is valid until 1970-01-21 00:00:00 +0000 UTC.',
  },
];

const slowIncidents: readonly Incident[] = [
  { name: 'none', nodes: [{}, {}, {}], firing: [] },
  alone('missing chunks', { conclave_file_chunks_missing: 1 }, 'FilesMissing'),
  alone('search lags', { conclave_search_missing_messages: 20_000 }, 'SearchBehind'),
  alone('a webhook is retried', { conclave_webhooks_failing: 1 }, 'WebhooksFail'),
  {
    name: 'the node with the backup is down',
    nodes: [{ [backup]: 0 }, { [backup]: `${day * 2}x8` }],
    firing: [],
  },
  {
    ...alone('an old backup', { [backup]: 60 }, 'BackupOld'),
    summary: 'The newest backup is from 1970-01-01 00:01:00 +0000 UTC.',
  },
  { ...alone('no backup', { [backup]: 0 }, 'BackupOld'), summary: 'No node knows of a backup.' },
];

function seriesOf(job: string, nodes: Incident['nodes']): object[] {
  return nodes.flatMap((node, at) =>
    Object.entries(node === null ? { up: 0 } : { up: 1, ...healthy(nodes.length), ...node }).map(
      ([metric, values]) => ({
        series: metric.replace(/\{(.*)\}$|$/, `{job="${job}",instance="${at + 1}",$1}`),
        values: typeof values === 'number' ? `${values}x${steps}` : values,
      }),
    ),
  );
}

/** Beside a healthy cluster, which must neither hide an alert nor get one. */
function testOf({ name, nodes, firing, summary }: Incident, stepMinutes: number): object {
  const at = `${steps * stepMinutes}m`;
  const alertname = `Conclave${firing[0]}`;
  const remedy = new RegExp(`alert: ${alertname}\\n[^]*?remedy: "?(.*?)"?\\n`).exec(rules)?.[1];
  const labels = firing[0] === 'CertificateExpires' ? { instance: '1', file: 'a.pem' } : {};
  const alert = {
    exp_labels: { job: 'conclave', severity: 'ticket', ...labels },
    exp_annotations: { summary, remedy },
  };
  return {
    name,
    interval: `${stepMinutes}m`,
    input_series: [...seriesOf('conclave', nodes), ...seriesOf('conclave-other', [{}, {}, {}])],
    promql_expr_test: [
      {
        // A failure shows the expression, but not the name.
        expr: `group by (job, alertname) (ALERTS{alertstate="firing"}) # ${name}`,
        eval_time: at,
        exp_samples: firing.map((each) => ({
          labels: `{job="conclave",alertname="Conclave${each}"}`,
          value: 1,
        })),
      },
    ],
    alert_rule_test: summary === undefined ? [] : [{ eval_time: at, alertname, exp_alerts: [alert] }],
  };
}

t.test('alerts: each one has an incident', async (t) => {
  const all = [...rules.matchAll(/- alert: Conclave(\w+)/g)].map(([, name]) => name);
  const covered = new Set([...incidents, ...slowIncidents].flatMap(({ firing }) => firing));
  t.strictSame([...covered].sort(), all.sort());
});

const hasPromtool = spawnSync('promtool', ['--version']).status === 0;
for (const [stepMinutes, some] of [
  [1, incidents],
  [360, slowIncidents],
] as const) {
  t.test(
    `alerts: incidents of ${steps * stepMinutes} minutes fire their alerts and no others`,
    { skip: hasPromtool ? false : 'promtool is not installed (Debian package promtool or prometheus)' },
    async (t) => {
      const path = join(t.testdir(), 'incidents.json');
      const tests = some.map((incident) => testOf(incident, stepMinutes));
      writeFileSync(
        path,
        JSON.stringify({ rule_files: [rulesPath], evaluation_interval: `${stepMinutes}m`, tests }),
      );
      const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', path], { encoding: 'utf8' });
      t.equal(status, 0, stdout + stderr);
    },
  );
}
