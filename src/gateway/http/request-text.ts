/** Bodies and queries of requests as text, bodies in the character encoding that their content type declares. */
import { isUtf8 } from 'node:buffer';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { CodedError, errorTable } from '../../base/errors.ts';
import { decodeUnicode } from '../../base/text-decoding.ts';
import { halfCharacterIn, parseStrictJson } from '../../protocol/json-scan.ts';

/**
 * Without a declaration a body is UTF-8 or UTF-16. Others are refused, not guessed: a password must not depend on a guess, and programs
 * that send ISO-8859-1 unasked (PowerShell 5) have put `?` for all that it lacks. Throws CodedError BAD_ENCODING or UNKNOWN_CHARSET.
 */
export function requestText(contentType: string | undefined, body: Uint8Array): string {
  const charset = charsetOf(contentType);
  try {
    return decodeUnicode(body, charset);
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    const { code } = error;
    const text =
      charset === undefined
        ? 'The body is not UTF-8: send UTF-8, or name its encoding in the content type (application/json; charset=iso-8859-1).'
        : code === 'UNKNOWN_CHARSET'
          ? `The charset "${charset}" of the content type is not known: send UTF-8.`
          : `The body is not ${charset}, which its content type declares.`;
    throw withStatus(new CodedError(code, text, { cause: error }));
  }
}

export function charsetOf(contentType: string | undefined): string | undefined {
  const [, quoted, plain] = /;\s*charset\s*=\s*(?:"([^"]*)"|([^\s;]+))/i.exec(contentType ?? '') ?? [];
  return quoted ?? plain;
}

/**
 * Fastify refuses a content type whose parameters break the grammar, but programs send `application/json; utf-8` and unquoted boundaries
 * with `=`. So only the parameters that are used remain, in quotes.
 */
export function acceptCarelessContentTypes(app: FastifyInstance): void {
  app.addHook('onRequest', async ({ raw: { headers } }) => {
    const declared = headers['content-type'];
    if (!declared?.includes(';')) return;
    const [, boundary] = /;\s*boundary="?([^";]*)/i.exec(declared) ?? [];
    const used = Object.entries({ charset: charsetOf(declared), boundary: boundary?.trimEnd() });
    const parameters = used.flatMap(([name, value]) =>
      value === undefined ? [] : `${name}=${JSON.stringify(value)}`,
    );
    headers['content-type'] = [...declared.split(';', 1), ...parameters].join('; ');
  });
}

/** Undefined: no JSON, or one that `parseStrictJson` refuses. Throws as `requestText` does. */
export function requestJson(contentType: string | undefined, body: Uint8Array): unknown {
  const text = requestText(contentType, body);
  const value = parseStrictJson(text);
  const place = text.includes('\\u') ? halfCharacterIn(value) : null;
  if (place === null) return value;
  const fault = `body/${place} holds half a character: an emoji that was cut, such as "\\ud83d".`;
  throw withStatus(new CodedError('BAD_ENCODING', fault));
}

/** Where no error handler of ours is registered, Fastify answers with this status. */
function withStatus(error: CodedError): CodedError {
  return Object.assign(error, { statusCode: errorTable[error.code].http });
}

/** Every body of JSON on this port, whatever its route. */
export function readStrictJson(app: FastifyInstance): void {
  app.removeContentTypeParser('application/json');
  app.addContentTypeParser(
    'application/json',
    { parseAs: 'buffer' },
    async ({ headers }: FastifyRequest, body: Buffer) => {
      const value = requestJson(headers['content-type'], body);
      if (value === undefined) throw Object.assign(new Error('The body is no JSON.'), { statusCode: 400 });
      return value;
    },
  );
}

/** Fastify passes on escapes that are not UTF-8 (`%FC`) as they are, and a search for them would find nothing. */
export function requireUnicodeQueries(app: FastifyInstance): void {
  app.addHook('onRequest', async ({ raw: { url = '' } }) => {
    const query = url.includes('?') ? url.slice(url.indexOf('?')) : '';
    const escaped = query.match(/(?:%[0-9a-f]{2})+/gi) ?? [];
    if (escaped.every(isUnicode)) return;
    throw withStatus(new CodedError('BAD_ENCODING', 'The query of the address is not UTF-8: ü is %C3%BC.'));
  });
}

function isUnicode(escaped: string): boolean {
  return isUtf8(Buffer.from(escaped.replaceAll('%', ''), 'hex'));
}
