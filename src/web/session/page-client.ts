import { errorTable } from '../../base/errors.ts';
import { Client } from '../../client/client.ts';
import type { RequestTrace } from '../../client/types.ts';
import type { ClientRequest } from '../../protocol/operations.ts';
import { isRead } from '../../protocol/request-kinds.ts';
import type { Reply } from '../../protocol/requests.ts';

/** The library's client, which also counts the reads that failed for a temporary reason, such as a busy node or a missing leader. */
export class PageClient extends Client {
  #failedReads = 0;

  get failedReads(): number {
    return this.#failedReads;
  }

  override request(request: ClientRequest, trace?: RequestTrace): Promise<Reply> {
    const reply = super.request(request, trace);
    if (isRead(request)) void reply.then((outcome) => this.#count(outcome));
    return reply;
  }

  #count(reply: Reply): void {
    if (reply.kind === 'rejection' && errorTable[reply.code]?.retry) this.#failedReads += 1;
  }
}
