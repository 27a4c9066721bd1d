/** Runs dialects over the client library. Messages that arrive during a login are shown after its reply. */

import { errorTable } from '../../base/errors.ts';
import type { Client } from '../../client/index.ts';
import type { Answer, DialectPort, Verdict } from '../../dialects/port.ts';
import { readInvitation } from '../../protocol/detect.ts';
import type { ClientRequest } from '../../protocol/operations.ts';
import { isLogin, isRead } from '../../protocol/request-kinds.ts';
import type { MessageEntry, Reply } from '../../protocol/requests.ts';
import type { Show } from './dialogue.ts';
import type { FileTransfers } from './file-transfers.ts';
import { showOwners } from './owner-notices.ts';

export interface ClientPortOptions {
  readonly client: Client;
  readonly show: Show;
  readonly files: FileTransfers;
  /** Called after a message was shown. */
  readonly onMessage?: (message: MessageEntry) => void;
  /** Resolves when the line after a login may run. */
  readonly afterLogin?: () => Promise<void>;
  /** Whether `show` loses its lines. The program is then about to end. */
  readonly isOutputGone?: () => boolean;
  /** Called before a request is sent. */
  readonly onRequest?: (request: ClientRequest) => void;
  readonly onReply?: (request: ClientRequest, reply: Reply) => void;
}

/** Further conversations are not marked as read. */
const maxOnScreen = 1_000;

/** A message is acknowledged when the promise of its handler is fulfilled. */
const unacknowledged = new Promise<void>(() => undefined);

type Format = (reply: Reply) => readonly string[];

const loginFirst: Reply = {
  kind: 'rejection',
  code: 'AUTH_REQUIRED',
  text: errorTable.AUTH_REQUIRED.text,
};

/** Without a login there is no session to number the request. The node decides which reads are public. */
function needsLogin(request: ClientRequest): boolean {
  const { op } = request;
  return !isRead(request) && !isLogin(request) && op !== 'register' && op !== 'reset-password';
}

export class ClientPort implements DialectPort {
  readonly client: Client;
  readonly show: Show;
  readonly files: FileTransfers;
  /** Code for all later registrations. */
  invitation: string | null = null;
  /** Runs after a login, before the first message is shown. */
  beforeMessages: (() => Promise<void>) | null = null;
  readonly #options: ClientPortOptions;
  /** Messages wait for it. */
  #loginReply: Promise<void> | null = null;
  #isGuest = false;
  /** Highest shown sequence that is not marked as read, by conversation. */
  readonly #onScreen = new Map<string, number>();

  constructor(options: ClientPortOptions) {
    this.#options = options;
    this.client = options.client;
    this.show = options.show;
    this.files = options.files;
    showOwners(options.client, options.show);
  }

  /** `format` returns no lines for messages that are not shown. */
  listen(format: (message: MessageEntry) => readonly string[]): void {
    this.client.onMessage((message) => this.#received(message, format));
  }

  async ask(request: ClientRequest, format: Format): Promise<Answer> {
    if (!isLogin(request)) return this.#answer(request, format);
    const answered = this.#answer(request, format);
    this.#loginReply = answered.then(({ reply }) =>
      reply.kind === 'receipt' ? this.beforeMessages?.() : undefined,
    );
    const answer = await answered;
    await this.#loginReply;
    this.#loginReply = null;
    if (answer.reply.kind === 'receipt') {
      this.#isGuest = request.op === 'enter-guest';
      await this.#options.afterLogin?.();
    }
    return answer;
  }

  /** Marks the message as read at the next `seen`. */
  noteShown({ conversation, sequence }: MessageEntry): void {
    const before = this.#onScreen.get(conversation);
    if (before === undefined && this.#onScreen.size >= maxOnScreen) return;
    this.#onScreen.set(conversation, Math.max(before ?? 0, sequence));
  }

  /** The user has seen everything shown so far. */
  seen(): void {
    for (const [conversation, sequence] of this.#onScreen) this.client.markRead(conversation, sequence);
    this.#onScreen.clear();
  }

  get user(): string | null {
    return this.client.user;
  }

  async notify(request: ClientRequest): Promise<void> {
    void this.client.request(request);
  }

  async say(lines: readonly string[], verdict: 'accepted' | 'rejected' = 'accepted'): Promise<Verdict> {
    await this.show(lines, verdict === 'rejected' ? 'error' : 'reply');
    return verdict;
  }

  /** The program logs out when it ends. */
  async quit(goodbye: string): Promise<Verdict> {
    await this.show([goodbye], 'reply');
    return 'quit';
  }

  /** False: the line is no invitation. */
  takeInvitation(line: string): boolean {
    const code = readInvitation(line);
    if (code !== null) this.invitation = code;
    return code !== null;
  }

  /** Logs out, but does not wait longer than `timeout`. Sessions and guests expire by themselves. */
  async leave(patience: () => Promise<void>): Promise<void> {
    const { client } = this;
    if (client.user !== null && client.node !== null) {
      const ended = this.#isGuest ? client.deleteAccount(client.user) : client.logout();
      await Promise.race([ended, patience()]);
    }
    await client.close();
  }

  async #answer(asked: ClientRequest, format: Format): Promise<Answer> {
    const { client, show, onRequest, onReply } = this.#options;
    const request = this.#invited(asked);
    if (client.user === null && needsLogin(request)) {
      await show(format(loginFirst), 'error');
      return { reply: loginFirst, verdict: 'rejected' };
    }
    onRequest?.(request);
    const reply = await client.request(request);
    onReply?.(request, reply);
    await show(format(reply), reply.kind === 'receipt' ? 'reply' : 'error');
    return { reply, verdict: this.#verdictOf(reply) };
  }

  #verdictOf(reply: Reply): Verdict {
    switch (reply.kind) {
      case 'receipt':
        return 'accepted';
      case 'unknown':
        return 'unknown';
      case 'rejection':
        return reply.code === 'UNAVAILABLE' && this.client.node === null ? 'unreachable' : 'rejected';
    }
  }

  #invited(request: ClientRequest): ClientRequest {
    const registers = request.op === 'register' || request.op === 'enter-bearer';
    return registers && this.invitation !== null ? { ...request, invitation: this.invitation } : request;
  }

  #received(
    message: MessageEntry,
    format: (message: MessageEntry) => readonly string[],
  ): void | Promise<void> {
    const { client, show, onMessage, files, isOutputGone } = this.#options;
    // Own messages from other devices are not shown, except those of the user's webhooks in groups.
    const isHook = message.via !== undefined && message.to.startsWith('#');
    if (message.from === client.user && message.to !== client.user && !isHook) return undefined;
    const present = (): void | Promise<void> => {
      const lines = format(message);
      const shown = lines.length === 0 ? undefined : show(lines, 'message');
      if (lines.length > 0) this.noteShown(message);
      onMessage?.(message);
      files.received(message);
      return shown?.then(() => (isOutputGone?.() ? unacknowledged : undefined));
    };
    return this.#loginReply === null ? present() : this.#loginReply.then(present);
  }
}
