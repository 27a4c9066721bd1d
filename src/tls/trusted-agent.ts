import type { ClientRequestArgs } from 'node:http';
import { Agent, type AgentOptions } from 'node:https';
import type { Duplex } from 'node:stream';
import { connectTrusted, type SecureTrust } from './trust.ts';

/** Agent for HTTPS connections that verifies servers with `connectTrusted`. */
export class TrustedAgent extends Agent {
  readonly #trust: SecureTrust;

  constructor(trust: SecureTrust, options: AgentOptions = {}) {
    super(options);
    this.#trust = trust;
  }

  override createConnection(
    { host, port, lookup }: ClientRequestArgs,
    connected?: (error: Error | null, stream: Duplex) => void,
  ): Duplex | null | undefined {
    const address = { host: host ?? 'localhost', port: Number(port ?? 443), lookup };
    connectTrusted(address, this.#trust, (error, socket) => connected?.(error, socket));
    return undefined;
  }
}
