/** Decides who is notified of which message. */
import type { Clock } from '../../base/clock.ts';
import { inSlices } from '../../base/slices.ts';
import type { PushSubscription } from '../../chat/vocabulary/push-types.ts';
import type { AccountId, ConversationId } from '../../chat/vocabulary/types.ts';
import type { ChatView, ConversationView } from '../../chat/vocabulary/view.ts';
import type { MessageEntry } from '../../protocol/requests.ts';
import type { HistoryReader } from '../reads/history.ts';
import { mentionsIn } from '../requests/mentions.ts';

export interface Notification {
  readonly subscription: PushSubscription;
  readonly message: MessageEntry;
}

/** Sequences, both included. */
export interface Span {
  readonly first: number;
  readonly last: number;
}

/** What an account wants of a conversation. Each includes the ones after it. */
type Interest = 'all' | 'threads' | 'mentions';

/** The subscribers of a conversation for whom no message has been found yet. */
interface Candidates {
  readonly interests: Map<AccountId, Interest>;
  /** Those of them whose interest is `all`. */
  readonly eager: Set<AccountId>;
}

/** Older messages, such as imported ones, notify nobody. */
const maxAgeMs = 3_600_000;
/** Of one conversation in one round. */
const maxMessages = 2_048;
const pageMessages = 64;

export class Audience {
  readonly #view: ChatView;
  readonly #history: Pick<HistoryReader, 'page'>;
  readonly #clock: Clock;

  constructor(view: ChatView, history: Pick<HistoryReader, 'page'>, clock: Clock) {
    this.#view = view;
    this.#history = history;
    this.#clock = clock;
  }

  /** For each subscription, the newest message of the span above the log index `after` that its account wants. */
  async *find(id: ConversationId, span: Span, after: number): AsyncGenerator<Notification> {
    const candidates = await this.#candidatesIn(id);
    const first = Math.max(span.first, span.last - maxMessages + 1);
    for (let last = span.last; last >= first && candidates.interests.size > 0; last -= pageMessages) {
      const page = await this.#history.page(id, Math.max(first, last - pageMessages + 1), last);
      for (const message of page.reverse()) {
        if (message.index <= after) return;
        yield* this.#take(candidates, message);
      }
    }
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

  /** Removes the candidates who are notified of the message. */
  async *#take(candidates: Candidates, message: MessageEntry): AsyncGenerator<Notification> {
    const view = this.#view;
    const nowMs = this.#clock.wallMs();
    if (message.sentMs < nowMs - maxAgeMs) return;
    const author = message.via === undefined ? view.accountByName(message.from)?.id : undefined;
    for await (const accounts of inSlices(this.#interestedIn(message, candidates), this.#clock)) {
      for (const account of accounts) {
        if (account === author || !this.isDue(account, message, nowMs)) continue;
        candidates.interests.delete(account);
        candidates.eager.delete(account);
        const subscriptions = view.push.of(account).filter(({ index }) => index < message.index);
        yield* subscriptions.map((subscription) => ({ subscription, message }));
      }
    }
  }

  /** Does not visit the other candidates: most messages of a large group notify nobody. */
  #interestedIn(
    { conversation, thread, text }: MessageEntry,
    { interests, eager }: Candidates,
  ): Iterable<AccountId> {
    const mentions = mentionsIn(this.#view, text);
    if (mentions.all) return interests.keys();
    const followers =
      thread === undefined ? [] : (this.#view.threads.of(conversation, thread)?.followers ?? []);
    return new Set([
      ...eager,
      ...mentions.accounts.filter((account) => interests.has(account)),
      ...followers.map(({ account }) => account).filter((account) => interests.get(account) === 'threads'),
    ]);
  }

  async #candidatesIn(id: ConversationId): Promise<Candidates> {
    const candidates: Candidates = { interests: new Map(), eager: new Set() };
    const conversation = this.#view.conversation(id);
    if (conversation === undefined) return candidates;
    const usual = defaultInterest(conversation);
    for await (const accounts of inSlices(this.#subscribersIn(conversation), this.#clock)) {
      for (const account of accounts) {
        const level = this.#view.preferences.of(account, id)?.notify ?? 'default';
        const interest = level === 'default' ? usual : level;
        if (interest !== 'none') candidates.interests.set(account, interest);
        if (interest === 'all') candidates.eager.add(account);
      }
    }
    return candidates;
  }

  #subscribersIn(conversation: ConversationView): Iterable<AccountId> {
    const { push } = this.#view;
    if (conversation.kind === 'lobby') return push.accounts();
    const members = conversation.kind === 'direct' ? conversation.members : conversation.members();
    return members.filter((account) => push.of(account).length > 0);
  }
}

function defaultInterest(conversation: ConversationView): Interest {
  const isUnnamed = conversation.kind === 'group' && conversation.visibility === 'unnamed';
  return conversation.kind === 'direct' || isUnnamed ? 'all' : 'threads';
}
