import { encodeFrame, type StorageReport } from '../formats/peer-frames.ts';
import type { PeerTransport } from '../ports/peer-transport.ts';
import type { Links } from './links.ts';

/** Tells the other nodes whether this one is low on space, and the digest of its state. */
export class StorageReporter {
  readonly #transport: PeerTransport;
  readonly #links: Links;
  readonly #countDropped: (reason: string) => void;
  #report: StorageReport = { isLowOnSpace: false, digest: null };

  constructor(transport: PeerTransport, links: Links, countDropped: (reason: string) => void) {
    this.#transport = transport;
    this.#links = links;
    this.#countDropped = countDropped;
  }

  update(change: Partial<StorageReport>): void {
    this.#report = { ...this.#report, ...change };
    for (const node of this.#links.nodes()) this.sendTo(node);
  }

  sendTo(node: number): void {
    const frame = encodeFrame({ kind: 'storage', ...this.#report });
    if (!this.#transport.send(node, 'control', frame)) this.#countDropped('storage-not-told');
  }
}
