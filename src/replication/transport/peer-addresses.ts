import { isLoopback } from '../../base/loopback.ts';
import type { Endpoint, PeerAddress } from '../ports/peer-transport.ts';

/** Maximum number of links with nodes that are neither members nor configured. */
const maxGuests = 16;

/** The possible addresses of the other nodes. The one where a node was last reached comes first. */
export class PeerAddresses {
  readonly #peers = new Map<number, PeerAddress>();
  readonly #confirmed = new Map<number, Endpoint>();

  get size(): number {
    return this.#peers.size;
  }

  ids(): readonly number[] {
    return [...this.#peers.keys()];
  }

  has(node: number): boolean {
    return this.#peers.has(node);
  }

  /** Whether the node may connect: the number of guests is limited. */
  accepts(node: number, linked: Iterable<number>): boolean {
    const isGuest = (id: number): boolean => this.#peers.get(id)?.isGuest ?? true;
    return !isGuest(node) || [...linked].filter(isGuest).length < maxGuests;
  }

  set(peers: readonly PeerAddress[]): void {
    const before = new Map(this.#peers);
    this.#peers.clear();
    for (const peer of peers) {
      this.#peers.set(peer.id, peer);
      const known = before.get(peer.id);
      // The node has moved.
      if (known !== undefined && !isSame(known, peer)) this.#confirmed.delete(peer.id);
    }
  }

  endpointsOf(node: number): readonly Endpoint[] {
    const peer = this.#peers.get(node);
    if (peer === undefined) return [];
    const all: readonly Endpoint[] = [peer, ...(peer.others ?? [])];
    const confirmed = all.find((endpoint) => isSame(endpoint, this.#confirmed.get(node)));
    return confirmed === undefined ? all : [confirmed, ...all.filter((endpoint) => endpoint !== confirmed)];
  }

  /** The node was reached at this address. */
  confirm(node: number, endpoint: Endpoint): void {
    this.#confirmed.set(node, endpoint);
  }
}

/** Alarms if a node that other machines must reach listens on a loopback address. `address`: what `host` resolves to. */
export function loopbackAlarms(node: number, host: string, address: string): readonly string[] {
  if (!isLoopback(address)) return [];
  const name = host === address ? '' : ` (${host})`;
  return [
    `address: node ${node} listens on ${address}${name}, where no other machine reaches it: set "listen" of this node, for example to 0.0.0.0`,
  ];
}

function isSame(a: Endpoint, b: Endpoint | undefined): boolean {
  return a.host === b?.host && a.peerPort === b.peerPort;
}
