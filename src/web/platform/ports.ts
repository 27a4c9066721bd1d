/** The client library's ports in a browser: WebSocket, random numbers, HTTP, SHA-256. */
import type { Dialer, Digest, HttpAnswer, HttpCaller, HttpRequest, Secrets } from '../../client/ports.ts';
import type { ServerAddress } from '../../client/server-pool.ts';
import { timings } from '../../client/timings.ts';

/** Uses TLS if and only if the page does, as browsers require. */
export function createDialer(isSecure: boolean): Dialer {
  return {
    openMs: timings.browserDialMs,
    dial(address, listener) {
      const socket = new WebSocket(`${isSecure ? 'wss' : 'ws'}://${hostOf(address)}/ws?faults`);
      socket.onopen = () => listener.opened();
      socket.onmessage = (event: MessageEvent<unknown>) => listener.received(String(event.data));
      // Called after every failure. Browsers do not give the reason.
      socket.onclose = ({ code }) => listener.closed(code === 1006 ? 'connection lost' : `closed (${code})`);
      return {
        send(text) {
          if (socket.readyState === WebSocket.OPEN) socket.send(text);
        },
        close: () => socket.close(),
      };
    },
  };
}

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
    call: (address, request) => call(`${isSecure ? 'https' : 'http'}://${hostOf(address)}`, request),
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

function hostOf({ host, port }: ServerAddress): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

function hexOf(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}
