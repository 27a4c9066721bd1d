/** All sessions, with their expiry by idle time, by age and by number. Each entry looks at four list heads only. */
import { assert } from '../../base/assert.ts';
import { limits } from '../../base/limits.ts';
import { SequenceMap } from '../../base/sequence-map.ts';
import type { RecordedAnswer } from '../rows/answers-codec.ts';
import type { ChangeSet, Row } from '../rows/changes.ts';
import type { SessionData } from '../rows/row-codec.ts';
import type { EntryMetadata } from '../vocabulary/entry-metadata.ts';
import type { TokenId } from '../vocabulary/token-types.ts';
import type { AccountId, SessionId } from '../vocabulary/types.ts';
import { AnswerPacker } from './answer-packer.ts';
import { LoginOrder } from './login-order.ts';
import { Session } from './session.ts';
import { SessionIndex } from './session-index.ts';
import { UseOrder } from './use-order.ts';

/** All nodes of a cluster must have the same bounds, since answers depend on them. Tests lower them. */
export interface SessionBounds {
  readonly sessions: number;
  readonly spareSessions: number;
  readonly sessionIdleMs: number;
  readonly sessionAbsoluteMs: number;
  readonly anonymousSessionIdleMs: number;
  readonly inFlightPerSession: number;
  /** Login sessions of one account, and sessions derived from each of them. */
  readonly sessionsPerAccount: number;
  readonly derivedSessions: number;
}

export const defaultSessionBounds: SessionBounds = {
  sessions: limits.sessions,
  spareSessions: limits.spareSessions,
  sessionIdleMs: limits.sessionIdleMs,
  sessionAbsoluteMs: limits.sessionAbsoluteMs,
  anonymousSessionIdleMs: limits.anonymousSessionIdleMs,
  inFlightPerSession: limits.inFlightPerSession,
  sessionsPerAccount: limits.sessionsPerAccount,
  derivedSessions: limits.derivedSessions,
};

/** Uses are recorded at most once a minute, which bounds the writes of a busy session. */
const useGrainMs = 60_000;
/** How long an ended session answers retries. */
const tombstoneMs = 10 * 60_000;
/** Bounds the work of one entry. Expired sessions are refused before they are removed. */
const expiriesPerEntry = 16;

export class Sessions {
  readonly bounds: SessionBounds;
  readonly #changes: ChangeSet;
  readonly #byId = new Map<SessionId, Session>();
  /** An entry logs in at most one session. */
  readonly #byBoundIndex = new Map<number, Session>();
  readonly #byAccount = new SessionIndex<AccountId>();
  /** Live derived sessions by their parent. */
  readonly #derived = new SessionIndex<SessionId>();
  readonly #packer = new AnswerPacker();
  readonly #ended = new UseOrder();
  readonly #anonymous = new UseOrder();
  readonly #loggedIn = new UseOrder();
  readonly #byLogin = new LoginOrder((session) => !session.ended && this.#byId.get(session.id) === session);

  constructor(changes: ChangeSet, bounds: SessionBounds) {
    this.#changes = changes;
    this.bounds = bounds;
  }

  /** Includes ended sessions. */
  byId(id: SessionId): Session | undefined {
    return this.#byId.get(id);
  }

  /** The session that the entry at this log index logged in. Includes ended sessions. */
  byBoundIndex(index: number): Session | undefined {
    return this.#byBoundIndex.get(index);
  }

  /** Sorted by id, so that a restored node ends them in the same order. */
  of(account: AccountId): readonly Session[] {
    return this.#byAccount.of(account).sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  open(id: SessionId, secretHash: string, entry: EntryMetadata, parent: SessionId | null = null): Session {
    const data: SessionData = {
      id,
      secretHash,
      ended: false,
      account: null,
      token: null,
      parent,
      usedIndex: entry.index,
      usedMs: entry.clusterMs,
      boundIndex: 0,
      boundMs: 0,
      floor: 1,
      highest: 0,
      answers: new SequenceMap(),
    };
    const session = new Session(data, this.#packer);
    this.#insert(session);
    this.#changes.put(session);
    return session;
  }

  /** Creates a logged-in session for the account of `parent`. */
  derive(id: SessionId, secretHash: string, parent: Session, entry: EntryMetadata): void {
    const { account } = parent;
    assert(account !== null && parent.parent === null, 'derived from a session that logged in itself');
    this.bind(this.open(id, secretHash, entry, parent.id), account, entry);
  }

  /** The least recently used session derived from `parent`, if there is no room for another one. */
  oldestToMakeRoom(parent: Session): Session | null {
    if (this.#derived.count(parent.id) < this.bounds.derivedSessions) return null;
    return leastRecentlyUsed(this.#derived.of(parent.id));
  }

  /**
   * The least recently used session, if the account has too many. Counts logins and each access token separately: a program that forgets
   * its sessions logs nobody out.
   */
  oldestTooMany(account: AccountId, token: TokenId | null = null): Session | null {
    const most = token === null ? this.bounds.sessionsPerAccount : limits.sessionsPerToken;
    if (this.#byAccount.count(account) <= most) return null;
    const own = this.#byAccount.of(account).filter((one) => one.parent === null && one.token === token);
    return own.length > most ? leastRecentlyUsed(own) : null;
  }

  /** Records a use, at most once a minute. Also counts for the parent session. */
  use(session: Session, entry: EntryMetadata): void {
    const parent = session.parent === null ? undefined : this.#byId.get(session.parent);
    if (parent !== undefined) this.use(parent, entry);
    if (entry.clusterMs - session.usedMs >= useGrainMs) this.#moveToBack(session, entry, () => undefined);
  }

  bind(session: Session, account: AccountId, entry: EntryMetadata): void {
    this.#moveToBack(session, entry, () => session.bind(account, entry.index, entry.clusterMs));
    this.#byBoundIndex.set(entry.index, session);
    this.#byLogin.append(session, this.#byId.size);
    this.#index(session);
  }

  /** Ends the session and those derived from it. Returns all of them, the session first. */
  end(session: Session, entry: EntryMetadata): readonly Session[] {
    const all = [session, ...this.#derivedFrom(session)];
    for (const one of all) {
      this.#forget(one);
      this.#moveToBack(one, entry, () => one.end());
    }
    return all;
  }

  /** Deletes the session and those derived from it. Returns those that had not ended. */
  #remove(session: Session): readonly Session[] {
    const all = [session, ...this.#derivedFrom(session)];
    const alive = all.filter(({ ended }) => !ended);
    for (const one of all) {
      this.#forget(one);
      this.#orderOf(one).remove(one);
      this.#byId.delete(one.id);
      this.#byBoundIndex.delete(one.boundIndex);
      this.#changes.delete(one);
    }
    return alive;
  }

  record(session: Session, sequence: number, answer: RecordedAnswer): void {
    session.record(sequence, answer);
    this.#changes.put(session);
  }

  raiseFloor(session: Session, lowest: number): void {
    if (lowest <= session.floor) return;
    session.raiseFloor(lowest);
    this.#changes.put(session);
  }

  isDue(session: Session, clusterMs: number): boolean {
    return clusterMs >= session.usedMs + this.#idleMsOf(session) || this.#isTooOld(session, clusterMs);
  }

  /** Removes sessions that have expired or are too many. Returns those that had not ended. */
  expire(entry: EntryMetadata): readonly Session[] {
    let gone: readonly Session[] | null = null;
    for (let budget = expiriesPerEntry; budget > 0; budget--) {
      const session = this.#nextToGo(entry);
      if (session === null) break;
      const alive = this.#remove(session);
      if (alive.length > 0) gone = [...(gone ?? nobody), ...alive];
    }
    return gone ?? nobody;
  }

  /** Call it between entries. */
  packSome(clusterMs: number): void {
    this.#packer.packSome(clusterMs);
  }

  restore(all: readonly SessionData[]): void {
    const inOrderOfUse = [...all].sort((a, b) => a.usedIndex - b.usedIndex || (a.id < b.id ? -1 : 1));
    const restored = inOrderOfUse.map((data) => new Session(data, this.#packer));
    for (const session of restored) this.#insert(session);
    restored.sort((a, b) => a.boundIndex - b.boundIndex || (a.id < b.id ? -1 : 1));
    for (const session of restored) {
      if (session.account !== null && !session.ended) this.#byLogin.append(session, this.#byId.size);
    }
  }

  rows(): Iterable<Row> {
    return this.#byId.values();
  }

  clear(): void {
    this.#byId.clear();
    this.#byBoundIndex.clear();
    this.#byAccount.clear();
    this.#derived.clear();
    this.#packer.clear();
    for (const order of [this.#ended, this.#anonymous, this.#loggedIn, this.#byLogin]) order.clear();
  }

  #nextToGo({ clusterMs, format }: EntryMetadata): Session | null {
    const { sessions, spareSessions } = this.bounds;
    const isFull = this.#byId.size > sessions + (format < 8 ? 0 : spareSessions);
    const due =
      this.#dueFront(this.#ended, clusterMs, isFull) ??
      this.#dueFront(this.#anonymous, clusterMs, isFull) ??
      this.#dueFront(this.#loggedIn, clusterMs, this.#loggedIn.size > sessions);
    if (due !== null) return due;
    const oldest = this.#byLogin.front;
    return oldest !== null && this.#isTooOld(oldest, clusterMs) ? oldest : null;
  }

  #dueFront({ front }: UseOrder, clusterMs: number, areTooMany: boolean): Session | null {
    return front !== null && (areTooMany || this.isDue(front, clusterMs)) ? front : null;
  }

  #isTooOld(session: Session, clusterMs: number): boolean {
    if (session.account === null || session.ended) return false;
    return clusterMs >= session.boundMs + this.bounds.sessionAbsoluteMs;
  }

  #idleMsOf(session: Session): number {
    if (session.ended) return tombstoneMs;
    const idleMs = session.account === null ? this.bounds.anonymousSessionIdleMs : this.bounds.sessionIdleMs;
    return idleMs + useGrainMs;
  }

  #orderOf(session: Session): UseOrder {
    if (session.ended) return this.#ended;
    return session.account === null ? this.#anonymous : this.#loggedIn;
  }

  /** `change` may determine another list. */
  #moveToBack(session: Session, entry: EntryMetadata, change: () => void): void {
    this.#orderOf(session).remove(session);
    change();
    session.markUsed(entry.index, entry.clusterMs);
    this.#orderOf(session).append(session);
    this.#changes.put(session);
  }

  #insert(session: Session): void {
    this.#byId.set(session.id, session);
    if (session.boundIndex > 0) this.#byBoundIndex.set(session.boundIndex, session);
    this.#orderOf(session).append(session);
    if (!session.ended) this.#index(session);
  }

  /** Sorted, so that a restored node uses the same order. */
  #derivedFrom(session: Session): readonly Session[] {
    return this.#derived.of(session.id).sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  #index(session: Session): void {
    if (session.account !== null) this.#byAccount.add(session.account, session);
    if (session.parent !== null) this.#derived.add(session.parent, session);
  }

  #forget(session: Session): void {
    if (session.account !== null) this.#byAccount.remove(session.account, session);
    if (session.parent !== null) this.#derived.remove(session.parent, session);
  }
}

const nobody: readonly Session[] = [];

function leastRecentlyUsed(sessions: readonly Session[]): Session | null {
  return sessions.reduce<Session | null>(
    (oldest, one) => (oldest === null || isEarlier(one, oldest) ? one : oldest),
    null,
  );
}

function isEarlier(a: Session, b: Session): boolean {
  return a.usedIndex === b.usedIndex ? a.id < b.id : a.usedIndex < b.usedIndex;
}
