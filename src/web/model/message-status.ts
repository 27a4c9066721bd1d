/** Delivery status of the user's own messages. */
import { type Conversation, isWrittenBy } from './conversations.ts';
import type { OutboxState } from './outbox.ts';

export type MessageStatus = 'waiting' | 'sent' | 'committed' | 'delivered' | 'read' | 'refused' | 'unknown';

/** Status of a received message. It is committed, or no node would have delivered it. */
export function statusOfMessage({ others }: Pick<Conversation, 'others'>, sequence: number): MessageStatus {
  if (others === null) return 'committed';
  if (others.read >= sequence) return 'read';
  return others.delivered >= sequence ? 'delivered' : 'committed';
}

/** Whether the status of a loaded message of the user can still change. */
export function awaitsProgress({ others, window }: Conversation, me: string): boolean {
  return (
    others !== null && window.messages.some((each) => each.sequence > others.read && isWrittenBy(each, me))
  );
}

export function statusOfEntry(state: OutboxState, isConnected: boolean): MessageStatus {
  return state.kind === 'sent' && !isConnected ? 'waiting' : state.kind;
}
