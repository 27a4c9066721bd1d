import type { Logger } from '../../base/logger.ts';
import type { MemberId } from '../../raft/index.ts';
import { type Directory, isMember, type Member, type NodeAddress, noMembers } from '../formats/members.ts';
import { encodeFrame, type PeerFrame } from '../formats/peer-frames.ts';
import type { Links } from '../peers/links.ts';
import type { PeerIdentity, PeerTransport } from '../ports/peer-transport.ts';
import { foundingStep, type PeerStatusReport } from './founding.ts';
import { NodeAddresses } from './node-addresses.ts';

export interface AdmissionOptions {
  readonly node: number;
  readonly incarnation: MemberId;
  /** Of the configuration file. */
  readonly nodes: readonly NodeAddress[];
  readonly links: Links;
  readonly transport: PeerTransport;
  /** Null while this node belongs to no cluster. */
  readonly directory: () => Directory | null;
  /** Writes the founding record with these members, and takes part. Called at most once. */
  readonly join: (how: 'found' | 'adopt', members: readonly Member[]) => void;
  /** Follows the cluster of that node without a vote. Called at most once. */
  readonly observe: (node: number) => void;
  /** Non-members that get the log while this node leads. */
  readonly setObservers: (members: ReadonlySet<MemberId>) => void;
  /** This node is no longer a member. Called at most once. */
  readonly onRemoved: () => void;
  readonly logger: Logger;
  readonly countDropped: (reason: string) => void;
  /** The newest format that this program knows. */
  readonly newestFormat: number;
}

const outnumberedAlarm =
  'cluster: writes are refused, since most nodes belong to other clusters. Restore a backup on one node only';

/** Exchanges status with each peer, and decides whether this node founds a cluster, joins one as a founder, or follows one. */
export class Admission {
  readonly #options: AdmissionOptions;
  readonly #reports = new Map<number, PeerStatusReport>();
  readonly addresses: NodeAddresses;
  #isDecided = false;
  #isObserving = false;
  #isRemoved = false;

  constructor(options: AdmissionOptions) {
    this.#options = options;
    this.addresses = new NodeAddresses(options);
  }

  /** This node follows a cluster of which it is no member. */
  get isObserving(): boolean {
    return this.#isObserving;
  }

  /** Sends this node's status and the known addresses. A removed member gets a notice of its removal instead. */
  introduce(node: number): void {
    const { directory, links, node: self } = this.#options;
    const member = links.memberAt(node);
    if (member !== null && this.isRemoved(member)) {
      this.#send(node, { kind: 'removed' });
      return;
    }
    const { founding } = directory() ?? noMembers;
    this.#send(node, {
      kind: 'status',
      founding: founding.length === 0 ? null : founding,
      observing: this.#isObserving,
    });
    const own = this.addresses.announcedBy(self);
    if (own !== null) this.#send(node, { kind: 'address', address: own });
    for (const address of this.addresses.moved()) {
      if (address.id !== node) this.#send(node, { kind: 'address', address });
    }
  }

  #send(node: number, frame: PeerFrame): void {
    const { transport, countDropped } = this.#options;
    if (!transport.send(node, 'control', encodeFrame(frame))) countDropped('status-not-sent');
  }

  linkDown(node: number): void {
    this.#reports.delete(node);
    if (this.addresses.linkDown(node)) this.#setPeers();
    this.#updateObservers();
  }

  /** A peer announces its own address, or relays that of a node that moved. */
  receiveAddress(from: PeerIdentity, address: NodeAddress): void {
    if (address.id !== from.node) {
      if (this.addresses.relayed(address)) this.#setPeers();
      return;
    }
    const alarmsBefore = this.addresses.alarms().length;
    this.addresses.announced(address);
    this.#setPeers();
    const alarms = this.addresses.alarms();
    if (alarms.length > alarmsBefore)
      this.#options.logger.warn({ alarms: alarms.join('; ') }, 'two nodes announce the same address');
    if (!this.addresses.moved().includes(address)) return;
    for (const node of this.#options.links.nodes()) {
      if (node !== from.node) this.#send(node, { kind: 'address', address });
    }
  }

  #setPeers(): void {
    this.#options.transport.setPeers(this.addresses.peers());
  }

  /** The disk that is connected under this number, unless it was removed or belongs to another cluster. */
  connectedMemberAt(node: number): MemberId | null {
    if (node === this.#options.node) return this.#options.incarnation;
    const member = this.#options.links.memberAt(node);
    return member === null || this.#isForeign(node) || this.isRemoved(member) ? null : member;
  }

  /**
   * Most of the intended nodes are still expected, and belong to other clusters. A backup that is restored on every node leads to this: each
   * is a cluster of one, and would confirm messages that the others never get.
   */
  get isOutnumbered(): boolean {
    const { members, expected } = this.#options.directory() ?? noMembers;
    if (expected.length <= members.length) return false;
    const foreign = expected.filter(({ id }) => this.#isForeign(id));
    return 2 * foreign.length > members.length + expected.length;
  }

  alarms(): readonly string[] {
    const outnumbered = this.isOutnumbered ? [outnumberedAlarm] : [];
    return [...this.#foreignAlarms(), ...outnumbered, ...this.addresses.alarms()];
  }

  /** A foreign node is ignored, since only an operator can tell which data directory is in the wrong place. */
  #foreignAlarms(): readonly string[] {
    // An observer without a copy of the state does not know its cluster yet.
    if ((this.#options.directory() ?? noMembers).founding.length === 0) return [];
    const foreign = [...this.#reports.keys()].filter((node) => this.#isForeign(node)).sort((a, b) => a - b);
    return foreign.map(
      (node) => `cluster: node ${node} has the data directory of another cluster of the same name`,
    );
  }

  #isForeign(node: number): boolean {
    const founding = this.#reports.get(node)?.founding ?? null;
    return founding !== null && !sameFounding(founding, this.#options.directory()?.founding ?? []);
  }

  isRemoved(member: MemberId): boolean {
    return this.#options.directory()?.removed.includes(member) === true;
  }

  /** A member with a newer log reports that this node was removed. */
  handleRemoval(): void {
    if (this.#isRemoved) return;
    this.#isRemoved = true;
    this.#options.onRemoved();
  }

  receiveStatus(from: PeerIdentity, report: PeerStatusReport): void {
    const alarmsBefore = this.#foreignAlarms().length;
    this.#reports.set(from.node, report);
    const alarms = this.#foreignAlarms();
    if (alarms.length > alarmsBefore) {
      this.#options.logger.warn({ alarms: alarms.join('; ') }, 'connected to a node of another cluster');
    }
    this.#updateObservers();
    this.evaluate();
  }

  /** The directory changed, or is known now. */
  membersChanged(): void {
    const { directory, incarnation, links, transport } = this.#options;
    const members = directory();
    if (members === null) return;
    this.#isDecided = true;
    this.#isObserving = !isMember(members, incarnation);
    transport.setOldestVersion?.(members.format);
    this.#setPeers();
    if (this.isRemoved(incarnation)) this.handleRemoval();
    for (const node of links.nodes()) this.introduce(node);
    this.#updateObservers();
  }

  /** Founds, joins or follows a cluster as soon as that is possible. */
  evaluate(): void {
    if (this.#isDecided) return;
    const step = foundingStep({ ...this.#options, reports: this.#reports });
    if (step.kind === 'wait') return;
    this.#isDecided = true;
    if (step.kind === 'observe') this.#options.observe(step.node);
    else this.#options.join(step.kind, step.members);
  }

  #updateObservers(): void {
    const { directory, links, setObservers } = this.#options;
    const members = directory();
    if (members === null) return;
    const observers = new Set<MemberId>();
    for (const [member, node] of links.members()) {
      const isObserving = this.#reports.get(node)?.observing === true;
      if (isObserving && this.connectedMemberAt(node) === member && !isMember(members, member)) {
        observers.add(member);
      }
    }
    setObservers(observers);
  }
}

function sameFounding(a: readonly Member[], b: readonly Member[]): boolean {
  return a.length === b.length && a.every((member, at) => member.incarnation === b[at]?.incarnation);
}
