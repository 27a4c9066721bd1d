import { type ChunkAddress, decodeManifest } from '../protocol/manifest.ts';
import type { ChunkStore } from './chunk-store.ts';
import type { ChunkReader } from './reader.ts';

/** The chunks that one collection keeps although the inventory does not count them. A full disk lacks their manifests, so peers are asked. */
export class ProtectedChunks {
  readonly #store: Pick<ChunkStore, 'has'>;
  readonly #reader: Pick<ChunkReader, 'find'>;
  readonly #addresses = new Set<ChunkAddress>();
  readonly #manifests = new Set<ChunkAddress>();
  readonly #unavailable = new Set<ChunkAddress>();

  constructor(store: Pick<ChunkStore, 'has'>, reader: Pick<ChunkReader, 'find'>) {
    this.#store = store;
    this.#reader = reader;
  }

  /** Those whose chunks are included. */
  get manifests(): ReadonlySet<ChunkAddress> {
    return this.#manifests;
  }

  /** A manifest that was unavailable has arrived here. */
  get isOutdated(): boolean {
    for (const manifest of this.#unavailable) if (this.#store.has(manifest)) return true;
    return false;
  }

  has(address: ChunkAddress): boolean {
    return this.#addresses.has(address);
  }

  /** Includes the manifest and its chunks. False if no reachable node has the manifest. */
  async add(manifest: ChunkAddress): Promise<boolean> {
    if (this.#manifests.has(manifest)) return true;
    if (this.#unavailable.has(manifest) && !this.#store.has(manifest)) return false;
    const content = await this.#reader.find(manifest);
    if (content === null) {
      this.#unavailable.add(manifest);
      return false;
    }
    this.#unavailable.delete(manifest);
    this.#manifests.add(manifest);
    this.#addresses.add(manifest);
    for (const chunk of decodeManifest(content)?.chunks ?? []) this.#addresses.add(chunk);
    return true;
  }

  /** Adds the manifests that were unavailable and are now stored here. */
  async addArrived(): Promise<void> {
    for (const manifest of [...this.#unavailable]) await this.add(manifest);
  }
}
