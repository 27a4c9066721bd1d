import { Accounts } from './accounts/accounts.ts';
import { ActionLog } from './accounts/action-log.ts';
import { Attempts } from './accounts/attempts.ts';
import { Identities } from './accounts/identities.ts';
import { Invitations } from './accounts/invitations.ts';
import { Leases } from './accounts/leases.ts';
import { Profiles } from './accounts/profiles.ts';
import { PushSubscriptions } from './accounts/push-subscriptions.ts';
import { Resets } from './accounts/resets.ts';
import { Tokens } from './accounts/tokens.ts';
import type { Tables } from './commands/context.ts';
import { Amendments } from './conversations/amendments.ts';
import { Conversations } from './conversations/conversations.ts';
import { Details } from './conversations/details.ts';
import { type DirectBounds, defaultDirectBounds } from './conversations/direct-conversations.ts';
import { defaultFileBounds, type FileBounds, Files } from './conversations/files.ts';
import { Hooks } from './conversations/hooks.ts';
import { Imports } from './conversations/imports.ts';
import { MemberPreferences } from './conversations/preferences.ts';
import { defaultPurgeBounds, type PurgeBounds, Purges } from './conversations/purges.ts';
import { Retention } from './conversations/retention.ts';
import { Senders } from './conversations/senders.ts';
import { Threads } from './conversations/threads.ts';
import type { DecodedRows } from './row-loader.ts';
import {
  administratorRow,
  disabledRow,
  lastLoginRow,
  lastSeenRow,
  tombstoneRow,
} from './rows/account-rows.ts';
import type { ChangeSet } from './rows/changes.ts';
import { PackedTable } from './rows/packed-table.ts';
import { Table } from './rows/table.ts';
import { type KeyedAnswerBounds, KeyedAnswers } from './sessions/keyed-answers.ts';
import { defaultSessionBounds, type SessionBounds, Sessions } from './sessions/sessions.ts';
import type { FrozenState } from './vocabulary/frozen-state.ts';

export type TableBounds = Partial<
  SessionBounds & FileBounds & KeyedAnswerBounds & DirectBounds & PurgeBounds
>;

export function createTables(changes: ChangeSet, bounds: TableBounds): Tables {
  const retention = new Retention(changes);
  const purges = new Purges(changes, { ...defaultPurgeBounds, ...bounds });
  return {
    accounts: new Accounts(changes),
    conversations: new Conversations(changes, retention, purges.accounts, {
      ...defaultDirectBounds,
      ...bounds,
    }),
    senders: new Senders(changes),
    sessions: new Sessions(changes, { ...defaultSessionBounds, ...bounds }),
    files: new Files(changes, { ...defaultFileBounds, ...bounds }),
    leases: new Leases(changes),
    lastLogins: new Table(changes, lastLoginRow),
    attempts: new Attempts(changes),
    invitations: new Invitations(changes),
    tombstones: new PackedTable(changes, tombstoneRow),
    tokens: new Tokens(changes),
    administrators: new Table(changes, administratorRow),
    disabled: new Table(changes, disabledRow),
    resets: new Resets(changes),
    lastSeen: new PackedTable(changes, lastSeenRow),
    identities: new Identities(changes),
    actions: new ActionLog(changes),
    keyedAnswers: new KeyedAnswers(changes, bounds),
    amendments: new Amendments(changes),
    hooks: new Hooks(changes),
    push: new PushSubscriptions(changes),
    retention,
    purges,
    details: new Details(changes),
    threads: new Threads(changes),
    imports: new Imports(changes),
    profiles: new Profiles(changes),
    preferences: new MemberPreferences(changes),
  };
}

export function restoreTables(tables: Tables, rows: DecodedRows): void {
  tables.accounts.restore(rows.accounts, rows.accountKeys);
  // Before the conversations, which read their first sequences from it.
  tables.retention.restore(rows.retention);
  tables.conversations.restore(
    rows.conversations,
    rows.conversationKeys,
    rows.groups,
    rows.members.byConversation(),
  );
  tables.senders.restore(rows.counters, rows.receipts);
  tables.sessions.restore(rows.sessions);
  tables.files.restore(rows.fileReferences, rows.fileIndex, rows.uploadLeases);
  tables.leases.restore(rows.guestLeases);
  tables.lastLogins.restore(rows.lastLogins);
  tables.attempts.restore(rows.attempts);
  tables.invitations.restore(rows.invitations);
  tables.invitations.administrators.restore(rows.administratorInvitations);
  tables.tombstones.restore(rows.tombstones);
  tables.tokens.restore(rows.tokens);
  tables.administrators.restore(rows.administrators);
  tables.disabled.restore(rows.disabled);
  tables.resets.restore(rows.resets, rows.resetKeys);
  tables.lastSeen.restore(rows.lastSeen);
  tables.identities.restore(rows.identities, rows.identityKeys);
  tables.actions.restore(rows.actions);
  tables.keyedAnswers.restore(rows.keyedAnswers);
  tables.amendments.restore(rows.amendmentHeads, rows.amendedMessages);
  tables.hooks.restore(rows.hooks);
  tables.push.restore(rows.pushSubscriptions, rows.pushCursors);
  tables.details.restore(rows.details);
  tables.threads.restore(rows.threads, rows.threadKeys);
  tables.imports.restore(rows.origins, rows.importTickets);
  tables.profiles.restore(rows.profiles, rows.devices);
  tables.preferences.restore(rows.preferences);
  tables.purges.accounts.restore(rows.accountPurges);
  tables.purges.groups.restore(rows.groupPurges);
}

export function freezeTables(tables: Tables): FrozenState {
  const retention = tables.retention.copy();
  const disabled = tables.disabled.frozen();
  return {
    ...tables.senders.frozen(),
    profileOf: tables.profiles.frozen(),
    isDisabled: (account) => disabled(account) !== undefined,
    ...tables.conversations.frozen(retention),
    amended: tables.amendments.frozen(),
    threads: tables.threads.frozen(),
    retentionOf: (conversation) => retention.get(conversation),
    detailsOf: tables.details.frozen(),
    preferencesIn: tables.preferences.frozen(),
  };
}
