import { CodedError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { durationOf, lifetimeOf, newCode, pageLinks } from '../cluster/codes.ts';
import { operatorClient, printFailure } from '../cluster/operator-command.ts';
import { type Arguments, refuseOperands } from '../program/arguments.ts';
import { formatAccounts, readAccounts } from './accounts-table.ts';

/** Most pages that are read. */
const maxPages = 10_000;
const dayMs = 24 * 3_600_000;
const defaultLifetimeMs = 7 * dayMs;

export async function users(args: Arguments, operands: readonly string[]): Promise<number> {
  if (operands.length > 0) return changeUser(args, operands);
  const client = await operatorClient(args);
  const all = [];
  for (let page = 0; page < maxPages; page++) {
    const after = all.at(-1)?.name ?? '';
    const answer = await client.ask({
      method: 'GET',
      path: `/admin/users?after=${encodeURIComponent(after)}`,
    });
    if (answer.kind !== 'done') return printFailure(answer, args);
    const found = readAccounts(answer.value);
    if (found === null) throw new CodedError('INTERNAL', 'The node answered something else than accounts.');
    all.push(...found.users);
    if (!found.more) break;
  }
  console.log(args.has('json') ? JSON.stringify({ users: all }, null, 2) : formatAccounts(all));
  return 0;
}

interface UserChange {
  readonly path: string;
  readonly fields?: Readonly<Record<string, boolean>>;
  readonly done: (user: string) => string;
}

const changes: Readonly<Record<string, UserChange>> = {
  grant: {
    path: '/admin/role',
    fields: { administrator: true },
    done: (user) => `${user} is an administrator.`,
  },
  revoke: {
    path: '/admin/role',
    fields: { administrator: false },
    done: (user) => `${user} is no longer an administrator.`,
  },
  disable: {
    path: '/admin/access',
    fields: { disabled: true },
    done: (user) => `${user} is disabled and logged out everywhere. Messages stay.`,
  },
  enable: {
    path: '/admin/access',
    fields: { disabled: false },
    done: (user) => `${user} can log in again. Access tokens and webhooks have to be made anew.`,
  },
  logout: {
    path: '/admin/end-sessions',
    done: (user) => `${user} is logged out everywhere.`,
  },
  delete: {
    path: '/admin/remove-account',
    done: (user) => `${user} is deleted. Messages stay, without a name.`,
  },
};

async function changeUser(args: Arguments, [verb = '', user, ...rest]: readonly string[]): Promise<number> {
  if (verb === 'reset') return allowReset(args, user, rest);
  const change = Object.hasOwn(changes, verb) ? changes[verb] : undefined;
  if (change === undefined) {
    const known = [...Object.keys(changes), 'reset'].join(', ');
    throw new CodedError('USAGE', `users knows ${known}, not "${verb}"`);
  }
  if (user === undefined) throw new CodedError('USAGE', `${verb} needs the name of a user`);
  refuseOperands(rest);
  const { path, fields = {}, done } = change;
  const client = await operatorClient(args);
  const answer = await client.ask({ method: 'POST', path, body: { user, ...fields } });
  if (answer.kind !== 'done') return printFailure(answer, args, 'ask again');
  console.log(args.has('json') ? JSON.stringify({ status: 'done', user, ...fields }) : done(user));
  return 0;
}

/** The node gets only the hash of the code. */
async function allowReset(
  args: Arguments,
  user: string | undefined,
  rest: readonly string[],
): Promise<number> {
  if (user === undefined) throw new CodedError('USAGE', 'reset needs the name of a user');
  refuseOperands(rest);
  const lifetimeMs = lifetimeOf(args.text('expires'), limits.resetMs) ?? dayMs;
  const client = await operatorClient(args);
  const { code, codeHash } = newCode();
  const answer = await client.ask({
    method: 'POST',
    path: '/admin/allow-reset',
    body: { user, codeHash, lifetimeMs },
  });
  if (answer.kind !== 'done') return printFailure(answer, args, 'create another one');
  const link = pageLinks(args, 'reset')(code);
  if (args.has('json')) console.log(JSON.stringify({ status: 'done', user, code, link, lifetimeMs }));
  else {
    console.log(
      [
        link,
        '',
        `${user} opens this address and sets a new password, within ${durationOf(lifetimeMs)}, once.`,
        `At a terminal: reset ${code} NEW-PASSWORD. It is not shown again.`,
      ].join('\n'),
    );
  }
  return 0;
}

export async function unlock(args: Arguments, operands: readonly string[]): Promise<number> {
  const [user, ...rest] = operands;
  if (user === undefined) throw new CodedError('USAGE', 'unlock needs the name of a user');
  refuseOperands(rest);
  const client = await operatorClient(args);
  const answer = await client.ask({ method: 'POST', path: '/admin/unlock', body: { user } });
  if (answer.kind !== 'done') return printFailure(answer, args, 'ask again');
  console.log(args.has('json') ? JSON.stringify({ status: 'done', user }) : `${user} can log in again.`);
  return 0;
}

/** The node gets only the hash of the code. */
export async function invite(args: Arguments, operands: readonly string[]): Promise<number> {
  refuseOperands(operands);
  const uses = args.integer('uses', 1, limits.invitationUses) ?? 1;
  const lifetimeMs = lifetimeOf(args.text('expires'), limits.invitationMs) ?? defaultLifetimeMs;
  const client = await operatorClient(args);
  const { code, codeHash } = newCode();
  const answer = await client.ask({
    method: 'POST',
    path: '/admin/invite',
    body: { codeHash, uses, lifetimeMs, ...(args.has('admin') ? { administrator: true } : {}) },
  });
  if (answer.kind !== 'done') return printFailure(answer, args, 'create another one');
  const link = pageLinks(args, 'invite')(code);
  if (args.has('json')) console.log(JSON.stringify({ status: 'done', code, link, uses, lifetimeMs }));
  else
    console.log(
      inviteText({ code, link, uses, lifetimeMs, role: args.has('admin') ? 'administrator' : 'person' }),
    );
  return 0;
}

interface Invitation {
  readonly code: string;
  readonly link: string;
  readonly uses: number;
  readonly lifetimeMs: number;
  readonly role: 'administrator' | 'person';
}

function inviteText({ code, link, uses, lifetimeMs, role }: Invitation): string {
  const people = uses === 1 ? `one ${role}` : `${uses} ${role === 'person' ? 'people' : 'administrators'}`;
  return [
    `invite ${code}`,
    '',
    link,
    '',
    `Valid for ${people}, for ${durationOf(lifetimeMs)}. Open the address in a browser, or type the first line into a terminal client before you register. Neither is shown again.`,
  ].join('\n');
}
