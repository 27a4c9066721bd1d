/**
 * The slash dialect: lines that begin with `/` are commands, others are broadcasts. Broadcasts get a reply only if they fail. The texts are
 * contracts.
 */

import { groupMark, groupNameIn, lobbyName } from '../base/addresses.ts';
import { failureCode, failureText } from './common-errors.ts';
import { escapeLine } from './escape.ts';
import type { ClientRequest } from './operations.ts';
import { lineTextOf, type MessageEntry, type Reply, type Success } from './requests.ts';

export type SlashLine =
  | { readonly kind: 'broadcast'; readonly text: string }
  | { readonly kind: 'private'; readonly user: string; readonly text: string }
  | { readonly kind: 'group-message'; readonly group: string; readonly text: string }
  | { readonly kind: 'create' | 'join'; readonly group: string; readonly password: string | null }
  | { readonly kind: 'leave'; readonly group: string }
  | { readonly kind: 'list' | 'groups' | 'help' | 'quit' }
  /** Null: the group last joined or used. */
  | { readonly kind: 'members'; readonly group: string | null }
  | { readonly kind: 'file'; readonly user: string; readonly path: string }
  | { readonly kind: 'group-file'; readonly group: string; readonly path: string }
  /** Logs in as a guest. */
  | { readonly kind: 'name'; readonly user: string }
  | { readonly kind: 'register' | 'login'; readonly user: string; readonly password: string }
  | { readonly kind: 'invite'; readonly code: string }
  /** The reply is `text`; there is no request. */
  | { readonly kind: 'invalid'; readonly text: string };

export const slashGoodbye = 'SUCCESS: You have left the ChatSystem:)';
export const slashRegistered = 'SUCCESS: Username registered.';
const slashNameTaken = 'ERROR: Username already taken. Please choose another one.';
export const slashToOneself = 'ERROR: You cannot send a message to yourself.';
export const slashFileNeedsClient = 'ERROR: File transfer needs the client.';
export const slashWhichGroup = usage('group members', '/showgroupmembers <groupname>');

function usage(what: string, form: string): string {
  return `ERROR: Invalid ${what} format. Use ${form}`;
}

interface Verb {
  readonly form: string;
  readonly help: string;
  /** Name of the command in usage errors. */
  readonly what: string;
  /** `rest`: text after the verb. Null: invalid arguments. */
  parse(rest: string): SlashLine | null;
}

const verbs: ReadonlyMap<string, Verb> = new Map<string, Verb>([
  [
    '/public',
    {
      form: '/public <message>',
      help: 'say something to everyone, as a line without a command does',
      what: 'public message',
      parse: (text) => (text === '' ? null : { kind: 'broadcast', text }),
    },
  ],
  [
    '/msg',
    {
      form: '/msg <username> <message>',
      help: 'send a private message',
      what: 'private message',
      parse: (rest) => withText(rest, (user, text) => ({ kind: 'private', user, text })),
    },
  ],
  ['/list', plain('/list', 'show who is online', { kind: 'list' })],
  [
    '/create',
    {
      form: '/create <groupname> [password]',
      help: 'create a group',
      what: 'group',
      parse: (rest) => parseGroupLogin('create', rest),
    },
  ],
  [
    '/join',
    {
      form: '/join <groupname> [password]',
      help: 'join a group',
      what: 'group',
      parse: (rest) => parseGroupLogin('join', rest),
    },
  ],
  [
    '/leave',
    {
      form: '/leave <groupname>',
      help: 'leave a group',
      what: 'group',
      parse: (rest) => oneWord(rest, (group) => ({ kind: 'leave', group: groupNameOf(group) })),
    },
  ],
  ['/showgroups', plain('/showgroups', 'show the groups', { kind: 'groups' })],
  [
    '/showgroupmembers',
    {
      form: '/showgroupmembers [groupname]',
      help: 'show who is in a group',
      what: 'group members',
      parse: (rest) =>
        rest === ''
          ? { kind: 'members', group: null }
          : oneWord(rest, (group) => ({ kind: 'members', group: groupNameOf(group) })),
    },
  ],
  [
    '/group',
    {
      form: '/group <groupname> <message>',
      help: 'send a message to a group',
      what: 'group message',
      parse: (rest) =>
        withText(rest, (group, text) => ({ kind: 'group-message', group: groupNameOf(group), text })),
    },
  ],
  [
    '/file',
    {
      form: '/file <username> <filename>',
      help: 'send a file',
      what: 'file',
      parse: (rest) => withText(rest, (user, path) => ({ kind: 'file', user, path })),
    },
  ],
  [
    '/groupfile',
    {
      form: '/groupfile <groupname> <filename>',
      help: 'send a file to a group',
      what: 'file',
      parse: (rest) =>
        withText(rest, (group, path) => ({ kind: 'group-file', group: groupNameOf(group), path })),
    },
  ],
  [
    '/name',
    {
      form: '/name <username>',
      help: 'come in as a guest',
      what: 'username',
      parse: (rest) => oneWord(rest, (user) => ({ kind: 'name', user })),
    },
  ],
  [
    '/register',
    {
      form: '/register <username> <password>',
      help: 'make an account',
      what: 'registration',
      parse: (rest) => withText(rest, (user, password) => ({ kind: 'register', user, password })),
    },
  ],
  [
    '/login',
    {
      form: '/login <username> <password>',
      help: 'come in with an account',
      what: 'login',
      parse: (rest) => withText(rest, (user, password) => ({ kind: 'login', user, password })),
    },
  ],
  [
    '/invite',
    {
      form: '/invite <code>',
      help: 'show an invitation before /register',
      what: 'invitation',
      parse: (rest) => oneWord(rest, (code) => ({ kind: 'invite', code })),
    },
  ],
  ['/help', plain('/help', 'show this help', { kind: 'help' })],
  ['/quit', plain('/quit', 'leave', { kind: 'quit' })],
]);

function plain(form: string, help: string, line: SlashLine): Verb {
  return { form, help, what: 'command', parse: (rest) => (rest === '' ? line : null) };
}

/** Never throws. `line` is without its end. */
export function parseSlash(line: string): SlashLine {
  if (!line.startsWith('/')) return { kind: 'broadcast', text: line };
  const [name, rest] = split(line);
  const verb = verbs.get(name);
  if (verb === undefined) return { kind: 'invalid', text: 'ERROR: Unknown command. Use /help.' };
  return verb.parse(rest) ?? { kind: 'invalid', text: usage(verb.what, verb.form) };
}

/** The first word, and the text after the following spaces. */
function split(text: string): readonly [string, string] {
  const space = text.indexOf(' ');
  return space < 0 ? [text, ''] : [text.slice(0, space), text.slice(space).trimStart()];
}

function withText(rest: string, make: (word: string, text: string) => SlashLine): SlashLine | null {
  const [word, text] = split(rest);
  return word === '' || text === '' ? null : make(word, text);
}

function oneWord(rest: string, make: (word: string) => SlashLine): SlashLine | null {
  const word = rest.trimEnd();
  return word === '' || word.includes(' ') ? null : make(word);
}

function parseGroupLogin(kind: 'create' | 'join', rest: string): SlashLine | null {
  const [group, password] = split(rest);
  return group === ''
    ? null
    : { kind, group: groupNameOf(group), password: password === '' ? null : password };
}

/** Accepts `#name` too, as in the other dialects. */
function groupNameOf(group: string): string {
  return groupNameIn(group) ?? group;
}

/** Null: the line has no request, or more than one. */
export function slashRequest(line: SlashLine): ClientRequest | null {
  switch (line.kind) {
    case 'broadcast':
      return { op: 'send', to: groupMark + lobbyName, text: line.text };
    case 'private':
      // An address with `#` is a group, so it is no user here.
      return { op: 'send', to: groupNameIn(line.user) === null ? line.user : '', text: line.text };
    case 'group-message':
      return { op: 'send', to: groupMark + line.group, text: line.text };
    case 'create':
    case 'join': {
      const password = line.password === null ? {} : { password: line.password };
      return { op: `${line.kind}-group`, group: line.group, ...password };
    }
    case 'leave':
      return { op: 'leave-group', group: line.group };
    case 'list':
      return { op: 'online' };
    case 'groups':
      return { op: 'groups' };
    case 'members':
      return line.group === null ? null : { op: 'members', group: line.group };
    case 'register':
    case 'login':
      return { op: line.kind, user: line.user, password: line.password };
    default:
      return null;
  }
}

export function slashHelp(): readonly string[] {
  return [...[...verbs.values()].map(({ form, help }) => `${form} - ${help}`), ''];
}

/** Lines without their ends. */
export function formatSlashReply(line: SlashLine, reply: Reply): readonly string[] {
  if (reply.kind === 'receipt') return formatSuccess(line, reply.value);
  const code = failureCode(reply);
  return [(code === null ? null : ownSentence(line, code)) ?? slashError(failureText(reply))];
}

/** The form of errors that any command can meet. */
export function slashError(text: string): string {
  return `ERROR: ${text}`;
}

function formatSuccess(line: SlashLine, value: Success): readonly string[] {
  switch (value.op) {
    case 'login':
      return [`SUCCESS: Logged in as ${value.user}.`];
    case 'send':
      return sentLines(line, value.to);
    case 'create-group':
      return [`Group ${value.group} created and joined.`];
    case 'join-group':
      return [`Joined group ${value.group}`];
    case 'leave-group':
      return [`Left group ${value.group}`];
    case 'online':
      return [value.online.map(({ name }) => name).join(', ')];
    case 'groups':
      return [
        value.groups.length === 0 ? 'No groups available.' : value.groups.map(({ name }) => name).join(', '),
      ];
    case 'members':
      return [value.members.map(({ name }) => name).join(' ')];
    default:
      return [];
  }
}

function sentLines(line: SlashLine, to: string): readonly string[] {
  const group = groupNameIn(to);
  if (line.kind === 'broadcast') return [];
  const text = 'text' in line ? escapeLine(line.text) : '';
  return [group === null ? `Private message to ${to}: ${text}` : `Group message to ${group}: ${text}`];
}

function ownSentence(line: SlashLine, code: string): string | null {
  if ((line.kind === 'private' || line.kind === 'file') && code === 'UNKNOWN_USER') {
    return `ERROR: User '${escapeLine(line.user)}' does not exist.`;
  }
  if ((line.kind === 'register' || line.kind === 'name') && code === 'NAME_TAKEN') return slashNameTaken;
  if (!('group' in line) || line.group === null) return null;
  const group = escapeLine(line.group);
  switch (code) {
    case 'UNKNOWN_GROUP':
      return `Group '${group}' does not exist.`;
    case 'GROUP_TAKEN':
      return `Group '${group}' already exists.`;
    case 'ALREADY_MEMBER':
      return `ERROR: You are already in group '${group}'.`;
    case 'NOT_A_MEMBER':
      return `ERROR: You have not join group '${group}'.`;
    case 'GROUP_PASSWORD_WRONG':
      return 'ERROR: Wrong group password.';
    default:
      return null;
  }
}

/** A pushed message, or the notice of a received file. */
export function formatSlashPush({
  from,
  to,
  file,
  ...message
}: Pick<MessageEntry, 'from' | 'to' | 'text' | 'file' | 'via' | 'manner'>): string {
  const group = groupNameIn(to);
  if (file !== undefined) {
    const name = escapeLine(file.name);
    return group === null
      ? `You received file '${name}' from ${from}.`
      : `[Receive ${name} from Group ${group} ${from}]`;
  }
  const shown = escapeLine(lineTextOf({ from, ...message }));
  if (group === null) return `Private message from ${from}: ${shown}`;
  return group === lobbyName
    ? `[Broadcast from ${from}]: ${shown}`
    : `[Receive group ${group} message from ${from}]: ${shown}`;
}

export function slashTooSoon(waitMs: number): string {
  return `Please wait ${(Math.ceil(waitMs / 100) / 10).toFixed(1)} seconds before sending another message.`;
}
