import type { Clock } from '../base/clock.ts';
import { CodedError } from '../base/errors.ts';
import { limits } from '../base/limits.ts';
import { Semaphore } from '../base/semaphore.ts';
import { type ChunkRequest, encodeRequest } from './chunk-requests.ts';
import type { FilePeers } from './ports.ts';

const maxRequestsPerPeer = 4;
const maxWaitingPerPeer = limits.filePartsInFlight;
/** A request fails if no frame arrives in this time. */
const silenceMs = 10_000;

/** Sends requests about chunks to other nodes, with a limited number at a time per node. */
export class PeerRequests {
  readonly #peers: FilePeers;
  readonly #clock: Clock;
  readonly #semaphores = new Map<number, Semaphore>();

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
    const running = this.#semaphoreOf(node).run(async () => {
      let frames = 0;
      for await (const frame of await this.#peers.request(node, encodeRequest(request))) {
        frames += 1;
        if (frames > maxFrames)
          throw new CodedError('UNAVAILABLE', 'unexpected frames in an answer about chunks');
        timeout.reset();
        await onFrame(frame);
      }
    });
    await timeout.limit(running);
  }

  /** For requests with a single answer. */
  async askOne(node: number, request: ChunkRequest): Promise<Uint8Array | undefined> {
    let answer: Uint8Array | undefined;
    await this.request(node, request, 1, (frame) => {
      answer = frame;
    });
    return answer;
  }

  #semaphoreOf(node: number): Semaphore {
    const known = this.#semaphores.get(node);
    if (known !== undefined) return known;
    const made = new Semaphore(maxRequestsPerPeer, maxWaitingPerPeer);
    this.#semaphores.set(node, made);
    return made;
  }
}

/** Rejects after a time without a frame. The request keeps its place in the semaphore until it ends. */
class SilenceTimeout {
  readonly #clock: Clock;
  #lastReceivedMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#lastReceivedMs = clock.monotonicMs();
  }

  reset(): void {
    this.#lastReceivedMs = this.#clock.monotonicMs();
  }

  limit(running: Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      let timer = this.#clock.after(silenceMs, () => look());
      const look = (): void => {
        const leftMs = this.#lastReceivedMs + silenceMs - this.#clock.monotonicMs();
        if (leftMs > 0) timer = this.#clock.after(leftMs, look);
        else reject(new CodedError('UNAVAILABLE', 'a node did not answer about chunks in time'));
      };
      running.then(resolve, reject).finally(() => timer.cancel());
    });
  }
}
