/** `/admin/backup`, for operators: streams the records of a backup, which `npm run admin` encrypts. */
import type { FastifyInstance } from 'fastify';
import { backupRecords } from '../../backup/source.ts';
import { CodedError } from '../../base/errors.ts';
import type { Logger } from '../../base/logger.ts';
import { startedStream } from '../http/started-stream.ts';

/** A client that accepts nothing for this long is disconnected: it holds up other backups and the removal of files. */
const defaultStallMs = 10 * 60_000;

export interface BackupRoutesOptions {
  readonly source: () => Parameters<typeof backupRecords>[0];
  readonly barrier: () => Promise<void>;
  /** Called when a backup was read completely. */
  readonly finished: () => void;
  readonly logger: Logger;
}

export function addBackupRoutes(
  scope: FastifyInstance,
  { source, barrier, finished, logger }: BackupRoutesOptions,
  stallMs = defaultStallMs,
): void {
  let running = false;
  async function* exclusively(): AsyncGenerator<Uint8Array, void, undefined> {
    if (running) throw new CodedError('BUSY', 'Another backup is being read from this node.');
    running = true;
    try {
      yield* backupRecords(source());
      finished();
      logger.info({}, 'a backup was read completely');
    } finally {
      running = false;
    }
  }
  const actionOf = () => ({ action: 'backup', subject: '' });
  scope.get('/admin/backup', { config: { actionOf } }, async (_request, reply) => {
    // The backup includes every change that was acknowledged before the request.
    await barrier();
    const stream = await startedStream(exclusively());
    stream.on('error', (error) => logger.warn({ cause: error.message }, 'a backup ended early'));
    reply.raw.setTimeout(stallMs, () => reply.raw.destroy());
    return reply.type('application/octet-stream').send(stream);
  });
}
