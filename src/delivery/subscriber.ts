import type { StateChange } from '../chat/vocabulary/change-types.ts';
import type { GroupEvent } from '../chat/vocabulary/group-types.ts';
import type { AccountId, CursorAdvance, DeliveryReceipt } from '../chat/vocabulary/types.ts';
import type { AmendmentPush, Push } from './ports.ts';

/** Receives the events of one account. Methods must not throw; each may end the subscription. */
export interface Subscriber {
  readonly account: AccountId;
  /** See `Sink`. */
  readonly wantsEveryReaction?: boolean;
  /** Many events wait for this subscriber. */
  readonly isBacklogged?: boolean;
  message(push: Push): void;
  amended(push: AmendmentPush): void;
  /**
   * Notifications from here on are sent once, and not again after a reconnection. Another member of a direct conversation has received or
   * read messages.
   */
  advanced(advance: CursorAdvance): void;
  /** A message of this account was delivered. The view keeps the receipt until it is confirmed. */
  receipt(receipt: DeliveryReceipt): void;
  group(event: GroupEvent): void;
  changed(change: StateChange): void;
  accountDeleted(): void;
  /** Events up to the hub's index were skipped: read them from the store. */
  reset(): void;
  /** This node gets no further events for now, while others do: the client should connect to one of them. */
  stalled?(): void;
}
