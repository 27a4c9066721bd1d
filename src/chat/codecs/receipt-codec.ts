/** Encodes stored answers. Rejections are stored too: a retry gets the first answer. */
import type { Receipt, Result } from '../vocabulary/types.ts';
import { type ByteReader, type ByteWriter, MalformedBytes } from './bytes.ts';
import {
  type Field,
  type Fields,
  flag,
  integer,
  positiveOrNull,
  record,
  text,
  textOrNull,
} from './fields.ts';

type ReceiptOf<Kind extends Receipt['kind']> = Receipt & { readonly kind: Kind };
/** A number that is never changed or reused, and the fields in the order of their bytes. */
type Layout<Data> = readonly [
  tag: number,
  fields: { readonly [Key in Exclude<keyof Data, 'kind'>]: Field<Data[Key]> },
];

const account = { account: integer, name: text };
const group = { group: text, name: text };
const position = { conversation: text, sequence: integer };

const layouts: { readonly [Kind in Receipt['kind']]: Layout<ReceiptOf<Kind>> } = {
  registered: [1, account],
  'logged-in': [2, account],
  'logged-out': [3, {}],
  'account-deleted': [4, account],
  'cursors-advanced': [6, {}],
  sent: [7, { ...position, index: integer, to: positiveOrNull, sentMs: integer, number: integer }],
  'group-created': [10, group],
  'group-announced': [11, group],
  'group-joined': [12, group],
  'group-left': [13, group],
  'group-changed': [14, group],
  'member-removed': [15, group],
  'group-deleted': [16, group],
  'group-visited': [17, group],
  'password-changed': [60, {}],
  'profile-set': [61, {}],
  'guest-entered': [62, account],
  'bearer-registered': [63, account],
  noted: [64, {}],
  'upload-leased': [80, { manifest: text, bytes: integer }],
  'upload-cancelled': [81, { manifest: text }],
  amended: [90, { ...position, revision: integer, index: integer }],
  retained: [91, { conversation: text, first: integer, more: flag() }],
  imported: [100, { account: positiveOrNull, conversation: textOrNull }],
  'token-created': [101, { token: integer, expiresMs: positiveOrNull }],
  'token-revoked': [102, { token: integer }],
  'token-entered': [103, { ...account, token: integer }],
  'hook-created': [105, { hook: integer }],
  'hook-removed': [106, { hook: integer }],
  'hook-resumed': [107, { hook: integer }],
  'session-derived': [111, { session: text }],
  'action-noted': [114, { action: integer }],
};

/** Written by versions without message numbers. */
const sentUnnumberedTag = 5;

interface Codec {
  readonly kind: string;
  readonly tag: number;
  readonly fields: Field<object>;
}
const codecs: readonly Codec[] = Object.entries(layouts).map(([kind, [tag, fields]]) => ({
  kind,
  tag,
  fields: record(fields as Fields),
}));
const byKind = new Map(codecs.map((codec) => [codec.kind, codec]));
const byTag = new Map(codecs.map((codec) => [codec.tag, codec]));

/** A code's position plus `firstRejection` is its number in a row: append new codes. */
const rejections = [
  'BAD_REQUEST',
  'BAD_NAME',
  'TOO_LONG',
  'NAME_TAKEN',
  'BAD_CREDENTIALS',
  'AUTH_REQUIRED',
  'ALREADY_LOGGED_IN',
  'DENIED',
  'UNKNOWN_USER',
  'CONFLICT',
  'STALE_SEQUENCE',
  'SESSION_EXPIRED',
  'TOO_MANY_IN_FLIGHT',
  'TOO_LARGE',
  'QUOTA_EXCEEDED',
  'BAD_EMAIL',
  'EMAIL_TAKEN',
  'BAD_DISPLAY_NAME',
  'INVITATION_INVALID',
  'NAME_CONFUSABLE',
  'LIMIT_REACHED',
  'UNKNOWN_GROUP',
  'BAD_GROUP_NAME',
  'GROUP_TAKEN',
  'GROUP_PASSWORD_WRONG',
  'ALREADY_MEMBER',
  'NOT_A_MEMBER',
  'GROUP_FULL',
  'TOO_MANY_GROUPS',
  'TOO_MANY_PENDING',
  'UNKNOWN_MESSAGE',
  'UNKNOWN_UPLOAD',
  'UPLOAD_INCOMPLETE',
  'UNKNOWN_TOKEN',
  'TOKEN_INVALID',
  'TOO_MANY_REACTIONS',
  'UNKNOWN_HOOK',
  'LOGGED_IN_ELSEWHERE',
  'ACCOUNT_DISABLED',
  'CODE_INVALID',
  'BAD_PICTURE',
] as const;
const firstRejection = 128;

export function writeResult(writer: ByteWriter, result: Result): void {
  if (!result.ok) {
    writer.byte(firstRejection + rejections.indexOf(result.code));
    return;
  }
  if (result.receipt.kind === 'sent') {
    writeSent(writer, result.receipt);
    return;
  }
  const codec = byKind.get(result.receipt.kind);
  if (codec === undefined) throw new Error(`there is no receipt ${result.receipt.kind}`);
  writer.byte(codec.tag);
  codec.fields.write(writer, result.receipt);
}

/** `layouts.sent` by hand: each write of a busy session repeats hundreds of these. */
function writeSent(writer: ByteWriter, receipt: ReceiptOf<'sent'>): void {
  writer.byte(layouts.sent[0]);
  writer.text(receipt.conversation);
  writer.integer(receipt.sequence);
  writer.integer(receipt.index);
  writer.integer(receipt.to ?? 0);
  writer.integer(receipt.sentMs);
  writer.integer(receipt.number);
}

export function readResult(reader: ByteReader): Result {
  const tag = reader.byte();
  if (tag < firstRejection) return { ok: true, receipt: readReceipt(reader, tag) };
  const code = rejections[tag - firstRejection];
  if (code === undefined) throw new MalformedBytes(`unknown rejection ${tag}`);
  return { ok: false, code };
}

function readReceipt(reader: ByteReader, tag: number): Receipt {
  if (tag === sentUnnumberedTag) {
    const [conversation, sequence, index] = [reader.text(), reader.integer(), reader.integer()];
    const [to, sentMs] = [reader.integer() || null, reader.integer()];
    return { kind: 'sent', conversation, sequence, index, to, number: 0, sentMs };
  }
  const codec = byTag.get(tag);
  if (codec === undefined) throw new MalformedBytes(`unknown receipt ${tag}`);
  return { kind: codec.kind, ...codec.fields.read(reader) } as Receipt;
}
