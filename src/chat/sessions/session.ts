/** A client's session: its account, and the answers to its recent requests. */
import { assert } from '../../base/assert.ts';
import {
  type Answers,
  type PackedAnswers,
  packAnswers,
  type RecordedAnswer,
  unpackAnswers,
} from '../rows/answers-codec.ts';
import type { Row } from '../rows/changes.ts';
import { encodeSession, rowPrefix, type SessionData } from '../rows/row-codec.ts';
import type { TokenId } from '../vocabulary/token-types.ts';
import type { AccountId, RejectionCode, SessionId } from '../vocabulary/types.ts';
import type { SessionView } from '../vocabulary/view.ts';
import type { AnswerPacker } from './answer-packer.ts';

export class Session implements SessionView, SessionData, Row {
  readonly id: SessionId;
  readonly secretHash: string;
  readonly parent: SessionId | null;
  noted = false;
  /** Neighbours in the session's list. Written by `UseOrder` only. */
  earlier: Session | null = null;
  later: Session | null = null;
  #ended: boolean;
  #account: AccountId | null;
  #token: TokenId | null;
  #usedIndex: number;
  #usedMs: number;
  #boundIndex: number;
  #boundMs: number;
  #floor: number;
  #highest: number;
  /** Answers to requests from `floor` on, at most `inFlightPerSession`. */
  #answers: Answers | PackedAnswers;
  readonly #packer: AnswerPacker;

  constructor(data: SessionData, packer: AnswerPacker) {
    this.id = data.id;
    this.secretHash = data.secretHash;
    this.parent = data.parent;
    this.#ended = data.ended;
    this.#account = data.account;
    this.#token = data.token;
    this.#usedIndex = data.usedIndex;
    this.#usedMs = data.usedMs;
    this.#boundIndex = data.boundIndex;
    this.#boundMs = data.boundMs;
    this.#floor = data.floor;
    this.#highest = data.highest;
    this.#answers = data.answers;
    this.#packer = packer;
    if (typeof data.answers !== 'string') packer.noteUnpacked(this);
  }

  get key(): string {
    return rowPrefix.session + this.id;
  }

  /** An ended session answers retries and accepts nothing new. */
  get ended(): boolean {
    return this.#ended;
  }

  get account(): AccountId | null {
    return this.#account;
  }

  /** The access token that opened it and limits its rights; null: a login. */
  get token(): TokenId | null {
    return this.#token;
  }

  /** Log index of the last recorded use. With the id it determines the session's position in its list. */
  get usedIndex(): number {
    return this.#usedIndex;
  }

  /** Cluster time of `usedIndex`. The real last use is up to a minute later. */
  get usedMs(): number {
    return this.#usedMs;
  }

  /** Log index of its login; 0 before. */
  get boundIndex(): number {
    return this.#boundIndex;
  }

  /** Cluster time of its login; 0 before. */
  get boundMs(): number {
    return this.#boundMs;
  }

  /** Lowest sequence that the client still waits for. Never decreases; answers below it are deleted. */
  get floor(): number {
    return this.#floor;
  }

  get highest(): number {
    return this.#highest;
  }

  get answers(): Answers | PackedAnswers {
    return this.#answers;
  }

  answerTo(sequence: number): RecordedAnswer | undefined {
    return sequence > this.#highest ? undefined : this.#unpacked().get(sequence);
  }

  rejectionOf(sequence: number): RejectionCode | null {
    const result = this.answerTo(sequence)?.result;
    return result?.ok === false ? result.code : null;
  }

  answered(sequence: number): boolean {
    return this.answerTo(sequence) !== undefined;
  }

  encode(): Uint8Array {
    return encodeSession(this);
  }

  markUsed(index: number, clusterMs: number): void {
    this.#usedIndex = index;
    this.#usedMs = clusterMs;
  }

  bind(account: AccountId, index: number, clusterMs: number): void {
    assert(this.#account === null && !this.#ended, 'a session is bound once');
    this.#account = account;
    this.#boundIndex = index;
    this.#boundMs = clusterMs;
  }

  /** To be called before `bind`. */
  restrictTo(token: TokenId): void {
    assert(this.#account === null && this.#token === null, 'a session is opened by one token');
    this.#token = token;
  }

  end(): void {
    this.#ended = true;
  }

  record(sequence: number, answer: RecordedAnswer): void {
    assert(sequence >= this.#floor && !this.answered(sequence), 'an answer is recorded once');
    this.#unpacked().set(sequence, answer);
    if (sequence > this.#highest) this.#highest = sequence;
  }

  /** Deletes the answers below `lowest`. */
  raiseFloor(lowest: number): void {
    if (lowest <= this.#floor) return;
    const answers = this.#unpacked();
    if (lowest - this.#floor < answers.size) {
      for (let sequence = this.#floor; sequence < lowest; sequence++) answers.delete(sequence);
    } else {
      answers.forEach((_answer, sequence) => {
        if (sequence < lowest) answers.delete(sequence);
      });
    }
    this.#floor = lowest;
  }

  packAnswers(): void {
    if (typeof this.#answers !== 'string') this.#answers = packAnswers(this.#answers);
  }

  #unpacked(): Answers {
    if (typeof this.#answers === 'string') {
      this.#answers = unpackAnswers(this.#answers);
      this.#packer.noteUnpacked(this);
    }
    return this.#answers;
  }
}
