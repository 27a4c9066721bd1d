/** `/admin/export` and `/admin/import`, for operators. */

import { Readable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type Static, Type } from '@sinclair/typebox';
import type { FastifyInstance, FastifyReply } from 'fastify';
import { encodeJsonLines } from '../../base/json-lines.ts';
import { MIB } from '../../base/limits.ts';
import type { Logger } from '../../base/logger.ts';
import type { Exporter } from './exporter.ts';
import type { ImportPacer } from './import-pacer.ts';
import type { Importer } from './importer.ts';
import type { Inventory } from './inventory.ts';

export interface TransferRoutesOptions {
  readonly importer: Importer;
  readonly pacer: ImportPacer;
  readonly inventory: Inventory;
  readonly newExporter: (withFiles: boolean) => Exporter;
  readonly barrier: () => Promise<void>;
  readonly logger: Logger;
}

type Lines = AsyncIterable<object> | Iterable<object>;

const recordsMax = 1_000;
const exportQuery = Type.Object({
  files: Type.Optional(Type.Union([Type.Literal('yes'), Type.Literal('no')])),
});
/** `conversations`: `g:7~0,d:1:2~15`, each with the sequence after which to begin. */
const historyQuery = Type.Object({
  conversations: Type.String({ pattern: '^[\\w:]+~\\d{1,15}(?:,[\\w:]+~\\d{1,15})*$' }),
});
/** `paced`: the sender repeats records that are refused as BUSY. Older commands do not. */
const importQuery = Type.Object({ paced: Type.Optional(Type.Literal('yes')) });
/** The importer checks the fields of each record. */
const importBody = Type.Object(
  { records: Type.Array(Type.Object({}), { maxItems: recordsMax }) },
  { additionalProperties: false },
);

export function addTransferRoutes(scope: FastifyInstance, options: TransferRoutesOptions): void {
  const { importer, pacer, inventory, newExporter, barrier, logger } = options;
  const importAction = () => ({ action: 'import', subject: '', joins: true });
  const exportAction = () => ({ action: 'export', subject: '' });
  scope.post<{ Body: Static<typeof importBody>; Querystring: Static<typeof importQuery> }>(
    '/admin/import',
    {
      schema: { body: importBody, querystring: importQuery },
      bodyLimit: 2 * MIB,
      config: { actionOf: importAction },
    },
    async ({ body, query }) => ({ answers: await (query.paced ? pacer : importer).run(body.records) }),
  );
  const sendLines = (reply: FastifyReply, lines: Lines): FastifyReply => {
    // Buffers by bytes rather than lines, which hold up to half a megabyte.
    const stream = Readable.from(inTurns(encodeJsonLines(lines)), { objectMode: false });
    stream.on('error', (error) => logger.warn({ cause: error.message }, 'an export ended early'));
    return reply.type('application/x-ndjson; charset=utf-8').send(stream);
  };
  scope.get('/admin/import/directory', async (_request, reply) => {
    await barrier();
    return sendLines(reply, inventory.directory());
  });
  scope.get<{ Querystring: Static<typeof historyQuery> }>(
    '/admin/import/history',
    { schema: { querystring: historyQuery } },
    async ({ query }) => {
      await barrier();
      const wanted = query.conversations.split(',').map((each) => each.split('~'));
      return await inventory.history(
        wanted.map(([conversation = '', after]) => ({ conversation, after: Number(after) })),
      );
    },
  );
  scope.get<{ Querystring: Static<typeof exportQuery> }>(
    '/admin/export',
    { schema: { querystring: exportQuery }, config: { actionOf: exportAction } },
    async (request, reply) => {
      await barrier();
      return sendLines(reply, newExporter(request.query.files !== 'no').lines());
    },
  );
}

/** A fast reader never makes the stream wait, and lines from memory would then hold up requests and heartbeats. */
async function* inTurns(pieces: AsyncIterable<string>): AsyncGenerator<string, void, void> {
  for await (const piece of pieces) {
    yield piece;
    await nextTurn();
  }
}
