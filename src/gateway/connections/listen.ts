import type { Server } from 'node:net';
import { portError } from '../../base/port-error.ts';

export { portError };

/** After this time without a packet, the kernel checks that the client still exists. Otherwise it would stay online for ever. */
export const keepAliveMs = 120_000;

/**
 * Resolves with the bound port (0 takes a free one). Rejects with `CodedError` PORT_IN_USE or the platform's error; `what` names the port.
 * `backlog`: connections that may wait to be accepted; Node.js's default is 511.
 */
export async function listen(
  server: Server,
  host: string,
  port: number,
  what: string,
  backlog?: number,
): Promise<number> {
  server.prependListener('connection', (socket) => socket.setKeepAlive(true, keepAliveMs));
  await new Promise<void>((resolve, reject) => {
    const failed = (error: Error): void => reject(portError(error, host, port, what));
    server.once('error', failed);
    server.listen({ host, port, backlog }, () => {
      server.off('error', failed);
      resolve();
    });
  });
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : port;
}
