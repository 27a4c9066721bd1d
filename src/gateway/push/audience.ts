/** Decides who is notified of which message. */
import type { PushSubscription } from '../../chat/vocabulary/push-types.ts';
import type { AccountId, ConversationId } from '../../chat/vocabulary/types.ts';
import type { ChatView, ConversationView } from '../../chat/vocabulary/view.ts';
import type { MessageEntry } from '../../protocol/requests.ts';
import type { HistoryReader } from '../reads/history.ts';
import { type Mentions, mentionsIn } from '../requests/mentions.ts';

export interface Notification {
  readonly subscription: PushSubscription;
  readonly message: MessageEntry;
}

/** Sequences, both included. */
export interface Span {
  readonly first: number;
  readonly last: number;
}

/** Older messages, such as imported ones, notify nobody. */
const maxAgeMs = 3_600_000;
/** Of one conversation in one round. */
const maxMessages = 2_048;
const pageMessages = 64;

export class Audience {
  readonly #view: ChatView;
  readonly #history: Pick<HistoryReader, 'page'>;

  constructor(view: ChatView, history: Pick<HistoryReader, 'page'>) {
    this.#view = view;
    this.#history = history;
  }

  /** For each subscription, the newest message of the span above the log index `after` that its account wants. */
  async find(id: ConversationId, span: Span, after: number, nowMs: number): Promise<readonly Notification[]> {
    const view = this.#view;
    const conversation = view.conversation(id);
    if (conversation === undefined) return [];
    const open = new Set(this.#subscribersIn(conversation));
    const found: Notification[] = [];
    const first = Math.max(span.first, span.last - maxMessages + 1);
    for (let last = span.last; last >= first && open.size > 0; last -= pageMessages) {
      const page = await this.#history.page(id, Math.max(first, last - pageMessages + 1), last);
      for (const message of page.reverse()) {
        if (message.index <= after) return found;
        if (message.sentMs < nowMs - maxAgeMs) continue;
        const mentions = mentionsIn(view, message.text);
        for (const account of open) {
          if (!this.#wants(account, conversation, message, mentions) || !this.isDue(account, message, nowMs))
            continue;
          open.delete(account);
          const subscriptions = view.push.of(account).filter(({ index }) => index < message.index);
          found.push(...subscriptions.map((subscription) => ({ subscription, message })));
        }
      }
    }
    return found;
  }

  /** Whether the account may be disturbed, may read the message, and has not done so. Can change while a notification waits. */
  isDue(account: AccountId, { conversation: id, sequence, thread }: MessageEntry, nowMs: number): boolean {
    const view = this.#view;
    const conversation = view.conversation(id);
    if (conversation?.includes(account) !== true || view.amended(id, sequence)?.isDeleted === true)
      return false;
    if (view.profiles.of(account).quietUntilMs > nowMs) return false;
    const read = thread === undefined ? conversation.read(account) : view.threads.readBy(id, thread, account);
    return (read ?? 0) < sequence;
  }

  #wants(
    account: AccountId,
    conversation: ConversationView,
    message: MessageEntry,
    mentions: Mentions,
  ): boolean {
    const view = this.#view;
    const level = view.preferences.of(account, conversation.id)?.notify ?? 'default';
    const isOwn = message.via === undefined && view.accountById(account)?.name === message.from;
    if (level === 'none' || isOwn) return false;
    if (level === 'all' || mentions.all || mentions.accounts.includes(account)) return true;
    if (level === 'mentions') return false;
    const isPersonal =
      conversation.kind === 'direct' ||
      (conversation.kind === 'group' && conversation.visibility === 'unnamed');
    return (
      isPersonal ||
      (message.thread !== undefined &&
        view.threads.readBy(conversation.id, message.thread, account) !== undefined)
    );
  }

  #subscribersIn(conversation: ConversationView): Iterable<AccountId> {
    const { push } = this.#view;
    if (conversation.kind === 'lobby') return push.accounts();
    const members = conversation.kind === 'direct' ? conversation.members : conversation.members();
    return members.filter((account) => push.of(account).length > 0);
  }
}
