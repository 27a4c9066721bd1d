import type { ChunkAddress } from '../protocol/manifest.ts';

export type ManifestList = Pick<readonly ChunkAddress[], 'length' | 'at'>;

/** Port: the manifests that the applied state refers to. Valid until the next entry is applied. */
export interface FileRoots {
  /** By messages: every node stores all their chunks. Oldest first, possibly with repetitions. Later changes do not affect it. */
  referenced(): ManifestList;
  isReferenced(manifest: ChunkAddress): boolean;
  /** By current uploads: their chunks must not be removed. */
  leased(): Iterable<ChunkAddress>;
  /** False while the state is being replaced, and references may be missing. */
  readonly known: boolean;
  /** Referenced or leased. */
  has(manifest: ChunkAddress): boolean;
  /** Increases with each added manifest, and when the state is replaced. */
  readonly additions: number;
  /** The manifests added since `additions` had that value; null if they are too many, or the state was replaced. */
  addedSince(additions: number): readonly ChunkAddress[] | null;
}

/** Port: the other nodes. */
export interface FilePeers {
  readonly self: number;
  members(): readonly FileMember[];
  /** Sends a request. Rejects if the connection fails. */
  request(node: number, request: Uint8Array): Promise<AsyncIterable<Uint8Array>>;
  /** Resolves once this node has applied all entries that are committed now. Rejects with UNAVAILABLE without a majority. */
  barrier(): Promise<void>;
}

export interface FileMember {
  readonly id: number;
  readonly voter: boolean;
  /** A lost disk of this node is still a voter, until the new disk has replaced it. */
  readonly oldVoter: boolean;
  readonly reachable: boolean;
}
