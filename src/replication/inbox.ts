import type { Activity } from './activity.ts';
import { decodeFrame, encodeFrame, type PeerFrame } from './formats/peer-frames.ts';
import type { Membership } from './membership/membership.ts';
import type { Links } from './peers/links.ts';
import type { GossipBus } from './peers/peer-bus.ts';
import type { StorageReporter } from './peers/storage-reporter.ts';
import type { PeerIdentity, PeerTransport } from './ports/peer-transport.ts';
import type { StateRebuilder } from './repair/state-rebuilder.ts';
import type { StateVerifier } from './repair/state-verifier.ts';
import type { Replica } from './replica/replica.ts';
import { ForwardedProposals } from './requests/forwarded.ts';
import type { Proposals } from './requests/proposals.ts';
import type { StallWatch } from './stall-watch.ts';
import type { DiskSpaceMonitor } from './storage/disk-space.ts';

export interface InboxOptions {
  /** Of this node: answers to an earlier process are ignored. */
  readonly bootId: number;
  readonly links: Links;
  readonly transport: PeerTransport;
  /** Null while this node takes no part. */
  readonly replica: () => Pick<
    Replica<unknown, unknown>,
    'status' | 'append' | 'receive' | 'linkUp' | 'linkDown'
  > | null;
  readonly proposals: Pick<Proposals<unknown>, 'refused' | 'linkRenewed'>;
  readonly membership: Membership;
  readonly bus: GossipBus;
  readonly activity: Activity;
  readonly stall: StallWatch;
  readonly diskSpace: DiskSpaceMonitor;
  readonly verifier: StateVerifier;
  readonly rebuilder: Pick<StateRebuilder, 'fetchNow'>;
  readonly storageReporter: StorageReporter;
  readonly wake: () => void;
  readonly countDropped: (reason: string) => void;
}

/** Dispatches what the transport reports: frames and changes of links. Invalid frames are dropped and counted. */
export class Inbox {
  readonly #options: InboxOptions;
  readonly #forwarded = new ForwardedProposals(
    (proposals) => this.#options.replica()?.append(proposals) ?? false,
  );

  constructor(options: InboxOptions) {
    this.#options = options;
  }

  receive(from: PeerIdentity, bytes: Uint8Array): void {
    const { links, membership, countDropped } = this.#options;
    const { admission } = membership;
    const frame = links.isUp(from) ? decodeFrame(bytes) : null;
    if (frame === null) countDropped(links.isUp(from) ? 'malformed-frame' : 'frame-without-link');
    else if (admission.isRemoved(from.incarnation) && frame.kind !== 'removed') {
      countDropped('frame-of-removed');
      // The first notice of the removal did not arrive.
      admission.introduce(from.node);
    } else this.#dispatch(from, frame);
  }

  linkChanged(peer: PeerIdentity, up: boolean): void {
    const { links, replica, membership, bus, proposals, storageReporter, rebuilder, wake } = this.#options;
    const before = links.down(peer.node);
    if (before !== null) {
      replica()?.linkDown(before);
      membership.admission.linkDown(peer.node);
      bus.setPeer(peer.node, false);
    }
    if (up) {
      links.up(peer);
      membership.admission.introduce(peer.node);
      proposals.linkRenewed(peer.node);
      replica()?.linkUp();
      storageReporter.sendTo(peer.node);
      rebuilder.fetchNow();
      bus.setPeer(peer.node, true);
    }
    wake();
  }

  #dispatch(from: PeerIdentity, frame: PeerFrame): void {
    const { bootId, replica, proposals, membership, bus, diskSpace, verifier, countDropped } = this.#options;
    const { activity, stall } = this.#options;
    const { admission } = membership;
    switch (frame.kind) {
      case 'raft':
        for (const message of frame.messages) {
          activity.received(message);
          if (replica()?.receive(message, from) === true) stall.received(message);
          else countDropped('message');
        }
        return;
      case 'propose':
        activity.note();
        this.#append(from, frame);
        return;
      case 'refused':
        if (frame.bootId === bootId) proposals.refused(frame.counters);
        return;
      case 'status':
        admission.receiveStatus(from, frame);
        // Another member may complete a majority.
        if (frame.founding !== null) replica()?.linkUp();
        return;
      case 'gossip':
        bus.receive(from.node, frame.payload);
        return;
      case 'address':
        admission.receiveAddress(from, frame.address);
        return;
      case 'removed':
        admission.handleRemoval();
        return;
      case 'member-request':
        activity.note();
        membership.receiveRequest(from, frame.request);
        return;
      case 'member-answer':
        membership.receiveAnswer(from, frame.answer);
        return;
      case 'storage':
        diskSpace.setLow(from.incarnation, frame.isLowOnSpace);
        if (frame.digest === null) verifier.forgetMember(from.incarnation);
        else verifier.compare(from.incarnation, frame.digest.index, frame.digest.digest);
        return;
      default:
        frame satisfies never;
    }
  }

  /** Only the leader of the proposer's term appends: an applied entry of a later term then proves what became of the proposals. */
  #append(from: PeerIdentity, frame: PeerFrame & { readonly kind: 'propose' }): void {
    const { transport, replica, countDropped } = this.#options;
    const { term, bootId, proposals } = frame;
    const status = replica()?.status();
    const refused =
      status?.role === 'leader' && status.term === term
        ? this.#forwarded.accept(from.incarnation, term, bootId, proposals)
        : proposals.map(({ counter }) => counter);
    if (refused.length === 0) return;
    const answer = encodeFrame({ kind: 'refused', bootId, counters: refused });
    if (!transport.send(from.node, 'control', answer)) countDropped('refusal-not-sent');
  }
}
