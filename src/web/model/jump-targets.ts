/** Results of the jump dialog: known conversations, then people, then groups to join. */

import { foldText } from '../../base/name-match.ts';
import type { GroupEntry } from '../../protocol/requests.ts';
import {
  addressOrId,
  type Conversations,
  isPersonal,
  lobbyAddress,
  sortConversations,
  unreadCount,
} from './conversations.ts';
import type { Directory } from './directory.ts';

export type JumpTarget =
  | { readonly kind: 'open'; readonly address: string; readonly title: string; readonly unread: number }
  | { readonly kind: 'join'; readonly name: string; readonly closed: boolean; readonly topic: string }
  | { readonly kind: 'create'; readonly name: string };

export interface JumpQuery {
  readonly text: string;
  readonly me: string;
  readonly conversations: Conversations;
  readonly people: Directory;
  readonly groups: readonly GroupEntry[];
  readonly titleOf: (address: string) => string;
}

const maxTargets = 40;
const groupName = /^[A-Za-z0-9_-]{1,32}$/;

export function findTargets(question: JumpQuery): readonly JumpTarget[] {
  const { text, me, conversations, people, groups, titleOf } = question;
  const wanted = foldText(text.replace(/^[@#]/, ''));
  const fits = (name: string): boolean => foldText(name).includes(wanted);
  const seen = new Set<string>();
  const targets: JumpTarget[] = [];
  const open = (address: string, unread = 0): void => {
    if (seen.has(address)) return;
    seen.add(address);
    targets.push({ kind: 'open', address, title: titleOf(address), unread });
  };
  for (const conversation of sortConversations(conversations)) {
    const { name, people: others } = conversation;
    if (text.startsWith(isPersonal(conversation) ? '#' : '@')) continue;
    const address = addressOrId(conversation);
    if (fits(titleOf(address)) || (others ?? [name]).some(fits)) open(address, unreadCount(conversation));
  }
  if (!text.startsWith('#')) {
    for (const { name, displayName = '' } of people.values()) {
      if (name !== me && (fits(name) || fits(displayName))) open(name);
    }
  }
  if (!text.startsWith('@')) {
    if (fits(lobbyAddress)) open(lobbyAddress);
    for (const { name, closed, joined, unnamed, topic = '' } of groups) {
      if (unnamed === true || !fits(name) || seen.has(`#${name}`)) continue;
      if (joined) open(`#${name}`);
      else targets.push({ kind: 'join', name, closed, topic });
    }
    const isTaken = groups.some(({ name }) => name.toLowerCase() === wanted);
    if (wanted !== '' && !isTaken && groupName.test(wanted) && text.startsWith('#')) {
      targets.push({ kind: 'create', name: text.slice(1) });
    }
  }
  // Exact matches come first.
  const isNamed = (target: JumpTarget): boolean => nameOf(target)?.toLowerCase() === wanted;
  const named = targets.filter(isNamed);
  return [...named, ...targets.filter((target) => !isNamed(target))].slice(0, maxTargets);
}

function nameOf(target: JumpTarget): string | null {
  if (target.kind === 'create') return null;
  return target.kind === 'open' ? target.address.replace(/^#/, '') : target.name;
}
