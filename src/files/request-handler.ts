/** Answers the requests of other nodes about chunks. The transport has authenticated them. */
import { unreachable } from '../base/assert.ts';
import { CodedError, type ErrorCode } from '../base/errors.ts';
import { Semaphore } from '../base/semaphore.ts';
import {
  type ChunkRequest,
  type Completeness,
  decodeRequest,
  encodeCompleteness,
  encodeCopy,
  encodeHoldings,
  encodeStored,
  type Stored,
} from './chunk-requests.ts';
import type { ChunkStore } from './chunk-store.ts';
import type { ClusterHoldings } from './holdings.ts';

/** Limits the chunks of other nodes in memory. */
const maxPuts = 4;
const maxWaitingPuts = 16;

export interface RequestHandlerOptions {
  readonly store: ChunkStore;
  readonly holdings: ClusterHoldings;
  readonly completeness: () => Promise<Completeness>;
}

const refusals: Partial<Record<ErrorCode, Stored>> = {
  UNKNOWN_UPLOAD: 'no-upload',
  BUSY: 'busy',
  LOW_SPACE: 'no-room',
};

export class RequestHandler {
  readonly #options: RequestHandlerOptions;
  readonly #puts = new Semaphore(maxPuts, maxWaitingPuts);

  constructor(options: RequestHandlerOptions) {
    this.#options = options;
  }

  /** Rejects with BAD_REQUEST if the request is unknown. */
  async *handle(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
    const request = decodeRequest(bytes);
    if (request === null) throw new CodedError('BAD_REQUEST', 'unknown request about chunks');
    switch (request.kind) {
      case 'put':
        yield encodeStored(await this.#store(request));
        return;
      case 'holds':
        yield encodeHoldings(await this.#held(request.manifest));
        return;
      case 'get':
        for (const address of request.addresses) yield encodeCopy(await this.#options.store.read(address));
        return;
      case 'complete':
        yield encodeCompleteness(await this.#options.completeness());
        return;
      case 'relay-holds':
        yield await this.#options.holdings.relay(request.node, request.manifest);
        return;
      default:
        unreachable(request);
    }
  }

  async #store({ manifest, address, content }: Extract<ChunkRequest, { kind: 'put' }>): Promise<Stored> {
    const { store, holdings } = this.#options;
    try {
      await holdings.requireRoot(manifest);
      await this.#puts.run(() => store.put(address, content));
      return 'stored';
    } catch (error) {
      if (!(error instanceof CodedError)) return 'failed';
      return refusals[error.code] ?? 'failed';
    }
  }

  async #held(address: string): Promise<readonly boolean[] | null> {
    const { holdings } = this.#options;
    // Chunks without a reference may be collected at any time, so they do not count as held.
    await holdings.requireRoot(address);
    const manifest = await holdings.manifest(address);
    return manifest === null ? null : holdings.own(manifest);
  }
}
