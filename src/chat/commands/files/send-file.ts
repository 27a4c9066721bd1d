import { limits } from '../../../base/limits.ts';
import { exceedsBytes } from '../../codecs/bytes.ts';
import { flag, omitFromFingerprint, optional, positiveOrNull, text } from '../../codecs/fields.ts';
import { fileDescription } from '../../codecs/message-codec.ts';
import type { FileDescription } from '../../vocabulary/file-types.ts';
import type { RejectionCode } from '../../vocabulary/types.ts';
import { command } from '../command.ts';
import { reject } from '../context.ts';
import { append, threadReply } from '../messages/send.ts';

/** Sends a message with a file. The message's reference replaces the sender's upload lease. */
export const sendFile = command({
  kind: 'send-file',
  tag: 146,
  since: ({ thread }) => (thread === undefined ? 1 : 5),
  shorter: [{ tag: 82, fields: ['to', 'replyTo', 'complete', 'file'] }],
  by: 'account',
  fingerprintTexts: ({ to, file, replyTo, thread }) => [
    to,
    ...fileDescription.texts(file),
    thread === undefined ? String(replyTo) : `thread ${replyTo}`,
  ],
  fields: {
    /** As in `send`. */
    to: text,
    replyTo: positiveOrNull,
    /** The gateway found every chunk on a majority of nodes. It proposes the command even if not, because it may be a retry. */
    complete: omitFromFingerprint(flag()),
    file: fileDescription,
    thread: optional('thread', threadReply),
  },
  apply(context, command) {
    const { actor, tables } = context;
    const { file } = command;
    const error = validationError(file);
    if (error !== null) return reject(error);
    if (tables.files.lease(actor.id, file.manifest)?.bytes !== file.bytes) return reject('UNKNOWN_UPLOAD');
    if (!command.complete) return reject('UPLOAD_INCOMPLETE');
    const body = { kind: 'file', file } as const;
    const result = append(context, actor, { ...command, body, wantsReceipt: false });
    if (!result.ok || result.receipt.kind !== 'sent') return result;
    const { index, conversation, sequence } = result.receipt;
    const { manifest, bytes } = file;
    tables.files.refer({ id: index, conversation, sequence, manifest, bytes, owner: actor.id });
    return result;
  },
});

export function validationError({ name, type }: FileDescription): RejectionCode | null {
  if (name === '') return 'BAD_REQUEST';
  return exceedsBytes(name, limits.fileNameBytes) || type.length > limits.fileTypeChars ? 'TOO_LONG' : null;
}
