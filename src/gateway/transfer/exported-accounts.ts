/** The accounts of an export: members and bearers by their UUID, deleted accounts and guests by a number in order of appearance. */
import type { Clock } from '../../base/clock.ts';
import { NumberTable } from '../../base/number-table.ts';
import { inSlices } from '../../base/slices.ts';
import { uuidChars } from '../../chat/names/uuid.ts';
import type { FrozenAccountDetails } from '../../chat/vocabulary/frozen-state.ts';
import type { ProfileData } from '../../chat/vocabulary/profile-types.ts';
import type { Account, AccountId, ReceiptData } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import { uuidFromName } from '../secrets/identifiers.ts';
import type { ExportLine } from './file-exporter.ts';

export class ExportedAccounts {
  readonly receipts: ReceiptData[] = [];
  /** Sorted by name, with guests. */
  readonly #accounts: Iterable<Account>;
  readonly #former: ReturnType<ChatView['formerAccounts']>;
  readonly #details: FrozenAccountDetails;
  /** The exported accounts and their UUIDs, in the order of names. Outside the heap, since an export keeps them for minutes. */
  readonly #ids: NumberTable;
  readonly #uuids: Buffer;
  readonly #withProfile: AccountId[] = [];
  readonly #formerUuids = new Map<AccountId, string>();
  /** Numbers of deleted accounts, from 1. */
  readonly #deleted = new Map<AccountId, number>();
  /** The cluster's oldest account, deleted or not: its UUID is unique to the cluster and constant. */
  #oldest = { id: Number.POSITIVE_INFINITY, uuid: '' };

  /** Copies what later entries could change. */
  constructor(view: ChatView, details: FrozenAccountDetails) {
    this.#accounts = view.accounts();
    this.#former = view.formerAccounts();
    this.#details = details;
    const { length } = view.accountNames();
    this.#ids = new NumberTable(0, length);
    this.#uuids = Buffer.alloc(length * uuidChars);
  }

  get count(): number {
    return this.#ids.size;
  }

  /** Also decodes and indexes the accounts, which would prolong the first turn: read all lines before using anything else. */
  *lines(): Generator<ExportLine, void, void> {
    const details = this.#details;
    for (const { id, kind, uuid, name, displayName, email, passwordHash, createdMs } of this.#accounts) {
      if (kind === 'guest') continue;
      this.#uuids.write(uuid, this.#ids.add(id) * uuidChars, 'latin1');
      if (id < this.#oldest.id) this.#oldest = { id, uuid };
      const profile = details.profileOf(id);
      if (profile !== undefined && !isDefault(profile)) this.#withProfile.push(id);
      for (const receipt of details.receiptsOf(id)) this.receipts.push(receipt);
      yield {
        kind: 'account',
        account: uuid,
        accountKind: kind,
        name,
        displayName,
        email,
        passwordHash,
        createdMs,
        sent: details.sentBy(id),
        ...(details.isDisabled(id) ? { disabled: true } : {}),
      };
    }
  }

  /** Must be done before `introduce`. */
  async readFormer(clock: Pick<Clock, 'after'>): Promise<void> {
    for await (const slice of inSlices(this.#former, clock)) {
      for (const { account: id, uuid } of slice) {
        this.#formerUuids.set(id, uuid);
        if (id < this.#oldest.id) this.#oldest = { id, uuid };
      }
    }
  }

  /** In the order of names. */
  ids(): Iterable<AccountId> {
    return this.#ids.keys();
  }

  /** Those that differ from the default, in the order of names. */
  *profiles(): Generator<ProfileData, void, void> {
    for (const id of this.#withProfile) {
      const profile = this.#details.profileOf(id);
      if (profile !== undefined) yield profile;
    }
  }

  has(account: AccountId): boolean {
    return this.#ids.positionOf(account) >= 0;
  }

  /** In the order of names; `count` for an account that is not exported. */
  positionOf(account: AccountId): number {
    const position = this.#ids.positionOf(account);
    return position < 0 ? this.count : position;
  }

  /** Null for an account that is not exported. */
  uuidOf(account: AccountId): string | null {
    const from = this.#ids.positionOf(account) * uuidChars;
    return from < 0 ? null : this.#uuids.toString('latin1', from, from + uuidChars);
  }

  /** Undefined unless the account is deleted and was introduced. */
  numberOf(account: AccountId): number | undefined {
    return this.#deleted.get(account);
  }

  nameOf(account: AccountId): string {
    const number = this.numberOf(account);
    return this.uuidOf(account) ?? (number === undefined ? 'deleted' : `deleted-${number}`);
  }

  /** Numbers a deleted account at its first appearance. */
  *introduce(account: AccountId): Generator<ExportLine, void, void> {
    if (this.has(account) || this.#deleted.has(account)) return;
    this.#deleted.set(account, this.#deleted.size + 1);
    const uuid = this.#formerUuids.get(account) ?? uuidFromName(this.#oldest.uuid, String(account));
    yield { kind: 'deleted-account', account: this.nameOf(account), uuid };
  }
}

function isDefault({ statusText, statusEmoji, quietUntilMs, picture }: ProfileData): boolean {
  return statusText === '' && statusEmoji === '' && quietUntilMs === 0 && picture === 0;
}
