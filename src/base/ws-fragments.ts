import type { WebSocket } from 'ws';

/**
 * After each message, `ws` makes an array for the fragments of the next one. It waits long enough to reach the old generation, and then
 * keeps that message's buffers until a full garbage collection. So the receiver gets the same array back, emptied. The fields are private to
 * `ws`; without them this does nothing. For a socket with the default `binaryType`.
 */
export function reuseFragments(socket: WebSocket): void {
  socket.on('message', returnFragments);
}

interface Receiver {
  _fragments?: unknown;
  [reused]?: unknown[];
}

const reused = Symbol('fragments');

function returnFragments(this: WebSocket): void {
  const receiver: Receiver | undefined = Reflect.get(this, '_receiver');
  if (!Array.isArray(receiver?._fragments) || receiver._fragments.length > 0) return;
  const fragments = receiver[reused] ?? receiver._fragments;
  fragments.length = 0;
  receiver[reused] = fragments;
  receiver._fragments = fragments;
}
