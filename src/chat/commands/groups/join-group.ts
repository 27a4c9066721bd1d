import { lobbyName } from '../../../base/addresses.ts';
import { limits } from '../../../base/limits.ts';
import { type Field, flag, omitFromFingerprint, text, textOrNull } from '../../codecs/fields.ts';
import type { Group } from '../../conversations/conversation.ts';
import { foldName } from '../../names/names.ts';
import type { ConversationId, RejectionCode } from '../../vocabulary/types.ts';
import { command } from '../command.ts';
import { accept, reject } from '../context.ts';
import { createGroup } from './create-group.ts';
import { joinError } from './group-rights.ts';

interface SeenGroup {
  readonly group: ConversationId;
  readonly credential: number;
}

/** An empty id means null. */
const seen: Field<SeenGroup | null> = {
  write(writer, value) {
    writer.text(value?.group ?? '');
    writer.integer(value?.credential ?? 0);
  },
  read(reader) {
    const value = { group: reader.text(), credential: reader.integer() };
    return value.group === '' ? null : value;
  },
  texts: () => [],
};

/**
 * The gateway has verified the password against one credential of one group. Rejects the request if the password or the group has changed
 * since.
 */
export const joinGroup = command({
  kind: 'join-group',
  tag: 12,
  by: 'account',
  fields: {
    name: text,
    /** The group that the gateway found, and the credential that it verified (0: none); null if there was no group. */
    seen,
    /** Create the group with this password if there is none. */
    create: flag('or create', 'join'),
    passwordHash: omitFromFingerprint(textOrNull),
  },
  apply(context, command) {
    const { actor, tables } = context;
    if (foldName(command.name) === lobbyName) return reject('ALREADY_MEMBER');
    const group = tables.conversations.groups.visibleTo(actor.id, command.name);
    if (group === undefined) {
      // The group was deleted since. A new one might lack the password that the user entered.
      if (!command.create || command.seen !== null) return reject('UNKNOWN_GROUP');
      const { name, passwordHash } = command;
      return createGroup.apply(context, { name, passwordHash });
    }
    if (group.includes(actor.id)) return reject('ALREADY_MEMBER');
    const error = admissionError(group, command.seen) ?? joinError(tables, actor);
    if (error !== null) return reject(error);
    tables.conversations.join(group, actor.id, context.entry);
    const { id, name } = group;
    context.emit({ kind: 'member-joined', group: id, name, account: actor.id, accountName: actor.name });
    return accept({ kind: 'group-joined', group: id, name });
  },
});

function admissionError(group: Group, seen: SeenGroup | null): RejectionCode | null {
  const isProven = seen?.group === group.id && seen.credential === group.credential;
  if (group.passwordHash !== null && !isProven) return 'GROUP_PASSWORD_WRONG';
  return group.memberCount >= limits.groupMembers ? 'GROUP_FULL' : null;
}
