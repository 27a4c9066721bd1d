import type { Reply } from '../../protocol/requests.ts';

/** A node of an earlier version refuses a request with a key that it does not know. */
export function isUnsupported(reply: Reply): boolean {
  return reply.kind === 'rejection' && reply.code === 'BAD_REQUEST';
}
