/** Logins with a password, with an access token, and as a guest. Each attempt is request 1 of a new session. */
import { CodedError, type ErrorCode } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { foldName } from '../../chat/names/names.ts';
import type { ChangeRequest } from '../../protocol/operations.ts';
import { holdsName, tokenPrefix } from '../requests/authentication.ts';
import { isAllowedName, preparedName } from '../requests/name-preparation.ts';
import { scopeFault } from '../requests/scopes.ts';
import type { Client } from './client.ts';
import type { Network } from './network.ts';
import { NumericError, type Refusals } from './refusals.ts';
import { passBarrier, Requests } from './requests.ts';

const defaultDevice = 'irc';
/** Digits that a guest's name leaves free for its number. */
const numberChars = 6;
const nodeFaults: ReadonlySet<ErrorCode> = new Set([
  'UNAVAILABLE',
  'UNKNOWN_OUTCOME',
  'BUSY',
  'LOW_SPACE',
  'INTERNAL',
]);

/** Whether the login itself was refused. After other errors the client must try another node, and not doubt its password. */
export function isRefusedLogin(error: unknown): error is CodedError {
  return error instanceof CodedError && !nodeFaults.has(error.code);
}

/** `identity`: a user name or e-mail address, perhaps followed by `@device`. Rejects with `CodedError`. */
export async function logIn(client: Client, identity: string, password: string): Promise<void> {
  await passBarrier(client.network);
  const { user, device } = splitIdentity(client.network, identity);
  if (device.length > limits.deviceNameChars)
    throw new CodedError(
      'TOO_LONG',
      `The name of a device has at most ${limits.deviceNameChars} characters.`,
    );
  await enter(client, { op: 'login', user, password }, device);
}

/** `pass`: `[identity:]secret`. A password may contain colons, so only the name of an account counts as identity. */
export async function logInWithPass(client: Client, nick: string, pass: string): Promise<void> {
  const { network } = client;
  await passBarrier(network);
  const [, identity = '', secret = ''] = /^([^:]+):(.*)$/s.exec(pass) ?? [];
  const { user } = splitIdentity(network, identity);
  if ((network.directory.find(user) ?? network.view.accountByEmail(user)) !== undefined)
    await logIn(client, identity, secret);
  else if (pass.startsWith(tokenPrefix))
    await enter(client, { op: 'enter-token', token: pass }, defaultDevice);
  else await logIn(client, nick, pass);
}

/** Rejects with `NumericError` if another nick may succeed. */
export async function enterAsGuest(client: Client, nick: string): Promise<void> {
  const { network } = client;
  await passBarrier(network);
  const user = guestName(network, nick);
  const taken = new NumericError('nickInUse', [nick]);
  if (holdsName(network.view.accountByName(user))) throw taken;
  await enter(client, { op: 'enter-guest', user }, defaultDevice, (code) => {
    if (code === 'BAD_NAME') return new NumericError('erroneousNick', [nick]);
    return code === 'NAME_TAKEN' || code === 'NAME_CONFUSABLE' ? taken : undefined;
  });
}

async function enter(
  client: Client,
  request: ChangeRequest,
  device: string,
  refusals?: Refusals,
): Promise<void> {
  const { network, output } = client;
  const requests = new Requests(network, output.transport.address);
  await requests.change(request, refusals);
  const { identity } = requests.context;
  // Every IRC connection receives messages.
  const fault = scopeFault(identity, 'events');
  if (fault !== null) {
    await requests.end();
    throw new CodedError(fault.code, fault.text);
  }
  if (identity !== null) network.service.accounts.hold(identity.account);
  client.login = { requests, device };
}

function splitIdentity(
  { view }: Network,
  identity: string,
): { readonly user: string; readonly device: string } {
  const at = identity.lastIndexOf('@');
  if (at < 0 || view.accountByEmail(identity) !== undefined) return { user: identity, device: defaultDevice };
  return { user: identity.slice(0, at), device: foldName(identity.slice(at + 1)) || defaultDevice };
}

/** Clients answer a 433 with `ann_`, which is no user name: it becomes `ann2`. */
function guestName({ view, policy }: Network, nick: string): string {
  const name = preparedName(nick);
  if (isAllowedName(name, policy.names)) return name;
  const stem = name
    .replace(policy.names === 'ascii' ? /[^\w.-]/g : /[^\p{L}\p{M}\w.-]/gu, '')
    .replace(/^[._-]+/, '')
    .slice(0, limits.nameMaxChars - numberChars)
    .replace(/[._-]+$/, '');
  if (stem === '') throw new NumericError('erroneousNick', [nick]);
  let number = 2;
  while (view.accountByName(`${stem}${number}`) !== undefined) number += 1;
  return `${stem}${number}`;
}
