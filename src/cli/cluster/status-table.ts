import { inColumns } from '../program/columns.ts';

/** The parts of `GET /cluster` that are used. */
export interface NodeStatus {
  readonly id: number;
  readonly role: string;
  readonly term: number;
  readonly leader: number | null;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly members: readonly MemberStatus[];
  readonly alarms: readonly string[];
}

export interface MemberStatus {
  readonly id: number;
  /** `voter`, `learner`, `observer`, `expected` or `listed`. Absent in older versions. */
  readonly state?: string;
  readonly lag: number | null;
  /** Absent: true. */
  readonly voter?: boolean;
  /** A lost disk of this voter still counts in the majority. */
  readonly oldVoter?: boolean;
  /** Connected with the node that reports. Absent: true. */
  readonly reachable?: boolean;
  /** HTTP address, if known. */
  readonly http?: { readonly host: string; readonly port: number };
}

export interface Answer {
  /** `HOST:PORT`. */
  readonly address: string;
  /** Null: the address is not in the configuration. */
  readonly id: number | null;
  /** Null: no answer; `reason` says why. */
  readonly status: NodeStatus | null;
  readonly reason: string | null;
}

export interface Row {
  readonly id: number | null;
  readonly address: string;
  readonly reachable: boolean;
  readonly role: string | null;
  readonly term: number | null;
  readonly leader: number | null;
  readonly commitIndex: number | null;
  readonly appliedIndex: number | null;
  /** Entries behind the leader's log; null: unknown. */
  readonly lag: number | null;
  readonly alarms: readonly string[];
  readonly reason: string | null;
}

export interface Report {
  readonly leader: number | null;
  readonly term: number | null;
  readonly voters: number;
  readonly reachableVoters: number;
  readonly verdict: 'healthy' | 'no-leader' | 'no-majority' | 'split' | 'unreachable';
  readonly nodes: readonly Row[];
}

export function assess(answers: readonly Answer[]): Report {
  const statuses = answers.flatMap(({ status }) => (status === null ? [] : [status]));
  const leader = statuses
    .filter((status) => status.role === 'leader')
    .reduce<NodeStatus | null>(
      (best, status) => (best === null || status.term > best.term ? status : best),
      null,
    );
  const members = (leader ?? statuses[0])?.members ?? [];
  const voters = new Set(members.filter((member) => member.voter !== false).map((member) => member.id));
  const replacedVoters = members.filter((member) => member.oldVoter === true).length;
  const reachableVoters = [...voters].filter((voter) => statuses.some(({ id }) => id === voter)).length;
  return {
    leader: leader?.id ?? null,
    term: leader?.term ?? null,
    voters: voters.size + replacedVoters,
    reachableVoters,
    verdict: verdictOf(statuses, reachableVoters * 2 > voters.size + replacedVoters),
    nodes: answers.map((answer) => rowOf(answer, leader)),
  };
}

function verdictOf(statuses: readonly NodeStatus[], hasMajority: boolean): Report['verdict'] {
  if (statuses.length === 0) return 'unreachable';
  const leaders = statuses.filter(({ role }) => role === 'leader');
  // Two leaders alone prove nothing: one may just have been replaced.
  const rivals = leaders.filter(({ alarms }) => alarms.some((alarm) => alarm.startsWith('cluster: ')));
  if (new Set(rivals.map(({ id }) => id)).size > 1) return 'split';
  if (!hasMajority) return 'no-majority';
  return leaders.length > 0 ? 'healthy' : 'no-leader';
}

export const exitCodes: Readonly<Record<Report['verdict'], number>> = {
  healthy: 0,
  'no-leader': 1,
  'no-majority': 1,
  split: 1,
  unreachable: 2,
};

function rowOf({ id, address, status, reason }: Answer, leader: NodeStatus | null): Row {
  const lag = leader?.members.find((member) => member.id === (status?.id ?? id))?.lag ?? null;
  return {
    id: status?.id ?? id,
    address,
    reachable: status !== null,
    role: status?.role ?? null,
    term: status?.term ?? null,
    leader: status?.leader ?? null,
    commitIndex: status?.commitIndex ?? null,
    appliedIndex: status?.appliedIndex ?? null,
    lag,
    alarms: status?.alarms ?? [],
    reason,
  };
}

const sentences: Readonly<Record<Report['verdict'], (report: Report) => string>> = {
  healthy: ({ leader, term }) => `Node ${leader} leads in term ${term}.`,
  'no-leader': () => 'No leader.',
  'no-majority': ({ reachableVoters, voters }) =>
    `No majority: ${reachableVoters} of ${voters} voters can be reached.`,
  split: () => 'These nodes form several clusters, each with its own leader: see docs/failures.md.',
  unreachable: () => 'No node can be reached.',
};

export function formatReport(report: Report): string {
  const header = ['node', 'address', 'role', 'term', 'leader', 'commit', 'applied', 'lag', 'alarms'];
  const rows = report.nodes.map((row) =>
    [
      row.id,
      row.address,
      row.role ?? 'unreachable',
      row.term,
      row.leader,
      row.commitIndex,
      row.appliedIndex,
      row.lag,
      row.reason ?? row.alarms.join(', '),
    ].map((cell) => (cell === null || cell === '' ? '-' : String(cell))),
  );
  return [inColumns(header, rows), '', sentences[report.verdict](report)].join('\n');
}

/** Null: not an answer to `GET /cluster`. */
export function readStatus(value: unknown): NodeStatus | null {
  if (!isRecord(value) || !Array.isArray(value.members) || !Array.isArray(value.alarms)) return null;
  const { id, role, term, leader, commitIndex, appliedIndex } = value;
  const isWhole =
    isNumber(id) &&
    typeof role === 'string' &&
    isNumber(term) &&
    isNumber(commitIndex) &&
    isNumber(appliedIndex);
  if (!isWhole) return null;
  const members = value.members.filter(isRecord).flatMap((member) =>
    isNumber(member.id)
      ? [
          {
            id: member.id,
            lag: isNumber(member.lag) ? member.lag : null,
            ...(typeof member.state === 'string' ? { state: member.state } : {}),
            ...(typeof member.voter === 'boolean' ? { voter: member.voter } : {}),
            ...(member.reachable === false ? { reachable: false } : {}),
            ...(member.oldVoter === true ? { oldVoter: true } : {}),
            ...(typeof member.host === 'string' && isNumber(member.httpPort)
              ? { http: { host: member.host, port: member.httpPort } }
              : {}),
          },
        ]
      : [],
  );
  const alarms = value.alarms.map(String);
  return {
    id,
    role,
    term,
    leader: isNumber(leader) ? leader : null,
    commitIndex,
    appliedIndex,
    members,
    alarms,
  };
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}

function isNumber(value: unknown): value is number {
  return typeof value === 'number' && Number.isFinite(value);
}
