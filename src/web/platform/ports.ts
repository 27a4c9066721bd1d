/** The client library's ports in a browser: random numbers, HTTP, SHA-256. */
import type { Digest, HttpAnswer, HttpCaller, HttpRequest, Secrets } from '../../client/ports.ts';
import { originOf } from '../model/seeds.ts';

export const browserSecrets: Secrets = {
  hex: (bytes) => hexOf(crypto.getRandomValues(new Uint8Array(bytes))),
};

/** Requires HTTPS, except on localhost. */
export const browserDigest: Digest = {
  async sha256(bytes) {
    return hexOf(new Uint8Array(await crypto.subtle.digest('SHA-256', new Uint8Array(bytes))));
  },
};

export function createHttpCaller(isSecure: boolean): HttpCaller {
  return {
    call: (address, request) => call(originOf(address, isSecure), request),
  };
}

async function call(origin: string, request: HttpRequest): Promise<HttpAnswer> {
  const { method, path, body, idleMs, mostBytes } = request;
  const type = body === undefined ? {} : { 'content-type': 'application/octet-stream' };
  const answer = await fetch(`${origin}${path}`, {
    method,
    headers: { ...request.headers, ...type },
    body: body === undefined ? null : new Uint8Array(body),
    credentials: 'omit',
    redirect: 'error',
    // `fetch` reports no upload progress, so the whole request gets a multiple of the idle timeout.
    signal: AbortSignal.timeout(3 * idleMs),
  });
  return { status: answer.status, body: await bodyOf(answer, mostBytes) };
}

async function bodyOf(answer: Response, mostBytes: number): Promise<Uint8Array> {
  const pieces: Uint8Array<ArrayBuffer>[] = [];
  let bytes = 0;
  const reader = answer.body?.getReader();
  for (let next = await reader?.read(); next !== undefined && !next.done; next = await reader?.read()) {
    bytes += next.value.length;
    if (bytes > mostBytes) {
      await reader?.cancel();
      throw new Error('response too large');
    }
    pieces.push(next.value);
  }
  return new Uint8Array(await new Blob(pieces).arrayBuffer());
}

function hexOf(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}
