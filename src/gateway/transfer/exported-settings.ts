/** The lines of an export for profiles, topics, pins, followers, preferences and origins. Their rows are immutable: a reference is a copy. */
import { groupMark } from '../../base/addresses.ts';
import { CodedError } from '../../base/errors.ts';
import { pictureStream } from '../../chat/accounts/profiles.ts';
import type { ConversationDetails } from '../../chat/vocabulary/group-types.ts';
import type { Origin } from '../../chat/vocabulary/import-types.ts';
import type { Preferences, ProfileData } from '../../chat/vocabulary/profile-types.ts';
import type { Thread } from '../../chat/vocabulary/thread-types.ts';
import type { AccountId, ConversationId } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { StateStore } from '../../store/state-store.ts';
import type { ExportLine } from './file-exporter.ts';

export interface ConversationSettings {
  readonly details: ConversationDetails;
  readonly preferences: readonly (Preferences & { readonly account: AccountId })[];
}

export class ExportedSettings {
  readonly originLines: readonly ExportLine[];
  readonly #view: ChatView;
  readonly #uuids: ReadonlyMap<AccountId, string>;
  readonly #profiles: readonly ProfileData[];

  /** `uuids`: of the exported accounts. Other accounts are left out of lists, and are null elsewhere. */
  constructor(view: ChatView, uuids: ReadonlyMap<AccountId, string>) {
    this.#view = view;
    this.#uuids = uuids;
    this.#profiles = Array.from(uuids.keys(), (account) => view.profiles.of(account));
    const origins = [...view.imports.origins()].sort((a, b) => (a.origin < b.origin ? -1 : 1));
    this.originLines = origins.map((origin) => this.#originLine(origin));
  }

  async *profileLines(store: Pick<StateStore, 'readStream'>): AsyncGenerator<ExportLine, void, void> {
    for (const { account, statusText, statusEmoji, quietUntilMs, picture: version } of this.#profiles) {
      if (statusText === '' && statusEmoji === '' && quietUntilMs === 0 && version === 0) continue;
      const [found] =
        version === 0 ? [] : await store.readStream(pictureStream(version), { from: 1, to: 1, limit: 1 });
      if (version !== 0 && found === undefined)
        throw new CodedError('BUSY', 'A picture was replaced while it was exported: try again.');
      const picture = new TextDecoder().decode(found?.record);
      yield {
        kind: 'profile',
        account: this.#nameOf(account),
        statusText,
        statusEmoji,
        quietUntilMs,
        picture,
      };
    }
  }

  capture(conversation: ConversationId, members: readonly AccountId[]): ConversationSettings {
    const { details, preferences } = this.#view;
    return {
      details: details.of(conversation),
      preferences: members.flatMap((account) => {
        const own = preferences.of(account, conversation);
        return own === undefined ? [] : [{ ...own, account }];
      }),
    };
  }

  /** They follow the conversation's messages. */
  *linesOf(
    { details, preferences }: ConversationSettings,
    threads: readonly Thread[],
    conversation: string | readonly string[],
  ): Generator<ExportLine, void, void> {
    const { topic, topicMs, description } = details;
    const moderators = this.#namesOf(details.moderators);
    if (topic !== '' || topicMs !== 0 || description !== '' || moderators.length > 0) {
      yield {
        kind: 'details',
        conversation,
        topic,
        topicBy: this.#nameOf(details.topicBy),
        topicMs,
        description,
        moderators,
      };
    }
    for (const { sequence, by, pinnedMs } of details.pins)
      yield { kind: 'pin', conversation, sequence, by: this.#nameOf(by), pinnedMs };
    for (const thread of threads) {
      const followers = this.#byName(thread.followers).map(([account, { read }]) => ({ account, read }));
      if (followers.length > 0) yield { kind: 'thread', conversation, sequence: thread.root, followers };
    }
    for (const [account, { notify, favourite, section, hiddenAt, unreadFrom }] of this.#byName(preferences)) {
      yield { kind: 'preferences', conversation, account, notify, favourite, section, hiddenAt, unreadFrom };
    }
  }

  #originLine({ origin, account, conversation: id, members }: Origin): ExportLine {
    const group = this.#view.conversation(id);
    const conversation = group?.kind === 'group' ? groupMark + group.name : null;
    return {
      kind: 'origin',
      origin,
      account: this.#nameOf(account),
      conversation,
      members: this.#namesOf(members),
    };
  }

  #nameOf(account: AccountId): string | null {
    return this.#uuids.get(account) ?? null;
  }

  #namesOf(accounts: readonly AccountId[]): readonly string[] {
    return accounts.flatMap((account) => this.#nameOf(account) ?? []);
  }

  /** Sorted by UUID, since ids differ between clusters. */
  #byName<Row extends { readonly account: AccountId }>(
    rows: readonly Row[],
  ): readonly (readonly [string, Row])[] {
    return rows
      .flatMap((row) => this.#namesOf([row.account]).map((name) => [name, row] as const))
      .sort(([a], [b]) => (a < b ? -1 : 1));
  }
}
