import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { KIB } from '../../base/limits.ts';

/** Roughly the memory of a request that waits. */
const requestBytes = 2 * KIB;

/**
 * Runs the pipelined requests of a connection one at a time, each in a turn of its own. Node.js starts all that it can read. It also emits
 * no `close` for a response that waits behind another, so whatever its request holds, such as a download slot, would never be released.
 */
export function queuePipelinedRequests(server: Server): void {
  const handlers = server.listeners('request');
  const start = (request: IncomingMessage, response: ServerResponse): void => {
    for (const handler of handlers) handler.call(server, request, response);
  };
  server.removeAllListeners('request');
  server.on('request', (request: IncomingMessage, response: ServerResponse) => {
    if (response.socket !== null) return start(request, response);
    countAsOutput(response, requestBytes);
    response.once('socket', () =>
      setImmediate(() => {
        if (response.destroyed) return;
        countAsOutput(response, -requestBytes);
        start(request, response);
      }),
    );
  });
}

/** Node.js stops reading a connection whose responses hold much output. The method is private; the HTTP parser undoes a `pause`. */
function countAsOutput(response: ServerResponse, bytes: number): void {
  Reflect.get(response, '_onPendingData')?.(bytes);
}
