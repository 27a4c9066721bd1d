import type { Clock } from '../base/clock.ts';
import { CodedError } from '../base/errors.ts';
import { KIB, limits } from '../base/limits.ts';
import { Semaphore } from '../base/semaphore.ts';
import { type ChunkRequest, encodeRequest } from './chunk-requests.ts';
import type { FilePeers } from './ports.ts';

const maxRequestsPerPeer = 4;
const maxWaitingPerPeer = limits.filePartsInFlight;
/** A request fails if it is not sent, or no frame arrives, in this time. */
const silenceMs = 10_000;
const largePutBytes = 128 * KIB;
const fastPutMs = 1_000;

interface Peer {
  readonly requests: Semaphore;
  /** Chunks go one at a time unless the last one was fast: several that share a slow network would all be late. */
  readonly slowPuts: Semaphore;
  isFast: boolean;
}

/** Sends requests about chunks to other nodes, with a limited number at a time per node. */
export class PeerRequests {
  readonly #peers: FilePeers;
  readonly #clock: Clock;
  readonly #byNode = new Map<number, Peer>();

  constructor(peers: FilePeers, clock: Clock) {
    this.#peers = peers;
    this.#clock = clock;
  }

  /** Calls `onFrame` with each frame of the answer. Rejects if the peer fails, is silent, or sends more than `maxFrames`. */
  async request(
    node: number,
    request: ChunkRequest,
    maxFrames: number,
    onFrame: (frame: Uint8Array) => void | Promise<void>,
  ): Promise<void> {
    const timeout = new SilenceTimeout(this.#clock);
    const peer = this.#peerOf(node);
    const isLarge = request.kind === 'put' && request.content.length >= largePutBytes;
    const send = async (): Promise<void> => {
      // Its caller has given up, and sending it would make the next ones late too.
      if (timeout.hasExpired) return;
      timeout.reset();
      const startMs = this.#clock.monotonicMs();
      let frames = 0;
      try {
        for await (const frame of await this.#peers.request(node, encodeRequest(request))) {
          frames += 1;
          if (frames > maxFrames)
            throw new CodedError('UNAVAILABLE', 'unexpected frames in an answer about chunks');
          timeout.reset();
          await onFrame(frame);
        }
      } finally {
        if (isLarge) peer.isFast = frames > 0 && this.#clock.monotonicMs() - startMs < fastPutMs;
      }
    };
    const queue = (): Promise<void> => peer.requests.run(send);
    await timeout.limit(isLarge && !peer.isFast ? peer.slowPuts.run(queue) : queue());
  }

  /** For requests with a single answer. */
  async askOne(node: number, request: ChunkRequest): Promise<Uint8Array | undefined> {
    let answer: Uint8Array | undefined;
    await this.request(node, request, 1, (frame) => {
      answer = frame;
    });
    return answer;
  }

  #peerOf(node: number): Peer {
    const peer = this.#byNode.get(node) ?? {
      requests: new Semaphore(maxRequestsPerPeer, maxWaitingPerPeer),
      slowPuts: new Semaphore(1, maxWaitingPerPeer),
      isFast: false,
    };
    this.#byNode.set(node, peer);
    return peer;
  }
}

/** Rejects after a time without a frame. The request keeps its place in the semaphore until it ends. */
class SilenceTimeout {
  readonly #clock: Clock;
  #lastReceivedMs: number;
  #hasExpired = false;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#lastReceivedMs = clock.monotonicMs();
  }

  get hasExpired(): boolean {
    return this.#hasExpired;
  }

  reset(): void {
    this.#lastReceivedMs = this.#clock.monotonicMs();
  }

  limit(running: Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      let timer = this.#clock.after(silenceMs, () => look());
      const look = (): void => {
        const leftMs = this.#lastReceivedMs + silenceMs - this.#clock.monotonicMs();
        this.#hasExpired = leftMs <= 0;
        if (!this.#hasExpired) timer = this.#clock.after(leftMs, look);
        else reject(new CodedError('UNAVAILABLE', 'a node did not answer about chunks in time'));
      };
      running.then(resolve, reject).finally(() => timer.cancel());
    });
  }
}
