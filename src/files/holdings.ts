import type { Clock, Timer } from '../base/clock.ts';
import { CodedError } from '../base/errors.ts';
import type { Logger } from '../base/logger.ts';
import { type ChunkAddress, decodeManifest, type Manifest } from '../protocol/manifest.ts';
import {
  type ChunkRequest,
  decodeHoldings,
  decodeStored,
  encodeHoldings,
  type Holdings,
  type Stored,
} from './chunk-requests.ts';
import type { ChunkStore } from './chunk-store.ts';
import type { PeerRequests } from './peer-requests.ts';
import type { FileMember, FilePeers, FileRoots } from './ports.ts';
import type { ChunkReader } from './reader.ts';

export interface HoldingsOptions {
  readonly store: ChunkStore;
  readonly roots: FileRoots;
  readonly reader: Pick<ChunkReader, 'find'>;
  readonly peers: FilePeers;
  readonly requests: PeerRequests;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** How long to wait for slower voters once a majority has answered. */
const lateMs = 500;

/**
 * Stores chunks on a majority of voters, which an upload requires before it is acknowledged. A chunk counts only on nodes whose state refers
 * to it, where it cannot be collected.
 */
export class ClusterHoldings {
  readonly #options: HoldingsOptions;

  constructor(options: HoldingsOptions) {
    this.#options = options;
  }

  /** Waits until this node's state refers to the manifest: its chunks could be collected before that. Rejects with UNKNOWN_UPLOAD. */
  async requireRoot(manifest: ChunkAddress): Promise<void> {
    const { roots, peers } = this.#options;
    if (roots.has(manifest)) return;
    await peers.barrier();
    if (!roots.has(manifest)) throw new CodedError('UNKNOWN_UPLOAD');
  }

  /** Durable on a majority of voters once resolved. Rejects with UNAVAILABLE, or with LOW_SPACE if too many disks are full. */
  async put(manifest: ChunkAddress, address: ChunkAddress, content: Uint8Array): Promise<void> {
    const { requests } = this.#options;
    await this.requireRoot(manifest);
    const request: ChunkRequest = { kind: 'put', manifest, address, content };
    // Store it here first, which also verifies the address.
    const own = await this.#storeHere(address, content);
    let isLowOnSpace = own === 'no-room';
    const isHeld = await this.#succeedsOnMajority(own === 'stored', async (node) => {
      const stored = decodeStored(await requests.askOne(node, request));
      if (stored === 'no-room') isLowOnSpace = true;
      return stored === 'stored';
    });
    if (isHeld) return;
    if (isLowOnSpace) throw new CodedError('LOW_SPACE');
    throw new CodedError('UNAVAILABLE', 'Too few nodes could keep the chunk, try again.');
  }

  /** If this disk is full or fails, the other nodes may still be a majority. */
  async #storeHere(address: ChunkAddress, content: Uint8Array): Promise<Stored> {
    try {
      await this.#options.store.put(address, content);
      return 'stored';
    } catch (error) {
      if (error instanceof CodedError && error.code === 'LOW_SPACE') return 'no-room';
      if (error instanceof CodedError) throw error;
      this.#options.logger.error({ cause: String(error) }, 'a chunk of a file could not be written');
      return 'failed';
    }
  }

  /** Which chunks a majority of voters holds; null if no majority holds the manifest. */
  async holdings(address: ChunkAddress): Promise<{ manifest: Manifest; held: readonly boolean[] } | null> {
    await this.requireRoot(address);
    const content = await this.#options.reader.find(address);
    const manifest = content && decodeManifest(content);
    if (manifest === null) return null;
    const held = this.#heldIn(await this.#requestHoldings(address, manifest), manifest);
    return held === null ? null : { manifest, held };
  }

  /** Evaluates the answers; null if no majority holds the manifest. */
  #heldIn(answers: ReadonlyMap<number, Holdings>, { chunks }: Manifest): readonly boolean[] | null {
    const { voters, needed } = this.#quorum();
    const of = voters.map(({ id }) => answers.get(id) ?? null);
    if (of.filter((answer) => answer !== null).length < needed) return null;
    return chunks.map((_, index) => of.filter((answer) => answer?.[index] === true).length >= needed);
  }

  /** The manifest as stored on this node; null if it is missing or no manifest. */
  async manifest(address: ChunkAddress): Promise<Manifest | null> {
    const content = await this.#options.store.read(address);
    return content === null ? null : decodeManifest(content);
  }

  own(manifest: Manifest): readonly boolean[] {
    return manifest.chunks.map((address) => this.#options.store.has(address));
  }

  /** Asks a node on behalf of one that cannot reach it, and returns the encoded `Holdings`. */
  async relay(node: number, manifest: ChunkAddress): Promise<Uint8Array> {
    const { requests } = this.#options;
    const isReachable = this.#otherVoters().some(({ id, reachable }) => id === node && reachable);
    const answer = isReachable ? await requests.askOne(node, { kind: 'holds', manifest }) : undefined;
    return answer ?? encodeHoldings(null);
  }

  async #requestHoldings(address: ChunkAddress, manifest: Manifest): Promise<ReadonlyMap<number, Holdings>> {
    const { store, peers, requests } = this.#options;
    const answers = new Map<number, Holdings>([[peers.self, store.has(address) ? this.own(manifest) : null]]);
    const ask = async (node: number, via: number): Promise<void> => {
      const request: ChunkRequest =
        via === node
          ? { kind: 'holds', manifest: address }
          : { kind: 'relay-holds', manifest: address, node };
      const held = decodeHoldings(await requests.askOne(via, request), manifest.chunks.length);
      if (held !== null) answers.set(node, held);
    };
    // The upload may have been stored on a voter that only other nodes can reach.
    const others = this.#otherVoters();
    const relays = others.filter(({ reachable }) => reachable);
    await this.#enough(
      others.flatMap(({ id, reachable }) =>
        reachable ? [ask(id, id)] : relays.map((via) => ask(id, via.id)),
      ),
      () => this.#heldIn(answers, manifest),
    );
    return answers;
  }

  /** Resolves when all have answered, when all chunks are held, or soon after a majority has answered. */
  #enough(answers: readonly Promise<void>[], held: () => readonly boolean[] | null): Promise<void> {
    return new Promise((resolve) => {
      let late: Timer | null = null;
      const done = (): void => {
        late?.cancel();
        resolve();
      };
      const look = (): void => {
        const known = held();
        if (known === null) return;
        if (known.every((isHeld) => isHeld)) done();
        else late ??= this.#options.clock.after(lateMs, done);
      };
      for (const answer of answers) void answer.then(look, () => undefined);
      void Promise.allSettled(answers).then(done);
    });
  }

  /** Resolves with true once a majority has succeeded. */
  #succeedsOnMajority(
    hasSucceededHere: boolean,
    attempt: (node: number) => Promise<boolean>,
  ): Promise<boolean> {
    const { self } = this.#options.peers;
    const { voters, needed } = this.#quorum();
    let yes = hasSucceededHere && voters.some(({ id }) => id === self) ? 1 : 0;
    const others = this.#otherVoters();
    return new Promise((resolve) => {
      let open = others.length;
      const settle = (agrees: boolean): void => {
        open -= 1;
        if (agrees) yes += 1;
        if (yes >= needed) resolve(true);
        else if (open <= 0) resolve(false);
      };
      if (yes >= needed) resolve(true);
      else if (open === 0) resolve(false);
      for (const { id, reachable } of others) {
        if (reachable) attempt(id).then(settle, () => settle(false));
        else settle(false);
      }
    });
  }

  #otherVoters(): readonly FileMember[] {
    return this.#quorum().voters.filter(({ id }) => id !== this.#options.peers.self);
  }

  #quorum(): { readonly voters: readonly FileMember[]; readonly needed: number } {
    const members = this.#options.peers.members();
    const voters = members.filter(({ voter }) => voter);
    const replacedVoters = members.filter(({ oldVoter }) => oldVoter).length;
    return { voters, needed: Math.floor((voters.length + replacedVoters) / 2) + 1 };
  }
}
