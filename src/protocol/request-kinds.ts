/** What clients know of operations at run time. The declarations themselves stay on the servers: a page need not load them. */
import type { ClientRequest, ReadRequest } from './operations.ts';

const reads: Readonly<Record<ReadRequest['op'], true>> = {
  profile: true,
  tokens: true,
  hooks: true,
  commands: true,
  preview: true,
  'push-key': true,
  users: true,
  search: true,
  online: true,
  groups: true,
  members: true,
  conversations: true,
  history: true,
  find: true,
  amendments: true,
  watch: true,
  typing: true,
  people: true,
  picture: true,
  pins: true,
  thread: true,
  threads: true,
  'unread-mention': true,
};

export function isRead(request: ClientRequest): request is ReadRequest {
  return Object.hasOwn(reads, request.op);
}

/** Whoever is answered with a receipt is logged in by it. */
export function isLogin({ op }: ClientRequest): boolean {
  return op === 'login' || op === 'enter-guest' || op === 'enter-bearer' || op === 'enter-token';
}

const pipelined: ReadonlySet<ClientRequest['op']> = new Set([
  'send',
  'create-group',
  'join-group',
  'leave-group',
  'visit-group',
  'rename-group',
  'set-group-password',
  'set-group-retention',
  'add-member',
  'remove-member',
  'transfer-group',
  'delete-group',
  'mark-thread',
  'set-preferences',
]);

/** A change that is sent while others of its session are still unanswered. All others wait until nothing is. */
export function isPipelined({ op }: ClientRequest): boolean {
  return pipelined.has(op);
}

const listReads = ['users', 'search', 'people', 'groups', 'members'] as const;

/** A read whose answer is a list that is sorted by name and grows with the team. */
export type ListRequest = Extract<ReadRequest, { readonly op: (typeof listReads)[number] }>;

export function isListRead(request: ClientRequest): request is ListRequest {
  return (listReads as readonly string[]).includes(request.op);
}
