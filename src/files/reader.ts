import { CodedError } from '../base/errors.ts';
import { type ChunkAddress, chunkBytes, decodeManifest, type Manifest } from '../protocol/manifest.ts';
import { decodeCopy, maxChunksPerRequest } from './chunk-requests.ts';
import type { ChunkStore } from './chunk-store.ts';
import { addressOf } from './digest.ts';
import type { PeerRequests } from './peer-requests.ts';
import type { FilePeers } from './ports.ts';

export interface ReaderOptions {
  readonly store: ChunkStore;
  readonly peers: FilePeers;
  readonly requests: PeerRequests;
  /** Called with the number of chunks that came from another node. */
  readonly onFetched: (count: number) => void;
}

export interface Fetched {
  readonly missing: readonly ChunkAddress[];
  /** All voters answered, so none of them has the missing chunks. */
  readonly askedAll: boolean;
}

const maxCachedManifests = 8;

/** Reads chunks from this node, or fetches them from another node and stores them here. */
export class ChunkReader {
  readonly #options: ReaderOptions;
  /** Pending fetches, shared between readers of the same chunk. */
  readonly #fetching = new Map<ChunkAddress, Promise<Uint8Array | null>>();
  /** Cached for the next chunk of a transfer. An address determines its content, so entries never become outdated. */
  readonly #manifests = new Map<ChunkAddress, Manifest>();

  constructor(options: ReaderOptions) {
    this.#options = options;
  }

  /** Returns verified content. Rejects with UNAVAILABLE if no reachable node has it. */
  async read(address: ChunkAddress): Promise<Uint8Array> {
    const content = await this.find(address);
    if (content === null) {
      throw new CodedError('UNAVAILABLE', 'A part of the file cannot be reached, try again.');
    }
    return content;
  }

  /** Like `read`, but null if no reachable node has it. An error of this disk is thrown only then. */
  async find(address: ChunkAddress): Promise<Uint8Array | null> {
    const content = await this.#options.store
      .read(address)
      .catch(async (error: unknown) => (await this.#fetchOnce(address)) ?? Promise.reject(error));
    return content ?? this.#fetchOnce(address);
  }

  async manifest(address: ChunkAddress): Promise<Manifest> {
    const known = this.#manifests.get(address);
    if (known !== undefined) return known;
    const manifest = decodeManifest(await this.read(address));
    if (manifest === null) throw new CodedError('DATA_DAMAGED', `Manifest ${address} cannot be read.`);
    const [oldest] = this.#manifests.keys();
    if (oldest !== undefined && this.#manifests.size >= maxCachedManifests) this.#manifests.delete(oldest);
    this.#manifests.set(address, manifest);
    return manifest;
  }

  /** Bytes [from, to) of a file in pieces of at most one chunk. Reads one chunk ahead. */
  async *range(manifest: Manifest, from: number, to: number): AsyncGenerator<Uint8Array> {
    const firstIndex = Math.floor(from / chunkBytes);
    const lastIndex = Math.ceil(to / chunkBytes) - 1;
    let next = this.#ahead(manifest.chunks[firstIndex]);
    for (let index = firstIndex; index <= lastIndex; index++) {
      const content = await next.settled();
      const startsAt = index * chunkBytes;
      if (index < lastIndex) next = this.#ahead(manifest.chunks[index + 1]);
      yield content.subarray(Math.max(0, from - startsAt), Math.min(content.length, to - startsAt));
    }
  }

  /** Fetches these chunks from other nodes and stores them here. */
  async fetch(addresses: readonly ChunkAddress[]): Promise<Fetched> {
    const { store, peers } = this.#options;
    let missing = addresses.filter((address) => !store.has(address));
    if (!(await store.hasFreeSpace())) return { missing, askedAll: false };
    const sources = this.#sources(addresses[0] ?? '');
    const voters = peers
      .members()
      .filter(({ id, voter, oldVoter }) => (voter && id !== peers.self) || oldVoter);
    let askedAll = voters.every(
      ({ id, reachable, oldVoter }) => reachable && !oldVoter && sources.includes(id),
    );
    for (const node of sources) {
      if (missing.length === 0) break;
      const answered = await this.#fetchAllFrom(node, missing);
      askedAll &&= answered;
      missing = missing.filter((address) => !store.has(address));
    }
    return { missing, askedAll };
  }

  /** Returns false if a request failed. */
  async #fetchAllFrom(node: number, addresses: readonly ChunkAddress[]): Promise<boolean> {
    for (let at = 0; at < addresses.length; at += maxChunksPerRequest) {
      const part = addresses.slice(at, at + maxChunksPerRequest);
      if (!(await this.#request(node, part, (address, copy) => this.#keep(address, copy)))) return false;
    }
    return true;
  }

  /** Starts to read. The wrapper keeps an early failure from counting as an unhandled rejection. */
  #ahead(address: ChunkAddress | undefined): { settled(): Promise<Uint8Array> } {
    const reading =
      address === undefined
        ? Promise.reject(new CodedError('DATA_DAMAGED', 'a range goes past its manifest'))
        : this.read(address);
    reading.catch(() => undefined);
    return { settled: () => reading };
  }

  #fetchOnce(address: ChunkAddress): Promise<Uint8Array | null> {
    const running = this.#fetching.get(address);
    if (running !== undefined) return running;
    const fetching = this.#fetchOne(address).finally(() => this.#fetching.delete(address));
    this.#fetching.set(address, fetching);
    return fetching;
  }

  async #fetchOne(address: ChunkAddress): Promise<Uint8Array | null> {
    for (const node of this.#sources(address)) {
      const copies: Uint8Array[] = [];
      await this.#request(node, [address], (_, copy) => void copies.push(new Uint8Array(copy)));
      const [content] = copies;
      if (content === undefined || addressOf(content) !== address) continue;
      // The caller gets it even if this disk is full or fails.
      await this.#keep(address, content).catch(() => undefined);
      return content;
    }
    return null;
  }

  /** Calls `onCopy` for each of the chunks that the node has. Returns false if the request or `onCopy` fails. */
  #request(
    node: number,
    addresses: readonly ChunkAddress[],
    onCopy: (address: ChunkAddress, copy: Uint8Array) => void | Promise<void>,
  ): Promise<boolean> {
    let index = 0;
    const onFrame = async (frame: Uint8Array): Promise<void> => {
      const address = addresses[index++];
      const copy = decodeCopy(frame);
      if (address !== undefined && copy !== null) await onCopy(address, copy);
    };
    return this.#options.requests.request(node, { kind: 'get', addresses }, addresses.length, onFrame).then(
      () => true,
      () => false,
    );
  }

  async #keep(address: ChunkAddress, content: Uint8Array): Promise<void> {
    await this.#options.store.put(address, content);
    this.#options.onFetched(1);
  }

  /** All reachable nodes. The address determines the first one, which spreads the load. */
  #sources(address: ChunkAddress): readonly number[] {
    const { peers } = this.#options;
    const nodes = peers
      .members()
      .filter(({ id, reachable }) => reachable && id !== peers.self)
      .map(({ id }) => id);
    const first = nodes.length === 0 ? 0 : Number.parseInt(address.slice(0, 6) || '0', 16) % nodes.length;
    return [...nodes.slice(first), ...nodes.slice(0, first)];
  }
}
