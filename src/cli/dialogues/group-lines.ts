import { groupNameIn } from '../../base/addresses.ts';
import { escapeLine } from '../../protocol/escape.ts';
import type { ClientRequest } from '../../protocol/operations.ts';
import type { GroupEntry, MemberEntry } from '../../protocol/requests.ts';

export const groupHelp: readonly string[] = [
  'g - show the groups; g|#group - who is in it',
  'l|#group - leave it',
  'g|#group|name|NEW, g|#group|password|TEXT (empty: no password), g|#group|topic|TEXT, g|#group|add|user, g|#group|remove|user, g|#group|owner|user, g|#group|delete - manage a group that you own',
];

/** Null: another command. */
export function parseGroupLine(line: string): ClientRequest | null {
  if (line === 'g') return { op: 'groups' };
  const [, verb, address = '', what, value] = /^([gl])\|([^|]+)(?:\|(\w+)(?:\|(.*))?)?$/s.exec(line) ?? [];
  const group = groupNameIn(address);
  if (verb === undefined || group === null) return null;
  if (what === undefined) return verb === 'g' ? { op: 'members', group } : { op: 'leave-group', group };
  return verb === 'g' ? ownersRequest(group, what, value) : null;
}

/** `value` undefined: there is no third `|`. */
function ownersRequest(group: string, what: string, value: string | undefined): ClientRequest | null {
  if (what === 'delete') return value === undefined ? { op: 'delete-group', group } : null;
  if (value === undefined) return null;
  switch (what) {
    case 'password':
      return { op: 'set-group-password', group, ...(value === '' ? {} : { password: value }) };
    case 'name':
      return { op: 'rename-group', group, name: groupNameIn(value) ?? value };
    case 'topic':
      return { op: 'describe-group', group, topic: value };
    case 'add':
      return { op: 'add-member', group, user: value };
    case 'remove':
      return { op: 'remove-member', group, user: value };
    case 'owner':
      return { op: 'transfer-group', group, user: value };
    default:
      return null;
  }
}

export function groupLine({ name, members, closed, joined, private: isPrivate, topic }: GroupEntry): string {
  const facts = [
    ...(members === null ? [] : [`${members} ${members === 1 ? 'member' : 'members'}`]),
    ...(closed ? ['closed'] : []),
    ...(isPrivate === true ? ['private'] : []),
    ...(joined ? ['joined'] : []),
  ];
  const line = facts.length === 0 ? `#${name}` : `#${name} (${facts.join(', ')})`;
  return topic === undefined ? line : `${line}: ${escapeLine(topic)}`;
}

export function memberLine({ name, online, owner }: MemberEntry): string {
  return `${name}${owner ? ' (owner)' : ''}${online ? ' ✅' : ''}`;
}
