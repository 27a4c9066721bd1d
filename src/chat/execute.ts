/** Decodes the command of an entry and runs it, unless it is a retry or its credential has ended. */
import { EntryContext, reject, type Tables } from './commands/context.ts';
import { type Asked, decodeProposal } from './commands/proposal-codec.ts';
import { type Command, identityOf, run } from './commands/registry.ts';
import { decodeSessionText, type SessionText } from './commands/session-text.ts';
import { admit, admitAsked, admitKey, type RequestIdentity } from './sessions/exactly-once.ts';
import type { EntryMetadata } from './vocabulary/entry-metadata.ts';
import type { Actor, ChatEvent, Numbering, Result } from './vocabulary/types.ts';

/** Answers any bytes, and adds the command's events to `events`. */
export function execute(
  tables: Tables,
  entry: EntryMetadata,
  bytes: Uint8Array,
  events: ChatEvent[],
): Result {
  const text = decodeSessionText(bytes);
  if (text !== null) return executeText(tables, entry, text, events);
  const proposal = decodeProposal(bytes);
  if (proposal === null) return reject('BAD_REQUEST');
  const { numbering, actor, command } = proposal;
  if (command.kind === 'asked') return executeAsked(tables, entry, actor, command, events);
  if (numbering !== null) return executeOnce(tables, entry, numbering, command, identityOf(command), events);
  return run(new EntryContext(entry, tables, null, actor, events), command);
}

function executeText(tables: Tables, entry: EntryMetadata, text: SessionText, events: ChatEvent[]): Result {
  const { boundIndex, sequence, lowest, fingerprint, command } = text;
  const session = tables.sessions.byBoundIndex(boundIndex);
  if (session === undefined) return reject('SESSION_EXPIRED');
  const numbering = { session: session.id, secretHash: session.secretHash, sequence, lowest };
  return executeOnce(tables, entry, numbering, command, { fingerprint, opensSession: false }, events);
}

function executeOnce(
  tables: Tables,
  entry: EntryMetadata,
  numbering: Numbering,
  command: Command,
  identity: RequestIdentity,
  events: ChatEvent[],
): Result {
  const { sessions } = tables;
  const admission = admit(sessions, numbering, identity, entry);
  if (admission.kind === 'answer') return admission.result;
  const { session, fingerprint } = admission;
  // Use the session's account: the gateway's actor may predate a login that was still in flight.
  const actor = session.account === null ? null : { account: session.account, session: session.id };
  const result = run(new EntryContext(entry, tables, session, actor, events), command);
  sessions.record(session, numbering.sequence, { fingerprint, result });
  return result;
}

function executeAsked(
  tables: Tables,
  entry: EntryMetadata,
  actor: Actor | null,
  { key, command }: Asked,
  events: ChatEvent[],
): Result {
  const { accounts, keyedAnswers, sessions } = tables;
  const session = actor === null ? null : admitAsked(sessions, actor, entry);
  const hasCredential =
    session !== null || (actor?.session === null && (actor.token ?? actor.hook) !== undefined);
  if (actor === null || !hasCredential) return reject('AUTH_REQUIRED');
  const context = new EntryContext(entry, tables, session, actor, events);
  if (context.actor === null) return reject('AUTH_REQUIRED');
  if (key === null) return run(context, command);
  // A webhook's keys are its own. Format 2 stored the answers under its owner, and some may remain.
  const isOwnersKey =
    entry.format < 3 || keyedAnswers.answer(actor.account, key, entry.clusterMs) !== undefined;
  const keyOwner = isOwnersKey ? actor.account : (actor.hook ?? actor.account);
  const identity = identityOf(command);
  const admission = admitKey(keyedAnswers, keyOwner, key, identity, entry);
  if (admission.kind === 'answer') return admission.result;
  const result = run(context, command);
  // The request may have deleted the account.
  if (accounts.byId(actor.account) !== undefined) {
    keyedAnswers.record(keyOwner, key, { fingerprint: identity.fingerprint, result }, entry);
  }
  return result;
}
