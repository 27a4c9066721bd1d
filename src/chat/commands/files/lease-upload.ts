import { isDigest } from '../../../base/digest-table.ts';
import { integer, omitFromFingerprint, record, text } from '../../codecs/fields.ts';
import { chargedBytes } from '../../conversations/file-index.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';

/**
 * Reserves quota for a file and protects its chunks for a day. A repetition renews the lease. The limits come with the command, since the
 * nodes' configurations may differ.
 */
export const leaseUpload = command({
  kind: 'lease-upload',
  tag: 80,
  by: 'account',
  fields: {
    manifest: text,
    bytes: omitFromFingerprint(integer),
    quota: omitFromFingerprint(record({ fileBytes: integer, accountBytes: integer, clusterBytes: integer })),
  },
  apply(context, command) {
    const { actor, tables, entry } = context;
    const { files } = tables;
    const { manifest, bytes, quota } = command;
    if (!isDigest(manifest)) return reject('BAD_REQUEST');
    if (bytes > quota.fileBytes) return reject('TOO_LARGE');
    const before = files.lease(actor.id, manifest);
    if (before === undefined) {
      const charged = chargedBytes(bytes);
      if (files.leaseCount(actor.id) >= files.bounds.leasesPerAccount) return reject('QUOTA_EXCEEDED');
      if (files.bytesOf(actor.id) + charged > quota.accountBytes) return reject('QUOTA_EXCEEDED');
      const isNew = !files.has(manifest);
      if (isNew && files.clusterBytes + charged > quota.clusterBytes) return reject('QUOTA_EXCEEDED');
    } else if (before.bytes !== bytes) {
      return reject('BAD_REQUEST');
    }
    const untilMs = entry.clusterMs + files.bounds.leaseMs;
    files.grant({ account: actor.id, manifest, bytes, untilMs, index: entry.index });
    return accept({ kind: 'upload-leased', manifest, bytes });
  },
});
