/** Types of Web Push. A browser's endpoint and keys are secrets, which the state holds only encrypted. */
import type { AccountId, SessionId } from './ids.ts';

export interface PushSubscription {
  /** Keyed hash of the endpoint. */
  readonly id: string;
  readonly account: AccountId;
  /** The login that it ends with. */
  readonly session: SessionId;
  /** Endpoint and keys, encrypted with a key that is derived from the cluster key. */
  readonly sealed: string;
  /** Notifications hold sender and text. */
  readonly hasContent: boolean;
  /** Log index of its creation. Earlier messages are not pushed. */
  readonly index: number;
}

export interface PushView {
  readonly size: number;
  /** Log index up to which all notifications were sent or given up. */
  readonly cursor: number;
  byId(id: string): PushSubscription | undefined;
  /** Oldest first. Includes those whose login has ended, until the leader removes them. */
  of(account: AccountId): readonly PushSubscription[];
  /** Those with a subscription, unordered. */
  accounts(): Iterable<AccountId>;
}
