/** The handshake before 001, and the commands that keep or end a connection. */
import { CodedError } from '../../../base/errors.ts';
import { capabilities, isCapability } from '../../../protocol/irc/features.ts';
import { packItems, wordsOf } from '../../../protocol/irc/message.ts';
import type { Client, Handshake } from '../client.ts';
import { toUserPart } from '../directory.ts';
import { enterAsGuest, isRefusedLogin, logInWithPass } from '../login.ts';
import type { Output } from '../output.ts';
import { Failure, NumericError } from '../refusals.ts';
import type { Commands } from './command.ts';
import { commentOf } from './parameters.ts';

export const registrationCommands: Commands = {
  CAP: {
    usage: 'LS [302] | LIST | REQ :<capabilities> | END',
    help: 'Negotiates IRCv3 capabilities.',
    minParams: 1,
    runAlways({ output, handshake }, { params: [typed = '', ...rest] }) {
      const subcommand = typed.toUpperCase();
      if (subcommand === 'LS') offerCapabilities(output, Number(rest[0]) >= 302);
      else if (subcommand === 'LIST') listCapabilities(output, 'LIST', [...output.capabilities]);
      else if (subcommand === 'REQ') requestCapabilities(output, rest.join(' '));
      else if (subcommand !== 'END') throw new NumericError('invalidCapCommand', [typed]);
      if (handshake !== null && subcommand !== 'LIST') handshake.isNegotiating = subcommand !== 'END';
    },
  },
  PASS: {
    usage: '[<account>[@<device>]:]<password or access token>',
    help: 'Logs in without SASL.',
    minParams: 1,
    runAlways(client, { rawParams }) {
      // Many clients omit the colon before a password with spaces.
      requireHandshake(client).password = rawParams.replace(/^:/, '') || undefined;
    },
  },
  NICK: {
    usage: '<nick>',
    help: 'Names a guest. With a login, the nick is the name of the account.',
    runAlways({ handshake, output, network }, { params: [nick = ''] }) {
      if (nick === '') throw new NumericError('noNickGiven');
      if (handshake !== null) {
        handshake.nick = nick;
      } else if (nick !== output.nick) {
        const holder = network.directory.find(nick)?.name ?? output.nick;
        throw holder === output.nick
          ? new NumericError('noNickChange')
          : new NumericError('nickInUse', [nick]);
      }
    },
  },
  USER: {
    usage: '<user> 0 * :<real name>',
    help: 'Completes the handshake.',
    runAlways(client, { params: [user = '', , , realName = ''] }) {
      const handshake = requireHandshake(client);
      if (realName === '') throw new NumericError('needMoreParams', ['USER']);
      handshake.names = { user: toUserPart(user), realName: commentOf(realName) };
    },
  },
  PING: {
    usage: '<token>',
    help: 'Asks for a PONG.',
    minParams: 1,
    runAlways: ({ output, network }, { params }) =>
      output.reply(output.fromServer('PONG', [network.serverName], params[0])),
  },
  PONG: {
    usage: '<token>',
    help: 'Answers a PING, and confirms the messages before it.',
    // The session has taken note of it.
    runAlways: () => undefined,
  },
  QUIT: {
    usage: '[:<reason>]',
    help: 'Closes the connection. An account stays in its groups; a guest is deleted.',
    runAlways(client, { params }) {
      const reason = commentOf(params[0]);
      client.quitReason = reason === '' ? 'Quit' : `Quit: ${reason}`;
    },
  },
};

export function requireHandshake({ handshake }: Client): Handshake {
  if (handshake === null) throw new NumericError('alreadyRegistered');
  return handshake;
}

/** Logs in at the end of the handshake, unless SASL has. A refused guest may try another nick; other refusals disconnect. */
export async function completeLogin(client: Client, handshake: Handshake, nick: string): Promise<void> {
  const { output, network } = client;
  const { password, sasl } = handshake;
  if (sasl !== undefined) output.replyNumeric('saslAborted');
  handshake.sasl = undefined;
  if (client.login !== null) return;
  if (password === undefined && !network.policy.guests) {
    const text = 'Log in with SASL PLAIN, or with the server password name:password';
    output.refuse('*', new Failure('ACCOUNT_REQUIRED', text), true);
    client.disconnect(text);
    return;
  }
  try {
    await (password === undefined ? enterAsGuest(client, nick) : logInWithPass(client, nick, password));
  } catch (error) {
    if (error instanceof CodedError) {
      const { message } = error;
      if (password !== undefined && isRefusedLogin(error))
        output.replyNumeric('passwordMismatch', [], message);
      client.disconnect(message);
    } else {
      handshake.nick = undefined;
      output.refuse('NICK', error);
    }
  }
}

function offerCapabilities(output: Output, hasValues: boolean): void {
  // Version 302 implies it.
  if (hasValues) output.capabilities.add('cap-notify');
  const offers = Object.entries(capabilities).map(([name, value]) =>
    hasValues && value !== '' ? `${name}=${value}` : name,
  );
  listCapabilities(output, 'LS', offers);
}

/** Without values the list fits one line, as clients before version 302 need it. */
function listCapabilities(output: Output, subcommand: string, items: readonly string[]): void {
  const lines = packItems(output.fromServer('CAP', [output.nick, subcommand, '*']), items);
  const last = lines.pop();
  output.reply(...lines, output.fromServer('CAP', [output.nick, subcommand], last?.text ?? ''));
}

function requestCapabilities(output: Output, list: string): void {
  const words = wordsOf(list);
  const names = words.map((word) => word.replace(/^-/, ''));
  const isKnown = names.every(isCapability);
  output.reply(output.fromServer('CAP', [output.nick, isKnown ? 'ACK' : 'NAK'], list));
  output.endResponse();
  if (!isKnown) return;
  for (const [at, name] of names.entries()) {
    if (words[at] === name) output.capabilities.add(name);
    else output.capabilities.delete(name);
  }
}
