/** Status, picture and device cursors of accounts. Pictures are in the store only, so that memory does not grow with them. */
import { limits } from '../../base/limits.ts';
import type { PackedMap } from '../../base/packed-map.ts';
import { integer, list, record, text } from '../codecs/fields.ts';
import type { ChangeSet, Row } from '../rows/changes.ts';
import { PackedTable } from '../rows/packed-table.ts';
import { rowPrefix } from '../rows/row-codec.ts';
import { type RowType, rowType } from '../rows/table.ts';
import type { ProfileData, ProfilesView } from '../vocabulary/profile-types.ts';
import type { AccountId } from '../vocabulary/types.ts';

interface Devices {
  readonly account: AccountId;
  /** Least recently used first. */
  readonly cursors: readonly { readonly device: string; readonly index: number }[];
}

const byAccount = {
  idOf: ({ account }: { readonly account: AccountId }) => String(account),
  parseId: (id: string) => ({ account: Number(id) }),
};

export const profileRow: RowType<string, ProfileData> = rowType({
  prefix: rowPrefix.profile,
  ...byAccount,
  fields: { statusText: text, statusEmoji: text, quietUntilMs: integer, picture: integer },
});

export const devicesRow: RowType<string, Devices> = rowType({
  prefix: rowPrefix.devices,
  ...byAccount,
  fields: { cursors: list(record({ device: text, index: integer })) },
});

/** The stream whose only record is the picture in base64. */
export function pictureStream(picture: ProfileData['picture']): string {
  return `picture:${picture}`;
}

export function isPictureStream(stream: string): boolean {
  return stream.startsWith('picture:');
}

export class Profiles implements ProfilesView {
  readonly #changes: ChangeSet;
  readonly #profiles: PackedTable<ProfileData>;
  readonly #devices: PackedTable<Devices>;

  constructor(changes: ChangeSet) {
    this.#changes = changes;
    this.#profiles = new PackedTable(changes, profileRow);
    this.#devices = new PackedTable(changes, devicesRow);
  }

  of(account: AccountId): ProfileData {
    const stored = this.#profiles.get(String(account));
    return stored ?? { account, statusText: '', statusEmoji: '', quietUntilMs: 0, picture: 0 };
  }

  /** Later changes do not affect it. */
  frozen(): (account: AccountId) => ProfileData | undefined {
    const copy = this.#profiles.copy();
    return (account) => copy.get(String(account));
  }

  setStatus(account: AccountId, status: Omit<ProfileData, 'account' | 'picture'>): void {
    this.#profiles.put({ ...this.of(account), ...status });
  }

  /** An empty picture removes it. `index`: of the log entry, which sets at most one picture. */
  setPicture(account: AccountId, picture: string, index: number): void {
    this.#dropPicture(account);
    if (picture !== '') this.#changes.append(pictureStream(index), 1, new TextEncoder().encode(picture));
    this.#profiles.put({ ...this.of(account), picture: picture === '' ? 0 : index });
  }

  deviceCursor(account: AccountId, device: string): number | undefined {
    return this.#cursorsOf(account).find((cursor) => cursor.device === device)?.index;
  }

  /** A cursor never decreases. */
  advanceDevice(account: AccountId, device: string, index: number): void {
    if (index <= (this.deviceCursor(account, device) ?? -1)) return;
    const others = this.#cursorsOf(account).filter((cursor) => cursor.device !== device);
    this.#devices.put({ account, cursors: [...others, { device, index }].slice(-limits.devicesPerAccount) });
  }

  remove(account: AccountId): void {
    this.#dropPicture(account);
    this.#profiles.delete(String(account));
    this.#devices.delete(String(account));
  }

  restore(profiles: PackedMap, devices: PackedMap): void {
    this.#profiles.restore(profiles);
    this.#devices.restore(devices);
  }

  *rows(): Iterable<Row> {
    yield* this.#profiles.rows();
    yield* this.#devices.rows();
  }

  clear(): void {
    this.#profiles.clear();
    this.#devices.clear();
  }

  #cursorsOf(account: AccountId): Devices['cursors'] {
    return this.#devices.get(String(account))?.cursors ?? [];
  }

  #dropPicture(account: AccountId): void {
    const { picture } = this.of(account);
    if (picture !== 0) this.#changes.dropStream(pictureStream(picture));
  }
}
