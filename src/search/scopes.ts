/** Index terms for the readers and the sender of a message. */
import type { AccountId, ConversationId } from '../chat/vocabulary/types.ts';
import type { ConversationView } from '../chat/vocabulary/view.ts';

/** The scopes of a conversation's messages; see `ConversationId`. */
export function scopesOf(conversation: ConversationId): readonly string[] {
  const [kind, first = '', second = ''] = conversation.split(':');
  if (kind === 'd') return first === second ? [`a${first}`] : [`a${first}`, `a${second}`];
  return kind === 'g' ? [`g${first}`] : ['lobby'];
}

/** Scopes that match all messages of these conversations. The account's own scope covers its direct messages. */
export function scopesFor(account: AccountId, conversations: readonly ConversationView[]): readonly string[] {
  const scopes = new Set<string>();
  for (const { kind, id } of conversations) {
    for (const scope of kind === 'direct' ? [`a${account}`] : scopesOf(id)) scopes.add(scope);
  }
  return [...scopes];
}

export function senderScope(account: AccountId): string {
  return `f${account}`;
}

/** Marks messages that are files. */
export const fileScope = 'file';
