import type { MemberId } from '../raft/index.ts';
import type { DiskSpeedMonitor } from './disk-speed.ts';
import {
  addressesOf,
  type Directory,
  isMember,
  isVoter,
  membersAt,
  type NodeAddress,
  noMembers,
} from './formats/members.ts';
import type { Admission } from './membership/admission.ts';
import type { Links } from './peers/links.ts';
import type { EngineStatus, MemberStatus } from './ports/engine.ts';
import type { PeerTransport } from './ports/peer-transport.ts';
import type { StateRebuilder } from './repair/state-rebuilder.ts';
import type { StateVerifier } from './repair/state-verifier.ts';
import type { Replica } from './replica/replica.ts';
import type { StallWatch } from './stall-watch.ts';
import type { StateWriteWatch } from './state-write-watch.ts';
import type { DiskSpaceMonitor } from './storage/disk-space.ts';

/** The parts of an engine that its status describes. */
export interface StatusSources {
  readonly node: number;
  readonly self: MemberId;
  readonly nodes: readonly NodeAddress[];
  /** Null while this node takes no part. */
  readonly replica: Pick<
    Replica<unknown, unknown>,
    'directory' | 'appliedIndex' | 'status' | 'fullStatus' | 'alarms'
  > | null;
  readonly leader: number | null;
  readonly startCommitIndex: number | null;
  readonly links: Links;
  readonly transport: PeerTransport;
  readonly admission: Admission;
  readonly rebuilder: StateRebuilder;
  readonly verifier: StateVerifier;
  readonly diskSpace: DiskSpaceMonitor;
  readonly diskSpeed: DiskSpeedMonitor;
  readonly stateWrites: StateWriteWatch;
  readonly stall: StallWatch;
}

export function engineStatus(sources: StatusSources): EngineStatus {
  const { node, replica, leader, startCommitIndex, rebuilder, verifier, diskSpace } = sources;
  const status = replica?.status();
  return {
    id: node,
    role: roleOf(sources),
    term: status?.term ?? 0,
    leader,
    lastIndex: status?.lastIndex ?? 0,
    commitIndex: status?.commit ?? 0,
    appliedIndex: replica?.appliedIndex ?? 0,
    startCommitIndex,
    isStalled: sources.stall.isStalled,
    members: nodesOf(sources).map((address) => memberStatus(address, sources)),
    alarms: alarmsOf(sources),
    storage: {
      rebuilds: rebuilder.repairs,
      checkedIndex: verifier.checkedIndex,
      freeSpace: diskSpace.freeSpace,
    },
    format: (replica?.directory ?? noMembers).format,
  };
}

function alarmsOf(sources: StatusSources): readonly string[] {
  const { admission, transport, rebuilder, verifier, diskSpace, diskSpeed, stateWrites, stall } = sources;
  return [
    ...membershipAlarms(sources),
    ...rebuilder.alarms(),
    ...verifier.alarms(),
    ...diskSpace.alarms(),
    ...(sources.replica?.alarms() ?? []),
    ...diskSpeed.alarms(),
    ...stateWrites.alarms(),
    ...stall.alarms(),
    ...admission.alarms(),
    ...(transport.alarms?.() ?? []),
  ];
}

function membershipAlarms({
  replica,
  nodes,
  node,
  links,
  admission,
  rebuilder,
}: StatusSources): readonly string[] {
  if (rebuilder.isRebuilding) return [];
  if (admission.isObserving) return ['observer: not a voting member (data directory was new)'];
  if (replica !== null) return [];
  const missing = nodes.filter(({ id }) => id !== node && links.memberAt(id) === null).map(({ id }) => id);
  return missing.length === 0 ? [] : [`founding: waiting for node ${missing.join(', ')}`];
}

function roleOf({ replica, self, rebuilder }: StatusSources): EngineStatus['role'] {
  if (rebuilder.isRebuilding) return 'observer';
  if (replica === null) return 'founding';
  if (!isVoter(replica.directory, self)) return isMember(replica.directory, self) ? 'learner' : 'observer';
  const { role } = replica.status();
  return role === 'pre-candidate' ? 'candidate' : role;
}

/** The members and other connected nodes; before the cluster is founded, the nodes of the configuration. */
function nodesOf({ replica, nodes, links, admission, node, self }: StatusSources): readonly NodeAddress[] {
  if (replica === null) return nodes;
  const { directory } = replica;
  const { addresses } = admission;
  // Without a leader the directory does not follow a member that moved, so its own announcement comes first.
  const members = addressesOf(directory, []).map((address) => {
    const connected = address.id === node ? self : links.memberAt(address.id);
    const isMemberThere = membersAt(directory, address.id).some(
      ({ incarnation }) => incarnation === connected,
    );
    return (isMemberThere ? addresses.announcedBy(address.id) : null) ?? address;
  });
  const guests = [...links.nodes(), node]
    .filter((id) => {
      const connected = links.memberAt(id);
      const wasRemoved = connected !== null && directory.removed.includes(connected);
      return !wasRemoved && !members.some((address) => address.id === id);
    })
    .flatMap((id) => addresses.announcedBy(id) ?? nodes.find((listed) => listed.id === id) ?? []);
  return [...members, ...guests].sort((a, b) => a.id - b.id);
}

/** Describes the disk that is connected under this number, else the one in the directory. */
function memberStatus(address: NodeAddress, { replica, self, links, node }: StatusSources): MemberStatus {
  const directory = replica?.directory ?? noMembers;
  const { id, host, peerPort, chatPort, httpPort } = address;
  const members = membersAt(directory, id);
  const connected = id === node ? self : links.memberAt(id);
  const shown = connected ?? members.at(-1)?.incarnation ?? null;
  const progress = replica?.fullStatus().peers.find((peer) => peer.id === shown);
  const match = progress?.match ?? null;
  const lastIndex = replica?.status().lastIndex ?? 0;
  const state = stateOf(directory, id, shown);
  return {
    id,
    host,
    peerPort,
    chatPort,
    httpPort,
    state,
    voter: state === 'voter',
    promoted: [...members, ...directory.expected.filter((expected) => expected.id === id)].some(
      ({ promote }) => promote === true,
    ),
    oldVoter: members.some(({ incarnation }) => incarnation !== shown && isVoter(directory, incarnation)),
    match,
    lag: match === null ? null : Math.max(0, lastIndex - match),
    reachable: connected !== null,
  };
}

function stateOf(directory: Directory, node: number, member: MemberId | null): MemberStatus['state'] {
  if (member !== null && isVoter(directory, member)) return 'voter';
  if (member !== null && isMember(directory, member)) return 'learner';
  if (directory.expected.some(({ id }) => id === node)) return 'expected';
  return member === null || directory.members.length === 0 ? 'listed' : 'observer';
}
