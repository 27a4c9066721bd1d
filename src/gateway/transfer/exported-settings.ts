/** The lines of an export for profiles, topics, pins, followers, preferences and origins. */
import type { Clock } from '../../base/clock.ts';
import { CodedError } from '../../base/errors.ts';
import { flatMapInSlices, sortInSlices } from '../../base/slices.ts';
import { pictureStream } from '../../chat/accounts/profiles.ts';
import type { FrozenState } from '../../chat/vocabulary/frozen-state.ts';
import type { ConversationDetails } from '../../chat/vocabulary/group-types.ts';
import type { Origin } from '../../chat/vocabulary/import-types.ts';
import type { Thread } from '../../chat/vocabulary/thread-types.ts';
import type { AccountId } from '../../chat/vocabulary/types.ts';
import type { StateStore } from '../../store/state-store.ts';
import type { ExportedAccounts } from './exported-accounts.ts';
import type { ExportLine } from './file-exporter.ts';

export interface ConversationSettings {
  readonly details: ConversationDetails;
  /** Each has a follower who is exported. */
  readonly threads: Iterable<Thread>;
}

/** Accounts that are not exported are left out of lists, and are null elsewhere. */
export class ExportedSettings {
  readonly #accounts: ExportedAccounts;

  constructor(accounts: ExportedAccounts) {
    this.#accounts = accounts;
  }

  async *profileLines(store: Pick<StateStore, 'readStream'>): AsyncGenerator<ExportLine, void, void> {
    for (const profile of this.#accounts.profiles()) {
      const { account, statusText, statusEmoji, quietUntilMs, picture: version } = profile;
      const [found] =
        version === 0 ? [] : await store.readStream(pictureStream(version), { from: 1, to: 1, limit: 1 });
      if (version !== 0 && found === undefined)
        throw new CodedError('BUSY', 'A picture was replaced while it was exported: try again.');
      const picture = new TextDecoder().decode(found?.record);
      yield {
        kind: 'profile',
        account: this.#accounts.uuidOf(account),
        statusText,
        statusEmoji,
        quietUntilMs,
        picture,
      };
    }
  }

  /** They follow the conversation's messages. */
  *linesOf(
    { details, threads }: ConversationSettings,
    conversation: string | readonly string[],
  ): Generator<ExportLine, void, void> {
    const { topic, topicMs, description } = details;
    const moderators = this.#namesOf(details.moderators);
    if (topic !== '' || topicMs !== 0 || description !== '' || moderators.length > 0) {
      yield {
        kind: 'details',
        conversation,
        topic,
        topicBy: this.#accounts.uuidOf(details.topicBy),
        topicMs,
        description,
        moderators,
      };
    }
    for (const { sequence, by, pinnedMs } of details.pins)
      yield { kind: 'pin', conversation, sequence, by: this.#accounts.uuidOf(by), pinnedMs };
    for (const thread of threads) {
      const followers = this.#byName(thread.followers).map(([account, { read }]) => ({ account, read }));
      yield { kind: 'thread', conversation, sequence: thread.root, followers };
    }
  }

  /** Sorted by UUID. In the lobby, every account can have one. */
  async preferenceLines(
    rows: ReturnType<FrozenState['preferencesIn']>,
    conversation: string | readonly string[],
    clock: Pick<Clock, 'after'>,
  ): Promise<readonly ExportLine[]> {
    const lines = await flatMapInSlices(
      rows,
      ({ account: id, preferences: { notify, favourite, section, hiddenAt, unreadFrom } }) =>
        this.#namesOf([id]).map((account) => ({
          kind: 'preferences',
          conversation,
          account,
          notify,
          favourite,
          section,
          hiddenAt,
          unreadFrom,
        })),
      clock,
    );
    return await sortInSlices(lines, (a, b) => (a.account < b.account ? -1 : 1), clock);
  }

  /** `conversation`: the name of the origin's group, if it has one. */
  originLine({ origin, account, members }: Origin, conversation: string | null): ExportLine {
    return {
      kind: 'origin',
      origin,
      account: this.#accounts.uuidOf(account),
      conversation,
      members: this.#namesOf(members),
    };
  }

  #namesOf(accounts: readonly AccountId[]): readonly string[] {
    return accounts.flatMap((account) => this.#accounts.uuidOf(account) ?? []);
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
