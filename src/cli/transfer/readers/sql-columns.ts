/** Finds out from their names what the tables and columns of a chat's database hold. */

export type Role =
  | 'id'
  | 'secondId'
  | 'name'
  | 'displayName'
  | 'email'
  | 'password'
  | 'privacy'
  | 'user'
  | 'receiver'
  | 'group'
  | 'text'
  | 'time'
  | 'replyTo';

export interface Layout {
  readonly kind: 'users' | 'groups' | 'members' | 'messages' | 'other';
  readonly positions: Readonly<Partial<Record<Role, number>>>;
}

/** Roles choose in this order, each by the first pattern that matches a column that is still free. */
type Patterns = Readonly<Partial<Record<Role, readonly RegExp[]>>>;

const password = [/^(?:user|group|room)?(?:password|passwd|pass|pwd)$/, /password(?:hash|digest)?$/];
const group = [/group/, /room|channel|conversation/, /^chat(?:id|name)$/];
const users: Patterns = {
  id: [/^id$/, /^(?:user|u|account|member)id$|^idusers?$/],
  secondId: [/^(?:user|unique|uu?)id$/],
  name: [/^(?:user|u|login|nick)name$|^(?:login|nick|user)$/, /^name$/, /name$/],
  displayName: [/^(?:display|full|real)?name$/],
  email: [/mail(?:address)?$/],
  password,
};
const groups: Patterns = {
  id: [/^id$/, /^(?:group|chat|room|channel)+id$|^id(?:group|chat|room|channel)/],
  name: [/^(?:group|chat|room|channel)*name$/, /title/, /description/],
  password,
  privacy: [/private$/],
  user: [/owner|creator|createdby|admin/],
};
const messages: Patterns = {
  id: [/^id$/, /^(?:chat)?(?:message|msg)s?id$/],
  replyTo: [/reply|parent/],
  time: [/created(?!by)|^sent(?:at|on)$/, /time|(?<!up)date/, /^(?:sent|ts)$/],
  group,
  receiver: [
    /rec(?:ei|ie)ver|recipient|incoming|target|friend|^dest|user(?:id)?(?:2|two)/,
    /^(?:user|msg|message|sen[dt]|id)*to(?:user)?(?:id|name)?$/,
  ],
  user: [/sender|author|outgoing/, /from|user/, /^(?:name|nick|nickname)$/],
  text: [/^(?!.*(?:id|type)$).*(?:text|content|body)/, /^(?!.*(?:id|type)$).*(?:message|msg)/],
};
const members: Patterns = { user: [/^(?:id)?user/, /^member/], group };

/** For dumps without `CREATE TABLE`: the tables of the words dialect. */
export const usualColumns: ReadonlyMap<string, readonly string[]> = new Map([
  ['users', ['id', 'name', 'email', 'password']],
  ['groupchat', ['id', 'name', 'password']],
]);

export function layoutOf(table: string, columns: readonly string[]): Layout {
  const name = plain(table).replace(/^tbl?/, '');
  if (/^(?:user|account)s?$/.test(name)) return { kind: 'users', positions: positionsOf(columns, users) };
  const asMessages = positionsOf(columns, messages);
  const isAboutMessages = asMessages.group !== undefined || /message|msg|chat/.test(name);
  if (asMessages.user !== undefined && asMessages.text !== undefined && isAboutMessages)
    return { kind: 'messages', positions: asMessages };
  if (/^(?:chat)?(?:group|room|channel)(?:chat)?s?$/.test(name))
    return { kind: 'groups', positions: positionsOf(columns, groups) };
  const asMembers = positionsOf(columns, members);
  const isMembers = /(?:member|participant|membership)s?$|^(?:users?|groups?|rooms?|chat|has|in)+$/.test(
    name,
  );
  if (isMembers && asMembers.user !== undefined && asMembers.group !== undefined)
    return { kind: 'members', positions: asMembers };
  const asUsers = positionsOf(columns, users);
  const isUsers =
    /user|^members$|^login$/.test(name) &&
    asUsers.name !== undefined &&
    (asUsers.password ?? asUsers.email) !== undefined;
  return isUsers ? { kind: 'users', positions: asUsers } : { kind: 'other', positions: {} };
}

function positionsOf(columns: readonly string[], roles: Patterns): Layout['positions'] {
  const free = columns.map(plain);
  const positions: Record<string, number> = {};
  for (const [role, patterns] of Object.entries(roles)) {
    const position = patterns
      .map((pattern) => free.findIndex((column) => pattern.test(column)))
      .find((at) => at >= 0);
    if (position === undefined) continue;
    positions[role] = position;
    free[position] = '';
  }
  return positions;
}

function plain(name: string): string {
  return name
    .slice(0, 64)
    .toLowerCase()
    .replace(/[\s_-]/g, '');
}
