import { CodedError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { Semaphore } from '../../base/semaphore.ts';
import type { QueryRequest } from '../../protocol/native.ts';
import { isListRead } from '../../protocol/request-kinds.ts';
import type { Reply } from '../../protocol/requests.ts';
import type { NativeDependencies } from './native-dependencies.ts';
import { type Connection, replyInPages, withoutFirstPages } from './paged-replies.ts';

export const readsAtOnce = 16;
/** These cost next to nothing, or wait for another server under a limit of their own. */
const unlimited: ReadonlySet<QueryRequest['op']> = new Set(['typing', 'preview']);

/**
 * Answers the reads of one connection a few at a time, and only as fast as the client takes the replies. They wait after their barrier, so
 * that they share its round trip.
 */
export class ReadRunner {
  readonly #dependencies: NativeDependencies;
  readonly #connection: Connection;
  readonly #running = new Semaphore(readsAtOnce, limits.inFlightPerSession);
  /** Resolves a turn after the last `watch` began. */
  #watched: Promise<void> | null = null;

  constructor(dependencies: NativeDependencies, connection: Connection) {
    this.#dependencies = dependencies;
    this.#connection = connection;
  }

  /** `finish` writes a whole reply, a rejection, or the last page of a list. */
  async run(request: QueryRequest, finish: (reply: Reply) => void): Promise<void> {
    const { context, writer } = this.#connection;
    let isRunning = false;
    const waitForSlot = async (): Promise<void> => {
      if (unlimited.has(request.op)) return;
      if (request.op === 'watch') return this.#waitForEarlierWatch();
      await this.#running.acquire();
      isRunning = true;
      if (writer.lags) await writer.drained();
      if (!writer.isOpen) throw new CodedError('UNAVAILABLE');
    };
    if (request.op === 'history' || isListRead(request))
      await replyInPages(this.#dependencies, this.#connection, request, waitForSlot, finish);
    else {
      const reply = await this.#dependencies.service.execute(context, request, null, waitForSlot);
      finish(
        request.op === 'conversations'
          ? await withoutFirstPages(this.#dependencies, this.#connection, request.q, reply)
          : reply,
      );
    }
    if (isRunning) this.#running.release();
  }

  /** Each is followed by the list of all who are online. */
  #waitForEarlierWatch(): Promise<void> {
    const { writer } = this.#connection;
    const begun = Promise.resolve(this.#watched).then(async () => {
      if (writer.lags) await writer.drained();
    });
    this.#watched = begun.then(() => new Promise((resolve) => this.#dependencies.turn(resolve)));
    return begun;
  }
}
