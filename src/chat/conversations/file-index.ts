import { assert } from '../../base/assert.ts';
import { DigestTable } from '../../base/digest-table.ts';
import { firstAbove } from '../../base/sorted.ts';
import type { FileId, FileReference, ManifestAddress, UploadLease } from '../vocabulary/file-types.ts';
import type { AccountId, ConversationId } from '../vocabulary/types.ts';

/** Even an empty file takes two small files on disk. */
const minChargedBytes = 8_192;
/** `bytes` is the same for every use of a manifest: nodes take it from the manifest itself. */
const columns = { bytes: 0, references: 1, leases: 2 } as const;

/** The files of each conversation, who needs each manifest, and the bytes that count against quotas. Derived from references and leases. */
export class FileIndex {
  /** Ascending, and so in the order of the messages. */
  readonly #byConversation = new Map<ConversationId, FileId[]>();
  /** Only those that somebody needs. */
  readonly #manifests = new DigestTable(Object.keys(columns).length);
  readonly #bytesOf = new Map<AccountId, number>();
  #clusterBytes = 0;

  /** Counts each manifest once, however many messages refer to it. */
  get clusterBytes(): number {
    return this.#clusterBytes;
  }

  bytesOf(account: AccountId): number {
    return this.#bytesOf.get(account) ?? 0;
  }

  has(manifest: ManifestAddress): boolean {
    return this.#manifests.has(manifest);
  }

  isReferenced(manifest: ManifestAddress): boolean {
    return (this.#manifests.get(manifest)?.[columns.references] ?? 0) > 0;
  }

  idsIn(conversation: ConversationId): readonly FileId[] {
    return this.#byConversation.get(conversation) ?? [];
  }

  /** Ascending. */
  allIds(): Float64Array {
    let count = 0;
    for (const ids of this.#byConversation.values()) count += ids.length;
    const all = new Float64Array(count);
    for (const ids of this.#byConversation.values()) {
      count -= ids.length;
      all.set(ids, count);
    }
    return all.sort();
  }

  /** True if no other message refers to the manifest. After adding references that do not ascend, call `sort`. */
  add(reference: FileReference): boolean {
    const siblings = this.#byConversation.get(reference.conversation);
    if (siblings === undefined) this.#byConversation.set(reference.conversation, [reference.id]);
    else siblings.push(reference.id);
    return this.#count(reference.owner, reference, 'references', 1) === 1;
  }

  sort(): void {
    for (const ids of this.#byConversation.values()) ids.sort((a, b) => a - b);
  }

  /** The references must follow each other in one conversation. */
  remove(references: readonly FileReference[]): void {
    const [first] = references;
    if (first === undefined) return;
    const siblings = this.#byConversation.get(first.conversation) ?? [];
    const position = firstAbove(siblings, (id) => id >= first.id);
    assert(siblings[position] === first.id, 'the files of a conversation are in order');
    siblings.splice(position, references.length);
    if (siblings.length === 0) this.#byConversation.delete(first.conversation);
    for (const reference of references) this.#count(reference.owner, reference, 'references', -1);
  }

  /** Returns the number of the manifest's leases. */
  countLease(lease: UploadLease, by: 1 | -1): number {
    return this.#count(lease.account, lease, 'leases', by);
  }

  /** Returns the new count. */
  #count(
    account: AccountId,
    { manifest, bytes }: Pick<FileReference, 'manifest' | 'bytes'>,
    kind: 'references' | 'leases',
    by: 1 | -1,
  ): number {
    const charged = chargedBytes(bytes);
    addTo(this.#bytesOf, account, by * charged);
    const known = this.#manifests.get(manifest);
    if (known === undefined) this.#clusterBytes += charged;
    const count = (known?.[columns[kind]] ?? 0) + by;
    const use = (known ?? [charged, 0, 0]).with(columns[kind], count);
    if (use[columns.references] === 0 && use[columns.leases] === 0) {
      this.#manifests.delete(manifest);
      this.#clusterBytes -= use[columns.bytes] ?? 0;
    } else {
      this.#manifests.set(manifest, use);
    }
    return count;
  }
}

export function chargedBytes(bytes: number): number {
  return Math.max(bytes, minChargedBytes);
}

export function addTo(totals: Map<AccountId, number>, account: AccountId, by: number): void {
  const total = (totals.get(account) ?? 0) + by;
  if (total > 0) totals.set(account, total);
  else totals.delete(account);
}
