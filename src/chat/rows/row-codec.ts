/**
 * Encodes the rows that messages and sessions change; `table.ts` encodes the others. A row's id is its key and not repeated in its value.
 * Decoders return null for damaged rows and for those of newer versions.
 */

import { type ByteReader, ByteWriter, MalformedBytes, readAll } from '../codecs/bytes.ts';
import { oneOf } from '../codecs/fields.ts';
import type { GroupAddress, Visibility } from '../vocabulary/group-types.ts';
import type { TokenId } from '../vocabulary/token-types.ts';
import type {
  AccountId,
  ConversationId,
  MembershipData,
  ReceiptData,
  SessionId,
} from '../vocabulary/types.ts';
import { type Answers, type PackedAnswers, packAnswers, readAnswers, writeAnswers } from './answers-codec.ts';

const version = 1;
const sessionVersion = 2;
/** Derived sessions begin with their parent's id. */
const derivedVersion = 3;
/** Sessions that an access token opened end with the token's id. */
const tokenSessionVersion = 4;
const sessionVersions = [version, sessionVersion, derivedVersion, tokenSessionVersion];
/** Version 1 stored only the delivered cursors. */
const conversationVersion = 2;
/** Version 2 added the port, version 3 the alias, version 4 the visibility. Groups without them are written in the older version. */
const portGroupVersion = 2;
const aliasGroupVersion = 3;
const hiddenGroupVersion = 4;
const visibilityField = oneOf('public', 'private', 'unnamed');

export const rowPrefix = {
  account: 'a/',
  conversation: 'c/',
  group: 'g/',
  /** `m/<conversation>/<account>` */
  member: 'm/',
  /** Number of messages that an account has sent. */
  counter: 'n/',
  /** `r/<sender>/<number>` */
  receipt: 'r/',
  session: 's/',
  file: 'f/',
  lease: 'u/',
  guestLease: 'l/',
  attempt: 't/',
  invitation: 'i/',
  /** `k/<account>/<key>` */
  keyedAnswer: 'k/',
  tombstone: 'x/',
  origin: 'O/',
  importTicket: 'K/',
  token: 'p/',
  administrator: 'o/',
  action: 'j/',
  /** `e/<conversation>/<sequence>` */
  amended: 'e/',
  /** Position of a conversation's newest amendment. */
  amendments: 'v/',
  hook: 'h/',
  pushSubscription: 'P/',
  pushCursor: 'Q/',
  retention: 'b/',
  lastLogin: 'w/',
  disabled: 'd/',
  reset: 'q/',
  lastSeen: 'y/',
  identity: 'z/',
  administratorInvitation: 'I/',
  details: 'G/',
  /** `T/<conversation>/<root>` */
  thread: 'T/',
  profile: 'A/',
  devices: 'D/',
  /** `M/<conversation>/<account>` */
  preferences: 'M/',
  accountPurge: 'X/',
  groupPurge: 'Y/',
} as const;

/**
 * False for sessions, upload leases and keyed answers: they refer to requests and uploads that a restored backup may not contain. Codes for a
 * new password may have been used since, and so may invitations for administrators, which become ordinary ones.
 */
export function survivesRestore(key: string): boolean {
  const { session, lease, keyedAnswer, reset, administratorInvitation } = rowPrefix;
  return ![session, lease, keyedAnswer, reset, administratorInvitation].some((prefix) =>
    key.startsWith(prefix),
  );
}

/** A direct conversation or the lobby. The lobby's members have rows of their own. */
export interface ConversationData {
  readonly id: ConversationId;
  readonly memberships: readonly MembershipData[];
  readonly lastSequence: number;
  readonly lastIndex: number;
}

export interface GroupData {
  readonly id: ConversationId;
  readonly name: string;
  readonly alias: string | null;
  /** Default: public. */
  readonly visibility?: Visibility;
  readonly owner: AccountId | null;
  readonly passwordHash: string | null;
  readonly credential: number;
  readonly createdMs: number;
  readonly address: GroupAddress | null;
  /** Every node opens this port for the group. */
  readonly listenerPort: number | null;
  readonly lastSequence: number;
  readonly lastIndex: number;
}

export interface MemberData extends MembershipData {
  readonly conversation: ConversationId;
}

export interface SessionData {
  readonly id: SessionId;
  readonly secretHash: string;
  readonly ended: boolean;
  readonly account: AccountId | null;
  /** The access token that opened it; null: a login, or none yet. */
  readonly token: TokenId | null;
  /** The session that it was derived from, and ends with. */
  readonly parent: SessionId | null;
  readonly usedIndex: number;
  readonly usedMs: number;
  /** Log index and cluster time of the login; 0 before. */
  readonly boundIndex: number;
  readonly boundMs: number;
  readonly floor: number;
  readonly highest: number;
  readonly answers: Answers | PackedAnswers;
}

// Scratch space: `begin` starts every encoding afresh.
const writer = new ByteWriter();

export function encodeConversation(conversation: ConversationData): Uint8Array {
  writer.begin(conversationVersion);
  writer.integer(conversation.lastSequence);
  writer.integer(conversation.lastIndex);
  const { memberships } = conversation;
  writer.integer(memberships.length);
  for (const membership of memberships) {
    writer.integer(membership.account);
    writeCursors(membership, writer);
  }
  return writer.take();
}

export function decodeConversation(id: ConversationId, value: Uint8Array): ConversationData | null {
  return readAll(value, (reader) => {
    const layout = reader.byte();
    if (layout < 1 || layout > conversationVersion) throw new MalformedBytes('unknown version');
    const lastSequence = reader.integer();
    const lastIndex = reader.integer();
    const length = reader.count();
    if (layout === 1)
      return { id, memberships: readFirstMemberships(reader, length), lastSequence, lastIndex };
    const memberships: MembershipData[] = [];
    while (memberships.length < length) {
      const account = reader.integer();
      const { delivered, read, outOfOrderAcks } = readCursors(reader);
      memberships.push({ account, joinedIndex: 0, joinedBehind: 0, delivered, read, outOfOrderAcks });
    }
    return { id, memberships, lastSequence, lastIndex };
  });
}

function readFirstMemberships(reader: ByteReader, length: number): readonly MembershipData[] {
  const accounts = Array.from({ length }, () => reader.integer());
  return accounts.map((account) => {
    const delivered = reader.integer();
    return { account, joinedIndex: 0, joinedBehind: 0, delivered, read: 0, outOfOrderAcks: [] };
  });
}

export function encodeGroup(group: GroupData): Uint8Array {
  const layout = groupLayout(group);
  writer.begin(layout);
  writer.integer(group.lastSequence);
  writer.integer(group.lastIndex);
  writer.text(group.name);
  // No account has the id 0, and no hash is empty.
  writer.integer(group.owner ?? 0);
  writer.text(group.passwordHash ?? '');
  writer.integer(group.credential);
  writer.integer(group.createdMs);
  writer.text(group.address?.host ?? '');
  writer.integer(group.address?.port ?? 0);
  if (layout >= portGroupVersion) writer.integer(group.listenerPort ?? 0);
  if (layout >= aliasGroupVersion) writer.text(group.alias ?? '');
  if (layout >= hiddenGroupVersion) visibilityField.write(writer, group.visibility ?? 'public');
  return writer.take();
}

function groupLayout({ listenerPort, alias, visibility = 'public' }: GroupData): number {
  if (visibility !== 'public') return hiddenGroupVersion;
  if (alias !== null) return aliasGroupVersion;
  return listenerPort === null ? version : portGroupVersion;
}

export function decodeGroup(id: ConversationId, value: Uint8Array): GroupData | null {
  return readAll(value, (reader) => {
    const layout = reader.byte();
    if (layout < version || layout > hiddenGroupVersion) throw new MalformedBytes('unknown version');
    const [lastSequence, lastIndex] = [reader.integer(), reader.integer()];
    const [name, owner, passwordHash] = [reader.text(), reader.integer() || null, reader.text() || null];
    const [credential, createdMs] = [reader.integer(), reader.integer()];
    const [host, port] = [reader.text(), reader.integer()];
    const address = host === '' ? null : { host, port };
    const listenerPort = layout >= portGroupVersion ? reader.integer() || null : null;
    const alias = layout >= aliasGroupVersion ? reader.text() || null : null;
    const visibility = layout >= hiddenGroupVersion ? visibilityField.read(reader) : 'public';
    const about = { name, alias, owner, passwordHash, credential, createdMs, address, listenerPort };
    return { id, ...about, visibility, lastSequence, lastIndex };
  });
}

export function encodeMembership(membership: MembershipData): Uint8Array {
  writer.begin(version);
  writer.integer(membership.joinedIndex);
  writer.integer(membership.joinedBehind);
  writeCursors(membership, writer);
  return writer.take();
}

/** `id` as in the key: `<conversation>/<account>`. */
export function decodeMembership(id: string, value: Uint8Array): MemberData | null {
  const slash = id.lastIndexOf('/');
  const [conversation, account] = [id.slice(0, slash), Number(id.slice(slash + 1))];
  return readAll(value, (reader) => {
    readVersion(reader);
    const [joinedIndex, joinedBehind] = [reader.integer(), reader.integer()];
    const { delivered, read, outOfOrderAcks } = readCursors(reader);
    return { conversation, account, joinedIndex, joinedBehind, delivered, read, outOfOrderAcks };
  });
}

type Cursors = Pick<MembershipData, 'delivered' | 'read' | 'outOfOrderAcks'>;

function writeCursors({ delivered, read, outOfOrderAcks }: Cursors, to: ByteWriter): void {
  to.integer(delivered);
  to.integer(read);
  to.integer(outOfOrderAcks.length);
  for (const sequence of outOfOrderAcks) to.integer(sequence);
}

function readCursors(reader: ByteReader): Cursors {
  const [delivered, read] = [reader.integer(), reader.integer()];
  const outOfOrderAcks: number[] = [];
  for (let left = reader.count(); left > 0; left--) outOfOrderAcks.push(reader.integer());
  return { delivered, read, outOfOrderAcks };
}

export function encodeCounter(sent: number): Uint8Array {
  writer.begin(version);
  writer.integer(sent);
  return writer.take();
}

export function decodeCounter(account: AccountId, value: Uint8Array): readonly [AccountId, number] | null {
  return readAll(value, (reader) => {
    readVersion(reader);
    return [account, reader.integer()] as const;
  });
}

export function encodeReceipt(receipt: ReceiptData): Uint8Array {
  writer.begin(version);
  writer.integer(receipt.to);
  writer.text(receipt.conversation);
  writer.integer(receipt.sequence);
  writer.byte(receipt.due ? 1 : 0);
  return writer.take();
}

/** `id` as in the key: `<sender>/<number>`. */
export function decodeReceipt(id: string, value: Uint8Array): ReceiptData | null {
  const [from = 0, number = 0] = id.split('/').map(Number);
  return readAll(value, (reader) => {
    readVersion(reader);
    const [to, conversation, sequence] = [reader.integer(), reader.text(), reader.integer()];
    return { from, number, to, conversation, sequence, due: reader.byte() === 1 };
  });
}

export function encodeSession(session: SessionData): Uint8Array {
  writer.begin(sessionVersionOf(session));
  if (session.parent !== null) writer.text(session.parent);
  writer.text(session.secretHash);
  writer.byte(session.ended ? 1 : 0);
  // Log indices begin at 1, so no account has the id 0.
  writer.integer(session.account ?? 0);
  writer.integer(session.usedIndex);
  writer.integer(session.usedMs);
  writer.integer(session.boundIndex);
  writer.integer(session.boundMs);
  writer.integer(session.floor);
  writer.integer(session.highest);
  writeAnswers(writer, session.answers);
  if (session.token !== null) writer.integer(session.token);
  return writer.take();
}

function sessionVersionOf({ parent, token }: SessionData): number {
  if (parent !== null) return derivedVersion;
  return token === null ? sessionVersion : tokenSessionVersion;
}

export function decodeSession(id: SessionId, value: Uint8Array): SessionData | null {
  return readAll(value, (reader) => {
    const rowVersion = reader.byte();
    if (!sessionVersions.includes(rowVersion)) throw new MalformedBytes('unknown version');
    const parent = rowVersion === derivedVersion ? reader.text() : null;
    const secretHash = reader.text();
    const ended = reader.byte() === 1;
    const account = reader.integer() || null;
    const usedIndex = reader.integer();
    const usedMs = reader.integer();
    // Version 1 did not store the login: use the earliest possible time.
    const boundIndex = rowVersion === version ? 0 : reader.integer();
    const boundMs = rowVersion === version ? 0 : reader.integer();
    const floor = reader.integer();
    const highest = reader.integer();
    // Not the stored bytes: every node must write an answer of an older layout in the current one.
    const answers = packAnswers(readAnswers(reader));
    const token = rowVersion === tokenSessionVersion ? reader.integer() : null;
    return {
      id,
      secretHash,
      ended,
      account,
      token,
      parent,
      usedIndex,
      usedMs,
      boundIndex,
      boundMs,
      floor,
      highest,
      answers,
    };
  });
}

function readVersion(reader: ByteReader): void {
  if (reader.byte() !== version) throw new MalformedBytes('unknown version');
}
