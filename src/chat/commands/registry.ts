/** All commands. */

import type { Flat } from '../codecs/fields.ts';
import { fingerprintTexts } from '../codecs/fingerprint.ts';
import type { RequestIdentity } from '../sessions/exactly-once.ts';
import type { Result } from '../vocabulary/types.ts';
import { changePassword } from './accounts/change-password.ts';
import { createInvitation } from './accounts/create-invitation.ts';
import { createReset } from './accounts/create-reset.ts';
import { deleteAccount } from './accounts/delete-account.ts';
import { enterGuest } from './accounts/enter-guest.ts';
import { noteAttempts } from './accounts/note-attempts.ts';
import { purgeAccount } from './accounts/purge-account.ts';
import { register } from './accounts/register.ts';
import { registerBearer } from './accounts/register-bearer.ts';
import { rehash } from './accounts/rehash.ts';
import { renewGuests } from './accounts/renew-guests.ts';
import { resetPassword } from './accounts/reset-password.ts';
import { setPicture } from './accounts/set-picture.ts';
import { setPreferences } from './accounts/set-preferences.ts';
import { setProfile } from './accounts/set-profile.ts';
import { setStatus } from './accounts/set-status.ts';
import { endSessions } from './administration/end-sessions.ts';
import { noteAction } from './administration/note-action.ts';
import { noteOutcome } from './administration/note-outcome.ts';
import { noteSeen } from './administration/note-seen.ts';
import { removeAccount } from './administration/remove-account.ts';
import { setAccess } from './administration/set-access.ts';
import { setRole } from './administration/set-role.ts';
import type { CommandDeclaration, Form, ReadForm } from './command.ts';
import { type Context, reject } from './context.ts';
import { cancelUpload } from './files/cancel-upload.ts';
import { leaseUpload } from './files/lease-upload.ts';
import { sendFile } from './files/send-file.ts';
import { addMember, admitMember } from './groups/add-member.ts';
import { announceGroup } from './groups/announce-group.ts';
import { createGroup } from './groups/create-group.ts';
import { createGroupLink } from './groups/create-group-link.ts';
import { deleteGroup } from './groups/delete-group.ts';
import { describeGroup } from './groups/describe-group.ts';
import { joinByLink } from './groups/join-by-link.ts';
import { joinGroup } from './groups/join-group.ts';
import { leaveGroup } from './groups/leave-group.ts';
import { openConversation } from './groups/open-conversation.ts';
import { purgeGroup } from './groups/purge-group.ts';
import { removeMember } from './groups/remove-member.ts';
import { renameGroup } from './groups/rename-group.ts';
import { revokeGroupLinks } from './groups/revoke-group-links.ts';
import { setGroupListener } from './groups/set-group-listener.ts';
import { setGroupPassword } from './groups/set-group-password.ts';
import { setGroupPrivate } from './groups/set-group-private.ts';
import { setGroupRetention } from './groups/set-group-retention.ts';
import { setModerator } from './groups/set-moderator.ts';
import { transferGroup } from './groups/transfer-group.ts';
import { visitGroup } from './groups/visit-group.ts';
import { answerHook } from './hooks/answer-hook.ts';
import { createHook } from './hooks/create-hook.ts';
import { noteHooks } from './hooks/note-hooks.ts';
import { postToHook } from './hooks/post-to-hook.ts';
import { pressButton } from './hooks/press-button.ts';
import { removeHook } from './hooks/remove-hook.ts';
import { resumeHook } from './hooks/resume-hook.ts';
import { importRecord } from './import/import-record.ts';
import { acknowledge } from './messages/acknowledge.ts';
import { advanceCursors } from './messages/advance-cursors.ts';
import { advanceDevices } from './messages/advance-devices.ts';
import { deleteMessage } from './messages/delete-message.ts';
import { editMessage } from './messages/edit-message.ts';
import { markThread } from './messages/mark-thread.ts';
import { pin } from './messages/pin.ts';
import { react } from './messages/react.ts';
import { retain } from './messages/retain.ts';
import { send } from './messages/send.ts';
import { notePush } from './push/note-push.ts';
import { subscribePush } from './push/subscribe-push.ts';
import { unsubscribePush } from './push/unsubscribe-push.ts';
import { deriveSession } from './sessions/derive-session.ts';
import { enterIdentity } from './sessions/enter-identity.ts';
import { login } from './sessions/login.ts';
import { logout } from './sessions/logout.ts';
import { createToken } from './tokens/create-token.ts';
import { enterToken } from './tokens/enter-token.ts';
import { noteTokenUses } from './tokens/note-token-uses.ts';
import { revokeToken } from './tokens/revoke-token.ts';

const all = [
  ...[register, registerBearer, enterGuest, renewGuests, deleteAccount, changePassword, rehash, setProfile],
  ...[createInvitation, noteAttempts, login, logout, deriveSession],
  ...[createToken, revokeToken, enterToken, noteTokenUses],
  ...[createGroup, announceGroup, joinGroup, leaveGroup, visitGroup, renameGroup, setGroupPassword],
  ...[removeMember, transferGroup, deleteGroup, setGroupListener, setGroupRetention],
  ...[send, editMessage, deleteMessage, react, retain, advanceCursors, acknowledge],
  ...[setStatus, setPicture, setPreferences, advanceDevices, pin, markThread],
  ...[describeGroup, setGroupPrivate, setModerator, openConversation],
  ...[createGroupLink, revokeGroupLinks, joinByLink],
  ...[leaseUpload, cancelUpload, sendFile],
  ...[createHook, removeHook, resumeHook, postToHook, noteHooks, answerHook, pressButton],
  ...[purgeAccount, purgeGroup],
  ...[subscribePush, unsubscribePush, notePush],
  ...[addMember, admitMember, createReset, resetPassword, enterIdentity],
  ...[setRole, setAccess, endSessions, removeAccount, noteSeen, noteAction, noteOutcome, importRecord],
];

type CommandOf<Declaration> =
  Declaration extends CommandDeclaration<infer Kind, infer Data>
    ? Flat<{ readonly kind: Kind } & Data>
    : never;

export type Command = CommandOf<(typeof all)[number]>;

type AnyDeclaration = CommandDeclaration<string, object>;
const byKind = new Map<string, AnyDeclaration>(all.map((declaration) => [declaration.kind, declaration]));
const byTag = new Map<number, { readonly kind: string; readonly form: ReadForm<object> }>(
  all.flatMap(({ kind, forms }) => forms.map((form) => [form.tag, { kind, form }])),
);

function declarationOf({ kind }: Pick<Command, 'kind'>): AnyDeclaration {
  const declaration = byKind.get(kind);
  if (declaration === undefined) throw new Error(`there is no command ${kind}`);
  return declaration;
}

export function run(context: Context, command: Command): Result {
  const declaration = declarationOf(command);
  const { by } = declaration;
  if (by === 'node' && (context.session !== null || context.actor !== null)) return reject('DENIED');
  if (by === 'account' && context.actor === null) return reject('AUTH_REQUIRED');
  return declaration.apply(context as Context<never>, command);
}

export function identityOf(command: Command): RequestIdentity {
  return { fingerprint: fingerprintCommand(command), opensSession: declarationOf(command).opensSession };
}

/**
 * Covers the client's input only. What the gateway adds differs between retries: password hashes have new salts, and credentials may have
 * changed.
 */
export function fingerprintCommand(command: Command): number {
  return fingerprintTexts(command.kind, ...declarationOf(command).textsOf(command));
}

export function sinceFormat(command: Command): number {
  return declarationOf(command).sinceFormat(command);
}

export function formOf(command: Command): Form<object> {
  return declarationOf(command).formOf(command);
}

/** Undefined for tags of newer versions. */
export function formWithTag(tag: number) {
  return byTag.get(tag);
}

export function needsAccount(command: Command): boolean {
  return declarationOf(command).by === 'account';
}
