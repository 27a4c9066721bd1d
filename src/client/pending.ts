/** An unanswered request of the client. */

import { type ErrorCode, errorTable } from '../base/errors.ts';
import { limits } from '../base/limits.ts';
import type { Part } from '../protocol/compact-frames.ts';
import type { ClientRequest } from '../protocol/operations.ts';
import { isLogin, isPipelined, isRead } from '../protocol/request-kinds.ts';
import type { Reply, Success } from '../protocol/requests.ts';

export interface Pending {
  readonly request: ClientRequest;
  readonly numbered: boolean;
  readonly alone: boolean;
  /** Repeated even after rejections that are final for other requests. */
  readonly insists: boolean;
  readonly settle: (reply: Reply) => void;
  readonly onNumber: (number: number) => void;
  readonly giveUpAtMs: number;
  /** `n` of a change, `q` of a read; 0 until first sent. */
  number: number;
  state: 'queued' | 'sent' | 'waiting';
  /** When it was sent, or may be sent again. */
  atMs: number;
  attempts: number;
  /** An earlier attempt may have been executed. */
  uncertain: boolean;
  refusal: { readonly code: ErrorCode; readonly text: string } | null;
  restarted: boolean;
  /** The parts received of a list that spans several replies. */
  parts: Success[] | null;
}

export function pendingOf(
  request: ClientRequest,
  nowMs: number,
  giveUpAtMs: number,
  settle: (reply: Reply) => void,
  onNumber: Pending['onNumber'] = () => undefined,
): Pending {
  const numbered = !isRead(request);
  return {
    request: nativeForm(request),
    numbered,
    alone: numbered && !isPipelined(request),
    insists: request.op === 'enter-token',
    settle,
    onNumber,
    giveUpAtMs,
    number: 0,
    state: 'queued',
    atMs: nowMs,
    attempts: 0,
    uncertain: false,
    refusal: null,
    restarted: false,
    parts: null,
  };
}

/** Only line clients request receipts; sessions get the event `delivered` for every message. */
function nativeForm(request: ClientRequest): ClientRequest {
  if (request.op !== 'send' || request.receipt === undefined) return request;
  const { receipt: _receipt, ...rest } = request;
  return rest;
}

export function isCertainlyUndone({ state, uncertain }: Pending): boolean {
  return state !== 'sent' && !uncertain;
}

export function outcomeWithoutSession(pending: Pending, wasLoggedIn: boolean): Reply {
  const { request } = pending;
  const needsLogin = !isLogin(request) && request.op !== 'register' && request.op !== 'reset-password';
  return needsLogin && !wasLoggedIn && isCertainlyUndone(pending)
    ? { kind: 'rejection', code: 'AUTH_REQUIRED', text: errorTable.AUTH_REQUIRED.text }
    : { kind: 'unknown', text: errorTable.SESSION_EXPIRED.text };
}

export function outcomeWhenGivenUp(pending: Pending): Reply {
  if (pending.numbered && !isCertainlyUndone(pending)) {
    return { kind: 'unknown', text: errorTable.UNKNOWN_OUTCOME.text };
  }
  const { code, text } = pending.refusal ?? { code: 'UNAVAILABLE', text: errorTable.UNAVAILABLE.text };
  return { kind: 'rejection', code, text };
}

/** `low`: the lowest number that is unanswered. */
export function partOf(pending: Pending, low: number): Part {
  const { request } = pending;
  if (isPlainSend(request)) return { op: 'send', to: request.to, text: request.text, n: pending.number, low };
  const numbers = pending.numbered ? `"n":${pending.number},"low":${low}` : `"q":${pending.number}`;
  // Appended to the encoded object: copying the request to add two numbers took longer than encoding it.
  return `${JSON.stringify(request).slice(0, -1)},${numbers}}`;
}

/** Programs in plain JavaScript may pass anything, which the node refuses with a reason if it comes as JSON. */
export function isPlainSend(request: ClientRequest): request is Extract<ClientRequest, { op: 'send' }> {
  if (request.op !== 'send' || typeof request.to !== 'string' || typeof request.text !== 'string')
    return false;
  return Object.keys(request).length === 3;
}

/** Nodes close a connection that sends a larger frame. The margin is for the numbers. */
export function fitsFrame(request: ClientRequest): boolean {
  const largest = limits.frameBytes - 128;
  let characters = 0;
  if (isPlainSend(request)) characters = request.to.length + request.text.length;
  else for (const value of Object.values(request)) if (typeof value === 'string') characters += value.length;
  // JSON writes one UTF-16 unit in at most six bytes.
  if (characters * 6 + 128 <= largest) return true;
  return new TextEncoder().encode(JSON.stringify(request)).length <= largest;
}
