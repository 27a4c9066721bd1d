/** Lists of groups and of people. */
import { isGroupAddress } from '../../../base/addresses.ts';
import { isGlob, matchesGlob } from '../../../chat/names/glob.ts';
import { foldName } from '../../../chat/names/names.ts';
import type { Account, NamedAccount } from '../../../chat/vocabulary/types.ts';
import type { GroupView } from '../../../chat/vocabulary/view.ts';
import { type Outgoing, wordsOf } from '../../../protocol/irc/message.ts';
import { type Channel, channelOf, membersOf, namesLines, prefixOf } from '../channel-lines.ts';
import { Failure } from '../refusals.ts';
import type { User } from '../user.ts';
import type { Commands } from './command.ts';
import { findChannel, isReadable } from './parameters.ts';

/** Each is compared with every group. */
const listConditions = 32;

export const listCommands: Commands = {
  NAMES: {
    usage: '<#group>',
    help: 'Lists the members of a group, or who is online in the lobby.',
    readsState: true,
    run: (user, { params: [target = '*'] }) => user.output.replyAll(memberLines(user, target)),
  },
  LIST: {
    usage: '[<mask> | !<mask> | ><members> | <<members>][,…]',
    help: 'Lists groups.',
    readsState: true,
    run: (user, { params: [conditions = ''] }) =>
      user.output.replyAll(groupLines(user, wordsOf(foldName(conditions), ','))),
  },
  WHO: {
    usage: '<#group, nick or mask> [%<fields>[,<token>]]',
    help: 'Lists people. G marks those who are away or offline.',
    readsState: true,
    run: (user, { params: [mask = '*', options = ''] }) =>
      user.output.replyAll(whoLines(user, mask, options)),
  },
};

export function sharedGroups({ network, account }: User, other: NamedAccount): readonly GroupView[] {
  return network.view.groupsOf(other.id).filter((group) => group.includes(account.id));
}

function* memberLines(user: User, target: string): Generator<Outgoing> {
  const channel = findChannel(user, target);
  if (channel === undefined) yield user.output.numeric('endOfNames', [target]);
  else yield* namesLines(user.network, user.output, channel);
}

function* groupLines(user: User, conditions: readonly string[]): Generator<Outgoing | null> {
  const { network, output, account } = user;
  if (conditions.length > listConditions)
    throw new Failure('INVALID_PARAMS', `At most ${listConditions} conditions are allowed.`);
  const masks = conditions.filter((condition) => !/^[!<>]/.test(condition));
  for (const group of network.view.groupsVisibleTo(account.id)) {
    const { name, topic } = channelOf(network, group);
    const folded = foldName(name);
    const isShown = isReadable(user, group);
    const members = isShown ? group.memberCount : 0;
    const isListed =
      // It may have become private since an earlier slice.
      group.isVisibleTo(account.id) &&
      (masks.length === 0 || masks.some((mask) => matchesGlob(folded, mask))) &&
      !conditions.some((condition) => excludes(condition, folded, members));
    yield isListed ? output.numeric('list', [name, String(members)], isShown ? topic : '') : null;
  }
  yield output.numeric('endOfList');
}

function excludes(condition: string, name: string, members: number): boolean {
  const operand = condition.slice(1);
  if (condition.startsWith('>')) return members <= Number(operand);
  if (condition.startsWith('<')) return members >= Number(operand);
  return condition.startsWith('!') && matchesGlob(name, operand);
}

function* whoLines(user: User, mask: string, options: string): Generator<Outgoing> {
  const channel = findChannel(user, mask);
  const [flags = '', fields] = options.split('%');
  // The flag `o` asks for IRC operators.
  if (!flags.includes('o')) {
    const accounts = channel === undefined ? matchPeople(user, mask) : membersOf(user.network, channel);
    for (const { id } of accounts) {
      const account = user.network.view.accountById(id);
      if (account !== undefined) yield whoLine(user, account, channel, fields);
    }
  }
  yield user.output.numeric('endOfWho', [mask]);
}

/** A nick finds any account; a mask finds those who are online and visible. */
function matchPeople(user: User, mask: string): readonly NamedAccount[] {
  const { directory } = user.network;
  if (isGroupAddress(mask)) return [];
  if (!isGlob(mask)) return [directory.find(mask)].filter((account) => account !== undefined);
  const pattern = foldName(mask);
  const isVisible = (account: NamedAccount): boolean =>
    !directory.notes.of(account.id).isInvisible ||
    account.id === user.account.id ||
    sharedGroups(user, account).length > 0;
  return directory
    .online()
    .filter((account) => matchesGlob(foldName(account.name), pattern) && isVisible(account));
}

/** `whox`: the letters of the wanted fields, perhaps with a comma and a token. */
function whoLine(
  { network, output }: User,
  account: Account,
  channel: Channel | undefined,
  whox: string | undefined,
): Outgoing {
  const { directory } = network;
  const [letters = '', token = '0'] = (whox ?? 'cuhsnf').split(',');
  // In the order of the WHOX specification.
  const fields = {
    t: token,
    c: channel?.name ?? '*',
    u: directory.userPart(account),
    i: '255.255.255.255',
    h: network.name,
    s: network.serverName,
    n: account.name,
    f:
      (directory.awayText(account) === undefined ? 'H' : 'G') +
      (channel === undefined ? '' : prefixOf(channel, account)),
    d: '0',
    l: '0',
    a: account.kind === 'guest' ? '0' : account.name,
    o: 'n/a',
  };
  const params = Object.entries(fields).flatMap(([letter, value]) => (letters.includes(letter) ? value : []));
  const realName = directory.realName(account);
  if (whox === undefined) return output.numeric('who', params, `0 ${realName}`);
  return output.numeric('whox', params, letters.includes('r') ? realName : undefined);
}
