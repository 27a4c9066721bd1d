import { Agent as PlainAgent } from 'node:http';
import { Agent as SecureAgent } from 'node:https';

const idleMs = 15_000;
/** For each scheme. Users choose the hosts, so the number is limited. */
export const maxIdleConnections = 48;

/** Keeps outgoing connections open for further requests. Idle ones do not keep the process alive. */
export class ConnectionPool {
  readonly #plain = limitIdle(new PlainAgent({ keepAlive: true, timeout: idleMs }));
  readonly #secure = limitIdle(new SecureAgent({ keepAlive: true, timeout: idleMs }));

  agent(isSecure: boolean): PlainAgent {
    return isSecure ? this.#secure : this.#plain;
  }
}

/** `maxFreeSockets` applies to each host only. */
function limitIdle(agent: PlainAgent): PlainAgent {
  const keep = agent.keepSocketAlive.bind(agent);
  agent.keepSocketAlive = (socket) =>
    Object.values(agent.freeSockets).flat().length < maxIdleConnections && keep(socket);
  return agent;
}
