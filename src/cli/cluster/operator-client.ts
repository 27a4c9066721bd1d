import { randomBytes } from 'node:crypto';
import { CodedError, type ErrorCode, errorTable } from '../../base/errors.ts';
import { errorCodeOf } from '../../base/system-error.ts';
import type { HttpCaller, HttpRequest, ServerAddress } from '../../client/index.ts';
import { type SignedRequest, signRequest } from '../../gateway/operations/request-signature.ts';

const helloMs = 1_500;
/** A node ends each operation within five seconds. */
const answerMs = 8_000;
/** Longest pause within a long answer. The receiver may be slow too. */
const stalledMs = 120_000;
const maxAnswerBytes = 1024 * 1024;
/** A node with a wrong clock must not obtain a seal for later. Beyond this difference, its own nonce is used. */
const maxSkewMs = 300_000;

export type Answer =
  | { readonly kind: 'done'; readonly value: unknown }
  | { readonly kind: 'refused'; readonly code: ErrorCode; readonly text: string }
  /** The request was sent, but its outcome is unknown. */
  | { readonly kind: 'unknown'; readonly text: string }
  /** No node answered, or none knows a leader. Nothing has changed. */
  | { readonly kind: 'unreachable'; readonly text: string };

export interface OperatorRequest {
  readonly method: 'GET' | 'POST';
  readonly path: string;
  readonly body?: unknown;
  /** This node is asked last. */
  readonly last?: number | undefined;
  /** Only this node is asked. */
  readonly only?: ServerAddress;
}

interface Found {
  readonly address: ServerAddress;
  readonly node: number;
  readonly timeMs: number;
}

export class OperatorClient {
  readonly #key: Uint8Array;
  readonly #http: HttpCaller;
  #addresses: readonly ServerAddress[];
  /** The node that served the last request which any node could have served. */
  #preferred: ServerAddress | undefined;
  /** Reason of the last failure, by address. */
  readonly #failures = new Map<string, string>();

  constructor(addresses: readonly ServerAddress[], key: Uint8Array, http: HttpCaller) {
    this.#addresses = addresses;
    this.#key = key;
    this.#http = http;
  }

  /** Adds nodes that the configuration does not list. */
  learn(addresses: readonly ServerAddress[]): void {
    const known = new Set(this.#addresses.map(textOf));
    this.#addresses = [...this.#addresses, ...addresses.filter((address) => !known.has(textOf(address)))];
  }

  /** For requests that may be repeated: reads, and changes with a tag. */
  async ask(request: OperatorRequest): Promise<Answer> {
    let outcome: Answer | null = null;
    for await (const node of this.#nodesFor(request)) {
      const answer = await this.#askNode(node, request);
      if (answer.kind === 'done') {
        if (request.only === undefined) this.#preferred = node.address;
        return answer;
      }
      // The change may have happened already, so a later refusal proves nothing.
      if (outcome?.kind === 'unknown') continue;
      if (answer.kind === 'refused' && answer.code !== 'UNAVAILABLE') return answer;
      outcome = answer;
    }
    if (outcome?.kind === 'refused') return { kind: 'unreachable', text: outcome.text };
    return outcome ?? this.#unreachable();
  }

  /**
   * Streams a long answer from the first node that gives one. Null: complete. `canRestart`: after an answer broke off, `receive` can begin
   * again with that of another node. It cannot if it has written to a pipe.
   */
  async read(
    path: string,
    receive: (pieces: AsyncIterable<Uint8Array>) => Promise<void>,
    { canRestart = false } = {},
  ): Promise<Exclude<Answer, { kind: 'done' }> | null> {
    const request = { method: 'GET', path } as const;
    let refusal: Exclude<Answer, { kind: 'done' }> | null = null;
    for await (const node of this.#nodesFor(request)) {
      let hasBegun = false;
      const answer = await this.#askNode(node, request, (pieces) => {
        hasBegun = true;
        return receive(pieces);
      });
      if (answer.kind === 'done') return null;
      if (hasBegun && !canRestart)
        return {
          kind: 'unreachable',
          text: `${answer.text}. The output is incomplete: run the command again.`,
        };
      // A read that broke off has changed nothing.
      refusal = answer.kind === 'unknown' ? { kind: 'unreachable', text: answer.text } : answer;
    }
    return refusal ?? this.#unreachable();
  }

  /** Contacts the others only if the preferred node fails: a silent machine would cost every request a timeout. */
  async *#nodesFor({ only, last }: OperatorRequest): AsyncGenerator<Found> {
    const first = only ?? (last === undefined ? this.#preferred : undefined);
    if (first !== undefined) yield* await this.#greet([first]);
    if (only !== undefined) return;
    const others = await this.#greet(this.#addresses.filter((address) => address !== first));
    yield* others.sort((a, b) => Number(a.node === last) - Number(b.node === last));
  }

  /** Those that answer. */
  async #greet(addresses: readonly ServerAddress[]): Promise<Found[]> {
    const answered = await Promise.all(addresses.map((address) => this.#hello(address)));
    return answered.filter((node) => node !== null);
  }

  async #askNode(found: Found, request: OperatorRequest, receive?: HttpRequest['receive']): Promise<Answer> {
    const { address, node } = found;
    const { method, path, body } = request;
    const bytes = body === undefined ? new Uint8Array(0) : Buffer.from(JSON.stringify(body));
    const once = await this.#replayProtectionFor(found);
    if (once === null) {
      const text = `The clock of node ${node} and this one differ by more than five minutes.`;
      return { kind: 'refused', code: 'UNAVAILABLE', text };
    }
    const authorization = signRequest(this.#key, { method, path, body: bytes, node, ...once });
    try {
      const answer = await this.#http.call(address, {
        method,
        path,
        headers: { authorization },
        ...(body === undefined ? {} : { body: bytes }),
        idleMs: receive === undefined ? answerMs : stalledMs,
        mostBytes: maxAnswerBytes,
        ...(receive === undefined ? {} : { receive }),
      });
      if (receive !== undefined && answer.status === 200) return { kind: 'done', value: null };
      return answerOf(answer.status, jsonIn(answer.body));
    } catch (error) {
      // Thrown by `receive`, not by the node.
      if (error instanceof CodedError) throw error;
      return { kind: 'unknown', text: `Node ${node}: ${reasonOf(error)}` };
    }
  }

  /** Protects the seal against replay. Null: the clocks differ too much, and the node issues no nonces. */
  async #replayProtectionFor({
    address,
    timeMs,
  }: Found): Promise<Pick<SignedRequest, 'timeMs' | 'nonce'> | null> {
    if (Math.abs(timeMs - Date.now()) <= maxSkewMs) {
      return { timeMs, nonce: randomBytes(16).toString('hex') };
    }
    try {
      // Sent without a seal: the refusal contains a nonce.
      const value = jsonIn((await get(this.#http, address, '/admin/members', helloMs)).body);
      const isIssued = typeof value === 'object' && value !== null && 'nonce' in value;
      const nonce = isIssued ? String(value.nonce) : '';
      return /^[0-9a-f]{32}$/.test(nonce) ? { timeMs: 0, nonce } : null;
    } catch {
      return null;
    }
  }

  #unreachable(): Extract<Answer, { kind: 'unreachable' }> {
    const reasons = [...this.#failures].map(([address, reason]) => `${address} ${reason}`);
    const detail = reasons.length === 0 ? '' : ` (${reasons.join(', ')})`;
    return { kind: 'unreachable', text: `No node can be reached${detail}.` };
  }

  async #hello(address: ServerAddress): Promise<Found | null> {
    try {
      const value = jsonIn((await get(this.#http, address, '/admin/hello', helloMs)).body);
      if (typeof value !== 'object' || value === null || !('node' in value) || !('timeMs' in value))
        return null;
      const { node, timeMs } = value;
      return typeof node === 'number' && typeof timeMs === 'number' ? { address, node, timeMs } : null;
    } catch (error) {
      // Another node may still answer.
      this.#failures.set(textOf(address), reasonOf(error));
      return null;
    }
  }
}

export function get(
  http: HttpCaller,
  address: ServerAddress,
  path: string,
  idleMs: number,
  headers: Readonly<Record<string, string>> = {},
): ReturnType<HttpCaller['call']> {
  return http.call(address, { method: 'GET', path, headers, idleMs, mostBytes: maxAnswerBytes });
}

/** Throws SyntaxError. */
export function jsonIn(body: Uint8Array): unknown {
  return JSON.parse(Buffer.from(body).toString('utf8'));
}

function answerOf(status: number, value: unknown): Answer {
  if (status === 200) return { kind: 'done', value };
  const isError = typeof value === 'object' && value !== null && 'code' in value;
  const code = isError ? String(value.code) : '';
  const text = isError && 'text' in value ? String(value.text) : `The node answered ${status}.`;
  if (!isCode(code)) return { kind: 'refused', code: 'INTERNAL', text };
  return code === 'UNKNOWN_OUTCOME' ? { kind: 'unknown', text } : { kind: 'refused', code, text };
}

function isCode(code: string): code is ErrorCode {
  return Object.hasOwn(errorTable, code);
}

export function textOf({ host, port }: ServerAddress): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return errorCodeOf(error) ?? error.message;
}
