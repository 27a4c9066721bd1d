/** Changes of the state beside messages and membership. Sent once to those who are online; others read the state. */
import type { AccountId, ConversationId } from './ids.ts';
import type { Preferences } from './profile-types.ts';

/** For the members of the conversation. */
type ConversationChange = { readonly conversation: ConversationId; readonly by: AccountId } & (
  | { readonly what: 'group'; readonly group: string; readonly field: GroupField }
  | { readonly what: 'pin'; readonly sequence: number; readonly pinned: boolean }
);

export type GroupField = 'topic' | 'description' | 'private' | 'password' | 'moderators';

/** For the connections of one account. */
export type OwnChange = { readonly conversation: ConversationId } & (
  | { readonly what: 'preferences'; readonly preferences: Preferences }
  | { readonly what: 'read'; readonly sequence: number }
  | { readonly what: 'thread'; readonly sequence: number; readonly read: number; readonly following: boolean }
);

export type StateChange =
  /** Display name, status or picture. For everybody. With `freedName`, which delivery adds, the account is deleted. */
  | { readonly what: 'person'; readonly account: AccountId; readonly freedName?: string }
  | ConversationChange
  | (OwnChange & { readonly account: AccountId });
