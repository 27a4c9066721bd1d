/** Notifies connections that ask for it of who is online and who is typing. Not replicated, sent once, and skipped for slow clients. */
import type { Clock, Timer } from '../base/clock.ts';
import { limits } from '../base/limits.ts';
import type { AccountId, ConversationId } from '../chat/vocabulary/types.ts';
import type { ChatView } from '../chat/vocabulary/view.ts';
import { ContactFinder, type ContactScope, type ContactView } from './contacts.ts';
import { MemberSelection } from './member-selection.ts';
import type { Presence } from './presence.ts';

/** Changes within this time are sent together: a node's restart disconnects thousands. At least 1 ms for each watching account. */
const gatherMs = 250;
/** Minimum time between two typing notices of an account in a conversation. Clients show one for a little longer. */
const typingGapMs = 2_000;
/** Maximum number of remembered typing notices. */
const largestTyping = 10_000;
/** Watchers that are notified at once, and the pause after them, in which messages are delivered. */
const sliceWatchers = 64;
const slicePauseMs = 20;
/** Accounts in one notice. */
const noticeAccounts = 500;

export interface PresenceNotice {
  readonly users: readonly { readonly name: string; readonly online: boolean }[];
  /** Replaces everything known before. Further accounts may follow. */
  readonly complete: boolean;
}

export interface TypingNotice {
  readonly conversation: ConversationId;
  readonly account: AccountId;
  readonly user: string;
}

/** With `everybody`, traffic is quadratic in the people online. */
export type PresenceScope = 'everybody' | ContactScope;

/** A connection that asked for notices. Methods must not throw. */
export interface Watcher {
  readonly account: AccountId;
  readonly scope: PresenceScope;
  /** `forms`: as in `Push`. */
  presence(notice: PresenceNotice, forms: Partial<Record<string, string>>): void;
  typing(notice: TypingNotice, forms: Partial<Record<string, string>>): void;
}

export interface WatchersOptions {
  readonly clock: Clock;
  readonly presence: Presence;
  readonly view: ContactView & Pick<ChatView, 'accountById'>;
}

export class Watchers {
  readonly #options: WatchersOptions;
  readonly #byAccount = new Map<AccountId, Set<Watcher>>();
  readonly #selection = new MemberSelection(this.#byAccount);
  readonly #unsubscribe: readonly (() => void)[];
  /** Online accounts as last announced, by name: a deleted account has none when it goes offline. */
  #lastSent: ReadonlyMap<AccountId, string> = new Map();
  /** `#lastSent` as notices, shared by all who ask for it. */
  #completeList: readonly SharedNotice[] | null = null;
  /** `#lastSent` lacks an online account. Presence can be ahead of the log, and applying the account causes no further change. */
  #hasUnnamed = false;
  #gathering: Timer | null = null;
  /** Time of the last typing notice, by account and conversation, oldest first. */
  readonly #typing = new Map<string, number>();

  constructor(options: WatchersOptions) {
    this.#options = options;
    const { presence } = options;
    this.#unsubscribe = [
      presence.onChange(() => this.#changed()),
      presence.onTyping((account, conversation) => this.#announceTyping(account, conversation)),
    ];
  }

  /** Sends the current list at once. */
  watch(watcher: Watcher): () => void {
    if (this.#byAccount.size === 0) this.#refresh();
    const own = this.#byAccount.get(watcher.account) ?? new Set();
    this.#byAccount.set(watcher.account, own.add(watcher));
    this.sendAll(watcher);
    if (this.#hasUnnamed) this.#changed();
    return () => {
      own.delete(watcher);
      if (own.size === 0 && this.#byAccount.get(watcher.account) === own)
        this.#byAccount.delete(watcher.account);
    };
  }

  /** Sends the list as of the last notice, which the next one continues. */
  sendAll(watcher: Watcher): void {
    if (watcher.scope !== 'everybody') {
      const contacts = new ContactFinder(this.#options.view, this.#lastSent).of(
        watcher.account,
        watcher.scope,
      );
      send(watcher, completeList(namesOf(this.#lastSent, contacts)));
      return;
    }
    this.#completeList ??= completeList([...this.#lastSent.values()]);
    send(watcher, this.#completeList);
  }

  /** The account must be a member of the conversation. */
  typing(account: AccountId, conversation: ConversationId): void {
    const key = `${account} ${conversation}`;
    const now = this.#options.clock.monotonicMs();
    if (now - (this.#typing.get(key) ?? Number.NEGATIVE_INFINITY) < typingGapMs) return;
    this.#typing.delete(key);
    this.#typing.set(key, now);
    const [oldest] = this.#typing.keys();
    if (this.#typing.size > largestTyping && oldest !== undefined) this.#typing.delete(oldest);
    this.#options.presence.announceTyping(account, conversation);
    this.#announceTyping(account, conversation);
  }

  stop(): void {
    this.#gathering?.cancel();
    for (const unsubscribe of this.#unsubscribe) unsubscribe();
    this.#byAccount.clear();
  }

  #changed(): void {
    if (this.#byAccount.size === 0 || this.#gathering !== null) return;
    this.#gathering = this.#options.clock.after(Math.max(gatherMs, this.#byAccount.size), () => {
      this.#gathering = null;
      this.#sendChanges();
      if (this.#hasUnnamed) this.#changed();
    });
  }

  #refresh(): void {
    const online = new Map<AccountId, string>();
    this.#hasUnnamed = false;
    for (const { account } of this.#options.presence.online()) {
      // A deleted account may still have a connection.
      const name = this.#options.view.accountById(account)?.name;
      if (name === undefined) this.#hasUnnamed = true;
      else online.set(account, name);
    }
    this.#lastSent = online;
    this.#completeList = null;
  }

  #sendChanges(): void {
    const before = this.#lastSent;
    this.#refresh();
    const came = new Map([...this.#lastSent].filter(([account]) => !before.has(account)));
    const went = new Map([...before].filter(([account]) => !this.#lastSent.has(account)));
    if (came.size + went.size === 0) return;
    const all = changeList([...went.values()], [...came.values()]);
    const finder = new ContactFinder(this.#options.view, new Map([...went, ...came]));
    const noticesFor = ({ scope, account }: Watcher): readonly SharedNotice[] => {
      if (scope === 'everybody') return all;
      const contacts = finder.of(account, scope);
      return changeList(namesOf(went, contacts), namesOf(came, contacts));
    };
    this.#sendInSlices([...this.#selection.all()], noticesFor);
  }

  /** Later changes wait until the last slice is sent. */
  #sendInSlices(watchers: Watcher[], noticesFor: (watcher: Watcher) => readonly SharedNotice[]): void {
    for (const watcher of watchers.splice(0, sliceWatchers)) {
      if (this.#byAccount.get(watcher.account)?.has(watcher) === true) send(watcher, noticesFor(watcher));
    }
    if (watchers.length === 0) return;
    this.#gathering = this.#options.clock.after(slicePauseMs, () => {
      this.#gathering = null;
      this.#sendInSlices(watchers, noticesFor);
      this.#changed();
    });
  }

  /** Not sent in large groups or a busy lobby. */
  #announceTyping(account: AccountId, id: ConversationId): void {
    const conversation = this.#options.view.conversation(id);
    const user = this.#options.view.accountById(account)?.name;
    if (user === undefined || conversation?.includes(account) !== true) return;
    const readers = this.#readersOf(conversation);
    if (readers.length > limits.noticeMembers) return;
    const forms = {};
    for (const reader of readers) {
      if (reader.account !== account) reader.typing({ conversation: id, account, user }, forms);
    }
  }

  #readersOf(conversation: NonNullable<ReturnType<ChatView['conversation']>>): readonly Watcher[] {
    switch (conversation.kind) {
      case 'direct':
        return this.#selection.among(conversation.members);
      case 'lobby':
        return this.#selection.all();
      case 'group':
        return conversation.memberCount > limits.noticeMembers
          ? []
          : this.#selection.ofGroup(conversation, () => true);
    }
  }
}

interface SharedNotice {
  readonly notice: PresenceNotice;
  readonly forms: Partial<Record<string, string>>;
}

function send(watcher: Watcher, notices: readonly SharedNotice[]): void {
  for (const { notice, forms } of notices) watcher.presence(notice, forms);
}

function completeList(online: readonly string[]): readonly SharedNotice[] {
  return parts(online, true).map((users, at) => ({ notice: { users, complete: at === 0 }, forms: {} }));
}

/** In this order, because a deleted account's name may be registered again. */
function changeList(went: readonly string[], came: readonly string[]): readonly SharedNotice[] {
  return [...parts(went, false), ...parts(came, true)]
    .filter((users) => users.length > 0)
    .map((users) => ({ notice: { users, complete: false }, forms: {} }));
}

function namesOf(names: ReadonlyMap<AccountId, string>, accounts: ReadonlySet<AccountId>): readonly string[] {
  return [...accounts].map((account) => names.get(account)).filter((name) => name !== undefined);
}

/** Returns at least one part, possibly empty. */
function parts(names: readonly string[], online: boolean): readonly PresenceNotice['users'][] {
  const all: PresenceNotice['users'][] = [];
  for (let from = 0; from === 0 || from < names.length; from += noticeAccounts) {
    all.push(names.slice(from, from + noticeAccounts).map((name) => ({ name, online })));
  }
  return all;
}
