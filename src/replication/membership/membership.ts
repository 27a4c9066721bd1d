import type { Clock } from '../../base/clock.ts';
import type { CodedError } from '../../base/errors.ts';
import type { Logger } from '../../base/logger.ts';
import type { MemberId } from '../../raft/index.ts';
import type { MemberAnswer, MemberRequest } from '../formats/member-messages.ts';
import { type Directory, type Member, type NodeAddress, noMembers } from '../formats/members.ts';
import { encodeFrame } from '../formats/peer-frames.ts';
import { defaultFormats, type EngineFormats } from '../formats/versions.ts';
import type { Links } from '../peers/links.ts';
import type { ChangeOutcome, MemberChange } from '../ports/engine.ts';
import type { PeerIdentity, PeerTransport } from '../ports/peer-transport.ts';
import type { EngineTimings } from '../replica/driver.ts';
import type { Replica } from '../replica/replica.ts';
import type { Route } from '../requests/proposals.ts';
import { type Identity, removedError } from '../storage/identity.ts';
import { Admission } from './admission.ts';
import type { MemberView } from './member-plan.ts';
import { MemberRequests } from './member-requests.ts';
import { MembershipController } from './membership-controller.ts';

export interface MembershipOptions {
  readonly node: number;
  readonly incarnation: MemberId;
  readonly bootId: number;
  /** Of the configuration file. */
  readonly nodes: readonly NodeAddress[];
  readonly clock: Clock;
  readonly links: Links;
  readonly transport: PeerTransport;
  readonly timings: EngineTimings;
  /** For how long a healthy member may have been silent. */
  readonly activity: { readonly silenceMs: number };
  readonly formats?: EngineFormats;
  /** Null while this node takes no part. */
  readonly replica: () => Replica<unknown, unknown> | null;
  /** Also known while the state is rebuilt; null while this node belongs to no cluster. */
  readonly directory: () => Directory | null;
  readonly route: () => Route | null;
  readonly join: (how: 'found' | 'adopt', members: readonly Member[]) => void;
  readonly observe: (node: number) => void;
  readonly mayVote?: (node: number) => boolean | null;
  readonly identity: Identity;
  readonly logger: Logger;
  readonly onRemoved: (error: CodedError) => void;
  readonly fatal: (error: unknown) => void;
  readonly countDropped: (reason: string) => void;
}

/** Membership on one node: joining the cluster, requesting changes, and carrying them out while this node leads. */
export class Membership {
  readonly admission: Admission;
  readonly #options: MembershipOptions;
  readonly #formats: EngineFormats;
  readonly #controller: MembershipController;
  readonly #requests: MemberRequests;
  #tags = 0;

  constructor(options: MembershipOptions) {
    this.#options = options;
    this.#formats = options.formats ?? defaultFormats;
    const { clock, transport, replica, route } = options;
    const nextTag = (): string => `${options.incarnation}-${options.bootId}-${++this.#tags}`;
    this.admission = new Admission({
      ...options,
      newestFormat: this.#formats.newest,
      setObservers: (members) => replica()?.setObservers(members),
      onRemoved: () => this.#storeRemoval(),
    });
    this.#controller = new MembershipController({
      ...options,
      nextTag,
      view: () => this.#view(),
      commonFormat: () => this.#commonFormat(),
      raiseFormatAfterMs: this.#formats.raiseAfterMs,
    });
    this.#requests = new MemberRequests({
      clock,
      nextTag,
      route,
      handle: (request) => this.#controller.handle(request),
      send: (node, request) =>
        transport.send(node, 'control', encodeFrame({ kind: 'member-request', request })),
    });
  }

  change(change: MemberChange, tag?: string): Promise<ChangeOutcome> {
    return this.#requests.submit(change, tag);
  }

  async transferLeader(node: number | null): Promise<ChangeOutcome> {
    const outcome = await this.#requests.submit({ kind: 'transfer', node });
    // An unfinished transfer has no lasting effect.
    if (outcome.kind !== 'unknown') return outcome;
    return { kind: 'refused', code: 'UNAVAILABLE', text: 'Leadership was not transferred in time.' };
  }

  receiveRequest(from: PeerIdentity, request: MemberRequest): void {
    const { transport, countDropped } = this.#options;
    const answer: MemberAnswer = { tag: request.tag, ...this.#controller.handle(request) };
    const frame = encodeFrame({ kind: 'member-answer', answer });
    if (!transport.send(from.node, 'control', frame)) countDropped('answer-not-sent');
  }

  receiveAnswer(from: PeerIdentity, answer: MemberAnswer): void {
    this.#requests.receive(from.node, answer);
  }

  leaderChanged(): void {
    this.#requests.leaderChanged();
  }

  /** Requested changes without an answer. */
  get waiting(): number {
    return this.#requests.waiting;
  }

  tick(nowMs: number): void {
    this.#controller.tick();
    this.#requests.tick(nowMs);
  }

  close(): void {
    this.#requests.close();
  }

  /** Stored first, so that this node never starts again as a member. */
  #storeRemoval(): void {
    const { node, identity, logger, onRemoved, fatal } = this.#options;
    logger.warn({}, 'this node was removed from the cluster');
    identity.markRemoved().then(() => {
      this.#requests.resolveRemoval(node);
      onRemoved(removedError(node));
    }, fatal);
  }

  #view(): MemberView {
    const { incarnation, clock, activity, replica, mayVote = () => true } = this.#options;
    const { addresses } = this.admission;
    const sinceMs = clock.monotonicMs() - activity.silenceMs;
    const isReachable = (member: MemberId): boolean =>
      (replica()?.lastReceivedMs(member) ?? Number.NEGATIVE_INFINITY) >= sinceMs;
    return {
      directory: replica()?.directory ?? noMembers,
      self: incarnation,
      connectedMemberAt: (node) => this.admission.connectedMemberAt(node),
      addressOf: (node) => addresses.addressOf(node),
      announcedBy: (node) => addresses.announcedBy(node),
      isReachable,
      mayVote,
      lagOf: (member) => (isReachable(member) ? this.#lagOf(member) : null),
    };
  }

  /** The newest format that all members know; 0 while one of them is not connected. */
  #commonFormat(): number {
    const { replica, links, incarnation } = this.#options;
    const { newest } = this.#formats;
    const others = (replica()?.directory.members ?? []).filter(
      (member) => member.incarnation !== incarnation,
    );
    return Math.min(newest, ...others.map((member) => links.newestOf(member.incarnation, newest) ?? 0));
  }

  #lagOf(member: MemberId): number | null {
    const replica = this.#options.replica();
    const progress = replica?.fullStatus().peers.find(({ id }) => id === member);
    if (replica === null || progress?.state !== 'replicate') return null;
    return Math.max(0, replica.status().lastIndex - progress.match);
  }
}
