/** Sends texts and files, and finds for them what `apply` cannot: whether a majority holds a file, and whom a reply in a thread concerns. */

import { CodedError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { exceedsBytes } from '../../chat/codecs/bytes.ts';
import type { ThreadReply } from '../../chat/commands/messages/send.ts';
import type { AccountId, MessageBody, Numbering } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import { safeFileName, safeMediaType } from '../../protocol/file-name.ts';
import type { ChangeRequest } from '../../protocol/operations.ts';
import type { Reply } from '../../protocol/requests.ts';
import type { ConnectionContext } from '../connections/context.ts';
import type { Uploads } from '../files/uploads.ts';
import { conversationIdOf } from '../reads/conversation-reads.ts';
import type { HistoryReader } from '../reads/history.ts';
import { addressFault } from './address-fault.ts';
import type { Propose } from './authentication.ts';
import { mentionsIn } from './mentions.ts';
import { answeredAs, refused, rejection } from './replies.ts';

export interface MessageServiceOptions {
  readonly view: ChatView;
  readonly history: HistoryReader;
  readonly uploads: Pick<Uploads, 'isComplete'>;
  readonly barrier: () => Promise<void>;
  readonly propose: Propose;
}

export class MessageService {
  readonly #options: MessageServiceOptions;

  constructor(options: MessageServiceOptions) {
    this.#options = options;
  }

  /** Proposes before it returns, unless the message is a reply in a thread. */
  send(
    context: ConnectionContext,
    request: Extract<ChangeRequest, { op: 'send' }>,
    numbering: Numbering | null,
  ): Promise<Reply> {
    const { propose } = this.#options;
    const { to, text, manner, thread: root, replyTo = null, receipt: wantsReceipt = false } = request;
    const fault = addressFault(to);
    if (fault !== null) return refused(fault);
    if (exceedsBytes(text, limits.messageBytes)) return refused('TOO_LONG');
    const body: MessageBody = manner === undefined ? { kind: 'text', text } : { kind: 'text', text, manner };
    const command = { kind: 'send', to, body, replyTo, wantsReceipt } as const;
    if (root === undefined) return propose(context, command, numbering);
    return this.#inThread(context, request, root).then((reply) =>
      propose(context, { ...command, ...reply }, numbering),
    );
  }

  /** See docs/decisions/files.md for why an incomplete upload is proposed all the same. */
  async sendFile(
    context: ConnectionContext,
    request: Extract<ChangeRequest, { op: 'send-file' }>,
    numbering: Numbering | null,
  ): Promise<Reply> {
    const { uploads, barrier, propose } = this.#options;
    const { to, bytes, manifest, thread: root, replyTo = null } = request;
    const fault = addressFault(to);
    if (fault !== null) return rejection(fault);
    await barrier();
    const reply = root === undefined ? { replyTo } : await this.#inThread(context, request, root);
    const account = context.identity?.account;
    const complete = account !== undefined && (await uploads.isComplete(account, manifest));
    const file = { name: safeFileName(request.name), type: safeMediaType(request.type), bytes, manifest };
    return answeredAs(
      request.op,
      await propose(context, { kind: 'send-file', to, file, complete, ...reply }, numbering),
    );
  }

  async #inThread(
    { identity }: ConnectionContext,
    request: { readonly to: string; readonly text?: string; readonly replyTo?: number },
    root: number,
  ): Promise<{ readonly replyTo: number; readonly thread: ThreadReply }> {
    const { view, barrier } = this.#options;
    const { to, text = '', replyTo = root } = request;
    if (replyTo !== root)
      throw new CodedError('BAD_REQUEST', 'A message in a thread replies to its root only.');
    // The root may just have been sent through another node.
    await barrier();
    const rootAuthor = identity === null ? 0 : await this.#authorOf(identity.account, to, root);
    return { replyTo, thread: { rootAuthor, mentioned: mentionsIn(view, text).accounts } };
  }

  /** 0 if there is no such message. The reply is proposed nevertheless: only `apply` knows the answer of a first attempt. */
  async #authorOf(account: AccountId, to: string, sequence: number): Promise<AccountId> {
    const { view, history } = this.#options;
    const [message] = await history.pick(conversationIdOf(view, account, to), [sequence]);
    return view.accountByName(message?.from ?? '')?.id ?? 0;
  }
}
