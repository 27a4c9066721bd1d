/** One method for each request, with a typed outcome. */

import { limits } from '../base/limits.ts';
import type { ClientRequest } from '../protocol/operations.ts';
import type { Reply, Success } from '../protocol/requests.ts';
import type {
  AmendmentsOptions,
  FindOptions,
  HistoryOptions,
  Outcome,
  ProfileChange,
  RegistrationExtras,
  RequestOf,
  SendOptions,
} from './types.ts';

export abstract class ClientRequests {
  register(user: string, password: string, extras: RegistrationExtras = {}): Promise<Outcome<'register'>> {
    return this.ask({ op: 'register', user, password, ...extras });
  }

  login(user: string, password: string): Promise<Outcome<'login'>> {
    return this.ask({ op: 'login', user, password });
  }

  /** Ends the session. The next request starts another one. */
  logout(): Promise<Outcome<'logout'>> {
    return this.ask({ op: 'logout' });
  }

  /** Deletes the account of the logged-in user, whose name confirms it, and ends the session. */
  deleteAccount(user: string): Promise<Outcome<'delete'>> {
    return this.ask({ op: 'delete', user });
  }

  /** Ends all other sessions of the account. */
  changePassword(current: string, password: string): Promise<Outcome<'change-password'>> {
    return this.ask({ op: 'change-password', current, password });
  }

  /** Null removes a field; omitted fields stay unchanged. */
  setProfile(profile: ProfileChange): Promise<Outcome<'set-profile'>> {
    return this.ask({ op: 'set-profile', ...profile });
  }

  /** The account of the logged-in user. */
  profile(): Promise<Outcome<'profile'>> {
    return this.ask({ op: 'profile' });
  }

  /** The user's access tokens. Not available to sessions that use one. */
  tokens(): Promise<Outcome<'tokens'>> {
    return this.ask({ op: 'tokens' });
  }

  revokeToken(id: number): Promise<Outcome<'revoke-token'>> {
    return this.ask({ op: 'revoke-token', id });
  }

  /** `to`: a user's name, `#` and a group's name, or `#lobby`. `text`: 1 to 8,192 bytes of UTF-8. */
  send(to: string, text: string, options: SendOptions = {}): Promise<Outcome<'send'>> {
    return this.ask({ op: 'send', to, text, ...options });
  }

  /** Changes the text of an own message. `conversation`: its id, as in messages. */
  edit(conversation: string, sequence: number, text: string): Promise<Outcome<'edit'>> {
    return this.ask({ op: 'edit', conversation, sequence, text });
  }

  /** Deletes an own message, or any message in an own group. */
  deleteMessage(conversation: string, sequence: number): Promise<Outcome<'delete-message'>> {
    return this.ask({ op: 'delete-message', conversation, sequence });
  }

  /** `reaction`: an emoji or a short word, at most 32 bytes. `remove` withdraws it. */
  react(
    conversation: string,
    sequence: number,
    reaction: string,
    options: { readonly remove?: boolean } = {},
  ): Promise<Outcome<'react'>> {
    return this.ask({ op: 'react', conversation, sequence, reaction, ...options });
  }

  /** Subscribes to the events `presence` (first with all online users) and `typing`, also on later connections. */
  watch(on = true): Promise<Outcome<'watch'>> {
    return this.ask({ op: 'watch', on });
  }

  /** Tells the subscribers in the conversation that the user is typing. `address`: as in `send`, or a conversation id. */
  typing(address: string): Promise<Outcome<'typing'>> {
    return this.ask({ op: 'typing', with: address });
  }

  /** Edits, deletions and reactions after a revision of the conversation. */
  amendments(conversation: string, options: AmendmentsOptions = {}): Promise<Outcome<'amendments'>> {
    const { limit = limits.historyDefaultMessages, ...range } = options;
    return this.ask({ op: 'amendments', conversation, limit, ...range });
  }

  /** Sends a file whose chunks are uploaded: see `sendFile`. */
  protected sendUploaded(request: RequestOf<'send-file'>): Promise<Outcome<'send-file'>> {
    return this.ask(request);
  }

  /** With a password, the group is closed: joining requires it, and only members can read. */
  createGroup(group: string, password?: string): Promise<Outcome<'create-group'>> {
    return this.ask({ op: 'create-group', group, ...secret(password) });
  }

  joinGroup(group: string, password?: string): Promise<Outcome<'join-group'>> {
    return this.ask({ op: 'join-group', group, ...secret(password) });
  }

  /** Deletes messages after `days`. 0: never. Omitted: as the cluster is configured. Only for the owner. */
  setGroupRetention(group: string, days?: number): Promise<Outcome<'set-group-retention'>> {
    return this.ask({ op: 'set-group-retention', group, ...(days === undefined ? {} : { days }) });
  }

  leaveGroup(group: string): Promise<Outcome<'leave-group'>> {
    return this.ask({ op: 'leave-group', group });
  }

  groups(): Promise<Outcome<'groups'>> {
    return this.ask({ op: 'groups' });
  }

  /** Sorted by name. */
  members(group: string): Promise<Outcome<'members'>> {
    return this.ask({ op: 'members', group });
  }

  /** The user's conversations with their unread counts, the latest first. */
  conversations(): Promise<Outcome<'conversations'>> {
    return this.ask({ op: 'conversations' });
  }

  /** Online users, sorted by the time they connected. */
  online(): Promise<Outcome<'online'>> {
    return this.ask({ op: 'online' });
  }

  users(): Promise<Outcome<'users'>> {
    return this.ask({ op: 'users' });
  }

  /** Finds users by prefix, or by glob if the pattern contains `*` or `?`. */
  search(pattern: string): Promise<Outcome<'search'>> {
    return this.ask({ op: 'search', pattern });
  }

  /** Messages of a conversation, the oldest first. `address`: as in `send`. */
  history(address: string, options: HistoryOptions = {}): Promise<Outcome<'history'>> {
    const { limit = limits.historyDefaultMessages, ...range } = options;
    return this.ask({ op: 'history', with: address, limit, ...range });
  }

  /** Full-text search for messages that contain all words, the newest first: see docs/protocol.md. */
  find(text: string, options: FindOptions = {}): Promise<Outcome<'find'>> {
    return this.ask({ op: 'find', text, ...options });
  }

  /** Sends any request. */
  abstract request(request: ClientRequest): Promise<Reply>;

  /** Sends any request, with the outcome typed by its `op`. */
  async ask<Op extends Success['op'] & ClientRequest['op']>(request: RequestOf<Op>): Promise<Outcome<Op>> {
    const reply = await this.request(request);
    if (reply.kind !== 'receipt') return reply;
    if (isSuccessOf(reply.value, request.op)) return { kind: 'receipt', value: reply.value };
    return { kind: 'rejection', code: 'INTERNAL', text: 'The node answered another request.' };
  }
}

function secret(password: string | undefined): { readonly password?: string } {
  return password === undefined ? {} : { password };
}

function isSuccessOf<Op extends Success['op']>(
  value: Success,
  op: Op,
): value is Extract<Success, { readonly op: Op }> {
  return value.op === op;
}
