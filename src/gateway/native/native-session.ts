/**
 * The native protocol on one WebSocket: a hello, then concurrent requests, proposed in the order of their arrival, and pushes as fast as
 * the client reads. The last event gives the reason for closing.
 */
import type { Timer } from '../../base/clock.ts';
import { CodedError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { AccountId, Numbering } from '../../chat/vocabulary/types.ts';
import { isCompactFrame } from '../../protocol/compact-frames.ts';
import type { Correlation, Hello, NumberedRequest, QueryRequest } from '../../protocol/native.ts';
import { nativeVersion, skipOption } from '../../protocol/native.ts';
import { type NativeInput, parseNative } from '../../protocol/native-codec.ts';
import type { Reply, Success } from '../../protocol/requests.ts';
import type { Admission } from '../connections/address-limits.ts';
import { ConnectionContext } from '../connections/context.ts';
import { refusalText } from '../connections/refusals.ts';
import { Subscription } from '../connections/subscription.ts';
import { rejection } from '../requests/replies.ts';
import { identityOf, scopeFault } from '../requests/scopes.ts';
import { hashSecret, isSameSecret } from '../secrets/identifiers.ts';
import type { Flushable } from './flush-queue.ts';
import { FrameWriter } from './frame-writer.ts';
import { InFlightLimit } from './in-flight-limit.ts';
import { crowdConnections } from './load-notice.ts';
import type { NativeDependencies } from './native-dependencies.ts';
import { type ClosingCode, closeCodeOf, EventHints, textOf } from './native-frames.ts';
import { NativeOutput } from './native-output.ts';
import type { NativeSocket } from './native-socket.ts';
import { NativeWatch } from './native-watch.ts';
import { ReadRunner } from './read-runner.ts';
import { SilenceWatch } from './silence-watch.ts';

/** Time limit for the closing handshake. */
const closeMs = 2_000;
/** How long a hello waits for a crowded node to catch up. A client that is refused comes back with a handshake, which slows the node further. */
const crowdHelloMs = 60_000;

export class NativeSession {
  readonly #socket: NativeSocket;
  readonly #dependencies: NativeDependencies;
  readonly #admission: Admission;
  readonly #writer: FrameWriter;
  readonly #output: NativeOutput;
  #reads: ReadRunner | null = null;
  #watch: NativeWatch | null = null;
  #state: 'awaiting-hello' | 'authenticating' | 'open' | 'draining' | 'closing' = 'awaiting-hello';
  #context: ConnectionContext;
  #secretHash = '';
  #subscription: Subscription | null = null;
  /** Watches the end of a session that has no subscription. */
  #unwatchSession: (() => void) | null = null;
  /** Requests and replies that wait for the welcome. */
  #early: (() => void)[] = [];
  /** Set while the welcome waits behind the idle clients of a crowd. A request moves it ahead of them. */
  #idleWelcome: Flushable | null = null;
  /** The account whose connection is counted: a guest's is deleted after its last connection. */
  #held: AccountId | null = null;
  readonly #inFlight = new InFlightLimit(limits.inFlightPerSession);
  #timer: Timer | null;

  /** `address` is null in a simulation. */
  constructor(
    socket: NativeSocket,
    dependencies: NativeDependencies,
    address: string | null,
    admission: Admission,
  ) {
    this.#admission = admission;
    this.#socket = socket;
    this.#dependencies = dependencies;
    this.#context = new ConnectionContext(null, address);
    this.#writer = new FrameWriter(socket, dependencies, (bytes) => this.#subscription?.outbox.taken(bytes));
    this.#output = new NativeOutput(this.#writer, dependencies, this);
    this.#timer = dependencies.clock.after(dependencies.helloMs, () => this.close('IDLE'));
    dependencies.counters.nativeConnections += 1;
    socket.on('message', (data, isBinary) => this.#receive(data, isBinary));
    socket.once('close', () => this.#release());
  }

  /** Sends an encoded event about the cluster, if the connection is of that kind. */
  announce(part: string, to: 'open' | 'standby'): void {
    const isStandby = this.#state === 'awaiting-hello' && this.#socket.wantsFaults === true;
    if (to === 'open' ? this.isOpen : isStandby) this.#writer.write(part);
  }

  /** Sends the reason, then closes. Idempotent. */
  close(code: ClosingCode, text: string = textOf(code)): void {
    if (this.#state === 'closing') return;
    if (this.#state !== 'draining') this.#output.write({ ev: 'closing', code, text });
    this.#state = 'closing';
    this.#unsubscribe();
    this.#writer.flush();
    // The client's part of the closing handshake has to be read.
    this.#socket.resume();
    this.#socket.close(closeCodeOf(code), code);
    this.#timer?.cancel();
    this.#timer = this.#dependencies.clock.after(closeMs, () => this.#socket.terminate());
  }

  get isOpen(): boolean {
    return this.#state === 'open';
  }

  /** Announces that the node stops, and goes on serving. */
  askToMove(): void {
    if (this.isOpen) this.#output.write({ ev: 'closing', code: 'GOING_AWAY', text: textOf('GOING_AWAY') });
  }

  /** For a node that stops: announces it, answers running requests, ignores new ones, then closes. */
  async leave(): Promise<void> {
    if (this.#state === 'open') {
      this.askToMove();
      this.#state = 'draining';
      await this.#inFlight.idle();
    }
    this.close('GOING_AWAY');
  }

  #receive(data: unknown, isBinary: boolean): void {
    if (this.#state === 'closing') return;
    if (isBinary || !Buffer.isBuffer(data)) {
      this.close('BAD_REQUEST', 'Frames are text.');
      return;
    }
    const frame = data.toString();
    this.#output.isCompact ||= isCompactFrame(frame);
    for (const input of parseNative(frame)) this.#handle(input);
    if (this.#state === 'open') this.#output.announceLoad();
  }

  #handle(input: NativeInput): void {
    switch (this.#state) {
      // The client retries unanswered requests on another node.
      case 'draining':
      case 'closing':
        return;
      case 'awaiting-hello':
        if (input.kind === 'request' && input.request.op === 'hello') void this.#greet(input.request);
        else this.close('BAD_REQUEST', 'The first request is hello.');
        return;
      case 'authenticating':
        this.#handleEarly(input);
        return;
      case 'open':
        this.#run(input);
    }
  }

  /** Messages of a known session are proposed at once, since `apply` checks the session again: a failover saves a round trip. */
  #handleEarly(input: NativeInput): void {
    if (this.#idleWelcome !== null) this.#dependencies.flushes.add(this.#idleWelcome, true);
    this.#idleWelcome = null;
    const isMessage = input.kind === 'request' && input.request.op === 'send';
    if (isMessage && this.#early.length === 0 && this.#context.identity !== null) {
      this.#run(input);
      return;
    }
    // Reads nothing more from a client that is not authenticated.
    this.#socket.pause();
    this.#early.push(() => this.#handle(input));
    if (this.#early.length > limits.inFlightPerSession) this.close('TOO_MANY_IN_FLIGHT');
  }

  async #greet(hello: Hello): Promise<void> {
    this.#state = 'authenticating';
    this.#timer?.cancel();
    this.#timer = null;
    if (hello.v !== nativeVersion) {
      this.close('BAD_REQUEST', `This node speaks version ${nativeVersion} of the protocol.`);
      return;
    }
    this.#context = new ConnectionContext(hello.session, this.#context.address);
    this.#secretHash = hashSecret(hello.secret);
    this.#identify(hello);
    this.#output.maySkip = hello.client?.endsWith(skipOption) === true;
    const { service, counters } = this.#dependencies;
    const isCrowded = (): boolean => counters.nativeConnections >= crowdConnections;
    try {
      // Learns of sessions that ended on another node.
      await (isCrowded() ? service.patientBarrier(crowdHelloMs) : service.barrier());
    } catch (error) {
      this.close(error instanceof CodedError ? error.code : 'INTERNAL');
      return;
    }
    if (isCrowded()) await this.#waitForTurn();
    if (!this.#closed) this.#welcome(hello);
  }

  /** All clients that arrive during an election pass their barrier at once. Welcoming thousands in one turn would delay the heartbeats. */
  async #waitForTurn(): Promise<void> {
    const hasRequests = this.#early.length > 0 || !this.#inFlight.isIdle;
    await new Promise<void>((flush) => {
      this.#dependencies.flushes.add({ flush }, hasRequests);
      if (!hasRequests) this.#idleWelcome = { flush };
    });
    this.#idleWelcome = null;
  }

  get #closed(): boolean {
    return this.#state === 'closing';
  }

  /** Sets the identity by this node's state. False: wrong secret. */
  #identify(hello: Hello): boolean {
    const { view } = this.#dependencies;
    const session = view.session(hello.session);
    const isOwn = session !== undefined && isSameSecret(session.secretHash, this.#secretHash);
    this.#context.identity = isOwn ? identityOf(view, session) : null;
    return isOwn || session === undefined;
  }

  #welcome(hello: Hello): void {
    const { view, node, cluster } = this.#dependencies;
    if (!this.#identify(hello)) {
      this.close('DENIED', 'Wrong secret for this session.');
      return;
    }
    const { identity } = this.#context;
    const limit = identity === null ? this.#admission.continueWithoutLogin() : null;
    if (limit !== null) {
      this.close('RATE_LIMITED', refusalText(limit));
      return;
    }
    if (identity !== null) this.#admission.loggedIn();
    this.#output.answer({
      ev: 'welcome',
      v: nativeVersion,
      node,
      ...cluster(),
      user: identity?.name ?? null,
      highest: view.session(hello.session)?.highest ?? 0,
      compact: true,
      unsubscribe: true,
    });
    this.#state = 'open';
    this.#output.announceLoad();
    this.#hold();
    this.#socket.resume();
    this.#subscribe(hello.after ?? null);
    const early = this.#early;
    this.#early = [];
    for (const resume of early) resume();
  }

  #run(input: NativeInput): void {
    if (input.kind === 'invalid') {
      this.#dependencies.counters.badFrames += 1;
      if (input.reply === null) this.close(input.code, input.text);
      else this.#reply(input.reply, rejection(input.code, input.text));
      return;
    }
    const { request } = input;
    switch (request.op) {
      case 'hello':
        this.close('BAD_REQUEST', 'hello comes once.');
        return;
      case 'ping':
        this.#output.answerPing();
        this.#watchSilence();
        return;
      case 'unsubscribe':
        this.#subscription?.outbox.endPushes();
        return;
      case 'ack':
        this.#withReader((account) => this.#output.progress.acknowledged(account, request.index));
        return;
      case 'read':
        this.#withReader((account) =>
          this.#output.progress.read(account, request.conversation, request.sequence),
        );
        return;
      default:
        this.#ask(request);
    }
  }

  /** Only for a client that pings: another program may leave its connection unread for a long time. */
  #watchSilence(): void {
    const { probed } = this.#socket;
    if (probed === undefined || this.#timer !== null) return;
    this.#timer = new SilenceWatch(this.#dependencies.clock, probed, () => this.close('IDLE'));
  }

  #ask(request: NumberedRequest | QueryRequest): void {
    const correlation = 'n' in request ? { n: request.n } : { q: request.q };
    if (!this.#inFlight.begin()) {
      this.#reply(correlation, rejection('TOO_MANY_IN_FLIGHT'));
      return;
    }
    if (!('n' in request)) {
      const connection = { context: this.#context, writer: this.#writer, output: this.#output };
      this.#reads ??= new ReadRunner(this.#dependencies, connection);
      void this.#reads
        .run(request, (reply) => this.#finish(correlation, reply))
        .then(() => this.#inFlight.end());
      return;
    }
    void this.#dependencies.service
      .execute(this.#context, request, this.#numbering(request))
      .then((reply) => {
        this.#finish(correlation, reply);
        this.#inFlight.end();
      });
  }

  #finish(correlation: Correlation, reply: Reply): void {
    this.#reply(correlation, reply);
    if (reply.kind === 'receipt') this.#changed(reply.value);
  }

  #changed(value: Success): void {
    const { op } = value;
    if (value.op === 'watch' && this.#subscription !== null && !this.#closed) {
      this.#watch ??= new NativeWatch(this.#writer, this.#dependencies.delivery);
      this.#watch.set(value.on ? this.#subscription.account : null, value);
      this.#output.wantsAuthors = value.on && value.contacts === true;
    }
    if (op === 'login') {
      this.#admission.loggedIn();
      this.#hold();
      this.#subscribe(null);
    }
    // Without a login there is no subscription that would report the end.
    if (op === 'logout' || op === 'delete') void this.#ended();
  }

  #numbering({ n, low }: NumberedRequest): Numbering {
    return { session: this.#context.session ?? '', secretHash: this.#secretHash, sequence: n, lowest: low };
  }

  #hold(): void {
    const account = this.#context.identity?.account;
    if (account === undefined || this.#held !== null || this.#closed) return;
    this.#held = account;
    this.#dependencies.service.accounts.hold(account);
  }

  /** Runs the action only after delivery has begun. */
  #withReader(action: (account: number) => void): void {
    if (this.#subscription !== null) action(this.#subscription.account);
  }

  /** Delivery starts after log index `after` (a resumed session), or after what was delivered to the account (a login). */
  #subscribe(after: number | null): void {
    const { identity, session } = this.#context;
    if (identity === null || this.#subscription !== null || this.#state !== 'open') return;
    const { delivery, view } = this.#dependencies;
    const ended = (): void => void this.#ended();
    if (scopeFault(identity, 'events') !== null) {
      // The token does not allow events, but the session may still end.
      this.#unwatchSession?.();
      if (session !== null) this.#unwatchSession = delivery.hub.logins.watchSession(session, ended);
      return;
    }
    const { account } = identity;
    if (after !== null) void this.#output.progress.resumed(account, after);
    const hints = new EventHints(view, this.#output);
    this.#subscription = new Subscription(delivery, {
      account,
      session,
      after,
      sink: this.#output,
      hints,
      ended,
    });
  }

  #unsubscribe(): void {
    this.#subscription?.close();
    this.#unwatchSession?.();
    this.#watch?.set(null);
  }

  /** The session ended. If this connection's own request ended it, its reply is sent first. */
  async #ended(): Promise<void> {
    if (this.#context.identityChange !== null) await this.#context.identityChange;
    this.#context.identity = null;
    this.#dependencies.turn(() => this.close('SESSION_ENDED'));
  }

  #reply(correlation: Correlation, reply: Reply): void {
    if (this.#state === 'authenticating') {
      this.#early.push(() => this.#reply(correlation, reply));
      return;
    }
    if (reply.kind === 'rejection') this.#dependencies.counters.rejections += 1;
    if (!this.#closed) this.#output.reply(correlation, reply);
  }

  #release(): void {
    this.#state = 'closing';
    this.#timer?.cancel();
    this.#early = [];
    this.#unsubscribe();
    if (this.#held !== null) this.#dependencies.service.accounts.release(this.#held);
    this.#held = null;
    this.#admission.closed();
    this.#dependencies.counters.nativeConnections -= 1;
  }
}
