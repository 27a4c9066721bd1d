/** Decodes stored rows. Rows of one kind may need those of another, so all are decoded before any is used. */
import { CodedError } from '../base/errors.ts';
import { devicesRow, profileRow } from './accounts/profiles.ts';
import { pushCursorRow, pushSubscriptionRow } from './accounts/push-subscriptions.ts';
import { lobbyId } from './conversations/conversation.ts';
import { importTicketRow, originRow } from './conversations/imports.ts';
import { preferencesRow } from './conversations/preferences.ts';
import {
  administratorInvitationRow,
  administratorRow,
  attemptRow,
  decodeAccount,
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
  decodeConversation,
  decodeCounter,
  decodeGroup,
  decodeMembership,
  decodeReceipt,
  decodeSession,
  rowPrefix,
} from './rows/row-codec.ts';
import { keyedAnswerRow } from './sessions/keyed-answers.ts';

const kinds = {
  accounts: {
    prefix: rowPrefix.account,
    decode: (id: string, value: Uint8Array) => decodeAccount(Number(id), value),
  },
  conversations: { prefix: rowPrefix.conversation, decode: decodeConversation },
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
  amendmentHeads: amendmentHeadRow,
  amendedMessages: amendedMessageRow,
  hooks: hookRow,
  pushSubscriptions: pushSubscriptionRow,
  pushCursors: pushCursorRow,
  retention: retentionRow,
  lastLogins: lastLoginRow,
  disabled: disabledRow,
  resets: resetRow,
  lastSeen: lastSeenRow,
  identities: identityRow,
  details: detailsRow,
  threads: threadRow,
  origins: originRow,
  importTickets: importTicketRow,
  profiles: profileRow,
  devices: devicesRow,
  preferences: preferencesRow,
};

type Kind = keyof typeof kinds;
export type DecodedRows = {
  readonly [Name in Kind]: NonNullable<ReturnType<(typeof kinds)[Name]['decode']>>[];
};

const kindNames = Object.keys(kinds) as Kind[];
const kindOfPrefix = new Map(kindNames.map((name) => [kinds[name].prefix, name]));

export class RowLoader {
  readonly #rows = Object.fromEntries(kindNames.map((name) => [name, [] as unknown[]])) as Record<
    Kind,
    unknown[]
  >;

  /** Throws `CodedError` DATA_DAMAGED naming a row that cannot be decoded. */
  add(key: string, value: Uint8Array): void {
    const kind = kindOfPrefix.get(key.slice(0, 2));
    const row = kind === undefined ? null : kinds[kind].decode(key.slice(2), value);
    if (kind === undefined || row === null) {
      throw damaged(key, 'cannot be read: damaged, or of a newer version');
    }
    this.#rows[kind].push(row);
  }

  /** Throws `CodedError` DATA_DAMAGED naming a row whose parent is missing. */
  finish(): DecodedRows {
    const rows = this.#rows as DecodedRows;
    checkParents(rows);
    return rows;
  }
}

function checkParents({ groups, members, amendmentHeads, amendedMessages }: DecodedRows): void {
  const groupIds = new Set(groups.map(({ id }) => id));
  for (const { conversation, account } of members) {
    if (conversation === lobbyId || groupIds.has(conversation)) continue;
    throw damaged(`${rowPrefix.member}${conversation}/${account}`, 'is of a group that is missing');
  }
  const amended = new Set(amendmentHeads.map(({ conversation }) => conversation));
  for (const { conversation, sequence } of amendedMessages) {
    if (amended.has(conversation)) continue;
    throw damaged(`${rowPrefix.amended}${conversation}/${sequence}`, 'is of amendments that are missing');
  }
}

function damaged(key: string, problem: string): CodedError {
  return new CodedError('DATA_DAMAGED', `Row ${key} ${problem}.`);
}
