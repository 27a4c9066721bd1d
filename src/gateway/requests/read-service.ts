/** Answers reads. `Service` has checked login and scope, and has passed the read barrier. */

import { assert, unreachable } from '../../base/assert.ts';
import type { Clock } from '../../base/clock.ts';
import { CodedError } from '../../base/errors.ts';
import { sliceItems, sortInSlices } from '../../base/slices.ts';
import { TurnBudget } from '../../base/turn-budget.ts';
import { TurnQueue } from '../../base/turn-queue.ts';
import { lobbyId } from '../../chat/conversations/conversation.ts';
import type { AccountId } from '../../chat/vocabulary/types.ts';
import type { ChatView, ConversationView } from '../../chat/vocabulary/view.ts';
import type { Watchers } from '../../delivery/watchers.ts';
import type { ReadRequest } from '../../protocol/operations.ts';
import { isListRead, type ListRequest } from '../../protocol/request-kinds.ts';
import { type ConversationEntry, joinLists, type Reply, type Success } from '../../protocol/requests.ts';
import type { StateStore } from '../../store/state-store.ts';
import type { ConnectionContext } from '../connections/context.ts';
import { ConversationReads, type PresenceView } from '../reads/conversation-reads.ts';
import type { HistoryReader } from '../reads/history.ts';
import { MessageSearch, type SearchPort } from '../reads/message-search.ts';
import { type ListPage, ListPager } from '../reads/name-lists.ts';
import { listUsers, PeopleReads, readPicture } from '../reads/people-reads.ts';
import { ThreadReads } from '../reads/thread-reads.ts';
import type { AccountService } from './account-service.ts';
import type { AmendmentService } from './amendment-service.ts';
import type { HookService } from './hook-service.ts';
import { MentionIndex } from './mention-index.ts';
import { preparedName } from './name-preparation.ts';
import type { OutboundService } from './outbound-service.ts';
import { receipt, rejection } from './replies.ts';
import type { TokenService } from './token-service.ts';

export interface ReadServiceOptions {
  readonly view: ChatView;
  readonly clock: Clock;
  readonly store: Pick<StateStore, 'readStream'>;
  readonly presence: PresenceView;
  readonly watchers: Pick<Watchers, 'typing'>;
  readonly search?: SearchPort | null;
  readonly history: HistoryReader;
  readonly accounts: AccountService;
  readonly tokens: TokenService;
  readonly hooks: HookService;
  readonly amendments: AmendmentService;
  readonly outbound: OutboundService;
}

type OwnRead = Exclude<ReadRequest['op'], ListRequest['op'] | 'profile' | 'online' | 'preview'>;

const turnBudgetMs = 10;

export class ReadService {
  readonly #options: ReadServiceOptions;
  readonly #reads: ConversationReads;
  readonly #people: PeopleReads;
  readonly #threads: ThreadReads;
  readonly #search: MessageSearch;
  readonly #mentions: MentionIndex;
  readonly #pager: ListPager;
  /** For work that cannot be divided into pages. */
  readonly #budget: TurnBudget;

  constructor(options: ReadServiceOptions) {
    const { view, presence, history, search = null } = options;
    this.#options = options;
    this.#reads = new ConversationReads(view, presence);
    this.#people = new PeopleReads(view);
    this.#search = new MessageSearch(view, history, search);
    this.#pager = new ListPager(new TurnQueue(options.clock));
    this.#budget = new TurnBudget(options.clock, turnBudgetMs);
    this.#threads = new ThreadReads(view, history, this.#budget);
    this.#mentions = new MentionIndex(view, history, this.#budget);
  }

  /** Rejects with `CodedError`. */
  async answer(context: ConnectionContext, request: ReadRequest): Promise<Reply> {
    if (isListRead(request)) return receipt(await this.#wholeList(context, request));
    const { accounts, outbound } = this.#options;
    switch (request.op) {
      case 'profile':
        return accounts.profileOf(context);
      case 'preview':
        return receipt({ op: 'preview', preview: await outbound.preview(context, request.url) });
      case 'online':
        return receipt({ op: 'online', online: await this.#budget.run(context, () => this.#reads.online()) });
      default:
        if (context.identity === null) return rejection('AUTH_REQUIRED');
        return receipt(await this.#readOwn(context, context.identity.account, request));
    }
  }

  /** Throws `CodedError`, also between pages. */
  pages({ identity }: ConnectionContext, request: ListRequest): AsyncGenerator<ListPage, void, void> {
    const { view, presence } = this.#options;
    const pager = this.#pager;
    switch (request.op) {
      case 'users':
      case 'search':
        return pager.pages(() => listUsers(view, presence, request), request.op === 'users' ? {} : request);
      case 'groups':
        return pager.pages(
          (window) => this.#reads.groups(identity?.account ?? null, request, window),
          request,
        );
      case 'people': {
        const prepared =
          request.users === undefined ? request : { ...request, users: preparedName(request.users) };
        return pager.pages(() => this.#people.list(prepared), request);
      }
      case 'members':
        if (identity === null) throw new CodedError('AUTH_REQUIRED');
        return pager.pages(() => this.#reads.members(identity.account, request.group, request.user), request);
    }
  }

  async #wholeList(context: ConnectionContext, request: ListRequest): Promise<Success> {
    const earlier: Success[] = [];
    for await (const { value, more } of this.pages(context, request)) {
      if (!more) return joinLists(earlier, value);
      earlier.push(value);
    }
    assert(false, 'a list has a last page');
  }

  /** The most recently used comes first. `only`: the id of a single one. */
  async #conversations(
    context: ConnectionContext,
    account: AccountId,
    only?: string,
  ): Promise<readonly ConversationEntry[]> {
    const { clock, view } = this.#options;
    const entryOf = (conversation?: ConversationView) =>
      this.#reads.entryOfConversation(account, conversation);
    if (only !== undefined) return entryOf(view.conversation(only));
    const directWith = (other: AccountId) => view.conversation(view.directConversation(account, other));
    const earlier: ConversationEntry[] = [];
    const partners = [...view.partnersOf(account)];
    while (partners.length > sliceItems) {
      const slice = partners.splice(-sliceItems);
      await this.#budget.run(context, () => earlier.push(...slice.map(directWith).flatMap(entryOf)));
    }
    const newestFirst = (a: ConversationEntry, b: ConversationEntry): number => b.lastIndex - a.lastIndex;
    const sorted = await sortInSlices(earlier, newestFirst, clock);
    // No event comes between these and the reply. Clients take a missing group as left.
    return await this.#budget.run(context, () =>
      [...view.groupsOf(account), view.conversation(lobbyId), ...partners.map(directWith)]
        .flatMap(entryOf)
        .concat(sorted)
        .sort(newestFirst),
    );
  }

  async #readOwn(
    context: ConnectionContext,
    account: number,
    request: Extract<ReadRequest, { op: OwnRead }>,
  ): Promise<Success> {
    const { view, store, history, tokens, hooks, amendments, outbound } = this.#options;
    switch (request.op) {
      case 'conversations':
        return {
          op: 'conversations',
          conversations: await this.#conversations(context, account, request.conversation),
        };
      case 'tokens':
        return tokens.list(account);
      // The connection itself subscribes.
      case 'watch': {
        const { on = true, contacts = false, direct = false } = request;
        return { op: 'watch', on, ...(contacts && { contacts }), ...(contacts && direct && { direct }) };
      }
      case 'typing': {
        const conversation = await history.conversation(account, request.with);
        if (conversation !== null) this.#options.watchers.typing(account, conversation.id);
        return { op: 'typing' };
      }
      case 'amendments':
        return { op: 'amendments', amendments: await amendments.read(account, request) };
      case 'hooks':
        return { op: 'hooks', hooks: hooks.list(account) };
      case 'commands':
        return { op: 'commands', commands: hooks.commands(account, request.conversation) };
      case 'push-key':
        return { op: 'push-key', key: outbound.pushKey() };
      case 'history':
        return { op: 'history', messages: await history.read(account, request) };
      case 'picture':
        return { op: 'picture', ...(await readPicture(view, store, request.user)) };
      case 'pins':
        return { op: 'pins', messages: await this.#threads.pins(account, request.conversation) };
      case 'thread':
        return { op: 'thread', messages: await this.#threads.thread(account, request) };
      case 'threads':
        return { op: 'threads', threads: await this.#threads.followed(context, account, request) };
      case 'unread-mention': {
        const conversation = history.byId(account, request.conversation);
        return { op: 'unread-mention', sequence: await this.#mentions.newestUnread(account, conversation) };
      }
      case 'find':
        return await this.#search.find(account, request);
      default:
        unreachable(request);
    }
  }
}
