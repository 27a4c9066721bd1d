/** Rows of file references and upload leases. */
import { isDigest } from '../../base/digest-table.ts';
import { MalformedBytes } from '../codecs/bytes.ts';
import { type Field, integer, text } from '../codecs/fields.ts';
import type { FileId, FileReference, ManifestAddress, UploadLease } from '../vocabulary/file-types.ts';
import { rowPrefix } from './row-codec.ts';
import { type RowType, rowType } from './table.ts';

const address: Field<ManifestAddress> = { ...text, read: (reader) => checked(reader.text()) };

export const fileReferenceRow: RowType<string, FileReference> = rowType({
  prefix: rowPrefix.file,
  idOf: ({ id }: { readonly id: FileId }) => String(id),
  parseId: (id) => ({ id: Number(id) }),
  fields: { conversation: text, sequence: integer, manifest: address, bytes: integer, owner: integer },
});

export const uploadLeaseRow: RowType<string, UploadLease> = rowType({
  prefix: rowPrefix.lease,
  idOf: leaseId,
  parseId(id) {
    const [account, manifest = ''] = id.split('/');
    return { account: Number(account), manifest: checked(manifest) };
  },
  fields: { bytes: integer, untilMs: integer, index: integer },
});

export function leaseId({ account, manifest }: Pick<UploadLease, 'account' | 'manifest'>): string {
  return `${account}/${manifest}`;
}

function checked(manifest: string): ManifestAddress {
  if (!isDigest(manifest)) throw new MalformedBytes('a manifest has a SHA-256 as its address');
  return manifest;
}
