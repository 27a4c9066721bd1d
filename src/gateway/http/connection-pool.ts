import { Agent as PlainAgent } from 'node:http';
import { Agent as SecureAgent } from 'node:https';

const idleMs = 15_000;
/** Users choose the hosts, so their number is limited. */
export const maxIdleHosts = 16;

/** Keeps outgoing connections open for further requests. Idle ones do not keep the process alive. */
export class ConnectionPool {
  readonly #plain = new PlainAgent({ keepAlive: true, timeout: idleMs });
  readonly #secure = new SecureAgent({ keepAlive: true, timeout: idleMs });

  /** False while the pool is full: the request then gets a connection of its own. */
  agent(isSecure: boolean): PlainAgent | false {
    const agent = isSecure ? this.#secure : this.#plain;
    return Object.keys(agent.freeSockets).length < maxIdleHosts && agent;
  }
}
