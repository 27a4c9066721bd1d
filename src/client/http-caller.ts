/** HTTP requests over kept-alive connections, and SHA-256, for Node.js. */
import { createHash } from 'node:crypto';
import { Agent, type ClientRequest, type IncomingMessage, type RequestOptions, request } from 'node:http';
import { request as secureRequest } from 'node:https';
import { attemptOptions, firstError } from '../base/address-attempts.ts';
import { cachedLookup } from '../base/cached-lookup.ts';
import { plainTrust, type Trust } from '../tls/trust.ts';
import { TrustedAgent } from '../tls/trusted-agent.ts';
import type { Digest, HttpAnswer, HttpCaller, HttpRequest } from './ports.ts';
import type { ServerAddress } from './server-pool.ts';

const connectionsPerNode = 4;
const keepIdleMs = 5_000;
const pool = { keepAlive: true, maxSockets: connectionsPerNode, timeout: keepIdleMs } as const;

export const httpCaller: HttpCaller = callerFor(plainTrust);

/** Uses TLS unless `trust` is plain. */
export function callerFor(trust: Trust, lookup = cachedLookup()): HttpCaller {
  if (trust.kind === 'plain') {
    const agent = new Agent({ ...pool, lookup });
    return {
      call: (address, httpRequest) =>
        call(address, httpRequest, (options, answered) => request({ ...options, agent }, answered)),
    };
  }
  const agent = new TrustedAgent(trust, { ...pool, lookup });
  return {
    call: (address, httpRequest) =>
      call(address, httpRequest, (options, answered) => secureRequest({ ...options, agent }, answered)),
  };
}

type SendRequest = (options: RequestOptions, answered: (answer: IncomingMessage) => void) => ClientRequest;

function call(
  { host, port }: ServerAddress,
  httpRequest: HttpRequest,
  send: SendRequest,
): Promise<HttpAnswer> {
  return new Promise((resolve, reject) => {
    const { method, path, body, idleMs, mostBytes } = httpRequest;
    const length = body === undefined ? {} : { 'content-length': String(body.length) };
    const type = body === undefined ? {} : { 'content-type': 'application/octet-stream' };
    const headers = { ...httpRequest.headers, ...type, ...length };
    const sent = send({ host, port, method, path, headers, ...attemptOptions(idleMs) }, (answer) => {
      if (httpRequest.receive !== undefined && answer.statusCode === 200) {
        httpRequest
          .receive(answer)
          .then(() => resolve({ status: 200, body: new Uint8Array(0) }))
          .catch((error: unknown) => {
            answer.destroy();
            reject(error);
          });
        return;
      }
      const pieces: Uint8Array[] = [];
      let bytes = 0;
      answer.on('data', (piece: Uint8Array) => {
        bytes += piece.length;
        pieces.push(piece);
        if (bytes > mostBytes) answer.destroy(new Error('response too large'));
      });
      answer.on('end', () => resolve({ status: answer.statusCode ?? 0, body: Buffer.concat(pieces) }));
      answer.on('error', reject);
      answer.on('aborted', () => reject(new Error('response incomplete')));
    });
    sent.setTimeout(idleMs, () => sent.destroy(new Error('request timed out')));
    sent.on('error', (error) => reject(firstError(error)));
    sent.end(body);
  });
}

export const systemDigest: Digest = {
  sha256: async (bytes) => createHash('sha256').update(bytes).digest('hex'),
};
