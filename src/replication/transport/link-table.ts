import type { Lane, PeerIdentity } from '../ports/peer-transport.ts';
import type { FrameFault } from './framing.ts';
import type { Hello } from './handshake.ts';
import { type LinkListener, PeerLink } from './peer-link.ts';
import type { SecureConnection } from './secure-connection.ts';

/** Two links that come up within this time were dialed from both sides at once. */
const simultaneousMs = 1_000;
/** A link that is silent for this time may be dead, so a new disk of the same node may replace it. */
const silentMs = 2_000;
/** After this silence of a lane, a new link is dialed. The present one stays until then, since the peer may only be slow. */
const redialTicks = 3;
const closeTicks = 15;

export interface LinkTableOptions {
  readonly node: number;
  /** Monotonic. */
  readonly nowMs: () => number;
  readonly identityOf: (hello: Hello) => PeerIdentity;
  readonly onFrame: (from: PeerIdentity, lane: Lane, frame: Uint8Array) => void;
  readonly onUp: (peer: PeerIdentity) => void;
  readonly onSilent: (peer: PeerIdentity) => void;
  readonly onDown: (peer: PeerIdentity) => void;
}

interface Established {
  readonly link: PeerLink;
  readonly upMs: number;
  lastReceivedMs: number;
}

/** Joins authenticated connections into links, and keeps at most one link with each node. */
export class LinkTable {
  readonly faults: Record<FrameFault, number> = { length: 0, mac: 0 };
  readonly #options: LinkTableOptions;
  readonly #established = new Map<number, Established>();
  /** Links with one lane so far, by direction and node. */
  readonly #joining = new Map<string, PeerLink>();

  constructor(options: LinkTableOptions) {
    this.#options = options;
  }

  has(node: number): boolean {
    return this.#established.has(node);
  }

  /** Whether there is a link, and neither of its lanes is silent. */
  isWorking(node: number): boolean {
    const known = this.#established.get(node);
    return known !== undefined && known.link.silentTicks < redialTicks;
  }

  /** Pings all links. TCP alone needs up to two minutes to resume after an outage, and a quarter of an hour to give up. */
  tick(): void {
    for (const { link } of [...this.#established.values()]) {
      link.tick();
      if (link.silentTicks === redialTicks) this.#options.onSilent(link.peer);
      else if (link.silentTicks >= closeTicks) link.close({ flush: false });
    }
  }

  nodes(): Iterable<number> {
    return this.#established.keys();
  }

  /** Whether a new link with this disk of the node may replace the present one. */
  mayReplace(node: number, incarnation: number): boolean {
    const known = this.#established.get(node);
    if (known === undefined) return true;
    return (
      known.link.peer.incarnation === incarnation || this.#options.nowMs() - known.lastReceivedMs > silentMs
    );
  }

  send(node: number, lane: Lane, frame: Uint8Array): boolean {
    return this.#established.get(node)?.link.send(lane, frame) ?? false;
  }

  /** Adds a lane to its link. A new link id means that the peer dialed again. */
  join(peer: Hello, lane: Lane, direction: 'in' | 'out', connection: SecureConnection): void {
    const key = `${direction} ${peer.node}`;
    let link = this.#joining.get(key);
    if (link === undefined || link.id !== peer.link || link.peer.incarnation !== peer.incarnation) {
      link?.close({ flush: false });
      const lowerDialed = (direction === 'out') === this.#options.node < peer.node;
      link = new PeerLink(this.#options.identityOf(peer), peer.link, lowerDialed, this.#listener);
      this.#joining.set(key, link);
    }
    link.join(lane, connection);
    if (link.up) this.#joining.delete(key);
  }

  /** The second lane could not be dialed. */
  abandonDialed(node: number): void {
    this.#joining.get(`out ${node}`)?.close({ flush: false });
    this.#joining.delete(`out ${node}`);
  }

  closeOlderThan(version: number): void {
    for (const { link } of [...this.#established.values()]) {
      if ((link.peer.versions?.newest ?? version) < version) link.close({ flush: true });
    }
  }

  closeAll(): void {
    for (const { link } of this.#established.values()) link.close({ flush: true });
    for (const link of this.#joining.values()) link.close({ flush: false });
  }

  /** Whether both nodes dialed at once and prefer the existing link. */
  #isRedundant({ peer, isPreferred }: PeerLink): boolean {
    const known = this.#established.get(peer.node);
    if (known?.link.peer.incarnation !== peer.incarnation || isPreferred || !known.link.isPreferred)
      return false;
    return this.#options.nowMs() - known.upMs < simultaneousMs;
  }

  readonly #listener: LinkListener = {
    frame: (from, lane, frame) => {
      const known = this.#established.get(from.node);
      if (known !== undefined) known.lastReceivedMs = this.#options.nowMs();
      this.#options.onFrame(from, lane, frame);
    },
    up: (link) => {
      const { node } = link.peer;
      if (this.#isRedundant(link)) return link.close({ flush: false });
      this.#established.get(node)?.link.close({ flush: false });
      const nowMs = this.#options.nowMs();
      this.#established.set(node, { link, upMs: nowMs, lastReceivedMs: nowMs });
      this.#options.onUp(link.peer);
    },
    down: (link, fault) => {
      const { node } = link.peer;
      if (fault !== null) this.faults[fault] += 1;
      if (this.#established.get(node)?.link !== link) return;
      this.#established.delete(node);
      this.#options.onDown(link.peer);
    },
  };
}
