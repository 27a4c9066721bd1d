import type { Accounts } from '../accounts/accounts.ts';
import type { ActionLog } from '../accounts/action-log.ts';
import type { Attempts } from '../accounts/attempts.ts';
import type { Identities } from '../accounts/identities.ts';
import type { Invitations } from '../accounts/invitations.ts';
import type { Leases } from '../accounts/leases.ts';
import type { Profiles } from '../accounts/profiles.ts';
import type { PushSubscriptions } from '../accounts/push-subscriptions.ts';
import type { Resets } from '../accounts/resets.ts';
import type { Tokens } from '../accounts/tokens.ts';
import type { Amendments } from '../conversations/amendments.ts';
import type { Conversations } from '../conversations/conversations.ts';
import type { Details } from '../conversations/details.ts';
import type { Files } from '../conversations/files.ts';
import type { Hooks } from '../conversations/hooks.ts';
import type { Imports } from '../conversations/imports.ts';
import type { MemberPreferences } from '../conversations/preferences.ts';
import type { Purges } from '../conversations/purges.ts';
import type { Retention } from '../conversations/retention.ts';
import type { Senders } from '../conversations/senders.ts';
import type { Threads } from '../conversations/threads.ts';
import type {
  administratorRow,
  disabledRow,
  LastSeen,
  lastLoginRow,
  Tombstone,
} from '../rows/account-rows.ts';
import type { PackedTable } from '../rows/packed-table.ts';
import type { RowType, Table } from '../rows/table.ts';
import type { KeyedAnswers } from '../sessions/keyed-answers.ts';
import type { Session } from '../sessions/session.ts';
import type { Sessions } from '../sessions/sessions.ts';
import type { EntryMetadata } from '../vocabulary/entry-metadata.ts';
import type { Account, Actor, ChatEvent, Receipt, RejectionCode, Result } from '../vocabulary/types.ts';

type TableOf<Type> = Type extends RowType<infer Id, infer Data> ? Table<Id, Data> : never;

/** The replicated state. The tables' methods record each change for the store. */
export interface Tables {
  readonly accounts: Accounts;
  readonly conversations: Conversations;
  readonly senders: Senders;
  readonly sessions: Sessions;
  readonly files: Files;
  readonly imports: Imports;
  readonly leases: Leases;
  readonly lastLogins: TableOf<typeof lastLoginRow>;
  readonly attempts: Attempts;
  readonly invitations: Invitations;
  readonly tombstones: PackedTable<Tombstone>;
  readonly tokens: Tokens;
  readonly administrators: TableOf<typeof administratorRow>;
  readonly disabled: TableOf<typeof disabledRow>;
  readonly resets: Resets;
  readonly lastSeen: PackedTable<LastSeen>;
  readonly identities: Identities;
  readonly actions: ActionLog;
  readonly keyedAnswers: KeyedAnswers;
  readonly amendments: Amendments;
  readonly hooks: Hooks;
  readonly push: PushSubscriptions;
  readonly retention: Retention;
  readonly purges: Purges;
  readonly details: Details;
  readonly threads: Threads;
  readonly profiles: Profiles;
  readonly preferences: MemberPreferences;
}

/** Everything that a command may read and change. */
export interface Context<ActingAccount extends Account | null = Account | null> {
  readonly entry: EntryMetadata;
  readonly tables: Tables;
  /** Null for requests of raw line connections, access tokens and webhooks. */
  readonly session: Session | null;
  /** The account that makes the request, if it is logged in. */
  readonly actor: ActingAccount;
  emit(event: ChatEvent): void;
}

export class EntryContext implements Context {
  readonly entry: EntryMetadata;
  readonly tables: Tables;
  readonly session: Session | null;
  readonly actor: Account | null;
  readonly #events: ChatEvent[];

  constructor(
    entry: EntryMetadata,
    tables: Tables,
    session: Session | null,
    actor: Actor | null,
    events: ChatEvent[],
  ) {
    this.entry = entry;
    this.tables = tables;
    this.session = session;
    const account = actor === null ? undefined : tables.accounts.byId(actor.account);
    const isKnown = actor !== null && account !== undefined && this.#isCurrent(actor, account);
    this.actor = isKnown ? account : null;
    this.#events = events;
  }

  /** The credential that the gateway verified may have been revoked before the entry was applied. */
  #isCurrent({ credential, token, hook }: Actor, account: Account): boolean {
    if (credential !== undefined && credential !== account.credential) return false;
    if (this.tables.disabled.has(account.id)) return false;
    if (hook !== undefined) return this.tables.hooks.byId(hook)?.account === account.id;
    if (token === undefined) return true;
    return this.tables.tokens.byId(token, this.entry.clusterMs)?.account === account.id;
  }

  readonly emit = (event: ChatEvent): void => {
    this.#events.push(event);
  };
}

export function accept(receipt: Receipt): Result {
  return { ok: true, receipt };
}

export function reject(code: RejectionCode): Result {
  return { ok: false, code };
}
