/** One request of the chat page to the HTTP API, with JSON both ways. */
import { type ErrorCode, errorTable } from '../../base/errors.ts';
import type { LoginResult } from '../session/ports.ts';

/** Timeouts. A login takes longer because of its password hash, a preview because of another server. */
const changeMs = 15_000;
const readMs = 5_000;

export type JsonObject = Readonly<Record<string, unknown>>;

export type Answer =
  { readonly kind: 'fine'; readonly body: JsonObject } | Exclude<LoginResult, { readonly kind: 'logged-in' }>;

export interface ApiRequest {
  /** Without it: the address of the page. */
  readonly origin?: string;
  readonly method: string;
  /** Below `/api/v1`. */
  readonly path: string;
  readonly body?: object | undefined;
  /** Headers that authenticate the request. */
  readonly proof?: Readonly<Record<string, string>>;
  readonly hasCookie?: boolean;
}

export async function askApi(request: ApiRequest): Promise<Answer> {
  const { origin = '', method, path, body, proof, hasCookie = false } = request;
  const type = body === undefined ? {} : { 'content-type': 'application/json' };
  try {
    const answer = await fetch(`${origin}/api/v1${path}`, {
      method,
      headers: { accept: 'application/json', ...proof, ...type },
      body: body === undefined ? null : JSON.stringify(body),
      credentials: hasCookie ? 'same-origin' : 'omit',
      redirect: 'error',
      signal: AbortSignal.timeout(method === 'GET' && !path.startsWith('/preview') ? readMs : changeMs),
    });
    const content = answer.status === 204 ? {} : toRecord(await answer.json());
    return answer.ok ? { kind: 'fine', body: content } : refusalIn(answer.status, content);
  } catch {
    // No connection, an incomplete response, or no JSON: the node is not usable.
    return { kind: 'unreachable' };
  }
}

function refusalIn(status: number, { code, detail }: JsonObject): Answer {
  if (!isErrorCode(code)) return status === 401 ? { kind: 'logged-out' } : { kind: 'unreachable' };
  if (code === 'AUTH_REQUIRED' || code === 'SESSION_EXPIRED') return { kind: 'logged-out' };
  return { kind: 'refused', code, text: typeof detail === 'string' ? detail : errorTable[code].text };
}

export function toRecord(value: unknown): JsonObject {
  return typeof value === 'object' && value !== null ? { ...value } : {};
}

function isErrorCode(value: unknown): value is ErrorCode {
  return typeof value === 'string' && Object.hasOwn(errorTable, value);
}
