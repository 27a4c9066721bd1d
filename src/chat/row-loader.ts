/** Decodes stored rows. Rows of one kind may need those of another, so all are decoded before any is used. */
import { CodedError } from '../base/errors.ts';
import { PackedMap } from '../base/packed-map.ts';
import { AccountKeys } from './accounts/accounts.ts';
import { devicesRow, profileRow } from './accounts/profiles.ts';
import { pushCursorRow, pushSubscriptionRow } from './accounts/push-subscriptions.ts';
import { lobbyId, storedConversation } from './conversations/conversation.ts';
import { ConversationKeys } from './conversations/conversations.ts';
import { importTicketRow, originRow } from './conversations/imports.ts';
import { preferencesRow } from './conversations/preferences.ts';
import { ThreadKeys } from './conversations/threads.ts';
import {
  accountRow,
  administratorInvitationRow,
  administratorRow,
  attemptRow,
  disabledRow,
  guestLeaseRow,
  identityRow,
  invitationRow,
  lastLoginRow,
  lastSeenRow,
  resetRow,
  tokenRow,
  tombstoneRow,
} from './rows/account-rows.ts';
import { actionRow } from './rows/action-rows.ts';
import {
  amendedMessageRow,
  amendmentHeadRow,
  detailsRow,
  hookRow,
  retentionRow,
  threadRow,
} from './rows/conversation-rows.ts';
import { fileReferenceRow, uploadLeaseRow } from './rows/file-rows.ts';
import {
  type ConversationData,
  decodeCounter,
  decodeGroup,
  decodeMembership,
  decodeReceipt,
  decodeSession,
  rowPrefix,
} from './rows/row-codec.ts';
import { keyedAnswerRow } from './sessions/keyed-answers.ts';
import type { Thread } from './vocabulary/thread-types.ts';
import type { Account } from './vocabulary/types.ts';

const kinds = {
  groups: { prefix: rowPrefix.group, decode: decodeGroup },
  members: { prefix: rowPrefix.member, decode: decodeMembership },
  counters: {
    prefix: rowPrefix.counter,
    decode: (id: string, value: Uint8Array) => decodeCounter(Number(id), value),
  },
  receipts: { prefix: rowPrefix.receipt, decode: decodeReceipt },
  sessions: { prefix: rowPrefix.session, decode: decodeSession },
  fileReferences: fileReferenceRow,
  uploadLeases: uploadLeaseRow,
  guestLeases: guestLeaseRow,
  attempts: attemptRow,
  invitations: invitationRow,
  administratorInvitations: administratorInvitationRow,
  keyedAnswers: keyedAnswerRow,
  tombstones: tombstoneRow,
  tokens: tokenRow,
  administrators: administratorRow,
  actions: actionRow,
  hooks: hookRow,
  pushSubscriptions: pushSubscriptionRow,
  pushCursors: pushCursorRow,
  lastLogins: lastLoginRow,
  disabled: disabledRow,
  resets: resetRow,
  lastSeen: lastSeenRow,
  identities: identityRow,
  importTickets: importTicketRow,
  profiles: profileRow,
  devices: devicesRow,
};

/** These stay encoded. */
const packedKinds = {
  accounts: accountRow,
  conversations: { prefix: rowPrefix.conversation, decode: storedConversation },
  amendmentHeads: amendmentHeadRow,
  amendedMessages: amendedMessageRow,
  threads: threadRow,
  preferences: preferencesRow,
  origins: originRow,
  details: detailsRow,
  retention: retentionRow,
};

type Kind = keyof typeof kinds;
export type DecodedRows = {
  readonly [Name in Kind]: NonNullable<ReturnType<(typeof kinds)[Name]['decode']>>[];
} & Readonly<Record<keyof typeof packedKinds, PackedMap>> & {
    readonly accountKeys: AccountKeys;
    readonly conversationKeys: ConversationKeys;
    readonly threadKeys: ThreadKeys;
  };

/** The rows of one kind that were read so far. */
interface Collected {
  readonly name: string;
  readonly decode: (id: string, value: Uint8Array) => unknown;
  readonly rows: unknown[] | PackedMap;
}

export class RowLoader {
  readonly #byPrefix = new Map<string, Collected>(
    Object.entries({ ...kinds, ...packedKinds }).map(([name, { prefix, decode }]) => [
      prefix,
      { name, decode, rows: name in packedKinds ? new PackedMap() : [] },
    ]),
  );
  readonly #accountKeys = new AccountKeys();
  readonly #conversationKeys = new ConversationKeys();
  readonly #threadKeys = new ThreadKeys();

  /** Throws `CodedError` DATA_DAMAGED naming a row that cannot be decoded. */
  add(key: string, value: Uint8Array): void {
    const [prefix, id] = [key.slice(0, 2), key.slice(2)];
    const kind = this.#byPrefix.get(prefix);
    const row = kind?.decode(id, value) ?? null;
    if (kind === undefined || row === null) {
      throw damaged(key, 'cannot be read: damaged, or of a newer version');
    }
    if (Array.isArray(kind.rows)) kind.rows.push(row);
    else kind.rows.set(id, value);
    if (prefix === rowPrefix.account) this.#accountKeys.add(row as Account);
    if (prefix === rowPrefix.conversation) this.#conversationKeys.add(row as ConversationData);
    if (prefix === rowPrefix.thread) this.#threadKeys.add(row as Thread);
  }

  /** Throws `CodedError` DATA_DAMAGED naming a row whose parent is missing. */
  finish(): DecodedRows {
    const rows = {
      ...Object.fromEntries(Array.from(this.#byPrefix.values(), ({ name, rows }) => [name, rows])),
      accountKeys: this.#accountKeys,
      conversationKeys: this.#conversationKeys,
      threadKeys: this.#threadKeys,
    } as DecodedRows;
    checkGroups(rows);
    checkAmendments(rows);
    return rows;
  }
}

function checkGroups({ groups, members }: DecodedRows): void {
  const groupIds = new Set(groups.map(({ id }) => id));
  for (const { conversation, account } of members) {
    if (conversation === lobbyId || groupIds.has(conversation)) continue;
    throw damaged(`${rowPrefix.member}${conversation}/${account}`, 'is of a group that is missing');
  }
}

function checkAmendments({ amendedMessages, amendmentHeads }: DecodedRows): void {
  for (const [id] of amendedMessages.entries()) {
    if (amendmentHeads.get(id.slice(0, id.lastIndexOf('/'))) !== undefined) continue;
    throw damaged(rowPrefix.amended + id, 'is of amendments that are missing');
  }
}

function damaged(key: string, problem: string): CodedError {
  return new CodedError('DATA_DAMAGED', `Row ${key} ${problem}.`);
}
