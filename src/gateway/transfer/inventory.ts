/** Tells an import what the cluster holds already. Call it after a read barrier. */
import { CodedError } from '../../base/errors.ts';
import { fingerprintTexts } from '../../chat/codecs/fingerprint.ts';
import { decodeMessage } from '../../chat/codecs/message-codec.ts';
import type { Origin } from '../../chat/vocabulary/import-types.ts';
import type { Account, AccountId, ConversationId, Message } from '../../chat/vocabulary/types.ts';
import type { ChatView, GroupView } from '../../chat/vocabulary/view.ts';
import type { StateStore } from '../../store/state-store.ts';
import type { NameRule } from '../requests/name-preparation.ts';

export interface KnownAccount extends Pick<Account, 'id' | 'uuid' | 'name' | 'email'> {
  /** `unclaimed`: it has no password, was never online, and has no valid invitation. */
  readonly state: 'active' | 'invited' | 'unclaimed' | 'disabled' | 'guest';
}

export interface KnownGroup extends Pick<GroupView, 'id' | 'name' | 'alias' | 'createdMs' | 'visibility'> {
  readonly hasPassword: boolean;
  readonly members: readonly AccountId[];
}

export type DirectoryLine =
  | { readonly kind: 'rules'; readonly names: NameRule }
  | ({ readonly kind: 'account' } & KnownAccount)
  | { readonly kind: 'deleted-account'; readonly account: AccountId; readonly uuid: string }
  | ({ readonly kind: 'group' } & KnownGroup)
  | ({ readonly kind: 'origin' } & Origin);

export interface HistoryQuestion {
  readonly conversation: ConversationId;
  readonly after: number;
}

/** `digest`: of the text as it was sent; 0 for a file. `state`: absent for a message that is neither amended nor pinned. */
export type HeldMessage = readonly [
  sequence: number,
  from: AccountId,
  sentMs: number,
  digest: number,
  state?: HeldState,
];

export interface HeldState {
  readonly editedMs: number;
  /** Their number; null once somebody has reacted here. */
  readonly reactions: number | null;
  readonly isPinned: boolean;
  readonly isDeleted: boolean;
}

export interface HistoryPage {
  readonly exists: boolean;
  readonly messages: readonly HeldMessage[];
  /** The sequence up to which this page goes. */
  readonly last: number;
  readonly hasMore: boolean;
  /** The retention period, if it has deleted messages. */
  readonly trimmedAgeMs: number | null;
}

/** What an import expects at a position of a conversation. */
export type Claim = Pick<Message, 'conversation' | 'sequence' | 'sentMs'>;

interface ClaimedRange {
  readonly conversation: ConversationId;
  readonly from: number;
  to: number;
  readonly claims: Claim[];
}

/** The first that has the records for other systems. */
const requiredFormat = 5;
/** Keeps an answer below 1 MiB. */
const messagesPerAnswer = 5_000;
const dayMs = 24 * 3_600_000;

interface Rules {
  readonly names: NameRule;
  readonly keepDays: number | null;
}

export class Inventory {
  readonly #view: ChatView;
  readonly #store: Pick<StateStore, 'readStream'>;
  readonly #rules: Rules;

  constructor(view: ChatView, store: Pick<StateStore, 'readStream'>, rules: Rules) {
    this.#view = view;
    this.#store = store;
    this.#rules = rules;
  }

  /** Can be read over several turns. Throws CodedError UNAVAILABLE during an upgrade. */
  directory(): Iterable<DirectoryLine> {
    const view = this.#view;
    if (view.format > 0 && view.format < requiredFormat)
      throw new CodedError('UNAVAILABLE', 'Upgrade all nodes before this import.');
    return this.#lines(view.accounts(), view.formerAccounts(), view.groups(), view.imports.origins());
  }

  *#lines(
    accounts: Iterable<Account>,
    deleted: ReturnType<ChatView['formerAccounts']>,
    groups: readonly GroupView[],
    origins: Iterable<Origin>,
  ): Generator<DirectoryLine> {
    yield { kind: 'rules', names: this.#rules.names };
    for (const account of accounts) {
      const { id, uuid, name, email } = account;
      yield { kind: 'account', id, uuid, name, email, state: this.#stateOf(account) };
    }
    for (const former of deleted) yield { kind: 'deleted-account', ...former };
    for (const group of groups) {
      const { id, name, alias, createdMs, visibility, passwordHash } = group;
      const [hasPassword, members] = [passwordHash !== null, group.members()];
      yield { kind: 'group', id, name, alias, createdMs, visibility, hasPassword, members };
    }
    for (const origin of origins) yield { kind: 'origin', ...origin };
  }

  /** One page for each question, in their order. */
  async history(questions: readonly HistoryQuestion[]): Promise<readonly HistoryPage[]> {
    const pages: HistoryPage[] = [];
    let limit = messagesPerAnswer;
    for (const { conversation: id, after } of questions) {
      const conversation = this.#view.conversation(id);
      const { firstSequence = 1, lastSequence = 0 } = conversation ?? {};
      const from = Math.max(after + 1, firstSequence);
      const last = Math.min(lastSequence, from + limit - 1);
      const records = last < from ? [] : await this.#store.readStream(id, { from, to: last, limit });
      limit -= records.length;
      const ageMs = this.#view.retentionOf(id)?.ageMs ?? (this.#rules.keepDays ?? 0) * dayMs;
      pages.push({
        exists: conversation !== undefined,
        messages: records.map(({ sequence, record }) => this.#held(decodeMessage(id, sequence, record))),
        last,
        hasMore: last < lastSequence,
        trimmedAgeMs: firstSequence > 1 && ageMs > 0 ? ageMs : null,
      });
    }
    return pages;
  }

  /** The claims at whose position is a message of another time. A repeated import asks about every message, so neighbours share a read. */
  async conflicts(claims: readonly Claim[]): Promise<ReadonlySet<Claim>> {
    const held = claims.filter(
      ({ conversation, sequence }) =>
        sequence >= 1 && sequence <= (this.#view.conversation(conversation)?.lastSequence ?? 0),
    );
    const found = await Promise.all(rangesOf(held).map((range) => this.#conflictsIn(range)));
    return new Set(found.flat());
  }

  async #conflictsIn({ conversation, from, to, claims }: ClaimedRange): Promise<readonly Claim[]> {
    const records = await this.#store.readStream(conversation, { from, to, limit: to - from + 1 });
    const times = new Map(
      records.map(({ sequence, record }) => [sequence, decodeMessage(conversation, sequence, record).sentMs]),
    );
    // An expired message has no record.
    return claims.filter(({ sequence, sentMs }) => (times.get(sequence) ?? sentMs) !== sentMs);
  }

  #stateOf({ id, kind, passwordHash }: Account): KnownAccount['state'] {
    const view = this.#view;
    if (kind === 'guest') return 'guest';
    if (view.isDisabled(id)) return 'disabled';
    if (passwordHash !== '' || view.lastSeenMs(id) !== null) return 'active';
    return view.hasReset(id) ? 'invited' : 'unclaimed';
  }

  #held({ conversation, sequence, from, sentMs, body }: Message): HeldMessage {
    const digest = body.kind === 'text' ? fingerprintTexts(body.text) : 0;
    const amended = this.#view.amended(conversation, sequence);
    const isPinned = this.#view.details.of(conversation).pins.some((pin) => pin.sequence === sequence);
    if (amended === undefined && !isPinned) return [sequence, from, sentMs, digest];
    const { editedMs = 0, isDeleted = false, reactionRevision = 0, reactions = [] } = amended ?? {};
    const count = reactionRevision > 0 ? null : reactions.flatMap(({ accounts }) => accounts).length;
    return [sequence, from, sentMs, digest, { editedMs, reactions: count, isPinned, isDeleted }];
  }
}

/** Joins successive claims as long as they leave no gap. */
function rangesOf(claims: readonly Claim[]): readonly ClaimedRange[] {
  const ranges: ClaimedRange[] = [];
  for (const claim of claims) {
    const { conversation, sequence } = claim;
    const last = ranges.at(-1);
    if (last?.conversation === conversation && (sequence === last.to || sequence === last.to + 1)) {
      last.to = sequence;
      last.claims.push(claim);
    } else ranges.push({ conversation, from: sequence, to: sequence, claims: [claim] });
  }
  return ranges;
}
