/** Decides whether a request runs. A retry gets the first answer; a request whose answer may have been deleted is refused. */

import type { RecordedAnswer } from '../rows/answers-codec.ts';
import type { EntryMetadata } from '../vocabulary/entry-metadata.ts';
import type { AccountId, Actor, Numbering, RejectionCode, Result, SessionId } from '../vocabulary/types.ts';
import type { KeyedAnswers } from './keyed-answers.ts';
import type { Session } from './session.ts';
import type { Sessions } from './sessions.ts';

export type Admission =
  /** Record the result under this fingerprint. */
  | { readonly kind: 'run'; readonly session: Session; readonly fingerprint: number }
  /** No effect and no event. Refusals are not recorded, so the number can be used again. */
  | { readonly kind: 'answer'; readonly result: Result };

/** What the decision needs to know of a request. */
export interface RequestIdentity {
  /** Distinguishes a retry from another request with the same number or key. */
  readonly fingerprint: number;
  /** Whether a session may begin with it. */
  readonly opensSession: boolean;
}

export function admit(
  sessions: Sessions,
  numbering: Numbering,
  request: RequestIdentity,
  entry: EntryMetadata,
): Admission {
  const { sequence, lowest } = numbering;
  if (lowest < 1 || sequence < lowest) return refuse('BAD_REQUEST');
  const session =
    liveSession(sessions, numbering.session, entry) ?? openSession(sessions, numbering, request, entry);
  if (session === null) return refuse('SESSION_EXPIRED');
  if (typeof session === 'string') return refuse(session);
  // Do not reveal that the session exists.
  if (session.secretHash !== numbering.secretHash) return refuse('SESSION_EXPIRED');

  const { fingerprint } = request;
  const recorded = session.answerTo(sequence);
  if (recorded !== undefined) return { kind: 'answer', result: repeat(recorded, fingerprint) };
  if (session.ended) return refuse('SESSION_EXPIRED');
  sessions.use(session, entry);
  sessions.raiseFloor(session, lowest);
  if (sequence < session.floor) return refuse('STALE_SEQUENCE');
  if (sequence - session.floor >= sessions.bounds.inFlightPerSession) return refuse('TOO_MANY_IN_FLIGHT');
  return { kind: 'run', session, fingerprint };
}

/** See `ChatView.answerWithoutLogin`. Changes nothing. */
export function answerWithoutLogin(
  sessions: Sessions,
  numbering: Numbering,
  fingerprint: number,
  clusterMs: number,
): Result {
  const session = liveSession(sessions, numbering.session, { clusterMs });
  if (session?.secretHash !== numbering.secretHash) return { ok: false, code: 'SESSION_EXPIRED' };
  const recorded = session.answerTo(numbering.sequence);
  if (recorded === undefined) return { ok: false, code: session.ended ? 'SESSION_EXPIRED' : 'AUTH_REQUIRED' };
  return repeat(recorded, fingerprint);
}

/** The session of an unnumbered request; null if it has none or the session has ended. */
export function admitAsked(
  sessions: Sessions,
  { account, session: id }: Actor,
  entry: EntryMetadata,
): Session | null {
  const session = id === null ? null : liveSession(sessions, id, entry);
  if (session === null || session.ended || session.account !== account) return null;
  sessions.use(session, entry);
  return session;
}

type KeyAdmission = { readonly kind: 'run' } | { readonly kind: 'answer'; readonly result: Result };

/** The same for a key. Keys belong to the account, so they also work in its next session. */
export function admitKey(
  answers: KeyedAnswers,
  account: AccountId,
  key: string,
  { fingerprint }: RequestIdentity,
  entry: EntryMetadata,
): KeyAdmission {
  const recorded = answers.answer(account, key, entry.clusterMs);
  if (recorded !== undefined) return { kind: 'answer', result: repeat(recorded, fingerprint) };
  const error = answers.quotaError(account);
  return error === null ? { kind: 'run' } : { kind: 'answer', result: { ok: false, code: error } };
}

function repeat(recorded: RecordedAnswer, fingerprint: number): Result {
  return recorded.fingerprint === fingerprint ? recorded.result : { ok: false, code: 'CONFLICT' };
}

function refuse(code: RejectionCode): Admission {
  return { kind: 'answer', result: { ok: false, code } };
}

/** Ignores an expired session that is not removed yet. */
function liveSession(
  sessions: Sessions,
  id: SessionId,
  entry: Pick<EntryMetadata, 'clusterMs'>,
): Session | null {
  const session = sessions.byId(id);
  return session === undefined || sessions.isDue(session, entry.clusterMs) ? null : session;
}

/** Request 1 opens a session, if its command allows that. */
function openSession(
  sessions: Sessions,
  numbering: Numbering,
  { opensSession }: RequestIdentity,
  entry: EntryMetadata,
): Session | RejectionCode | null {
  if (numbering.sequence !== 1 || sessions.byId(numbering.session) !== undefined) return null;
  if (!opensSession) return null;
  if (!isSessionId(numbering.session) || !isSecretHash(numbering.secretHash)) return 'BAD_REQUEST';
  return sessions.open(numbering.session, numbering.secretHash, entry);
}

const sessionIdChars = 32;
const secretHashChars = 64;

export function isSessionId(id: string): boolean {
  return isHex(id, sessionIdChars);
}

export function isSecretHash(hash: string): boolean {
  return isHex(hash, secretHashChars);
}

function isHex(text: string, chars: number): boolean {
  return text.length === chars && /^[0-9a-f]+$/.test(text);
}
