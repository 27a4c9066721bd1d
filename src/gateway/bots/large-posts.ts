import type { IncomingHttpHeaders, ServerResponse } from 'node:http';
import type { Clock } from '../../base/clock.ts';
import { KIB, limits } from '../../base/limits.ts';
import { Semaphore } from '../../base/semaphore.ts';
import { throttled } from '../files/throttle.ts';

export const uploadsAtOnce = 8;
export const largeUploadBytes = 256 * KIB;
/** Posts up to this size are translated without waiting. */
export const smallPostBytes = 8 * KIB;

/** Limits how many large posts to webhooks are read and translated at once. Others wait, since GitHub does not repeat a refused one. */
export class LargePosts {
  readonly #clock: Pick<Clock, 'after' | 'monotonicMs'>;
  readonly #uploads = new Semaphore(uploadsAtOnce, limits.httpConnections);
  readonly #translations = new Semaphore(1, limits.httpConnections);
  readonly #translated = new WeakMap<ServerResponse, Promise<unknown>>();

  constructor(clock: Pick<Clock, 'after' | 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** Resolves when the body may be read. One of unknown length counts as large. */
  async admit(headers: IncomingHttpHeaders, response: ServerResponse): Promise<void> {
    if (Number(headers['content-length']) < largeUploadBytes) return;
    await this.#uploads.acquire();
    if (response.destroyed) this.#uploads.release();
    else response.once('close', () => void this.#release(response));
  }

  /** A body stays in memory until it is translated, even if its sender has left. */
  async #release(response: ServerResponse): Promise<void> {
    await Promise.allSettled([this.#translated.get(response)]);
    this.#uploads.release();
  }

  /** Large bodies go one at a time, each followed by a pause, also if it is refused. */
  async translate<Result>(
    response: ServerResponse,
    bytes: number,
    work: () => Promise<Result>,
  ): Promise<Result> {
    if (bytes <= smallPostBytes) return work();
    const translated = this.#translations.run(() =>
      throttled(this.#clock, () => Promise.allSettled([work()])),
    );
    this.#translated.set(response, translated);
    const [outcome] = await translated;
    if (outcome.status === 'rejected') throw outcome.reason;
    return outcome.value;
  }
}
