/** Reads a body by what it holds, since senders declare it carelessly: `curl -d` calls JSON a form. */
import { CodedError } from '../../../base/errors.ts';
import { decodeText } from '../../../base/text-decoding.ts';
import { charsetOf } from '../../http/request-text.ts';
import { lines, title } from './markdown.ts';
import { Payload } from './payload.ts';

const maxFormFields = 100;
/** Headers of parts, and lines of attached texts. */
const maxFormLines = 20_000;
/** Bounds the time of `JSON.parse`. GitHub's largest push has 2,048 commits of about 20 values each, and their file names. */
const maxJsonValues = 250_000;
/** Translation shares the thread with Raft's heartbeats. Four times the longest text. */
const budgetChars = 512 * 1_024;

/** Rejects with `CodedError` BAD_REQUEST, TOO_LONG, BAD_ENCODING or UNKNOWN_CHARSET. */
export async function readPayload(body: Uint8Array, contentType = ''): Promise<Payload> {
  return new Payload(await readValue(body, contentType), { left: budgetChars });
}

async function readValue(body: Uint8Array, contentType: string): Promise<unknown> {
  if (/^multipart\/form-data/i.test(contentType)) return await readMultipart(body, contentType);
  const charset = charsetOf(contentType);
  const text = decodeText(body, charset).trim();
  if (text.startsWith('{')) return requireJson(text);
  if (/^text\/plain/i.test(contentType) && !text.startsWith('payload=')) return { text };
  // Scripts write `payload={…}` without escaping its `&`, `+` and `%`.
  const unescaped = text.startsWith('payload={') ? parseJson(text.slice('payload='.length)) : undefined;
  if (unescaped !== undefined) return unescaped;
  const fields = text.split('&', maxFormFields).map((pair) => {
    const [name = ''] = pair.split('=', 1);
    return [name, decodeField(pair.slice(name.length + 1), charset)] as const;
  });
  return contentOf(Object.fromEntries(fields));
}

/** `URLSearchParams` knows UTF-8 only. */
function decodeField(value: string, charset: string | undefined): string {
  const bytes = Buffer.from(value);
  let length = 0;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at] ?? 0;
    const escaped = byte === percent ? 16 * hexValue(bytes[at + 1]) + hexValue(bytes[at + 2]) : Number.NaN;
    if (escaped >= 0) at += 2;
    bytes[length++] = escaped >= 0 ? escaped : byte === plus ? space : byte;
  }
  return decodeText(bytes.subarray(0, length), charset);
}

const [space, percent, plus] = [0x20, 0x25, 0x2b];
const hexValues = Array.from({ length: 128 }, (_, code) => Number.parseInt(String.fromCharCode(code), 16));

function hexValue(byte = 0): number {
  return hexValues[byte] ?? Number.NaN;
}

/** Counts before a parser runs, whose work grows with the number of parts. `separator` is global. */
function limitParts(text: string, separator: RegExp, most: number): void {
  for (let count = 1; separator.test(text); count++) {
    if (count > most) throw new CodedError('TOO_LONG', `The body has more than ${most} parts.`);
  }
}

/** Discord's form with files. An alert must not be lost for the graph that comes with it, so the message names what is missing. */
async function readMultipart(body: Uint8Array, contentType: string): Promise<unknown> {
  const raw = Buffer.from(body).toString('latin1');
  limitParts(raw, /^content-disposition/gim, maxFormFields);
  limitParts(raw, /\r\n/g, maxFormLines);
  const form = await new Response(body, { headers: { 'content-type': contentType } })
    .formData()
    .catch((cause: unknown) => {
      throw new CodedError('BAD_REQUEST', 'The body is no multipart form.', { cause });
    });
  const message = contentOf(Object.fromEntries(form));
  const notes = [...form.values()].flatMap((value) =>
    typeof value === 'string' ? [] : `(file not stored: ${title(value.name)})`,
  );
  if (notes.length === 0) return message;
  return { ...Object(message), content: lines(new Payload(message).text('content', 'text'), notes) };
}

function contentOf(form: Readonly<Record<string, unknown>>): unknown {
  const json = form.payload ?? form.payload_json;
  return typeof json === 'string' ? requireJson(json) : form;
}

function requireJson(text: string): unknown {
  const value = parseJson(text);
  if (value === undefined) throw new CodedError('BAD_REQUEST', 'The body is no JSON.');
  return value;
}

/** Undefined: no JSON. Takes line breaks and tabs within strings, which shell scripts put there. */
function parseJson(text: string): unknown {
  limitParts(text, /[,[{]/g, maxJsonValues);
  let isInString = false;
  const escaped =
    text.length > budgetChars
      ? text
      : text.replace(/\\.|["\p{Cc}]/gu, (found) => {
          if (found === '"') isInString = !isInString;
          return isInString && found < ' ' ? JSON.stringify(found).slice(1, -1) : found;
        });
  try {
    return JSON.parse(escaped);
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
