/** `/api/v1/files/:id`: a file, or a range of it, to whoever is in its conversation. */
import { type Static, Type } from '@sinclair/typebox';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { CodedError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { FileDescription } from '../../chat/vocabulary/file-types.ts';
import type { AccountId } from '../../chat/vocabulary/types.ts';
import { safeFileName, safeMediaType } from '../../protocol/file-name.ts';
import type { Downloads } from '../files/downloads.ts';
import { ConcurrencyLimit } from '../http/concurrency-limit.ts';
import { describe, type Operation } from '../http/operation.ts';
import { sendProblem } from '../http/problems.ts';
import { startedStream } from '../http/started-stream.ts';
import { parseRange } from './byte-range.ts';

export interface DownloadRoutesOptions {
  readonly prefix: string;
  readonly downloads: Downloads;
  readonly accountOf: (request: FastifyRequest) => AccountId;
}

const bytesType = 'application/octet-stream';
const unbuffered = { objectMode: false, highWaterMark: 1 } as const;
const common = { tag: 'files', needsScopeOf: 'download' } as const;
const content = Type.Unsafe<Uint8Array>({ type: 'string', contentMediaType: bytesType });
const fileParams = Type.Object({ id: Type.Integer({ minimum: 1, description: 'index of the message' }) });
const ranges = { range: Type.Optional(Type.String()), 'if-range': Type.Optional(Type.String()) };
const ofFile: Operation = {
  ...common,
  operationId: 'downloadFile',
  summary: 'A file, or a range of it.',
  description:
    'HEAD tells its size and name. A range that lies behind the end of the file is answered with 416.',
  headers: ranges,
  params: fileParams,
  answers: {
    200: { description: 'The whole file.', content: { '*/*': { schema: content } } },
    206: { description: 'The range.', content: { '*/*': { schema: content } } },
  },
  errors: ['UNKNOWN_FILE', 'BUSY'],
};
type FileRoute = { Params: Static<typeof fileParams> };

export function addDownloadRoutes(scope: FastifyInstance, options: DownloadRoutesOptions): void {
  const { prefix, downloads, accountOf } = options;
  const concurrency = new ConcurrencyLimit(limits.downloadsInFlight, limits.downloadsPerAccount);

  const enter = async (request: FastifyRequest, reply: FastifyReply): Promise<void> => {
    if (!concurrency.acquireFor(accountOf(request), reply.raw)) throw new CodedError('BUSY');
  };

  const send = async (request: FastifyRequest<FileRoute>, reply: FastifyReply): Promise<FastifyReply> => {
    const file = await downloads.describe(accountOf(request), request.params.id);
    const range = rangeOf(request, file);
    if (range === 'unsatisfiable') {
      setHeaders(reply, file);
      void reply.header('content-range', `bytes */${file.bytes}`);
      return sendProblem(reply, 'BAD_REQUEST', 'The range lies behind the end of the file.', 416);
    }
    const { from, to } = range ?? { from: 0, to: file.bytes };
    const body =
      request.method === 'HEAD'
        ? undefined
        : await startedStream(downloads.range(file, from, to), unbuffered);
    setHeaders(reply, file);
    if (range !== null) void reply.code(206).header('content-range', `bytes ${from}-${to - 1}/${file.bytes}`);
    return reply.header('content-length', to - from).send(body);
  };
  scope.get<FileRoute>(
    `${prefix}/:id`,
    { onRequest: enter, exposeHeadRoute: false, ...describe(ofFile, 'read') },
    send,
  );
  scope.head<FileRoute>(`${prefix}/:id`, { onRequest: enter, ...describe(ofFile, 'read') }, send);

  scope.get<FileRoute>(
    `${prefix}/:id/manifest`,
    describe(
      {
        ...common,
        operationId: 'downloadManifest',
        summary: 'The list of a file’s chunks, by which its content is checked.',
        params: fileParams,
        answers: { 200: { description: 'docs/files.md', content: { [bytesType]: { schema: content } } } },
        errors: ['UNKNOWN_FILE'],
      },
      'read',
    ),
    async (request, reply) => {
      const file = await downloads.describe(accountOf(request), request.params.id);
      const manifest = await downloads.manifest(file);
      return reply.type(bytesType).send(manifest);
    },
  );
}

/** Ignores the range when `If-Range` names another file. */
function rangeOf(request: FastifyRequest, file: FileDescription): ReturnType<typeof parseRange> {
  // RFC 9110, section 14.2: GET is the only method that knows ranges.
  if (request.method !== 'GET') return null;
  const condition = request.headers['if-range'];
  if (condition !== undefined && condition !== entityTag(file)) return null;
  return parseRange(request.headers.range, file.bytes);
}

/** Browsers must save the file, and neither show nor run it. */
function setHeaders(reply: FastifyReply, file: FileDescription): void {
  const name = safeFileName(file.name);
  const ascii = name.replace(/[^\x20-\x7e]|["\\%]/g, '_');
  const encoded = encodeURIComponent(name).replace(
    /['()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );
  void reply
    .type(safeMediaType(file.type))
    .header('content-disposition', `attachment; filename="${ascii}"; filename*=UTF-8''${encoded}`)
    .header('x-content-type-options', 'nosniff')
    .header('content-security-policy', "sandbox; default-src 'none'")
    .header('cross-origin-resource-policy', 'same-origin')
    // A browser's cache outlives the login.
    .header('cache-control', 'private, no-store, no-transform')
    .header('accept-ranges', 'bytes')
    .header('etag', entityTag(file));
}

function entityTag(file: FileDescription): string {
  return `"${file.manifest}"`;
}
