/**
 * The simulated operator: admits nodes with replaced disks, removes members and adds them again. Uses the same requests as `npm run admin
 * -- members`, on any node, and repeats them with the same tag while the outcome is unknown.
 */
import type { Random } from '../../src/base/prng.ts';
import type { ChangeOutcome, MemberChange, MemberStatus } from '../../src/replication/ports/engine.ts';
import type { Records } from './records.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';
import type { SimulatedNode } from './simulated-node.ts';
import type { Tally } from './tally.ts';
import type { World } from './world.ts';

const POLL_MS = 700;
/** Within this time a node with a damaged disk has been restarted. */
const SETTLE_MS = 4_000;
/** A node answers sooner. */
const TIMEOUT_MS = 12_000;

export interface OperatorOptions {
  readonly world: World;
  readonly cluster: SimulatedCluster;
  readonly random: Random;
  readonly records: Records;
  readonly events: Tally;
}

export class Operator {
  readonly #options: OperatorOptions;
  #isChanging = false;
  #tags = 0;
  #claim: { readonly node: number; faultEndedMs: number | null } | null = null;

  constructor(options: OperatorOptions) {
    this.#options = options;
  }

  start(): void {
    this.#options.world.after(POLL_MS, 'client', null, () => {
      this.start();
      if (!this.#isChanging) this.#poll();
    });
  }

  /**
   * Reserves the cluster for a fault that destroys a disk or changes the members; only one is allowed at a time. Returns false if the
   * cluster is not complete. The claim ends after `undergone`, once the node is a voter again.
   */
  claim(node: number): boolean {
    if (this.#claim !== null || !this.isComplete) return false;
    this.#claim = { node, faultEndedMs: null };
    return true;
  }

  endFault(): void {
    if (this.#claim !== null) this.#claim.faultEndedMs = this.#options.world.nowMs;
  }

  /** Requires a claim. */
  retire(node: number): void {
    this.#requestChange({ kind: 'remove', node }, () => this.endFault());
  }

  /** According to the leader every node is a voter, and no replaced disk still counts as one. */
  get isComplete(): boolean {
    const members = this.#members ?? [];
    return this.#options.cluster.machines.every(({ node }) => {
      const status = members.find(({ id }) => id === node);
      return status?.state === 'voter' && !status.oldVoter;
    });
  }

  get #members(): readonly MemberStatus[] | null {
    return this.#options.cluster.leadership?.status.members ?? null;
  }

  #poll(): void {
    const { cluster } = this.#options;
    const members = this.#members;
    if (members === null) return;
    this.#endClaim();
    // A removed node returns with an empty disk, as a new member.
    for (const id of cluster.removed) {
      cluster.wipe(id);
      cluster.start(id);
      return;
    }
    for (const { id, state, oldVoter } of members) {
      if (state !== 'observer') continue;
      const change = oldVoter ? 'replace' : 'add';
      this.#requestChange(
        change === 'replace'
          ? { kind: change, node: id }
          : { kind: change, node: id, place: null, promote: true },
      );
      return;
    }
    this.#inspect(members);
  }

  #endClaim(): void {
    const { cluster, world } = this.#options;
    if (this.#claim === null || this.#claim.faultEndedMs === null) return;
    const { node, faultEndedMs } = this.#claim;
    const role = cluster.node(node)?.engine?.status().role;
    const isVoter = role === 'leader' || role === 'follower';
    if (isVoter && this.isComplete && world.nowMs - faultEndedMs > SETTLE_MS) this.#claim = null;
  }

  /** Reads the members on a random node, after a barrier. */
  #inspect(members: readonly MemberStatus[]): void {
    const { cluster, random, records } = this.#options;
    const subject = members[random.below(members.length)];
    const asked = cluster.nodes[random.below(cluster.nodes.length)];
    const engine = asked?.engine;
    if (subject === undefined || asked === undefined || engine == null || random.below(3) > 0) return;
    const done = records.member('operator', subject.id, 'look');
    this.#runOn(asked, () => {
      engine.barrier().then(
        () => done(membershipOf(engine.status().members.find(({ id }) => id === subject.id))),
        () => done('none'),
      );
    });
  }

  #requestChange(change: MemberChange, ended: () => void = () => undefined): void {
    this.#isChanging = true;
    const { records, events } = this.#options;
    const input = change.kind === 'promote' ? 'replace' : change.kind;
    const done = records.member('operator', change.node, input);
    this.#attempt(change, `operator ${++this.#tags}`, 6, (outcome) => {
      this.#isChanging = false;
      ended();
      events.add(`members ${change.kind}: ${outcome.kind === 'refused' ? outcome.code : outcome.kind}`);
      if (outcome.kind === 'done') done('done');
      else if (outcome.kind === 'refused') done('none');
    });
  }

  #attempt(change: MemberChange, tag: string, tries: number, end: (outcome: ChangeOutcome) => void): void {
    const { cluster, random, world } = this.#options;
    const node = cluster.nodes[random.below(cluster.nodes.length)];
    let ended = false;
    const settle = (outcome: ChangeOutcome): void => {
      if (ended) return;
      ended = true;
      timeout.cancel();
      // After an unknown outcome a refusal is not final: the first attempt may have succeeded.
      if (outcome.kind === 'done' || (outcome.kind === 'refused' && tries === 6)) end(outcome);
      else if (tries === 0)
        end(outcome.kind === 'refused' && outcome.code !== 'UNAVAILABLE' ? outcome : { kind: 'unknown' });
      else world.after(POLL_MS, 'client', null, () => this.#attempt(change, tag, tries - 1, end));
    };
    const timeout = world.after(TIMEOUT_MS, 'client', null, () => settle({ kind: 'unknown' }));
    const engine = node?.engine;
    if (node === undefined || engine == null) return;
    this.#runOn(node, () => void engine.changeMembers(change, tag).then(settle));
  }

  #runOn(node: SimulatedNode, action: () => void): void {
    this.#options.world.after(0, 'client', node.host, action);
  }
}

function membershipOf(status: MemberStatus | undefined): 'member' | 'stranger' | 'none' {
  if (status === undefined) return 'stranger';
  if (status.oldVoter || status.state === 'voter' || status.state === 'learner') return 'member';
  return status.state === 'expected' ? 'none' : 'stranger';
}
