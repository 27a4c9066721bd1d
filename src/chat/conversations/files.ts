/**
 * Which manifests file messages refer to, which ones uploads have leased, and how many bytes each account uses. Chunks are on the nodes' disks,
 * outside `apply`; this state decides which of them are kept.
 */
import { assert } from '../../base/assert.ts';
import type { PackedMap } from '../../base/packed-map.ts';
import type { ChangeSet, Row } from '../rows/changes.ts';
import { fileReferenceRow, leaseId, uploadLeaseRow } from '../rows/file-rows.ts';
import { PackedTable } from '../rows/packed-table.ts';
import { Table } from '../rows/table.ts';
import type { FileId, FileReference, ManifestAddress, UploadLease } from '../vocabulary/file-types.ts';
import type { AccountId, ConversationId } from '../vocabulary/types.ts';
import type { FilesView, ManifestList } from '../vocabulary/view.ts';
import { addTo, FileIndex } from './file-index.ts';

/** At least this many of the newest additions are remembered. */
const keptAdditions = 4_096;

export interface FileBounds {
  readonly leaseMs: number;
  readonly leasesPerAccount: number;
  /** Bounds the work of one entry. */
  readonly expiriesPerEntry: number;
}

export const defaultFileBounds: FileBounds = {
  leaseMs: 24 * 3_600_000,
  leasesPerAccount: 32,
  expiriesPerEntry: 16,
};

export class Files implements FilesView {
  readonly bounds: FileBounds;
  readonly #references: PackedTable<FileReference>;
  /** In order of expiry: all last equally long, and a renewed lease moves to the end. */
  readonly #leases: Table<string, UploadLease>;
  readonly #leaseCounts = new Map<AccountId, number>();
  #index = new FileIndex();
  #additions = 0;
  /** The manifests of the newest additions. */
  #added: ManifestAddress[] = [];
  #known = true;

  constructor(changes: ChangeSet, bounds: FileBounds) {
    this.#references = new PackedTable(changes, fileReferenceRow);
    this.#leases = new Table(changes, uploadLeaseRow);
    this.bounds = bounds;
  }

  get additions(): number {
    return this.#additions;
  }

  addedSince(additions: number): readonly ManifestAddress[] | null {
    const first = this.#added.length - (this.#additions - additions);
    return first < 0 ? null : this.#added.slice(first);
  }

  get known(): boolean {
    return this.#known;
  }

  referenced(): ManifestList {
    const [references, ids] = [this.#references.copy(), this.#index.allIds()];
    return { length: ids.length, at: (position) => references.get(String(ids.at(position)))?.manifest };
  }

  isReferenced(manifest: ManifestAddress): boolean {
    return this.#index.isReferenced(manifest);
  }

  leased(): Iterable<ManifestAddress> {
    return new Set(Array.from(this.#leases.values(), ({ manifest }) => manifest));
  }

  has(manifest: ManifestAddress): boolean {
    return this.#index.has(manifest);
  }

  file(id: FileId): FileReference | undefined {
    return this.#references.get(String(id));
  }

  lease(account: AccountId, manifest: ManifestAddress): UploadLease | undefined {
    return this.#leases.get(leaseId({ account, manifest }));
  }

  leaseCount(account: AccountId): number {
    return this.#leaseCounts.get(account) ?? 0;
  }

  bytesOf(account: AccountId): number {
    return this.#index.bytesOf(account);
  }

  get clusterBytes(): number {
    return this.#index.clusterBytes;
  }

  /** Creates a lease, or renews it for its full time. */
  grant(lease: UploadLease): void {
    const known = this.lease(lease.account, lease.manifest);
    if (known !== undefined) this.#countLease(known, -1);
    this.#leases.putLast(lease);
    this.#countLease(lease, 1);
  }

  cancel(account: AccountId, manifest: ManifestAddress): void {
    const lease = this.lease(account, manifest);
    if (lease === undefined) return;
    this.#leases.delete(leaseId(lease));
    this.#countLease(lease, -1);
  }

  cancelAll(account: AccountId): void {
    if (this.leaseCount(account) === 0) return;
    for (const lease of this.#leases.values()) {
      if (lease.account === account) this.cancel(account, lease.manifest);
    }
  }

  /** Adds the reference of a file message, which replaces its sender's lease. */
  refer(reference: FileReference): void {
    this.#references.put(reference);
    // The first reference is an addition too: from then on every node must have the file.
    if (this.#index.add(reference)) this.#noteAddition(reference.manifest);
    this.cancel(reference.owner, reference.manifest);
  }

  /** Deletes the first `count` references of a conversation. True if it has more. */
  releaseOldest(conversation: ConversationId, count: number): boolean {
    const kept = this.#index.idsIn(conversation)[count];
    const firstKept = kept === undefined ? undefined : this.file(kept);
    this.releaseBelow(conversation, firstKept?.sequence ?? Number.POSITIVE_INFINITY);
    return firstKept !== undefined;
  }

  /** Deletes the reference of a deleted message, if it has one. */
  release(id: FileId): void {
    const reference = this.file(id);
    if (reference !== undefined) this.#remove([reference]);
  }

  /** Deletes the references of all messages below the sequence. */
  releaseBelow(conversation: ConversationId, sequence: number): void {
    const below: FileReference[] = [];
    for (const id of this.#index.idsIn(conversation)) {
      const reference = this.file(id);
      assert(reference !== undefined, 'the index lists only references that exist');
      if (reference.sequence >= sequence) break;
      below.push(reference);
    }
    this.#remove(below);
  }

  expire(clusterMs: number): void {
    if (this.#leases.size === 0) return;
    let left = this.bounds.expiriesPerEntry;
    for (const { data: lease } of this.#leases.rows()) {
      if (lease.untilMs > clusterMs || left-- === 0) return;
      this.cancel(lease.account, lease.manifest);
    }
  }

  /** `index` has all the references, in the order of their keys, where 10 comes before 9. */
  restore(references: PackedMap, index: FileIndex, leases: readonly UploadLease[]): void {
    this.#references.restore(references);
    index.sort();
    this.#index = index;
    this.#leases.restore([...leases].sort((a, b) => a.untilMs - b.untilMs || a.index - b.index));
    for (const lease of leases) this.#countLease(lease, 1);
    this.#known = true;
  }

  *rows(): Iterable<Row> {
    yield* this.#references.rows();
    yield* this.#leases.rows();
  }

  /** The state is unknown until `restore`. */
  clear(): void {
    this.#known = false;
    this.#additions += 1;
    this.#added = [];
    this.#references.clear();
    this.#leases.clear();
    this.#leaseCounts.clear();
    this.#index = new FileIndex();
  }

  #remove(references: readonly FileReference[]): void {
    for (const { id } of references) this.#references.delete(String(id));
    this.#index.remove(references);
  }

  #noteAddition(manifest: ManifestAddress): void {
    this.#additions += 1;
    if (this.#added.push(manifest) === 2 * keptAdditions) this.#added.splice(0, keptAdditions);
  }

  #countLease(lease: UploadLease, by: 1 | -1): void {
    addTo(this.#leaseCounts, lease.account, by);
    if (this.#index.countLease(lease, by) === 1 && by > 0) this.#noteAddition(lease.manifest);
  }
}
