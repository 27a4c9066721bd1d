/** The state of the chat page. */

import type { GroupEntry, MemberEntry, MessageEntry } from '../../protocol/requests.ts';
import type { Conversation, Conversations } from './conversations.ts';
import { replaceConversation } from './conversations.ts';
import type { Directory } from './directory.ts';
import type { FailoverStatus } from './failover.ts';
import type { Outbox } from './outbox.ts';
import { noOwnership, type Ownership } from './ownership.ts';
import type { Typing } from './presence.ts';
import type { Overview } from './route.ts';
import type { FollowedThread, OpenThread, ThreadRoot } from './threads.ts';

export type Phase = 'starting' | 'login' | 'chat';
export type LanguageChoice = 'system' | 'en' | 'de';
export type ThemeChoice = 'system' | 'light' | 'dark';
/** Notifications while no page is open: `plain` ones name neither sender nor text. */
export type PushChoice = 'off' | 'plain' | 'content';

export interface Settings {
  readonly language: LanguageChoice;
  readonly theme: ThemeChoice;
  readonly notifies: boolean;
  readonly playsSound: boolean;
  readonly push: PushChoice;
  /** The user has accepted or declined the offer of notifications. */
  readonly hasAnsweredOffer: boolean;
  /** Keys of the collapsed sections of the list. */
  readonly collapsed: readonly string[];
  /** The latest first. */
  readonly recentEmoji: readonly string[];
}

export interface MessagePlace {
  readonly conversation: string;
  readonly sequence: number;
}

export type GroupTab = 'members' | 'about' | 'settings' | 'webhooks';

export type Dialog =
  /** `text`: prefilled. */
  | { readonly kind: 'jump'; readonly text?: string }
  | { readonly kind: 'new-group'; readonly group?: string }
  | { readonly kind: 'join-group'; readonly group: string; readonly closed: boolean }
  | { readonly kind: 'join-by-link'; readonly conversation: string; readonly code: string }
  /** Of the open group. */
  | { readonly kind: 'group'; readonly tab: GroupTab }
  | { readonly kind: 'conversation-menu' | 'section'; readonly conversation: string }
  | { readonly kind: 'person'; readonly name: string }
  | { readonly kind: 'new-conversation' | 'invite' | 'pins' | 'search' | 'failed' }
  | { readonly kind: 'own-menu' | 'status' | 'account' | 'settings' | 'help' }
  | ({ readonly kind: 'delete-message' } & MessagePlace)
  | { readonly kind: 'message-menu'; readonly message: MessageEntry; readonly thread: ThreadRoot }
  | { readonly kind: 'reaction'; readonly message: MessageEntry }
  | { readonly kind: 'emoji'; readonly thread: ThreadRoot }
  | { readonly kind: 'gallery'; readonly message: MessageEntry };

/** What a composer sends. `thread` says which composer. */
export type ComposerMode =
  | { readonly kind: 'new' }
  | { readonly kind: 'reply' | 'edit'; readonly sequence: number; readonly thread: ThreadRoot };

/** What is loaded only for the open conversation. */
export interface Details {
  /** Of a large group at first only some, and the user. */
  readonly members: readonly MemberEntry[];
  readonly memberCount: number;
  readonly pins: readonly MessageEntry[];
  readonly commands: readonly { readonly name: string; readonly description: string }[];
}

export const noDetails: Details = { members: [], memberCount: 0, pins: [], commands: [] };

export interface AppState {
  readonly phase: Phase;
  /** Why the login page is shown, unless the user logged out. */
  readonly loginReason: 'session-lost' | null;
  readonly me: string;
  readonly node: number | null;
  readonly leader: number | null;
  readonly failover: FailoverStatus | null;
  readonly conversations: Conversations;
  readonly isListLoaded: boolean;
  readonly openId: string | null;
  readonly details: Details;
  /** Shown instead of a conversation. */
  readonly overview: Overview | null;
  readonly thread: OpenThread | null;
  readonly followedThreads: readonly FollowedThread[];
  readonly areThreadsLoaded: boolean;
  readonly people: Directory;
  /** Then `people` has only those whom the page has needed, and `online` only the contacts whom it may show. */
  readonly isLargeTeam: boolean;
  /** All groups that the user can see, by conversation id. */
  readonly groups: ReadonlyMap<string, GroupEntry>;
  /** A message has arrived that deserves a notification. */
  readonly offersNotifications: boolean;
  /** The page's URL names a group that does not exist. */
  readonly isUnknownGroup: boolean;
  readonly ownership: Ownership;
  readonly loading: { readonly older: boolean; readonly newer: boolean };
  /** Messages of the open conversation could not be loaded. */
  readonly hasLoadFailed: boolean;
  readonly composerMode: ComposerMode;
  /** Counts how often the open conversation was opened again, which resets its scroll position. */
  readonly reopenings: number;
  /** A message to scroll to when its conversation opens. */
  readonly scrollTarget: (MessagePlace & { readonly thread: ThreadRoot }) | null;
  readonly outbox: Outbox;
  readonly online: ReadonlySet<string>;
  readonly typing: Typing;
  readonly dialog: Dialog | null;
  /** Announced by screen readers. */
  readonly announced: string;
  /** Shown for a few seconds. */
  readonly error: string | null;
  readonly settings: Settings;
}

export const defaultSettings: Settings = {
  language: 'system',
  theme: 'system',
  notifies: false,
  playsSound: true,
  push: 'off',
  hasAnsweredOffer: false,
  collapsed: [],
  recentEmoji: ['👍', '✅', '👀', '❤️', '😄', '🎉', '🙏', '😮'],
};

export function initialState(settings: Settings): AppState {
  return {
    phase: 'starting',
    loginReason: null,
    me: '',
    node: null,
    leader: null,
    failover: null,
    conversations: new Map(),
    isListLoaded: false,
    openId: null,
    details: noDetails,
    overview: null,
    thread: null,
    followedThreads: [],
    areThreadsLoaded: false,
    people: new Map(),
    isLargeTeam: false,
    groups: new Map(),
    offersNotifications: false,
    isUnknownGroup: false,
    ownership: noOwnership,
    loading: { older: false, newer: false },
    hasLoadFailed: false,
    composerMode: { kind: 'new' },
    reopenings: 0,
    scrollTarget: null,
    outbox: [],
    online: new Set(),
    typing: new Map(),
    dialog: null,
    announced: '',
    error: null,
    settings,
  };
}

export function selectOpen({ openId, conversations }: AppState): Conversation | null {
  return openId === null ? null : (conversations.get(openId) ?? null);
}

/** Whether the user owns or moderates the open group. */
export function selectCanModerate({ details, me }: AppState): boolean {
  return details.members.some(({ name, owner, moderator }) => name === me && (owner || moderator === true));
}

/** Returns the same state if the conversation is unknown or unchanged. */
export function changeConversation(
  state: AppState,
  id: string,
  change: (known: Conversation) => Conversation,
): AppState {
  const known = state.conversations.get(id);
  if (known === undefined) return state;
  const next = change(known);
  return next === known ? state : { ...state, conversations: replaceConversation(state.conversations, next) };
}
