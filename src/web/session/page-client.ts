import { errorTable } from '../../base/errors.ts';
import { Client } from '../../client/client.ts';
import type { ClientOptions, RequestTrace } from '../../client/types.ts';
import type { ClientRequest } from '../../protocol/operations.ts';
import { isRead } from '../../protocol/request-kinds.ts';
import type { Reply } from '../../protocol/requests.ts';

/** The library's client, which also reports the reads that failed for a temporary reason, such as a busy node or a missing leader. */
export class PageClient extends Client {
  readonly #onFailedRead: () => void;

  constructor(options: ClientOptions, onFailedRead: () => void) {
    super(options);
    this.#onFailedRead = onFailedRead;
  }

  override request(request: ClientRequest, trace?: RequestTrace): Promise<Reply> {
    const reply = super.request(request, trace);
    if (isRead(request)) void reply.then((outcome) => this.#check(outcome));
    return reply;
  }

  #check(reply: Reply): void {
    if (reply.kind === 'rejection' && errorTable[reply.code]?.retry) this.#onFailedRead();
  }
}
