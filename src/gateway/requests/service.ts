/**
 * Executes requests of all protocols: one request in, one of three outcomes out. Authenticates, validates early (`apply` has the last
 * word), hashes passwords before proposing, and passes a barrier before every read.
 */

import { unreachable } from '../../base/assert.ts';
import type { Clock } from '../../base/clock.ts';
import { CodedError } from '../../base/errors.ts';
import type { Logger } from '../../base/logger.ts';
import { encodeProposal, formatOf } from '../../chat/commands/proposal-codec.ts';
import type { Command } from '../../chat/commands/registry.ts';
import type { ChatEvent, Numbering, Result } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { Watchers } from '../../delivery/watchers.ts';
import type { Change } from '../../protocol/operations/operation.ts';
import {
  type AmendmentRequest,
  type ChangeRequest,
  type ClientRequest,
  type CommandRequest,
  changeOperations,
  type HistoryRequest,
  type ReadRequest,
} from '../../protocol/operations.ts';
import { isRead, type ListRequest } from '../../protocol/request-kinds.ts';
import type { MessageEntry, Reply } from '../../protocol/requests.ts';
import type { Engine, Outcome } from '../../replication/ports/engine.ts';
import type { StateStore } from '../../store/state-store.ts';
import type { AddressLimits } from '../connections/address-limits.ts';
import { ConnectionContext } from '../connections/context.ts';
import type { Counters } from '../connections/counters.ts';
import type { Uploads } from '../files/uploads.ts';
import type { PresenceView } from '../reads/conversation-reads.ts';
import { HistoryReader } from '../reads/history.ts';
import type { SearchPort } from '../reads/message-search.ts';
import { ReadBarrier } from '../reads/read-barrier.ts';
import type { Hasher } from '../secrets/hasher.ts';
import type { SecureBytes } from '../secrets/identifiers.ts';
import { AccountService } from './account-service.ts';
import { Administration } from './administration.ts';
import { AmendmentService } from './amendment-service.ts';
import { Authentication } from './authentication.ts';
import { GroupService } from './group-service.ts';
import { GuessLimiter } from './guess-limiter.ts';
import { HookService, type HookServiceOptions } from './hook-service.ts';
import { MessageService } from './message-service.ts';
import { withPreparedNames } from './name-preparation.ts';
import { type OutboundPorts, OutboundService } from './outbound-service.ts';
import { PasswordlessLogin } from './passwordless-login.ts';
import { isPublic, type Policy } from './policy.ts';
import { Proposer } from './proposer.ts';
import { ReadService } from './read-service.ts';
import { answeredAs, type ProposeOwn, refused, rejection, rejectionFor } from './replies.ts';
import { identityOf, scopeFault } from './scopes.ts';
import { TokenService } from './token-service.ts';
import type { WriterPacer } from './writer-pacer.ts';

export interface ServiceOptions {
  readonly engine: Pick<Engine<Result, ChatEvent>, 'propose' | 'barrier' | 'status'>;
  readonly view: ChatView;
  readonly store: Pick<StateStore, 'readStream'>;
  readonly presence: PresenceView;
  readonly watchers: Pick<Watchers, 'typing'>;
  readonly pacer: WriterPacer;
  readonly hasher: Pick<Hasher, 'hash' | 'verify'>;
  readonly clock: Clock;
  readonly clusterClock: { nowMs(): number };
  readonly secureBytes: SecureBytes;
  readonly counters: Counters;
  readonly logger: Logger;
  readonly policy: Policy;
  readonly addresses: AddressLimits;
  readonly uploads: Pick<Uploads, 'isComplete'>;
  readonly hooks?: HookServiceOptions['hooks'];
  readonly outbound?: OutboundPorts;
  /** Absent or null: this node has no search index. */
  readonly search?: SearchPort | null;
}

/** Awaited between the barrier of a read and its work. May reject with `CodedError`. */
export type WaitForSlot = () => Promise<void>;

export class Service {
  readonly history: HistoryReader;
  readonly accounts: AccountService;
  readonly administration: Administration;
  readonly tokens: TokenService;
  readonly hooks: HookService;
  readonly guard: GuessLimiter;
  readonly addresses: AddressLimits;
  readonly proposeOwn: ProposeOwn;
  readonly #options: ServiceOptions;
  readonly #barrier: ReadBarrier;
  readonly #authentication: Authentication;
  readonly #messages: MessageService;
  readonly #amendments: AmendmentService;
  readonly #entrance: PasswordlessLogin;
  readonly #groups: GroupService;
  readonly #reads: ReadService;
  readonly #outbound: OutboundService;
  readonly #proposer: Proposer;

  constructor(options: ServiceOptions) {
    this.#options = options;
    this.#barrier = new ReadBarrier(options.engine, options.clock);
    this.history = new HistoryReader(options);
    this.#proposer = new Proposer({
      ...options,
      barrier: () => this.barrier(),
      refuse: (context, code, numbering) => this.#authentication.refuse(context, code, numbering),
    });
    this.proposeOwn = (command, source) =>
      options.engine.propose(
        encodeProposal({ numbering: null, actor: null, command }),
        formatOf(command),
        source,
      );
    const shared = {
      ...options,
      barrier: () => this.barrier(),
      propose: (context: ConnectionContext, command: Command, numbering: Numbering | null) =>
        this.#proposer.answer(context, command, numbering),
      proposeOwn: this.proposeOwn,
    };
    this.guard = new GuessLimiter({ ...shared, isOn: options.policy.limitsGuessing });
    this.addresses = options.addresses;
    this.#messages = new MessageService({ ...shared, history: this.history });
    this.#amendments = new AmendmentService(shared);
    const parts = { ...shared, guard: this.guard };
    this.#authentication = new Authentication({ ...parts, tokenUsed: (token) => this.tokens.used(token) });
    this.accounts = new AccountService(parts);
    this.#entrance = new PasswordlessLogin(this.accounts, this.#authentication, parts);
    this.administration = new Administration(parts);
    this.#groups = new GroupService(parts);
    this.hooks = new HookService({ ...shared, history: this.history, hooks: options.hooks ?? null });
    this.#outbound = new OutboundService(options.outbound ?? {}, shared.propose);
    this.tokens = new TokenService(this.#authentication, shared);
    const { history, accounts, tokens, hooks } = this;
    this.#reads = new ReadService({
      ...options,
      history,
      accounts,
      tokens,
      hooks,
      amendments: this.#amendments,
      outbound: this.#outbound,
    });
  }

  /**
   * Never rejects. Changes of one connection are proposed in the order of the calls; they wait while an exclusive one (`isExclusive`) is
   * running.
   */
  execute(
    context: ConnectionContext,
    asked: ClientRequest,
    numbering: Numbering | null,
    waitForSlot?: WaitForSlot,
  ): Promise<Reply> {
    const request = withPreparedNames(asked);
    const decides = exclusive.has(request.op) || (request.op === 'send' && request.thread !== undefined);
    if (context.identityChange === null && !decides)
      return this.#run(context, request, numbering, waitForSlot);
    const before = context.identityChange ?? Promise.resolve();
    const running = before.then(() => this.#run(context, request, numbering, waitForSlot));
    if (decides) {
      const identityChange: Promise<void> = running.then(() => {
        if (context.identityChange === identityChange) context.identityChange = null;
      });
      context.identityChange = identityChange;
    }
    return running;
  }

  /** The pages of a conversation, read as they are consumed; or a rejection. */
  async historyPages(
    context: ConnectionContext,
    asked: HistoryRequest,
    waitForSlot?: WaitForSlot,
  ): Promise<AsyncGenerator<readonly MessageEntry[], void, void> | Reply> {
    if (context.identity === null) return rejection('AUTH_REQUIRED');
    const barred = scopeFault(context.identity, asked.op);
    if (barred !== null) return barred;
    const request = withPreparedNames(asked);
    this.#options.counters.reads += 1;
    try {
      await this.#barrier.passFor(request);
      await waitForSlot?.();
      // Entries applied meanwhile may have ended the session or deleted the account.
      if (context.identity === null) return rejection('AUTH_REQUIRED');
      return await this.history.pages(context.identity.account, request);
    } catch (error) {
      return this.#failed(error, context, request, null);
    }
  }

  /** Like `execute`, but the list is read as its pages are consumed. The last reply may be a rejection. */
  async *listReplies(
    context: ConnectionContext,
    asked: ListRequest,
    waitForSlot?: WaitForSlot,
  ): AsyncGenerator<{ readonly reply: Reply; readonly more: boolean }, void, void> {
    if (context.identityChange !== null) await context.identityChange;
    const request = withPreparedNames(asked);
    try {
      const barred =
        scopeFault(context.identity, request.op) ?? (await this.#admitRead(context, request, waitForSlot));
      if (barred !== null) return yield { reply: barred, more: false };
      for await (const { value, more } of this.#reads.pages(context, request))
        yield { reply: labelled(request, { kind: 'receipt', value }), more };
    } catch (error) {
      yield { reply: this.#failed(error, context, request, null), more: false };
    }
  }

  /** Rejects with UNAVAILABLE without a majority. */
  barrier(read: { readonly stale: boolean } = { stale: false }): Promise<void> {
    return this.#barrier.passFor(read);
  }

  /** The same, but a node that has a leader waits up to `patienceMs`. */
  patientBarrier(patienceMs: number): Promise<void> {
    return this.#barrier.pass(patienceMs);
  }

  #run(
    context: ConnectionContext,
    request: ClientRequest,
    numbering: Numbering | null,
    waitForSlot?: WaitForSlot,
  ): Promise<Reply> {
    const barred = scopeFault(context.identity, request.op);
    if (barred !== null) return Promise.resolve(barred);
    const reply = isRead(request)
      ? this.#read(context, request, waitForSlot).then((read) => labelled(request, read))
      : this.#change(context, request, numbering);
    return reply.catch((error: unknown) => this.#failed(error, context, request, numbering));
  }

  #failed(
    error: unknown,
    { requestId, session }: ConnectionContext,
    request: ClientRequest,
    numbering: Numbering | null,
  ): Reply {
    if (error instanceof CodedError) return rejectionFor(error);
    const cause = error instanceof Error ? (error.stack ?? error.message) : String(error);
    // Names the request in the log by a prefix of the session id, which is no credential, and the sequence.
    const number = numbering === null ? '' : `/${numbering.sequence}`;
    const called = requestId ?? (session === null ? null : session.slice(0, 8) + number);
    this.#options.logger.error({ op: request.op, request: called, cause }, 'a request failed unexpectedly');
    return rejection('INTERNAL');
  }

  #change(context: ConnectionContext, request: ChangeRequest, numbering: Numbering | null): Promise<Reply> {
    if (context.identity !== null || withoutLogin.has(request.op))
      return this.#dispatch(context, request, numbering);
    if (numbering === null) return refused('AUTH_REQUIRED');
    if (request.op === 'enter-token') return this.#dispatch(context, request, numbering);
    return this.#changeAsSession(context, request, numbering);
  }

  /** The session may have logged in on another connection, or may have ended after a first attempt. */
  async #changeAsSession(
    { address }: ConnectionContext,
    request: ChangeRequest,
    numbering: Numbering,
  ): Promise<Reply> {
    const { view } = this.#options;
    await this.barrier();
    const session = view.session(numbering.session);
    const context = new ConnectionContext(numbering.session, address);
    context.identity = session?.secretHash === numbering.secretHash ? identityOf(view, session) : null;
    return scopeFault(context.identity, request.op) ?? this.#dispatch(context, request, numbering);
  }

  #dispatch(context: ConnectionContext, request: ChangeRequest, numbering: Numbering | null): Promise<Reply> {
    if (request.op === 'send') return this.#messages.send(context, request, numbering);
    if (isCommand(request)) return this.#carryOut(context, request, numbering);
    if (isAmendment(request)) return this.#amendments.change(context, request, numbering);
    switch (request.op) {
      case 'register':
        return this.#authentication.register(context, request, numbering);
      case 'login':
        return this.#authentication.login(context, request, numbering);
      case 'enter-guest':
      case 'enter-bearer':
        return this.#entrance.enter(context, request, numbering);
      case 'change-password':
        return this.#authentication.changePassword(context, request, numbering);
      case 'reset-password':
        return this.#authentication.resetPassword(context, request, numbering);
      case 'create-token':
      case 'enter-token':
        return this.tokens.change(context, request, numbering);
      case 'create-hook':
        return this.hooks.create(context, request, numbering);
      case 'press-button':
        return this.hooks.press(context, request, numbering);
      case 'subscribe-push':
      case 'unsubscribe-push':
        return this.#outbound.changePush(context, request, numbering);
      case 'send-file':
        return this.#messages.sendFile(context, request, numbering);
      case 'create-group':
      case 'join-group':
      case 'set-group-password':
      case 'announce-group':
        return this.#groups.change(context, request, numbering);
      case 'create-group-link':
      case 'join-by-link':
      case 'open-conversation':
        return this.#groups.admit(context, request, numbering);
      default:
        unreachable(request);
    }
  }

  #carryOut(
    context: ConnectionContext,
    request: CommandRequest,
    numbering: Numbering | null,
  ): Promise<Reply> {
    const fault = request.op === 'set-profile' ? this.accounts.emailFault(context, request.email) : null;
    if (fault !== null) return Promise.resolve(fault);
    // The types match, since `request.op` selects the declaration.
    const command = changeOperations[request.op].command(request as never);
    if (typeof command === 'string') return refused(command);
    return this.#proposer.answer(context, command, numbering).then((reply) => answeredAs(request.op, reply));
  }

  /** For commands that no request of a client stands for. */
  propose(
    context: ConnectionContext,
    command: Command,
    numbering: Numbering | null = null,
  ): Promise<Outcome<Result>> {
    return this.#proposer.propose(context, command, numbering);
  }

  async #read(context: ConnectionContext, request: ReadRequest, waitForSlot?: WaitForSlot): Promise<Reply> {
    return (
      (await this.#admitRead(context, request, waitForSlot)) ?? (await this.#reads.answer(context, request))
    );
  }

  /** Passes the barrier. Null: the read may be answered. */
  async #admitRead(
    context: ConnectionContext,
    request: ReadRequest,
    waitForSlot?: WaitForSlot,
  ): Promise<Reply | null> {
    const { policy, counters } = this.#options;
    counters.reads += 1;
    const hidden = !isPublic(request, policy);
    if (hidden && context.identity === null) return rejection('AUTH_REQUIRED');
    await this.#barrier.passFor(request);
    await waitForSlot?.();
    // Entries applied meanwhile may have ended the session or deleted the account.
    if (hidden && context.identity === null) return rejection('AUTH_REQUIRED');
    // A login with a token may have overtaken a public read.
    return scopeFault(context.identity, request.op);
  }
}

const withoutLogin: ReadonlySet<ChangeRequest['op']> = new Set([
  'register',
  'login',
  'reset-password',
  'enter-guest',
  'enter-bearer',
  // Depends on the configuration.
  'announce-group',
]);
const changes: Readonly<Record<string, Change>> = changeOperations;
const exclusive = new Set(Object.keys(changes).filter((op) => changes[op]?.isExclusive === true));

function isCommand(request: ChangeRequest): request is CommandRequest {
  return 'command' in changeOperations[request.op];
}

function isAmendment(request: ChangeRequest): request is AmendmentRequest {
  return 'amend' in changeOperations[request.op];
}

function labelled(request: ReadRequest, reply: Reply): Reply {
  return reply.kind === 'receipt' && request.stale === true ? { ...reply, stale: true } : reply;
}
