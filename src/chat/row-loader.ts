/** Decodes stored rows. Rows of one kind may need those of another, so all are decoded before any is used. */
import { CodedError } from '../base/errors.ts';
import { PackedMap } from '../base/packed-map.ts';
import { AccountKeys } from './accounts/accounts.ts';
import { IdentityKeys } from './accounts/identities.ts';
import { devicesRow, profileRow } from './accounts/profiles.ts';
import { pushCursorRow, pushSubscriptionRow } from './accounts/push-subscriptions.ts';
import { ResetKeys } from './accounts/resets.ts';
import { lobbyId, storedConversation } from './conversations/conversation.ts';
import { ConversationKeys } from './conversations/conversations.ts';
import { FileIndex } from './conversations/file-index.ts';
import { importTicketRow, originRow } from './conversations/imports.ts';
import { StoredMembers } from './conversations/members.ts';
import { preferencesRow } from './conversations/preferences.ts';
import { accountPurgeRow, groupPurgeRow } from './conversations/purges.ts';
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
  decodeCounter,
  decodeGroup,
  decodeMembership,
  decodeReceipt,
  decodeSession,
  rowPrefix,
} from './rows/row-codec.ts';
import type { RowType } from './rows/table.ts';
import { keyedAnswerRow } from './sessions/keyed-answers.ts';

const kinds = {
  groups: { prefix: rowPrefix.group, decode: decodeGroup },
  counters: {
    prefix: rowPrefix.counter,
    decode: (id: string, value: Uint8Array) => decodeCounter(Number(id), value),
  },
  receipts: { prefix: rowPrefix.receipt, decode: decodeReceipt },
  sessions: { prefix: rowPrefix.session, decode: decodeSession },
  uploadLeases: uploadLeaseRow,
  guestLeases: guestLeaseRow,
  attempts: attemptRow,
  invitations: invitationRow,
  administratorInvitations: administratorInvitationRow,
  keyedAnswers: keyedAnswerRow,
  tokens: tokenRow,
  administrators: administratorRow,
  actions: actionRow,
  hooks: hookRow,
  pushSubscriptions: pushSubscriptionRow,
  pushCursors: pushCursorRow,
  lastLogins: lastLoginRow,
  disabled: disabledRow,
  importTickets: importTicketRow,
  accountPurges: accountPurgeRow,
  groupPurges: groupPurgeRow,
};

/** These stay encoded. */
const packedKinds = {
  accounts: accountRow,
  resets: resetRow,
  lastSeen: lastSeenRow,
  tombstones: tombstoneRow,
  identities: identityRow,
  profiles: profileRow,
  devices: devicesRow,
  conversations: { prefix: rowPrefix.conversation, decode: storedConversation },
  fileReferences: fileReferenceRow,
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
    readonly members: StoredMembers;
    readonly accountKeys: AccountKeys;
    readonly resetKeys: ResetKeys;
    readonly identityKeys: IdentityKeys;
    readonly conversationKeys: ConversationKeys;
    readonly threadKeys: ThreadKeys;
    readonly fileIndex: FileIndex;
  };

/** The rows of one kind that were read so far. */
interface Collected {
  readonly name: string;
  readonly type: Pick<RowType<string, unknown>, 'decode' | 'isValid'>;
  readonly rows: { push(row: unknown): void } | PackedMap;
  /** Builds indexes of packed rows. */
  readonly keys: Keys | undefined;
}

interface Keys {
  add(row: unknown): void;
}

const noValue = new Uint8Array(0);

export class RowLoader {
  readonly #keys = {
    accountKeys: new AccountKeys(),
    resetKeys: new ResetKeys(),
    identityKeys: new IdentityKeys(),
    conversationKeys: new ConversationKeys(),
    threadKeys: new ThreadKeys(),
    fileIndex: new FileIndex(),
  };
  readonly #byPrefix = new Map<string, Collected>();
  /** Ids of the first amended message of each conversation. */
  readonly #firstAmended = new PackedMap();
  /** `<conversation>/` of the amended message that was read last. */
  #amendedPrefix: string | null = null;

  constructor() {
    const keys: Readonly<Record<string, Keys>> = {
      [rowPrefix.account]: this.#keys.accountKeys,
      [rowPrefix.reset]: this.#keys.resetKeys,
      [rowPrefix.identity]: this.#keys.identityKeys,
      [rowPrefix.conversation]: this.#keys.conversationKeys,
      [rowPrefix.thread]: this.#keys.threadKeys,
      [rowPrefix.file]: this.#keys.fileIndex,
    };
    for (const [name, type] of Object.entries({ ...kinds, ...packedKinds })) {
      const rows = name in packedKinds ? new PackedMap() : [];
      this.#byPrefix.set(type.prefix, { name, type, rows, keys: keys[type.prefix] });
    }
    const type = { decode: decodeMembership };
    this.#byPrefix.set(rowPrefix.member, {
      name: 'members',
      type,
      rows: new StoredMembers(),
      keys: undefined,
    });
  }

  /** Throws `CodedError` DATA_DAMAGED naming a row that cannot be decoded. */
  add(key: string, value: Uint8Array): void {
    const [prefix, id] = [key.slice(0, 2), key.slice(2)];
    const kind = this.#byPrefix.get(prefix);
    if (kind === undefined || !collect(kind, id, value)) {
      throw damaged(key, 'cannot be read: damaged, or of a newer version');
    }
    if (prefix === rowPrefix.amended) this.#noteAmended(id);
  }

  /** Throws `CodedError` DATA_DAMAGED naming a row whose parent is missing. */
  finish(): DecodedRows {
    const rows = {
      ...Object.fromEntries(Array.from(this.#byPrefix.values(), ({ name, rows }) => [name, rows])),
      ...this.#keys,
    } as DecodedRows;
    checkGroups(rows);
    checkAmendments(this.#firstAmended, rows);
    return rows;
  }

  #noteAmended(id: string): void {
    if (this.#amendedPrefix !== null && id.startsWith(this.#amendedPrefix)) return;
    this.#amendedPrefix = id.slice(0, id.lastIndexOf('/') + 1);
    this.#firstAmended.set(id, noValue);
  }
}

/** False if the row cannot be decoded. */
function collect({ type, rows, keys }: Collected, id: string, value: Uint8Array): boolean {
  if (rows instanceof PackedMap) {
    rows.set(id, value);
    if (keys === undefined && type.isValid !== undefined) return type.isValid(value);
  }
  const row = type.decode(id, value);
  if (row === null) return false;
  if (!(rows instanceof PackedMap)) rows.push(row);
  keys?.add(row);
  return true;
}

function checkGroups({ groups, members }: DecodedRows): void {
  const groupIds = new Set(groups.map(({ id }) => id));
  for (const [conversation, own] of members.byConversation()) {
    if (conversation === lobbyId || groupIds.has(conversation)) continue;
    throw damaged(`${rowPrefix.member}${conversation}/${own.accounts()[0]}`, 'is of a group that is missing');
  }
}

function checkAmendments(amended: PackedMap, { amendmentHeads }: DecodedRows): void {
  for (const [id] of amended.entries()) {
    if (amendmentHeads.get(id.slice(0, id.lastIndexOf('/'))) !== undefined) continue;
    throw damaged(rowPrefix.amended + id, 'is of amendments that are missing');
  }
}

function damaged(key: string, problem: string): CodedError {
  return new CodedError('DATA_DAMAGED', `Row ${key} ${problem}.`);
}
