/** What the server says about itself. The cluster appears as one server. */
import { supportTokens } from '../../../protocol/irc/features.ts';
import type { Outgoing } from '../../../protocol/irc/message.ts';
import { formatSeconds, formatTime } from '../time.ts';
import type { User } from '../user.ts';
import type { Commands } from './command.ts';

const software = 'conclave';

export const informationCommands: Commands = {
  LUSERS: { usage: '', help: 'Counts who is online.', run: (user) => user.output.reply(...countLines(user)) },
  MOTD: {
    usage: '',
    help: 'There is no message of the day.',
    run: ({ output }) => output.replyNumeric('noMotd'),
  },
  OPER: {
    usage: '',
    help: 'There are no IRC operators.',
    run: ({ output }) => output.replyNumeric('noOperators'),
  },
  TIME: {
    usage: '',
    help: 'Shows the time of this node.',
    run({ output, network: { clock, serverName } }) {
      output.replyNumeric('time', [serverName, formatSeconds(clock.wallMs())], formatTime(clock.wallMs()));
    },
  },
  VERSION: {
    usage: '',
    help: 'Shows the software and what it supports.',
    run(user) {
      user.output.replyNumeric('version', [software, user.network.serverName], 'Team chat on one Raft log');
      user.output.reply(...supportLines(user));
    },
  },
};

export function greetingLines(user: User): readonly Outgoing[] {
  const { output, account } = user;
  const { name, serverName, directory } = user.network;
  return [
    output.numeric('welcome', [], `Welcome to ${name}, ${directory.mask(account)}`),
    output.numeric('yourHost', [], `Your host is ${serverName}, running ${software}`),
    output.numeric('created', [], 'This server is a cluster: every node has your groups and messages'),
    output.numeric('myInfo', [serverName, software, 'i', 'knot', 'ko']),
    ...supportLines(user),
    ...countLines(user),
    output.numeric('noMotd'),
    ...(directory.awayText(account) === undefined ? [] : [output.numeric('nowAway')]),
  ];
}

function supportLines({ output, network }: User): readonly Outgoing[] {
  return supportTokens(network.name).map((tokens) => output.numeric('support', tokens));
}

function countLines({ output, network }: User): readonly Outgoing[] {
  const { online, invisible, peak } = network.directory.count();
  const figures = [String(online), String(peak)];
  return [
    output.numeric(
      'userCount',
      [],
      `There are ${online - invisible} users and ${invisible} invisible on 1 servers`,
    ),
    output.numeric('clientCount', [], `I have ${online} clients and 0 servers`),
    output.numeric('localUsers', figures, `Current local users ${online}, max ${peak}`),
    output.numeric('globalUsers', figures, `Current global users ${online}, max ${peak}`),
  ];
}
