/** Merges the reports of all nodes into one state of the cluster. Pure. */
import { isConnected, type MemberInfo, type NodeInfo } from './node-info.ts';

/** The last report of a node. */
export interface NodeReport {
  readonly info: NodeInfo;
  /** Whether it answered the last request; behind a proxy, also if it is connected with a node that did. */
  readonly isUp: boolean;
  /** Difference between its clock and the page's. */
  readonly clockAheadMs: number;
}

export type NodeState = NodeInfo['role'] | 'down' | 'expected';

export interface NodeStatus {
  readonly id: number;
  readonly host: string;
  readonly httpPort: number;
  readonly state: NodeState;
  readonly isUp: boolean;
  /** It is up, but does not know the leader. */
  readonly isCutOff: boolean;
  readonly isVoter: boolean;
  /** Entries behind the leader, as the leader reports it; null if unknown. */
  readonly lag: number | null;
  /** Last report; null if there is none. */
  readonly info: NodeInfo | null;
}

export interface ClusterState {
  readonly name: string;
  readonly isDemo: boolean;
  readonly term: number;
  /** Leader of the latest term; null if unknown or down. */
  readonly leader: number | null;
  readonly voters: number;
  readonly votersUp: number;
  /** Enough voters are up, and they have a leader or are about to elect one. */
  readonly hasMajority: boolean;
  /** Highest commit index of all nodes. */
  readonly commitIndex: number;
  /** Logged-in connections to all nodes that are up. */
  readonly subscribers: number;
  readonly accounts: number;
  readonly nodes: readonly NodeStatus[];
}

/** Longer than an election among distant nodes. */
const electionMs = 5_000;

/** Null until a node has answered. */
export function mergeReports(reports: ReadonlyMap<number, NodeReport>): ClusterState | null {
  const all = [...reports.values()];
  const up = all.filter(({ isUp }) => isUp).map(({ info }) => info);
  const latest = latestOf(up.length > 0 ? up : all.map(({ info }) => info));
  if (latest === null) return null;
  // Some nodes never answer the page: those that were added after it was loaded, and those behind a proxy or firewall.
  const isUp = (id: number): boolean => reports.get(id)?.isUp ?? (up.length > 0 && isConnected(latest, id));
  const leader = leaderOf(up, isUp);
  const leaderInfo = leader === null ? undefined : reports.get(leader)?.info;
  const nodes = membersOf(latest, reports).map((member) =>
    statusOf(
      member,
      { info: reports.get(member.id)?.info ?? null, isUp: isUp(member.id) },
      leader,
      leaderInfo,
    ),
  );
  const voters = nodes.filter(({ isVoter }) => isVoter);
  const votersUp = voters.filter(({ isUp }) => isUp).length;
  return {
    name: latest.cluster,
    isDemo: latest.profile === 'loopback-demo',
    term: latest.term,
    leader,
    voters: voters.length,
    votersUp,
    hasMajority: votersUp > voters.length / 2 && (leader !== null || up.some(mayElect)),
    commitIndex: Math.max(...all.map(({ info }) => info.commitIndex)),
    subscribers: up.reduce((sum, { subscribers }) => sum + subscribers, 0),
    accounts: latest.accounts,
    nodes,
  };
}

/** The report with the latest term, then the highest applied index. */
export function latestOf(reports: readonly NodeInfo[]): NodeInfo | null {
  return reports.reduce<NodeInfo | null>((best, info) => {
    if (best === null) return info;
    const isNewer = info.term > best.term;
    return isNewer || (info.term === best.term && info.appliedIndex > best.appliedIndex) ? info : best;
  }, null);
}

/** Whether it is connected with a majority, and has not been without a leader for long: a silent connection stays open. */
function mayElect({ id, members, events, nowMs }: NodeInfo): boolean {
  const voters = members.filter(({ voter }) => voter);
  const reached = voters.filter((one) => one.id === id || one.reachable !== false);
  const last = events.findLast((event) => event.kind === 'leader');
  const isOverdue = last?.leader === null && nowMs - last.atMs > electionMs;
  return reached.length > voters.length / 2 && !isOverdue;
}

/** The node that reports itself as leader, else the one that the others name, if it is up. */
function leaderOf(up: readonly NodeInfo[], isUp: (node: number) => boolean): number | null {
  const leading = latestOf(up.filter(({ role }) => role === 'leader'));
  const naming = latestOf(up.filter(({ leader }) => leader !== null));
  if (leading !== null && leading.term >= (naming?.term ?? 0)) return leading.id;
  const named = naming?.leader ?? null;
  return named !== null && isUp(named) ? named : null;
}

/** Members according to the latest report, plus nodes that are up but are not members. */
function membersOf(latest: NodeInfo, reports: ReadonlyMap<number, NodeReport>): readonly MemberInfo[] {
  const known = new Set(latest.members.map(({ id }) => id));
  const others = [...reports.values()].flatMap(({ info, isUp }) => {
    const own = info.members.find(({ id }) => id === info.id);
    return isUp && own !== undefined && !known.has(info.id) ? [{ ...own, voter: false }] : [];
  });
  return [...latest.members, ...others].sort((a, b) => a.id - b.id);
}

function statusOf(
  member: MemberInfo,
  { info, isUp }: Pick<NodeStatus, 'info' | 'isUp'>,
  leader: number | null,
  leaderInfo: NodeInfo | undefined,
): NodeStatus {
  const { id, host, httpPort, voter: isVoter } = member;
  const lag = leaderInfo?.members.find((known) => known.id === id)?.lag ?? null;
  const common = { id, host, httpPort, isVoter, info };
  if (!isUp) {
    const state = member.state === 'expected' ? 'expected' : 'down';
    return { ...common, isUp: false, isCutOff: false, state, lag: null };
  }
  const role = id === leader ? 'leader' : (info?.role ?? (isVoter ? 'follower' : 'learner'));
  // A deposed leader reports itself as leader until it learns of the new term.
  const state = role === 'leader' && id !== leader ? 'candidate' : role;
  const isCutOff = leader !== null && id !== leader && info?.leader === null;
  return { ...common, isUp: true, isCutOff, state, lag: id === leader ? null : lag };
}
