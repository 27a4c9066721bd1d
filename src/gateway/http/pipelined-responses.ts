import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/**
 * Makes every response emit `close`. Node.js omits it for one that waits behind another when their connection ends, and whatever the request
 * holds, such as a download slot, would never be released.
 */
export function closePipelinedResponses(server: Pick<Server, 'prependListener'>): void {
  const waitingBySocket = new WeakMap<Socket, Set<ServerResponse>>();
  const watch = (socket: Socket): Set<ServerResponse> => {
    const waiting = new Set<ServerResponse>();
    waitingBySocket.set(socket, waiting);
    socket.once('close', () => {
      for (const response of waiting) response.destroy().emit('close');
    });
    return waiting;
  };
  server.prependListener('request', ({ socket }: IncomingMessage, response: ServerResponse) => {
    if (response.socket !== null) return;
    const waiting = waitingBySocket.get(socket) ?? watch(socket);
    waiting.add(response);
    response.once('socket', () => waiting.delete(response));
  });
}
