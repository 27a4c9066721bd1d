/**
 * Changes of messages that were sent. `apply` reads no records, so author and log index of the message are read here; both never change.
 */

import { CodedError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { decodeAmendment } from '../../chat/codecs/amendment-codec.ts';
import { decodeMessage } from '../../chat/codecs/message-codec.ts';
import { amendmentStream } from '../../chat/conversations/amendments.ts';
import { isGroupId } from '../../chat/conversations/conversation.ts';
import type { MessageReference } from '../../chat/vocabulary/amendment-types.ts';
import type { AccountId, Numbering } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import { amendedEntryOf } from '../../delivery/present-form.ts';
import { type AmendmentRequest, changeOperations, type ReadRequest } from '../../protocol/operations.ts';
import type { AmendedEntry, Reply } from '../../protocol/requests.ts';
import type { StateStore } from '../../store/state-store.ts';
import type { ConnectionContext } from '../connections/context.ts';
import type { Propose } from './authentication.ts';
import { answeredAs, rejection } from './replies.ts';

export interface AmendmentServiceOptions {
  readonly view: ChatView;
  readonly store: Pick<StateStore, 'readStream'>;
  readonly barrier: () => Promise<void>;
  readonly propose: Propose;
}

/** Amendments per read, and bytes of JSON per reply, which must fit a frame. */
const pageRecords = 64;
const replyBytes = limits.frameBytes - 4_096;
const encoder = new TextEncoder();

export class AmendmentService {
  readonly #options: AmendmentServiceOptions;

  constructor(options: AmendmentServiceOptions) {
    this.#options = options;
  }

  /** Rejects with `CodedError`. Calls of one connection must not overlap. */
  async change(
    context: ConnectionContext,
    request: AmendmentRequest,
    numbering: Numbering | null,
  ): Promise<Reply> {
    const message = await this.#reference(request.conversation, request.sequence);
    // The types match, since `request.op` selects the declaration.
    const command = changeOperations[request.op].amend(request as never, message);
    if (typeof command === 'string') return rejection(command);
    return answeredAs(request.op, await this.#options.propose(context, command, numbering));
  }

  /** Index 0 if there is no such message. It is proposed nevertheless: only `apply` knows the answer of a first attempt. */
  async #reference(conversation: string, sequence: number): Promise<MessageReference> {
    const { view, store, barrier } = this.#options;
    // The message may just have been sent through another node.
    if ((view.conversation(conversation)?.lastSequence ?? 0) < sequence) await barrier();
    const isThere = (view.conversation(conversation)?.lastSequence ?? 0) >= sequence;
    const range = { from: sequence, to: sequence, limit: 1 };
    const [found] = isThere ? await store.readStream(conversation, range) : [];
    if (found === undefined) return { conversation, sequence, index: 0, from: 0 };
    const { index, from } = decodeMessage(conversation, sequence, found.record);
    return { conversation, sequence, index, from };
  }

  /**
   * The first amendments after `after`, limited by `limit` and the size of a frame, without those that a later one replaced. To be called
   * after a read barrier. Throws `CodedError`.
   */
  async read(
    account: AccountId,
    request: Extract<ReadRequest, { op: 'amendments' }>,
  ): Promise<readonly AmendedEntry[]> {
    const { view, store } = this.#options;
    const { conversation, limit, after = 0 } = request;
    if (view.conversation(conversation)?.includes(account) !== true) {
      throw new CodedError(isGroupId(conversation) ? 'UNKNOWN_GROUP' : 'UNKNOWN_USER');
    }
    const last = view.amendmentsOf(conversation)?.lastRevision ?? 0;
    const entries: AmendedEntry[] = [];
    let bytes = 0;
    const first = view.retentionOf(conversation)?.firstRevision ?? 1;
    for (let from = Math.max(first, after + 1); from <= last;) {
      const range = { from, to: last, limit: pageRecords };
      const records = await store.readStream(amendmentStream(conversation), range);
      if (records.length === 0) break;
      for (const { sequence, record } of records) {
        from = sequence + 1;
        const entry = amendedEntryOf(view, decodeAmendment(conversation, sequence, record));
        if (entry === null) continue;
        bytes += encoder.encode(JSON.stringify(entry)).length + 1;
        if (entries.length >= limit || bytes > replyBytes) return entries;
        entries.push(entry);
      }
    }
    return entries;
  }
}
