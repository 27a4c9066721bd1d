/** Presence and profiles. */
import { limits } from '../../../base/limits.ts';
import { isGlob } from '../../../chat/names/glob.ts';
import type { Account } from '../../../chat/vocabulary/types.ts';
import { ircLimits } from '../../../protocol/irc/features.ts';
import { packItems, wordsOf } from '../../../protocol/irc/message.ts';
import { stripFormatting } from '../../../protocol/irc/text.ts';
import { channelOf, prefixOf } from '../channel-lines.ts';
import { Failure, NumericError } from '../refusals.ts';
import type { User } from '../user.ts';
import type { Commands } from './command.ts';
import { sharedGroups } from './lists.ts';
import { commentOf } from './parameters.ts';

/** RFC 2812. */
const userHostNicks = 5;

export const peopleCommands: Commands = {
  AWAY: {
    usage: '[:<text>]',
    help: 'Marks you as away or, without a text, as back.',
    run(user, { params }) {
      user.requests.requireSendScope();
      user.away = commentOf(params[0]);
      user.network.directory.notes.update(user.account.id, { away: user.away });
      user.output.replyNumeric(user.away === '' ? 'unaway' : 'nowAway');
    },
  },
  SETNAME: {
    usage: ':<name>',
    help: 'Sets your display name.',
    minParams: 1,
    knowsFail: true,
    async run(user, { params }) {
      const { output, network, account } = user;
      const displayName = stripFormatting(params.join(' '));
      user.isRenaming = true;
      try {
        await user.requests.change(
          { op: 'set-profile', displayName },
          (code, text) =>
            new Failure(code === 'BAD_DISPLAY_NAME' ? 'INVALID_REALNAME' : 'CANNOT_CHANGE_REALNAME', text),
        );
      } finally {
        user.isRenaming = false;
      }
      if (output.has('setname'))
        output.reply({ ...network.directory.sender(account.name), command: 'SETNAME', text: displayName });
    },
  },
  MONITOR: {
    usage: '+ <nick>[,…] | - <nick>[,…] | C | L | S',
    help: 'Tells you when people come online and go offline.',
    minParams: 1,
    run(user, { params: [action = '', list = ''] }) {
      const { output } = user;
      const { monitors } = user.network;
      const nicks = wordsOf(list, ',').filter((nick) => !isGlob(nick) && nick.length <= limits.nameMaxChars);
      switch (action.toUpperCase()) {
        case '+':
          return monitor(user, nicks);
        case '-':
          for (const nick of nicks) monitors.remove(user, nick);
          return;
        case 'C':
          return monitors.clear(user);
        case 'L':
          return output.reply(
            ...packItems(output.numeric('monitorList'), monitors.nicksOf(user), ','),
            output.numeric('endOfMonitorList'),
          );
        case 'S':
          return showStatus(user, monitors.nicksOf(user));
        default:
          throw new Failure('INVALID_PARAMS', 'The subcommands are +, -, C, L and S.');
      }
    },
  },
  WHOIS: {
    usage: '<nick>',
    help: 'Describes somebody, with the groups that you share.',
    readsState: true,
    run(user, { params }) {
      const nick = params.at(-1) ?? '';
      if (nick === '') throw new NumericError('noNickGiven');
      const account = user.network.directory.find(nick);
      if (account === undefined) user.output.replyNumeric('noSuchNick', [nick]);
      else describe(user, account);
      user.output.replyNumeric('endOfWhois', [nick]);
    },
  },
  WHOWAS: {
    usage: '<nick>',
    help: 'No history of nicks is kept. WHOIS also finds people who are offline.',
    minParams: 1,
    run({ output }, { params: [nick = ''] }) {
      output.reply(output.numeric('wasNoSuchNick', [nick]), output.numeric('endOfWhowas', [nick]));
    },
  },
  USERHOST: {
    usage: '<nick> …',
    help: 'Shows user and host of people.',
    minParams: 1,
    run({ network: { directory, name: host }, output }, { params }) {
      const accounts = wordsOf(params.join(' '))
        .slice(0, userHostNicks)
        .flatMap((nick) => directory.find(nick) ?? []);
      const entries = accounts.map(
        (account) =>
          `${account.name}=${directory.awayText(account) === undefined ? '+' : '-'}${directory.userPart(account)}@${host}`,
      );
      output.replyNumeric('userHost', [], entries.join(' '));
    },
  },
  ISON: {
    usage: '<nick> …',
    help: 'Tells which of these people are online.',
    minParams: 1,
    run(user, { params }) {
      const names = wordsOf(params.join(' ')).flatMap((nick) => findOnline(user, nick)?.name ?? []);
      const empty = user.output.numeric('isOn', [], '');
      user.output.reply(...(names.length === 0 ? [empty] : packItems(empty, names)));
    },
  },
};

function findOnline({ network: { directory } }: User, nick: string): Account | undefined {
  const account = directory.find(nick);
  return account !== undefined && directory.isOnline(account) ? account : undefined;
}

function monitor(user: User, nicks: readonly string[]): void {
  const added: string[] = [];
  for (const nick of nicks) {
    if (user.network.monitors.add(user, nick)) added.push(nick);
    else user.output.replyNumeric('monitorFull', [String(ircLimits.monitoredNicks), nick]);
  }
  showStatus(user, added);
}

function showStatus(user: User, nicks: readonly string[]): void {
  const { network, output } = user;
  const online = nicks
    .flatMap((nick) => findOnline(user, nick) ?? [])
    .map((account) => network.directory.mask(account));
  const offline = nicks.filter((nick) => findOnline(user, nick) === undefined);
  output.reply(
    ...packItems(output.numeric('monitorOnline'), online, ','),
    ...packItems(output.numeric('monitorOffline'), offline, ','),
  );
}

function describe(user: User, account: Account): void {
  const { network, output } = user;
  const { directory } = network;
  const { name } = account;
  const channels = sharedGroups(user, account).map((group) => channelOf(network, group));
  const away = directory.awayText(account);
  output.replyNumeric(
    'whoisUser',
    [name, directory.userPart(account), network.name, '*'],
    directory.realName(account),
  );
  output.reply(
    ...packItems(
      output.numeric('whoisChannels', [name]),
      channels.map((channel) => prefixOf(channel, account) + channel.name),
    ),
  );
  output.replyNumeric('whoisServer', [name, network.serverName], network.name);
  if (account.kind !== 'guest') output.replyNumeric('whoisAccount', [name, name]);
  if (away !== undefined) output.replyNumeric('away', [name], away);
}
