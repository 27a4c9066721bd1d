import type { ErrorCode } from '../../src/base/errors.ts';
import { limits } from '../../src/base/limits.ts';
import type { Violation } from './history.ts';

export type RequestedOperation =
  'send' | 'file' | 'history' | 'users' | 'find' | 'register' | 'login' | 'join' | 'delete' | 'amend';

/** A request and its outcome. */
export interface Answer {
  readonly client: string;
  readonly op: RequestedOperation;
  /** `line`: over a line dialect, without request numbers and automatic retries. */
  readonly through: 'library' | 'line';
  /** The session of the request had ended before the answer. */
  readonly inNextSession: boolean;
  readonly outcome: 'receipt' | 'unknown' | ErrorCode;
  readonly requestedAtMs: number;
  readonly atMs: number;
}

export interface LostSession {
  readonly client: string;
  readonly atMs: number;
}

/** When faults that affect clients began. */
export interface FaultTimes {
  /** First fault that a client can notice; null: none. */
  readonly sinceMs: number | null;
  /** First time that a disk was full; null: never. */
  readonly fullSinceMs: number | null;
  /** Time for which a client retries a change. */
  readonly giveUpMs: number;
  /** A session can end without a fault, while it is in use. */
  readonly areSessionsFull?: boolean;
}

/** Rejections that result from the request itself. Other checkers verify them. */
const codesByOperation: Readonly<Partial<Record<RequestedOperation, readonly ErrorCode[]>>> = {
  register: ['NAME_TAKEN', 'ALREADY_LOGGED_IN'],
  login: ['BAD_CREDENTIALS', 'ALREADY_LOGGED_IN'],
  join: ['GROUP_TAKEN', 'ALREADY_MEMBER'],
  amend: ['UNKNOWN_MESSAGE'],
};

const needLogin: ReadonlySet<RequestedOperation> = new Set(['send', 'file', 'history', 'amend']);
const reads: ReadonlySet<RequestedOperation> = new Set(['history', 'users', 'find']);

/**
 * Every answer other than a receipt needs a reason: the request itself, or a fault that outlasted the client's timeout. This detects
 * needless rejections, which lose no data.
 */
export function checkRefusals(answers: readonly Answer[], faults: FaultTimes): Violation[] {
  return answers
    .filter((answer) => !hasReason(answer, faults) && !precedesLogin(answer, answers))
    .map(({ client, op, outcome, requestedAtMs, atMs }) => {
      const asked = `${op} of ${client}, asked at ${seconds(requestedAtMs)}`;
      return { kind: 'refused', text: `${asked}, was told ${outcome} at ${seconds(atMs)} without a reason` };
    });
}

function hasReason(answer: Answer, faults: FaultTimes): boolean {
  const { op, outcome, atMs } = answer;
  if (outcome === 'unknown' && answer.inNextSession && faults.areSessionsFull === true) return true;
  switch (outcome) {
    case 'receipt':
      return true;
    case 'unknown':
    case 'UNAVAILABLE':
    case 'BUSY':
      return isSince(faults.sinceMs, atMs) && hasTimedOut(answer, faults);
    case 'LOW_SPACE':
      return isSince(faults.fullSinceMs, atMs);
    case 'AUTH_REQUIRED':
      return answer.inNextSession;
    default:
      return codesByOperation[op]?.includes(outcome) ?? false;
  }
}

/** An upload has connections of its own, so it can meet the end of the session before its client does. Then a login comes next. */
function precedesLogin(upload: Answer, answers: readonly Answer[]): boolean {
  if (upload.op !== 'file' || upload.outcome !== 'AUTH_REQUIRED') return false;
  const next = answers
    .slice(answers.indexOf(upload))
    .filter(({ client }) => client === upload.client)
    .find(({ op, outcome }) => op === 'login' || (outcome === 'receipt' && needLogin.has(op)));
  return next?.op === 'login';
}

function isSince(sinceMs: number | null, atMs: number): boolean {
  return sinceMs !== null && sinceMs <= atMs;
}

/** The library reports these outcomes only after its timeout, or after the end of the session. */
function hasTimedOut(answer: Answer, { giveUpMs }: FaultTimes): boolean {
  const { op, through, outcome, inNextSession, requestedAtMs, atMs } = answer;
  // A file takes several requests with a timeout each.
  if (through === 'line' || op === 'file' || (outcome === 'unknown' && inNextSession)) return true;
  return atMs - requestedAtMs >= (reads.has(op) ? limits.operationMs : giveUpMs);
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(3)} s`;
}
