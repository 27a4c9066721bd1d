/**
 * Sends one request to a URL that a user gave. Connects to the address that was checked after name resolution, so that DNS rebinding has no
 * effect. Follows no redirects; limited in time and size.
 */
import { lookup } from 'node:dns';
import { type IncomingHttpHeaders, request as plainRequest } from 'node:http';
import { request as secureRequest } from 'node:https';
import { isIP, type LookupFunction } from 'node:net';
import { attemptOptions } from '../../base/address-attempts.ts';
import type { Clock } from '../../base/clock.ts';
import { KIB } from '../../base/limits.ts';
import { paceBody } from '../connections/paced-body.ts';
import { type HookAddressRules, isPublicAddress, urlFault } from '../requests/hook-address.ts';
import { ConnectionPool } from './connection-pool.ts';

export interface OutboundCall {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Absent: a GET. */
  readonly body?: string | Uint8Array;
  /** How much of the response to return. Absent: only its status. */
  readonly keepBytes?: number;
  /** Saves a handshake, but fails if the receiver closes the idle connection at that moment. For callers that retry. */
  readonly reusesConnection?: boolean;
}

export interface OutboundContent {
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
  /** False if the body was longer than `keepBytes`, or broke off. */
  readonly isComplete: boolean;
}

export type OutboundAnswer =
  /** `retryAfterMs`: from the receiver's `Retry-After`. */
  | {
      readonly kind: 'answered';
      readonly status: number;
      readonly retryAfterMs?: number;
      readonly content?: OutboundContent;
    }
  /** `fault`: short, and without content from the receiver. */
  | { readonly kind: 'failed'; readonly fault: string };

export interface OutboundCaller {
  /** Never rejects. */
  call(call: OutboundCall, signal: AbortSignal): Promise<OutboundAnswer>;
}

const timeoutMs = 10_000;
/** Read, and dropped, of a response whose status alone is used. */
const maxResponseBytes = 64 * KIB;

export class GuardedCaller implements OutboundCaller {
  readonly #clock: Clock;
  readonly #rules: HookAddressRules;
  readonly #resolve: typeof lookup;
  /** Not shared with other callers: each of its connections has passed this caller's address check. */
  readonly #pool = new ConnectionPool();

  /** `resolve` is for tests. */
  constructor(clock: Clock, rules: HookAddressRules, resolve: typeof lookup = lookup) {
    this.#clock = clock;
    this.#rules = rules;
    this.#resolve = resolve;
  }

  call(call: OutboundCall, signal: AbortSignal): Promise<OutboundAnswer> {
    // The configuration may have changed since the webhook was created.
    const fault = urlFault(call.url, this.#rules);
    if (fault !== null) return Promise.resolve({ kind: 'failed', fault });
    return new Promise((resolve) => this.#send(call, signal, resolve));
  }

  #send(
    { url, headers, body, keepBytes, reusesConnection = false }: OutboundCall,
    signal: AbortSignal,
    settle: (answer: OutboundAnswer) => void,
  ): void {
    const isSecure = new URL(url).protocol === 'https:';
    const request = isSecure ? secureRequest : plainRequest;
    const length = body === undefined ? {} : { 'content-length': String(Buffer.byteLength(body)) };
    const sent = request(url, {
      method: body === undefined ? 'GET' : 'POST',
      headers: { ...headers, ...length },
      agent: reusesConnection && this.#pool.agent(isSecure),
      lookup: this.#checkedLookup,
      ...attemptOptions(timeoutMs),
      signal,
    });
    const timer = this.#clock.after(timeoutMs, () => sent.destroy(new Error('no answer in time')));
    // Replaced once the status is known: errors in the rest of the response do not undo it.
    let answerOf = (fault: string): OutboundAnswer => ({ kind: 'failed', fault });
    const end = (fault: string): void => {
      settle(answerOf(fault));
      // With TLS, a quick response can end before Node.js reports the request as written. The connection returns to the pool only then.
      if (fault !== '' || !reusesConnection) sent.destroy();
    };
    sent.once('close', () => timer.cancel());
    sent.on('error', (error: NodeJS.ErrnoException) => end(error.code ?? error.message));
    // Without a listener, a switch of protocols ends the request with neither a response nor an error.
    sent.once('upgrade', (_response, socket) => {
      socket.destroy();
      end('status 101');
    });
    sent.once('response', (response) => {
      const retryAfterMs = retryAfter(response.headers['retry-after'], this.#clock.wallMs());
      const answer = {
        kind: 'answered',
        status: response.statusCode ?? 0,
        ...(retryAfterMs === null ? {} : { retryAfterMs }),
      } as const;
      const space = Buffer.allocUnsafe(keepBytes ?? 0);
      let bytes = 0;
      answerOf = (fault) => {
        if (keepBytes === undefined) return answer;
        const kept = Buffer.from(space.subarray(0, bytes));
        return { ...answer, content: { headers: response.headers, body: kept, isComplete: fault === '' } };
      };
      paceBody(response);
      response.on('data', (chunk: Buffer) => {
        chunk.copy(space, bytes);
        bytes += chunk.length;
        if (bytes > (keepBytes ?? maxResponseBytes)) end('the answer is too long');
      });
      response.once('end', () => end(''));
      response.once('error', (error) => end(error.message));
    });
    sent.end(body);
  }

  /** Node.js connects to the addresses that this returns. */
  readonly #checkedLookup: LookupFunction = (hostname, options, callback) => {
    this.#resolve(hostname, { ...options, all: true }, (error, found) => {
      if (error !== null) {
        callback(error, []);
        return;
      }
      const allowed = found.filter(({ address }) => this.#rules.allowPrivate || isPublicAddress(address));
      const [first] = allowed;
      if (first === undefined) callback(new Error('no public address'), []);
      else if (options.all === true) callback(null, allowed);
      else callback(null, first.address, isIP(first.address));
    });
  };
}

export function isSuccess(answer: OutboundAnswer): boolean {
  return answer.kind === 'answered' && answer.status >= 200 && answer.status < 300;
}

export function faultOf(answer: OutboundAnswer): string {
  return answer.kind === 'failed' ? answer.fault : `status ${answer.status}`;
}

/** Seconds or an HTTP date (RFC 9110, 10.2.3), as milliseconds from now; null when there is neither. */
export function retryAfter(header: string | undefined, nowMs: number): number | null {
  if (header === undefined) return null;
  if (/^\d{1,10}$/.test(header)) return Number(header) * 1_000;
  const atMs = header.endsWith('GMT') ? Date.parse(header) : Number.NaN;
  return Number.isNaN(atMs) ? null : Math.max(0, atMs - nowMs);
}
