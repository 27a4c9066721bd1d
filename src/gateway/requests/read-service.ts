/** Answers reads. `Service` has checked login and scope, and has passed the read barrier. */
import { unreachable } from '../../base/assert.ts';
import { limits } from '../../base/limits.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { Watchers } from '../../delivery/watchers.ts';
import type { ReadRequest } from '../../protocol/operations.ts';
import type { Reply, Success, UserEntry } from '../../protocol/requests.ts';
import type { StateStore } from '../../store/state-store.ts';
import type { ConnectionContext } from '../connections/context.ts';
import { ConversationReads, type PresenceView } from '../reads/conversation-reads.ts';
import type { HistoryReader } from '../reads/history.ts';
import { MessageSearch, type SearchPort } from '../reads/message-search.ts';
import { readPeople, readPicture } from '../reads/people-reads.ts';
import { ThreadReads } from '../reads/thread-reads.ts';
import type { AccountService } from './account-service.ts';
import type { AmendmentService } from './amendment-service.ts';
import type { HookService } from './hook-service.ts';
import type { OutboundService } from './outbound-service.ts';
import { receipt, rejection } from './replies.ts';
import type { TokenService } from './token-service.ts';

export interface ReadServiceOptions {
  readonly view: ChatView;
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

type OwnRead = Exclude<ReadRequest['op'], 'profile' | 'users' | 'search' | 'online' | 'groups' | 'preview'>;

export class ReadService {
  readonly #options: ReadServiceOptions;
  readonly #reads: ConversationReads;
  readonly #threads: ThreadReads;
  readonly #search: MessageSearch;

  constructor(options: ReadServiceOptions) {
    const { view, presence, history, search = null } = options;
    this.#options = options;
    this.#reads = new ConversationReads(view, presence);
    this.#threads = new ThreadReads(view, history);
    this.#search = new MessageSearch(view, history, search);
  }

  /** Rejects with `CodedError`. */
  async answer(context: ConnectionContext, request: ReadRequest): Promise<Reply> {
    const { view, accounts, outbound } = this.#options;
    switch (request.op) {
      case 'profile':
        return accounts.profileOf(context);
      case 'users':
        return receipt({ op: 'users', users: this.#entries(view.accountNames()) });
      case 'search':
        if (request.pattern.length > limits.searchPatternChars) return rejection('TOO_LONG');
        return receipt({ op: 'search', users: this.#entries(view.searchAccounts(request.pattern)) });
      case 'preview':
        return receipt({ op: 'preview', preview: await outbound.preview(context, request.url) });
      case 'online':
        return receipt({ op: 'online', online: this.#reads.online() });
      case 'groups':
        return receipt({
          op: 'groups',
          groups: this.#reads.groups(context.identity?.account ?? null, request),
        });
      default:
        if (context.identity === null) return rejection('AUTH_REQUIRED');
        return receipt(await this.#readOwn(context.identity.account, request));
    }
  }

  async #readOwn(account: number, request: Extract<ReadRequest, { op: OwnRead }>): Promise<Success> {
    const { view, store, history, tokens, hooks, amendments, outbound } = this.#options;
    switch (request.op) {
      case 'members':
        return { op: 'members', members: this.#reads.members(account, request) };
      case 'conversations':
        return { op: 'conversations', conversations: this.#reads.conversations(account) };
      case 'tokens':
        return tokens.list(account);
      // The connection itself subscribes.
      case 'watch':
        return { op: 'watch', on: request.on ?? true, ...(request.contacts === true && { contacts: true }) };
      case 'typing': {
        const conversation = history.conversation(account, request.with);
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
      case 'people':
        return { op: 'people', people: readPeople(view, request) };
      case 'picture':
        return { op: 'picture', ...(await readPicture(view, store, request.user)) };
      case 'pins':
        return { op: 'pins', messages: await this.#threads.pins(account, request.conversation) };
      case 'thread':
        return { op: 'thread', messages: await this.#threads.thread(account, request) };
      case 'threads':
        return { op: 'threads', threads: await this.#threads.followed(account, request.limit) };
      case 'find':
        return await this.#search.find(account, request);
      default:
        unreachable(request);
    }
  }

  #entries(accounts: readonly { readonly id: number; readonly name: string }[]): readonly UserEntry[] {
    const { presence } = this.#options;
    return accounts.map(({ id, name }) => ({ name, online: presence.isOnline(id) }));
  }
}
