import { isUnspecified } from '../../base/config.ts';
import { isLoopback } from '../../base/loopback.ts';
import {
  addressesOf,
  addressOf,
  type Directory,
  isSameAddress,
  type NodeAddress,
  noMembers,
  sharedPort,
} from '../formats/members.ts';
import type { PeerAddress } from '../ports/peer-transport.ts';

export interface NodeAddressesOptions {
  readonly node: number;
  /** Of the configuration file. */
  readonly nodes: readonly NodeAddress[];
  /** Null while this node belongs to no cluster. */
  readonly directory: () => Directory | null;
}

/**
 * Addresses of the nodes. What a connected node announces about itself takes precedence. The directory and the configuration file may be
 * outdated, so all known addresses are dialed.
 */
export class NodeAddresses {
  readonly #options: NodeAddressesOptions;
  /** By connected nodes about themselves. */
  readonly #announced = new Map<number, NodeAddress>();
  /** The latest announcement of each member or listed node, perhaps relayed by another node. */
  readonly #latest = new Map<number, NodeAddress>();

  constructor(options: NodeAddressesOptions) {
    this.#options = options;
  }

  announced(address: NodeAddress): void {
    if (!this.#isReachable(address)) return;
    this.#announced.set(address.id, address);
    if (this.#isListed(address.id)) this.#latest.set(address.id, address);
  }

  /** False if ignored: the node is unknown, or connected and announces its own address. */
  relayed(address: NodeAddress): boolean {
    const { id } = address;
    if (id === this.#options.node || this.#announced.has(id) || !this.#isListed(id)) return false;
    if (!this.#isReachable(address)) return false;
    this.#latest.set(id, address);
    return true;
  }

  linkDown(node: number): boolean {
    return this.#announced.delete(node);
  }

  /** The address that a connected node announces; of this node, the configured one. */
  announcedBy(node: number): NodeAddress | null {
    if (node !== this.#options.node) return this.#announced.get(node) ?? null;
    const own = this.#inFile(node);
    return own !== null && this.#isReachable(own) ? own : null;
  }

  addressOf(node: number): NodeAddress | null {
    return this.announcedBy(node) ?? this.#inFile(node);
  }

  /** Connected nodes whose address differs from the directory: nodes without a link to them have to be told. */
  moved(): readonly NodeAddress[] {
    const known = addressesOf(this.#directory, []);
    return [...this.#announced.values()].filter((address) => {
      const listed = known.find(({ id }) => id === address.id);
      return listed !== undefined && !isSameAddress(listed, address);
    });
  }

  peers(): readonly PeerAddress[] {
    const { node, nodes } = this.#options;
    const ids = addressesOf(this.#directory, [...nodes, ...this.#announced.values()]).map(({ id }) => id);
    return ids.flatMap((id) => {
      const [first, ...others] = this.#endpointsOf(id);
      return id === node || first === undefined
        ? []
        : [{ id, ...first, others, isGuest: !this.#isListed(id) }];
    });
  }

  alarms(): readonly string[] {
    const { node } = this.#options;
    const own = this.announcedBy(node);
    const all = [...(own === null ? [] : [own]), ...this.#announced.values()].sort((a, b) => a.id - b.id);
    return all.flatMap((one, at) =>
      all.slice(at + 1).flatMap((other) => {
        const port = sharedPort(one, other);
        return port === null
          ? []
          : [
              `address: nodes ${one.id} and ${other.id} both say that they are at ${one.host}:${port}: correct the configuration of one of them`,
            ];
      }),
    );
  }

  #endpointsOf(id: number): readonly Pick<PeerAddress, 'host' | 'peerPort'>[] {
    const { members, expected } = this.#directory;
    const announced = this.#announced.get(id) ?? this.#latest.get(id);
    const known = [
      ...(announced === undefined ? [] : [announced]),
      ...this.#options.nodes,
      ...members.map(addressOf).reverse(),
      ...expected,
    ];
    const endpoints = new Map(
      known
        .filter((address) => address.id === id)
        .map(({ host, peerPort }) => [`${host} ${peerPort}`, { host, peerPort }]),
    );
    return [...endpoints.values()];
  }

  get #directory(): Directory {
    return this.#options.directory() ?? noMembers;
  }

  #inFile(node: number): NodeAddress | null {
    return this.#options.nodes.find(({ id }) => id === node) ?? null;
  }

  /** A node may announce the address it listens on, such as 0.0.0.0, where others cannot reach it. */
  #isReachable({ host }: NodeAddress): boolean {
    const isOneMachine = this.#options.nodes.every((listed) => isLoopback(listed.host));
    return !isUnspecified(host) && (isOneMachine || !isLoopback(host));
  }

  #isListed(node: number): boolean {
    return addressesOf(this.#directory, this.#options.nodes).some(({ id }) => id === node);
  }
}
