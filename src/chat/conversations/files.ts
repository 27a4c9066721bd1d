/**
 * Which manifests file messages refer to, which ones uploads have leased, and how many bytes each account uses. Chunks are on the nodes' disks,
 * outside `apply`; this state decides which of them are kept.
 */
import type { ChangeSet, Row } from '../rows/changes.ts';
import { fileReferenceRow, leaseId, uploadLeaseRow } from '../rows/file-rows.ts';
import { Table } from '../rows/table.ts';
import type { FileId, FileReference, ManifestAddress, UploadLease } from '../vocabulary/file-types.ts';
import type { AccountId, ConversationId } from '../vocabulary/types.ts';
import type { FilesView } from '../vocabulary/view.ts';

/** Even an empty file takes two small files on disk. */
const minChargedBytes = 8_192;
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

/** Counts who needs a manifest. It is deleted when nobody does. */
interface ManifestUse {
  readonly bytes: number;
  references: number;
  leases: number;
}

export class Files implements FilesView {
  readonly bounds: FileBounds;
  readonly #references: Table<FileId, FileReference>;
  /** In order of expiry: all last equally long, and a renewed lease moves to the end. */
  readonly #leases: Table<string, UploadLease>;
  /** Ascending by sequence. */
  readonly #byConversation = new Map<ConversationId, Set<FileId>>();
  readonly #leaseCounts = new Map<AccountId, number>();
  readonly #manifests = new Map<ManifestAddress, ManifestUse>();
  /** Bytes of references and leases. */
  readonly #bytesOf = new Map<AccountId, number>();
  #clusterBytes = 0;
  #additions = 0;
  /** The manifests of the newest additions. */
  #added: ManifestAddress[] = [];
  #known = true;

  constructor(changes: ChangeSet, bounds: FileBounds) {
    this.#references = new Table(changes, fileReferenceRow);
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

  *referenced(): Iterable<ManifestAddress> {
    for (const [manifest, { references }] of this.#manifests) if (references > 0) yield manifest;
  }

  isReferenced(manifest: ManifestAddress): boolean {
    return (this.#manifests.get(manifest)?.references ?? 0) > 0;
  }

  leased(): Iterable<ManifestAddress> {
    return new Set(Array.from(this.#leases.values(), ({ manifest }) => manifest));
  }

  has(manifest: ManifestAddress): boolean {
    return this.#manifests.has(manifest);
  }

  file(id: FileId): FileReference | undefined {
    return this.#references.get(id);
  }

  lease(account: AccountId, manifest: ManifestAddress): UploadLease | undefined {
    return this.#leases.get(leaseId({ account, manifest }));
  }

  leaseCount(account: AccountId): number {
    return this.#leaseCounts.get(account) ?? 0;
  }

  bytesOf(account: AccountId): number {
    return this.#bytesOf.get(account) ?? 0;
  }

  /** Counts each manifest once, however many messages refer to it. */
  get clusterBytes(): number {
    return this.#clusterBytes;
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
    this.#index(reference);
    this.cancel(reference.owner, reference.manifest);
  }

  dropConversation(conversation: ConversationId): void {
    for (const id of this.#byConversation.get(conversation) ?? []) this.release(id);
    this.#byConversation.delete(conversation);
  }

  /** Deletes the reference of a deleted message, if it has one. */
  release(id: FileId): void {
    const reference = this.#references.get(id);
    if (reference === undefined) return;
    this.#references.delete(id);
    this.#byConversation.get(reference.conversation)?.delete(id);
    this.#count(reference.owner, reference, 'references', -1);
  }

  /** Deletes the references of all messages below the sequence. */
  releaseBelow(conversation: ConversationId, sequence: number): void {
    for (const id of this.#byConversation.get(conversation) ?? []) {
      const reference = this.#references.get(id);
      if (reference !== undefined && reference.sequence >= sequence) return;
      this.release(id);
    }
  }

  expire(clusterMs: number): void {
    if (this.#leases.size === 0) return;
    let left = this.bounds.expiriesPerEntry;
    for (const { data: lease } of this.#leases.rows()) {
      if (lease.untilMs > clusterMs || left-- === 0) return;
      this.cancel(lease.account, lease.manifest);
    }
  }

  restore(references: readonly FileReference[], leases: readonly UploadLease[]): void {
    this.#references.restore(references);
    // Keys are sorted as text: 10 comes before 9.
    for (const reference of [...references].sort((a, b) => a.id - b.id)) this.#index(reference);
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
    for (const index of [this.#byConversation, this.#leaseCounts, this.#manifests, this.#bytesOf])
      index.clear();
    this.#clusterBytes = 0;
  }

  #index(reference: FileReference): void {
    const { id, conversation, owner } = reference;
    const siblings = this.#byConversation.get(conversation) ?? new Set();
    this.#byConversation.set(conversation, siblings.add(id));
    this.#count(owner, reference, 'references', 1);
  }

  #noteAddition(manifest: ManifestAddress): void {
    this.#additions += 1;
    if (this.#added.push(manifest) === 2 * keptAdditions) this.#added.splice(0, keptAdditions);
  }

  #countLease(lease: UploadLease, by: 1 | -1): void {
    addTo(this.#leaseCounts, lease.account, by);
    this.#count(lease.account, lease, 'leases', by);
  }

  #count(
    account: AccountId,
    { manifest, bytes }: Pick<FileReference, 'manifest' | 'bytes'>,
    kind: 'references' | 'leases',
    by: 1 | -1,
  ): void {
    const charged = chargedBytes(bytes);
    addTo(this.#bytesOf, account, by * charged);
    let use = this.#manifests.get(manifest);
    if (use === undefined) {
      use = { bytes: charged, references: 0, leases: 0 };
      this.#manifests.set(manifest, use);
      this.#clusterBytes += charged;
    }
    use[kind] += by;
    // The first reference counts too: from then on every node must have the file.
    if (by > 0 && use[kind] === 1) this.#noteAddition(manifest);
    if (use.references + use.leases > 0) return;
    this.#manifests.delete(manifest);
    this.#clusterBytes -= use.bytes;
  }
}

export function chargedBytes(bytes: number): number {
  return Math.max(bytes, minChargedBytes);
}

function addTo(totals: Map<AccountId, number>, account: AccountId, by: number): void {
  const total = (totals.get(account) ?? 0) + by;
  if (total > 0) totals.set(account, total);
  else totals.delete(account);
}
