/** The search process: opens the index at PATH and answers the requests of its parent in order. Usage: `index-child.ts PATH`. */
import { IndexFile } from './index-file.ts';
import type { IndexAnswer, IndexRequest } from './index-messages.ts';

const path = process.argv[2] ?? '';
let index: IndexFile | null = null;

function answer(request: IndexRequest): IndexAnswer {
  const { id } = request;
  try {
    index ??= new IndexFile(path);
    switch (request.kind) {
      case 'progress':
        return { id, kind: 'progress', progressById: index.readProgress(request.after, request.limit) };
      case 'write':
        index.write(request.batch);
        return { id, kind: 'written' };
      case 'find':
        return { id, kind: 'found', hits: index.find(request.question) };
    }
  } catch (error) {
    return { id, kind: 'failed', cause: error instanceof Error ? error.message : String(error) };
  }
}

/** Ends this process if the parent is gone. */
function send(reply: IndexAnswer): void {
  process.send?.(reply, (error: Error | null) => {
    if (error !== null) process.exit(0);
  });
}

process.on('disconnect', () => {
  index?.close();
  process.exit(0);
});
process.on('message', (request: IndexRequest) => send(answer(request)));
send({ id: null });
// Ctrl-C signals the whole process group, but the parent needs this process until it disconnects.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => undefined);
// Keeps the debugger of Node.js closed.
process.on('SIGUSR1', () => undefined);
