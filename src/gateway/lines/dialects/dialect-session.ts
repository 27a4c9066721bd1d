import { atMost, type Clock } from '../../../base/clock.ts';
import type { ErrorCode } from '../../../base/errors.ts';
import type { Logger } from '../../../base/logger.ts';
import type { GroupEvent } from '../../../chat/vocabulary/group-types.ts';
import type { AccountId, DeliveryReceipt } from '../../../chat/vocabulary/types.ts';
import type { ChatView } from '../../../chat/vocabulary/view.ts';
import type { Push, Sink } from '../../../delivery/ports.ts';
import type { Answer, DialectPort, Verdict } from '../../../dialects/port.ts';
import type { LineDialect } from '../../../protocol/detect.ts';
import type { GroupNotice } from '../../../protocol/native.ts';
import type { ClientRequest, HistoryRequest } from '../../../protocol/operations.ts';
import { isLogin } from '../../../protocol/request-kinds.ts';
import type { MessageEntry, Reply } from '../../../protocol/requests.ts';
import { ConnectionContext } from '../../connections/context.ts';
import type { Counters } from '../../connections/counters.ts';
import { type Delivery, Subscription } from '../../connections/subscription.ts';
import { entryOf, noticeOf } from '../../reads/entries.ts';
import type { Service } from '../../requests/service.ts';
import { errorText } from '../errors.ts';
import type { LineConnection, LineSession } from '../line-connection.ts';

export interface SessionDependencies {
  readonly clock: Clock;
  readonly service: Service;
  readonly delivery: Delivery;
  readonly view: ChatView;
  readonly counters: Counters;
  readonly logger: Logger;
}

/** Those of `src/dialects` and those that only a node speaks. */
export interface Dialect {
  /** Resolves when the reply was written. */
  execute(line: string): Promise<unknown>;
  /** The same for every reader of this dialect. Without lines the message is not shown. */
  formatMessage(message: MessageEntry): readonly string[];
  formatNotice?(notice: GroupNotice): readonly string[];
  /** Replaces the writing of `text` where readers acknowledge each message. As `Sink.push`. */
  push?(push: Push, text: string, subscription: Subscription): number;
  /** The receiver has acknowledged a message of this account. */
  receipt?(receipt: DeliveryReceipt): void;
  /** All missed messages have been pushed. */
  caughtUp?(account: AccountId): void;
  /** The connection or its login has ended. */
  loggedOut?(): void;
}

/** Dialects whose clients may log in again on the same connection. */
const staysOpen: ReadonlySet<LineDialect> = new Set(['pipe', 'messenger']);
/** Lines of a long reply between two checks that the connection takes more. */
const sliceLines = 256;
/** Longest wait for the cluster at a logout: there may be no majority. */
const logoutMs = 500;

/** One connection of a line dialect: its login, its requests and its delivery. */
export class DialectSession implements LineSession, Sink, DialectPort {
  readonly context: ConnectionContext;
  readonly connection: LineConnection;
  readonly dependencies: SessionDependencies;
  readonly #name: LineDialect;
  readonly #dialect: Dialect;
  #subscription: Subscription | null = null;
  /** The account is gone. The reply to a running line is still written. */
  #accountEnded = false;
  #running = false;
  #isClosed = false;
  /** Null while nobody has to wait for missed messages. */
  #caughtUp: (() => void)[] | null = null;

  constructor(
    dependencies: SessionDependencies,
    connection: LineConnection,
    name: LineDialect,
    open: (session: DialectSession) => Dialect,
  ) {
    this.dependencies = dependencies;
    this.connection = connection;
    this.#name = name;
    this.context = new ConnectionContext(null, connection.transport.address);
    this.invitation = connection.invitation;
    this.#dialect = open(this);
  }

  get user(): string | null {
    return this.context.identity?.name ?? null;
  }

  get loggedIn(): boolean {
    return this.context.identity !== null;
  }

  get invitation(): string | null {
    return this.context.invitation;
  }

  set invitation(code: string | null) {
    this.context.invitation = code;
  }

  async receive(line: string): Promise<void> {
    this.#running = true;
    try {
      await this.#dialect.execute(line);
    } catch (error) {
      // Part of the reply may be out: only a closed connection tells that the rest is missing.
      this.cut('INTERNAL', error);
    }
    this.#running = false;
    if (this.#accountEnded) this.connection.end();
  }

  async settled(): Promise<void> {
    const waiting = this.#caughtUp;
    if (waiting !== null) await new Promise<void>((resolve) => waiting.push(resolve));
    if (this.loggedIn) await this.#flushDelivery();
  }

  close(): void {
    this.#isClosed = true;
    this.#stopDelivery();
    void this.dependencies.service.accounts.leaveGuest(this.context).then(() => {
      this.context.identity = null;
    });
  }

  async ask(request: ClientRequest, format: (reply: Reply) => readonly string[]): Promise<Answer> {
    if (request.op === 'history') return this.#askHistory(request, format);
    const reply = await this.dependencies.service.execute(this.context, request, null);
    await this.say(format(reply));
    if (reply.kind === 'receipt') {
      if (isLogin(request)) this.#startDelivery();
      if (request.op === 'delete') this.#forgetLogin();
    } else if (request.op === 'enter-guest' && reply.kind === 'rejection' && reply.code === 'NAME_TAKEN') {
      this.connection.end();
    }
    return answerOf(reply);
  }

  async notify(request: ClientRequest): Promise<void> {
    await this.#soon(this.dependencies.service.execute(this.context, request, null));
  }

  async say(lines: readonly string[], verdict: 'accepted' | 'rejected' = 'accepted'): Promise<Verdict> {
    for (let from = 0; from < lines.length; from += sliceLines) {
      if (from > 0 && !(await this.connection.transport.drained())) break;
      this.#write(lines.slice(from, from + sliceLines));
    }
    return verdict;
  }

  async quit(goodbye: string): Promise<Verdict> {
    await this.#logOut();
    this.#write([goodbye]);
    if (staysOpen.has(this.#name)) this.connection.expectEnd();
    else this.connection.end();
    return 'quit';
  }

  async #logOut(): Promise<void> {
    if (!this.loggedIn) return;
    await this.#soon(this.dependencies.service.accounts.leaveGuest(this.context));
    this.#forgetLogin();
    await this.#flushDelivery();
  }

  /** Missed messages come first. */
  #startDelivery(): void {
    const { identity } = this.context;
    if (identity === null || this.#subscription !== null || this.#isClosed) return;
    this.#caughtUp = [];
    this.#subscription = new Subscription(this.dependencies.delivery, {
      account: identity.account,
      session: null,
      ...(identity.token === undefined ? {} : { token: identity.token.id }),
      after: null,
      sink: this,
      hints: {
        receipt: (receipt) => this.#dialect.receipt?.(receipt),
        group: (event) => this.#notice(event),
      },
      ended: () => this.#endAccount(),
    });
  }

  get awaitsFlush(): boolean {
    return this.connection.transport.awaitsFlush === true;
  }

  get lags(): boolean {
    return this.connection.transport.lags;
  }

  push(push: Push): number {
    const subscription = this.#subscription;
    if (subscription === null) return 0;
    const { message } = push;
    const { account, outbox } = subscription;
    const delivered = (): void => this.#delivered(account, message);
    // A webhook posts to a group in its owner's name: the owner has not seen that text.
    const isHook = message.to === null && message.body.kind === 'text' && message.body.via !== undefined;
    const isOwn = message.from === account && message.to !== account && !isHook;
    const text = isOwn ? '' : this.#textOf(push);
    if (text === '') {
      // Counts as delivered, or each login would read it again.
      this.connection.transport.write('', delivered);
      return 0;
    }
    this.dependencies.counters.pushes += 1;
    if (this.#dialect.push !== undefined) return this.#dialect.push(push, text, subscription);
    const bytes = Buffer.byteLength(text);
    this.connection.transport.write(text, () => {
      delivered();
      outbox.taken(bytes);
    });
    return bytes;
  }

  caughtUp(): void {
    if (this.#subscription !== null) this.#dialect.caughtUp?.(this.#subscription.account);
    this.#resolveCaughtUp();
  }

  cut(code: ErrorCode, cause?: unknown): void {
    const { logger, counters } = this.dependencies;
    if (code === 'SLOW_READER') counters.slowReaders += 1;
    if (code === 'INTERNAL')
      logger.error({ code, cause: cause instanceof Error ? cause.message : null }, 'delivery stopped');
    this.#write([errorText(this.#name, code)]);
    this.connection.end();
  }

  /** Writes a long history page by page. */
  async #askHistory(request: HistoryRequest, format: (reply: Reply) => readonly string[]): Promise<Answer> {
    const pages = await this.dependencies.service.historyPages(this.context, request);
    if ('kind' in pages) {
      this.#write(format(pages));
      return answerOf(pages);
    }
    const replyOf = (messages: readonly MessageEntry[]): Reply => ({
      kind: 'receipt',
      value: { op: 'history', messages },
    });
    for await (const page of pages) {
      // The empty line that ends a list follows the last page.
      this.#write(format(replyOf(page)).slice(0, -1));
      if (!(await this.connection.transport.drained())) return answerOf(replyOf([]));
    }
    this.#write(['']);
    return answerOf(replyOf([]));
  }

  #write(lines: readonly string[]): void {
    if (lines.length > 0) this.connection.transport.write(textOf(lines));
  }

  #notice(event: GroupEvent): void {
    this.#write(this.#dialect.formatNotice?.(noticeOf(event)) ?? []);
  }

  /** A cursor covers all earlier messages too, which does not hold where each one is acknowledged. */
  #delivered(account: AccountId, { conversation, sequence }: Push['message']): void {
    const { cursors, acknowledger } = this.dependencies.delivery;
    if (this.#dialect.push === undefined) cursors.advance(account, conversation, sequence);
    else acknowledger.acknowledge(account, conversation, sequence);
  }

  #textOf({ forms, message, fromName, toName }: Push): string {
    const text = forms[this.#name] ?? textOf(this.#dialect.formatMessage(entryOf(message, fromName, toName)));
    forms[this.#name] = text;
    return text;
  }

  #endAccount(): void {
    this.#accountEnded = true;
    this.context.identity = null;
    this.#dialect.loggedOut?.();
    if (!this.#running) this.connection.end();
  }

  #forgetLogin(): void {
    this.#stopDelivery();
    this.context.identity = null;
    this.#accountEnded = false;
  }

  #stopDelivery(): void {
    this.#subscription?.close();
    this.#subscription = null;
    this.#dialect.loggedOut?.();
    this.#resolveCaughtUp();
  }

  #resolveCaughtUp(): void {
    for (const resolve of this.#caughtUp ?? []) resolve();
    this.#caughtUp = null;
  }

  #soon(work: Promise<unknown>): Promise<void> {
    return atMost(this.dependencies.clock, logoutMs, work);
  }

  /** Tells the cluster what was delivered, so that the next login elsewhere is admitted and reads no message twice. */
  async #flushDelivery(): Promise<void> {
    const { presence, cursors, acknowledger } = this.dependencies.delivery;
    presence.sendChanges();
    await this.connection.transport.flushed();
    await Promise.all([cursors.flushWithin(logoutMs), acknowledger.flushWithin(logoutMs)]);
  }
}

function textOf(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join('');
}

function answerOf(reply: Reply): Answer {
  const verdicts = { receipt: 'accepted', rejection: 'rejected', unknown: 'unknown' } as const;
  return { reply, verdict: verdicts[reply.kind] };
}
