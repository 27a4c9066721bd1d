import type { Timer } from '../../base/clock.ts';
import { type ErrorCode, errorTable } from '../../base/errors.ts';
import { type Incoming, parseLine } from '../../protocol/irc/message.ts';
import type { LineConnection, LineSession } from '../lines/line-connection.ts';
import { Client, type Handshake } from './client.ts';
import { greetingLines } from './commands/information.ts';
import { completeLogin } from './commands/registration.ts';
import { commands } from './commands/table.ts';
import { LinePacer } from './line-pacer.ts';
import { invalidBatch } from './multiline-batch.ts';
import type { Network } from './network.ts';
import { Failure, NumericError } from './refusals.ts';
import { passBarrier } from './requests.ts';
import { User } from './user.ts';

export const pingAfterMs = 90_000;
export const pingTimeoutMs = 60_000;

interface SessionListener {
  entered(user: User): void;
  /** The connection is closed and its login has ended. */
  ended(): void;
}

/** Runs the lines of one IRC connection, one at a time. */
export class IrcSession implements LineSession {
  readonly #client: Client;
  readonly #pacer: LinePacer;
  readonly #listener: SessionListener;
  #user: User | null = null;
  #running = Promise.resolve();
  #heardMs = 0;
  #silence: Timer | null = null;
  #logout: Promise<void> | null = null;

  constructor(network: Network, connection: LineConnection, listener: SessionListener) {
    this.#client = new Client(network, connection);
    this.#pacer = new LinePacer(network.clock, network.linesPerSecond, network.floods);
    this.#listener = listener;
  }

  /** Null before 001. */
  get user(): User | null {
    return this.#user;
  }

  get loggedIn(): boolean {
    return this.#user !== null;
  }

  receive(line: string): Promise<void> {
    this.#running = this.#answer(parseLine(line)).catch((error: unknown) => this.#client.abort(error));
    return this.#running;
  }

  async refuse(code: ErrorCode): Promise<void> {
    const { output } = this.#client;
    const { text } = errorTable[code];
    if (code === 'BAD_ENCODING') {
      await this.#pacer.admit();
      this.#user?.multiline?.invalidate(text);
      output.refuse('*', new Failure('INVALID_UTF8', text), true);
      return;
    }
    if (code === 'LINE_TOO_LONG') output.replyNumeric('inputTooLong');
    this.#client.disconnect(text);
  }

  async settled(): Promise<void> {
    await this.#user?.feed.replayed();
  }

  stopping(): void {
    this.#client.disconnect('This node is stopping; connect to another one');
  }

  close(): void {
    this.#client.isClosed = true;
    this.#silence?.cancel();
    this.#user?.stop();
    void this.ended().then(() => this.#listener.ended());
  }

  /** For a closed connection. Waits for the running command, which may still log in. */
  ended(): Promise<void> {
    return this.#running.then(() => this.#logOut('Connection closed'));
  }

  async #answer(line: Incoming): Promise<void> {
    const client = this.#client;
    const { output } = client;
    this.#heardMs = client.network.clock.monotonicMs();
    // Answers that the server has asked for are no flood.
    if (line.command !== 'PONG' || this.#user?.probe?.answered(line.params) !== true)
      await this.#pacer.admit();
    if (line.command === '' || client.isClosed) return;
    this.#user?.probe?.heard(line.command);
    output.beginResponse(line.tags.get('label'));
    try {
      await this.#execute(line);
    } catch (error) {
      output.refuse(line.command, error, commands.get(line.command)?.knowsFail);
    }
    if (client.quitReason !== null) {
      // First, so that a guest's name is free when the client sees the end.
      await this.#logOut(client.quitReason);
      client.disconnect(client.quitReason);
    }
    output.endResponse();
    this.#pacer.charge(output.replyLines);
    if (client.handshake !== null && !client.isClosed) await this.#welcome(client.handshake);
  }

  async #execute(line: Incoming): Promise<void> {
    const client = this.#client;
    const user = this.#user;
    const batch = line.tags.get('batch');
    if (batch !== undefined) {
      if (user?.multiline?.reference !== batch) throw invalidBatch('No such batch is open.');
      return user.multiline.add(line);
    }
    if (line.isTooLong) throw new NumericError('inputTooLong');
    const command = commands.get(line.command);
    if (command === undefined) throw new NumericError('unknownCommand', [line.command]);
    const requireParams = (): void => {
      if (line.params.length >= (command.minParams ?? 0)) return;
      if (command.knowsFail !== true) throw new NumericError('needMoreParams', [line.command]);
      throw new Failure('NEED_MORE_PARAMS', `Usage: ${line.command} ${command.usage}`);
    };
    if ('runAlways' in command) {
      requireParams();
      return command.runAlways(client, line);
    }
    if (user === null) throw new NumericError('notRegistered');
    requireParams();
    if (command.readsState === true) await passBarrier(client.network);
    return command.run(user, line);
  }

  /** Sends 001 once the handshake is complete. */
  async #welcome(handshake: Handshake): Promise<void> {
    const client = this.#client;
    const { nick, names, isNegotiating } = handshake;
    if (nick === undefined || names === undefined || isNegotiating === true) return;
    await completeLogin(client, handshake, nick);
    await client.network.budgets.logins.run(this, () => this.#enter(names));
  }

  async #enter(names: NonNullable<Handshake['names']>): Promise<void> {
    const client = this.#client;
    const { view, directory } = client.network;
    if (client.login === null || client.isClosed) return;
    const account = view.accountById(client.login.requests.context.identity?.account ?? 0);
    if (account === undefined) return client.disconnect('The account was deleted');
    client.handshake = null;
    client.output.nick = account.name;
    directory.notes.update(account.id, names);
    const user = new User(client, account, client.login);
    this.#user = user;
    this.#listener.entered(user);
    this.#watchSilence();
    await user.start(greetingLines(user));
  }

  #logOut(quitReason: string): Promise<void> {
    const user = this.#user;
    if (this.#logout === null && user?.account.kind === 'guest')
      user.network.directory.notes.update(user.account.id, { quitReason });
    user?.stop();
    this.#logout ??= this.#client.login?.requests.end() ?? Promise.resolve();
    return this.#logout;
  }

  #watchSilence(): void {
    const { network, output } = this.#client;
    const heardMs = this.#heardMs;
    const unlessHeard = (delayMs: number, action: () => void): void => {
      this.#silence = network.clock.after(delayMs, () =>
        this.#heardMs === heardMs ? action() : this.#watchSilence(),
      );
    };
    unlessHeard(Math.max(0, heardMs + pingAfterMs - network.clock.monotonicMs()), () => {
      output.push({ command: 'PING', text: network.serverName });
      unlessHeard(pingTimeoutMs, () => this.#client.disconnect('Ping timeout'));
    });
  }
}
