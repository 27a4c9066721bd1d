import { setImmediate as nextTurn } from 'node:timers/promises';
import { atMost, type Clock, type Timer } from '../../base/clock.ts';
import type { ErrorCode } from '../../base/errors.ts';
import { detectDialect, invitationTaken, type LineDialect, readInvitation } from '../../protocol/detect.ts';
import type { Line } from '../../protocol/lines.ts';
import type { Admission } from '../connections/address-limits.ts';
import { errorText, lineEndOf } from './errors.ts';

/** The dialect's part of one connection. No method throws. */
export interface LineSession {
  readonly loggedIn: boolean;
  /** Resolves when the reply was written; the next line comes only then. */
  receive(line: string): Promise<void>;
  /** Resolves when the messages missed before a login were written. */
  settled(): Promise<void>;
  /** Replaces the error line for input that is not a line: BAD_ENCODING, or LINE_TOO_LONG and IDLE, after which the connection closes. */
  refuse?(code: ErrorCode): Promise<void>;
  /** The node stops, and the connection closes next. */
  stopping?(): void;
  /** The connection is gone. */
  close(): void;
}

export interface LineReader {
  receive(lines: readonly Line[]): void;
  /** The client sends no more. It may still read. */
  ended(): void;
  closed(): void;
}

/** Called once the operating system has taken all earlier bytes; never after a broken connection. */
export type Taken = () => void;

/** Carries lines over TCP or a WebSocket. */
export interface LineTransport {
  readonly address: string | null;
  /** First bytes of a line whose end has not come yet. */
  readonly started: string;
  /** More is unsent than a slow reader may leave. */
  readonly lags: boolean;
  /** See `Sink`. */
  readonly awaitsFlush?: boolean;
  read(reader: LineReader): void;
  /** Whole lines, each with its end. Does nothing after `end`. */
  write(text: string, taken?: Taken): void;
  /** Resolves with true when the connection takes more, with false when it is gone. */
  drained(): Promise<boolean>;
  /** Resolves when all written bytes were taken, or the connection is gone. */
  flushed(): Promise<void>;
  pause(): void;
  resume(): void;
  /** Sends what was written, then closes. */
  end(): void;
  /** Closes now and drops unsent data. */
  destroy(): void;
}

export interface LineTimeouts {
  readonly halfLineMs: number;
  readonly silentMs: number;
}

export type OpenSession = (dialect: LineDialect, connection: LineConnection) => LineSession;

export interface LineConnectionOptions {
  readonly clock: Clock;
  readonly timeouts: LineTimeouts;
  readonly open: OpenSession;
  /** Null: the first line decides. */
  readonly dialect: LineDialect | null;
  readonly admission: Pick<Admission, 'loggedIn' | 'closed'>;
}

/** Lines read ahead before reading pauses. One chunk may exceed it. */
const readAheadLines = 64;
/** Lines that need no other node, such as invalid ones, would all be answered before anything else runs. */
export const linesAtOnce = 16;
const goodbyeMs = 1_000;
/** Time for a slow network to take the output for a client that has ended its side. */
const flushMs = 60_000;
/** Time for the client to read the last lines and close; a reset would discard them. */
const lingerMs = 2_000;
/** The same while the node stops. */
const stopLingerMs = 300;
/** Any web page can make a browser send this to any port, with commands as the lines of its body. Other methods need a CORS preflight. */
const httpPost = /^POST \S+ HTTP\/1\.[01]$/;

/** Answers the lines of one connection strictly in order. */
export class LineConnection {
  readonly transport: LineTransport;
  readonly closed: Promise<void>;
  /** Code of an invitation that came before the dialect was known. */
  invitation: string | null = null;
  readonly #options: LineConnectionOptions;
  #dialect: LineDialect | null;
  /** Form of refusals while the dialect is unknown. */
  #refusedDialect: LineDialect = 'pipe';
  #session: LineSession | null = null;
  #queue: Line[] = [];
  #answered = 0;
  #hasReadLine = false;
  #working = false;
  #ended = false;
  #stopping = false;
  #closing = false;
  #silence: Timer | null = null;
  #halfLine: Timer | null = null;
  #linger: Timer | null = null;

  constructor(transport: LineTransport, options: LineConnectionOptions) {
    this.transport = transport;
    this.#options = options;
    this.#dialect = options.dialect;
    if (options.dialect !== null) this.#session = options.open(options.dialect, this);
    this.closed = new Promise((resolve) => {
      transport.read({
        receive: (lines) => this.#receive(lines),
        ended: () => {
          this.#ended = true;
          void this.#work();
        },
        closed: () => {
          this.#release();
          resolve();
        },
      });
    });
    this.#watchSilence();
  }

  end(): void {
    if (this.#closing) return;
    this.#closing = true;
    this.#queue = [];
    this.transport.end();
    // Unread bytes would turn the close into a reset.
    this.transport.resume();
    const waitMs = this.#stopping ? stopLingerMs : lingerMs;
    this.#linger = this.#options.clock.after(waitMs, () => this.transport.destroy());
  }

  /** Closes unless another line comes soon. */
  expectEnd(): void {
    this.#watchSilence(goodbyeMs, () => this.end());
  }

  /** Lets the running line finish, then closes. */
  stop(): void {
    if (this.#closing) return;
    this.#queue = [];
    this.#ended = true;
    this.#stopping = true;
    this.transport.pause();
    void this.#work();
  }

  #receive(lines: readonly Line[]): void {
    if (this.#closing || this.#ended) return;
    this.#watchHalfLine(lines.length > 0);
    if (lines.length === 0) return;
    if (!this.#loggedIn) this.#watchSilence();
    this.#queue.push(...lines);
    if (this.#queue.length >= readAheadLines) this.transport.pause();
    void this.#work();
  }

  async #work(): Promise<void> {
    if (this.#working) return;
    this.#working = true;
    while (!this.#closing) {
      const line = this.#queue.shift();
      if (line === undefined) break;
      await this.#answer(line);
      await this.transport.drained();
      if (++this.#answered % linesAtOnce === 0) await nextTurn();
      if (this.#queue.length < readAheadLines && !this.#ended) this.transport.resume();
    }
    if (this.#ended && !this.#closing) {
      if (this.#stopping) this.#session?.stopping?.();
      else await this.#sendRest();
      this.end();
    }
    this.#working = false;
  }

  async #sendRest(): Promise<void> {
    await this.#session?.settled();
    await atMost(this.#options.clock, flushMs, this.transport.flushed());
  }

  async #answer(line: Line): Promise<void> {
    switch (line.kind) {
      case 'too-long':
        await this.#refuse('LINE_TOO_LONG', line.start);
        this.end();
        return;
      case 'bad-encoding':
        await this.#refuse('BAD_ENCODING', line.start);
        return;
      case 'line':
        if (!this.#hasReadLine && httpPost.test(line.text)) return this.end();
        this.#hasReadLine = true;
        if (this.#session === null && this.#takeInvitation(line.text)) return;
        this.#session ??= this.#open(line.text);
        await this.#session.receive(line.text);
        if (this.#loggedIn) this.#options.admission.loggedIn();
    }
  }

  /** An invitation looks the same in several dialects, so the line after it decides. */
  #takeInvitation(text: string): boolean {
    const code = readInvitation(text);
    if (code === null) return false;
    this.invitation = code;
    this.transport.write(`${invitationTaken}\n`);
    return true;
  }

  #open(firstLine: string): LineSession {
    this.#dialect = detectDialect(firstLine);
    return this.#options.open(this.#dialect, this);
  }

  /** `start`: first bytes of the refused line. */
  async #refuse(code: ErrorCode, start: string): Promise<void> {
    if (this.#session?.refuse !== undefined) return this.#session.refuse(code);
    if (start !== '') this.#refusedDialect = detectDialect(start);
    const dialect = this.#dialect ?? this.#refusedDialect;
    this.transport.write(errorText(dialect, code) + lineEndOf(dialect));
  }

  get #loggedIn(): boolean {
    return this.#session?.loggedIn ?? false;
  }

  /** A connection without a login may not stay silent. The time does not count while a line is answered. */
  #watchSilence(delayMs = this.#options.timeouts.silentMs, onSilence = () => this.#endIdle()): void {
    this.#silence?.cancel();
    this.#silence = this.#options.clock.after(delayMs, () => {
      if (this.#loggedIn || this.#closing) return;
      if (this.#working) this.#watchSilence();
      else onSilence();
    });
  }

  #watchHalfLine(completed: boolean): void {
    const isStarted = this.transport.started !== '';
    if (!isStarted || completed) {
      this.#halfLine?.cancel();
      this.#halfLine = null;
    }
    if (!isStarted) return;
    this.#halfLine ??= this.#options.clock.after(this.#options.timeouts.halfLineMs, () => {
      this.#halfLine = null;
      if (!this.#loggedIn && !this.#closing) this.#endIdle();
    });
  }

  #endIdle(): void {
    void this.#refuse('IDLE', this.transport.started);
    this.end();
  }

  #release(): void {
    this.#closing = true;
    this.#queue = [];
    for (const timer of [this.#silence, this.#halfLine, this.#linger]) timer?.cancel();
    this.#options.admission.closed();
    this.#session?.close();
  }
}
