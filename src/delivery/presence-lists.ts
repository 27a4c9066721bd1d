/** Presence data: a node's accounts with a checksum, other nodes' lists, and recent disconnections. */
import type { Timer } from '../base/clock.ts';
import type { AccountId } from '../chat/vocabulary/types.ts';
import type { PresenceFrame } from './presence-codec.ts';

/** Limits the size of another node's list. */
const partsMax = 1_000;

/** Accounts with an incremental checksum that does not depend on their order. */
export class AccountSet {
  /** Account → connection time. */
  readonly #accounts = new Map<AccountId, number>();
  #checksum = 0;

  get size(): number {
    return this.#accounts.size;
  }

  get checksum(): number {
    return this.#checksum;
  }

  has(account: AccountId): boolean {
    return this.#accounts.has(account);
  }

  since(account: AccountId): number | undefined {
    return this.#accounts.get(account);
  }

  add(account: AccountId, sinceMs: number): void {
    if (this.#accounts.has(account)) return;
    this.#accounts.set(account, sinceMs);
    this.#checksum = (this.#checksum + mixed(account)) >>> 0;
  }

  delete(account: AccountId): void {
    if (this.#accounts.delete(account)) this.#checksum = (this.#checksum - mixed(account)) >>> 0;
  }

  clear(): void {
    this.#accounts.clear();
    this.#checksum = 0;
  }

  list(): (readonly [account: AccountId, sinceMs: number])[] {
    return [...this.#accounts];
  }
}

/** Remembers since when recently disconnected accounts were online. Who reconnects soon was never offline. */
export class Departures {
  readonly #forMs: number;
  /** In order of disconnection. */
  readonly #offline = new Map<AccountId, { readonly sinceMs: number; readonly atMs: number }>();

  /** `forMs`: how long accounts are remembered. */
  constructor(forMs: number) {
    this.#forMs = forMs;
  }

  note(account: AccountId, sinceMs: number, nowMs: number): void {
    const known = this.since(account, nowMs) ?? sinceMs;
    this.#offline.delete(account);
    this.#offline.set(account, { sinceMs: Math.min(known, sinceMs), atMs: nowMs });
  }

  since(account: AccountId, nowMs: number): number | undefined {
    const offline = this.#offline.get(account);
    return offline !== undefined && nowMs - offline.atMs <= this.#forMs ? offline.sinceMs : undefined;
  }

  /** Deletes expired entries. */
  expire(nowMs: number): void {
    for (const [account, { atMs }] of this.#offline) {
      if (nowMs - atMs <= this.#forMs) return;
      this.#offline.delete(account);
    }
  }
}

/** Hashes an id to 32 bits, so that different sets have different sums. */
function mixed(account: AccountId): number {
  let bits = (account ^ Math.floor(account / 2 ** 32)) >>> 0;
  bits = Math.imul(bits ^ (bits >>> 16), 0x45d9f3b);
  bits = Math.imul(bits ^ (bits >>> 16), 0x45d9f3b);
  return (bits ^ (bits >>> 16)) >>> 0;
}

/** Another node's list: complete for one epoch up to one change, or unknown and empty. */
export class RemoteList {
  readonly #accounts = new AccountSet();
  readonly #onOffline: (account: AccountId, sinceMs: number) => void;
  #epoch: number | null = null;
  #sequence = 0;
  /** Parts received so far of a new list. */
  #parts: Extract<PresenceFrame, { kind: 'list' }>[] = [];
  #leaving: Timer | null = null;
  lastReceivedMs: number;
  askedMs = Number.NEGATIVE_INFINITY;

  /** `onOffline` is called for each account that leaves the list. */
  constructor(nowMs: number, onOffline: (account: AccountId, sinceMs: number) => void) {
    this.lastReceivedMs = nowMs;
    this.#onOffline = onOffline;
  }

  has(account: AccountId): boolean {
    return this.#accounts.has(account);
  }

  since(account: AccountId): number | undefined {
    return this.#accounts.since(account);
  }

  get size(): number {
    return this.#accounts.size;
  }

  get mayHaveAccounts(): boolean {
    return this.#epoch === null || this.#accounts.size > 0;
  }

  list(): (readonly [account: AccountId, sinceMs: number])[] {
    return this.#accounts.list();
  }

  /** False when the list must be requested again. */
  receive(frame: Exclude<PresenceFrame, { kind: 'ask' | 'typing' | 'note' }>, nowMs: number): boolean {
    this.lastReceivedMs = nowMs;
    switch (frame.kind) {
      case 'list':
        this.#receivePart(frame);
        return true;
      case 'delta':
        return this.#receiveDelta(frame);
      case 'digest':
        return this.#matches(frame);
    }
  }

  /** Cancels `leave`: the link is up again. */
  keep(): void {
    this.#leaving?.cancel();
    this.#leaving = null;
  }

  /** The link is down. `timer` clears the list unless `keep` comes first. */
  leave(timer: Timer): void {
    this.keep();
    this.#leaving = timer;
  }

  forget(): void {
    for (const [account, sinceMs] of this.#accounts.list()) this.#onOffline(account, sinceMs);
    this.#accounts.clear();
    this.#epoch = null;
    this.#parts = [];
  }

  drop(): void {
    this.keep();
    this.forget();
  }

  #receivePart(frame: Extract<PresenceFrame, { kind: 'list' }>): void {
    const [first] = this.#parts;
    const continues =
      first !== undefined &&
      first.epoch === frame.epoch &&
      first.sequence === frame.sequence &&
      first.parts === frame.parts &&
      frame.part === this.#parts.length;
    if (!continues) this.#parts = [];
    if ((!continues && frame.part !== 0) || frame.parts > partsMax) return;
    this.#parts.push(frame);
    if (this.#parts.length < frame.parts) return;
    const before = this.#accounts.list();
    this.#accounts.clear();
    for (const part of this.#parts) this.#addAll(part.accounts, part.since);
    for (const [account, sinceMs] of before) if (!this.has(account)) this.#onOffline(account, sinceMs);
    this.#parts = [];
    this.#epoch = frame.epoch;
    this.#sequence = frame.sequence;
  }

  #receiveDelta(frame: Extract<PresenceFrame, { kind: 'delta' }>): boolean {
    const follows = frame.epoch === this.#epoch && frame.sequence === this.#sequence + 1;
    if (!follows) return frame.epoch === this.#epoch && frame.sequence <= this.#sequence;
    this.#sequence = frame.sequence;
    this.#addAll(frame.up, frame.since);
    for (const account of frame.down) this.#remove(account);
    return true;
  }

  #remove(account: AccountId): void {
    const sinceMs = this.#accounts.since(account);
    if (sinceMs !== undefined) this.#onOffline(account, sinceMs);
    this.#accounts.delete(account);
  }

  #addAll(accounts: readonly AccountId[], since: readonly number[]): void {
    for (const [at, account] of accounts.entries()) this.#accounts.add(account, since[at] ?? 0);
  }

  #matches(frame: Extract<PresenceFrame, { kind: 'digest' }>): boolean {
    return (
      frame.epoch === this.#epoch &&
      frame.sequence === this.#sequence &&
      frame.count === this.#accounts.size &&
      frame.checksum === this.#accounts.checksum
    );
  }
}
