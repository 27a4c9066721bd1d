import { errorTable } from '../../base/errors.ts';
import type { LineConnection } from '../lines/line-connection.ts';
import type { Network } from './network.ts';
import { Output } from './output.ts';
import type { Requests } from './requests.ts';

export interface Login {
  readonly requests: Requests;
  readonly device: string;
}

/** What a client says before its 001. */
export interface Handshake {
  nick?: string | undefined;
  names?: { readonly user: string; readonly realName: string };
  password?: string | undefined;
  /** Between CAP LS or REQ and CAP END. */
  isNegotiating?: boolean;
  /** The base64 of a running SASL exchange. */
  sasl?: string | undefined;
  /** A REGISTER that waits for the code of an invitation. */
  registration?: { readonly user: string; readonly password: string; readonly email?: string };
}

/** One IRC connection, from its first line on. */
export class Client {
  readonly network: Network;
  readonly output: Output;
  /** Null from 001 on. */
  handshake: Handshake | null = {};
  login: Login | null = null;
  /** Set by QUIT. */
  quitReason: string | null = null;
  /** No further command runs. */
  isClosed = false;
  readonly #connection: LineConnection;

  constructor(network: Network, connection: LineConnection) {
    this.network = network;
    this.#connection = connection;
    this.output = new Output(
      connection.transport,
      network.serverName,
      network.clock,
      network.budgets.replies,
    );
  }

  disconnect(reason: string): void {
    this.isClosed = true;
    this.output.reply({ command: 'ERROR', text: `Closing Link: ${reason}` });
    this.output.endResponse();
    this.#connection.end();
  }

  /** After an unexpected error part of a reply may be out: only a closed connection tells that the rest is missing. */
  abort(error: unknown): void {
    this.network.logger.error(
      { cause: error instanceof Error ? (error.stack ?? null) : null },
      'an IRC connection failed',
    );
    this.disconnect(errorTable.INTERNAL.text);
  }
}
