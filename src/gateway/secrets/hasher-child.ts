/**
 * Runs argon2 in a process of its own, so that its threads do not delay the node's fsyncs. Passwords arrive over the IPC channel only and
 * are never printed. The process ends with its parent.
 */
import argon2 from 'argon2';
import { type HashReply, type HashRequest, hashOptions } from './hasher-messages.ts';

async function answer(request: HashRequest): Promise<HashReply> {
  try {
    if (request.kind === 'hash') {
      return { id: request.id, ok: true, value: await argon2.hash(request.password, hashOptions) };
    }
    if (request.hash === null) {
      // Takes as long as for a known user.
      await argon2.hash(request.password, hashOptions);
      return { id: request.id, ok: true, value: false };
    }
    return { id: request.id, ok: true, value: await argon2.verify(request.hash, request.password) };
  } catch {
    // The error may quote the password, so it is not passed on.
    return { id: request.id, ok: false };
  }
}

function send(reply: HashReply): void {
  process.send?.(reply, (error: Error | null) => {
    // The parent has ended.
    if (error !== null) process.exit(0);
  });
}

process.on('disconnect', () => process.exit(0));
process.on('message', (request: HashRequest) => {
  void answer(request).then(send);
});
send({ id: null });
// Ctrl-C signals the whole process group, but the parent needs this process until it disconnects.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => undefined);
// Keeps the debugger of Node.js closed.
process.on('SIGUSR1', () => undefined);
