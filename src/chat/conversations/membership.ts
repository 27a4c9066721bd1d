/** An account's membership in a conversation, with its cursors. */
import { limits } from '../../base/limits.ts';
import type { AccountId, MembershipData } from '../vocabulary/types.ts';

/** Shared by nearly all memberships. */
const none: readonly number[] = [];

export function wasDelivered({ delivered, outOfOrderAcks }: MembershipData, sequence: number): boolean {
  return sequence <= delivered || outOfOrderAcks.includes(sequence);
}

export class Membership implements MembershipData {
  readonly account: AccountId;
  readonly joinedIndex: number;
  readonly joinedBehind: number;
  /** Never decreases, never above the last message. */
  #delivered: number;
  /** The same. May be above `delivered`: who replies has read, even if another device has not received the message. */
  #read: number;
  /** Ascending, all above `delivered` + 1. */
  #outOfOrderAcks: readonly number[];

  constructor(data: MembershipData) {
    this.account = data.account;
    this.joinedIndex = data.joinedIndex;
    this.joinedBehind = data.joinedBehind;
    this.#delivered = data.delivered;
    this.#read = data.read;
    this.#outOfOrderAcks = data.outOfOrderAcks.length === 0 ? none : [...data.outOfOrderAcks];
  }

  get delivered(): number {
    return this.#delivered;
  }

  get read(): number {
    return this.#read;
  }

  get outOfOrderAcks(): readonly number[] {
    return this.#outOfOrderAcks;
  }

  /** False when nothing moved. */
  deliver(sequence: number, last: number): boolean {
    if (sequence <= this.#delivered || sequence > last) return false;
    this.#delivered = sequence;
    this.#absorb();
    return true;
  }

  markRead(sequence: number, last: number): boolean {
    if (sequence <= this.#read || sequence > last) return false;
    this.#read = sequence;
    return true;
  }

  /**
   * Records a message that may be delivered out of order. Beyond `limits.outOfOrderAcksPerMember` such a message is not recorded, and is delivered
   * again after a reconnection.
   */
  acknowledge(sequence: number, last: number): boolean {
    if (sequence === this.#delivered + 1) return this.deliver(sequence, last);
    if (sequence > last || wasDelivered(this, sequence)) return false;
    if (this.#outOfOrderAcks.length >= limits.outOfOrderAcksPerMember) return false;
    this.#outOfOrderAcks = [...this.#outOfOrderAcks, sequence].sort((a, b) => a - b);
    return true;
  }

  #absorb(): void {
    let absorbed = 0;
    for (const sequence of this.#outOfOrderAcks) {
      if (sequence > this.#delivered + 1) break;
      this.#delivered = Math.max(this.#delivered, sequence);
      absorbed++;
    }
    if (absorbed > 0) this.#outOfOrderAcks = this.#outOfOrderAcks.slice(absorbed);
  }
}
