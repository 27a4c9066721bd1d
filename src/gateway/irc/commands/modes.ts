import { isGroupAddress } from '../../../base/addresses.ts';
import type { GroupView } from '../../../chat/vocabulary/view.ts';
import { ircLimits } from '../../../protocol/irc/features.ts';
import { NumericError } from '../refusals.ts';
import { passBarrier } from '../requests.ts';
import { formatSeconds } from '../time.ts';
import type { User } from '../user.ts';
import type { Commands } from './command.ts';
import { changeGroup } from './groups.ts';
import {
  findGroup,
  isLobby,
  isReadable,
  requireAccount,
  requireMember,
  requireOwnGroup,
} from './parameters.ts';

interface ModeChange {
  readonly isSet: boolean;
  readonly mode: string;
  readonly value: string;
}

export const modeCommands: Commands = {
  MODE: {
    usage: '<#group> [+k <password> | -k | +o-o <nick> <you>] | <you> [+i | -i]',
    help: 'Sets the password or the owner of a group, or hides you from WHO masks.',
    minParams: 1,
    async run(user, { params: [target = '', modes = '', ...values] }) {
      const changes = parseModes(modes, values);
      if (!isGroupAddress(target)) return changeUserModes(user, target, changes);
      await passBarrier(user.network);
      const group = findGroup(user, target);
      if (group === undefined && !isLobby(target)) throw new NumericError('noSuchChannel', [target]);
      if (changes.length === 0) showChannelModes(user, target, group);
      else if (/^\+?b$/.test(modes) && values.length === 0) user.output.replyNumeric('endOfBans', [target]);
      else await changeChannelModes(user, target, changes);
    },
  },
};

function parseModes(modes: string, values: readonly string[]): readonly ModeChange[] {
  const changes: ModeChange[] = [];
  const unused = [...values];
  let isSet = true;
  for (const mode of modes) {
    if (mode === '+' || mode === '-') isSet = mode === '+';
    else changes.push({ isSet, mode, value: 'ko'.includes(mode) ? (unused.shift() ?? '') : '' });
  }
  return changes;
}

function changeUserModes(user: User, nick: string, changes: readonly ModeChange[]): void {
  const { output, account } = user;
  const { directory } = user.network;
  if (requireAccount(user, nick).id !== account.id) throw new NumericError('otherUsersModes');
  if (changes.length === 0)
    output.replyNumeric('userModes', [directory.notes.of(account.id).isInvisible ? '+i' : '+']);
  const isInvisible = changes.findLast(({ mode }) => mode === 'i')?.isSet;
  if (isInvisible !== undefined) {
    directory.notes.update(account.id, { isInvisible });
    output.reply({
      ...directory.sender(account.name),
      command: 'MODE',
      params: [account.name, isInvisible ? '+i' : '-i'],
    });
  }
  if (changes.some(({ mode }) => mode !== 'i')) throw new NumericError('unknownUserMode');
}

/** `group` undefined: the lobby. */
function showChannelModes(user: User, target: string, group: GroupView | undefined): void {
  const hasKey = group !== undefined && group.passwordHash !== null;
  user.output.replyNumeric('channelModes', [target, ...(hasKey ? ['+knt', '*'] : ['+nt'])]);
  if (group !== undefined && isReadable(user, group))
    user.output.replyNumeric('creationTime', [target, formatSeconds(group.createdMs)]);
}

/** Checks all changes before it makes one. */
async function changeChannelModes(user: User, target: string, changes: readonly ModeChange[]): Promise<void> {
  const unknown = changes.find(({ mode, isSet }) => !(isSet ? 'knot' : 'ko').includes(mode));
  if (unknown !== undefined) throw new NumericError('unknownMode', [unknown.mode]);
  const group = requireOwnGroup(user, target);
  if (group.owner !== user.account.id) throw new NumericError('notOperator', [target]);
  const owner = newOwnerOf(
    user,
    group,
    changes.filter(({ mode }) => mode === 'o'),
  );
  const key = changes.findLast(({ mode }) => mode === 'k');
  if (key !== undefined) await changeKey(user, group, key);
  if (owner !== null) await changeGroup(user, { op: 'transfer-group', group: group.name, user: owner });
}

async function changeKey(
  user: User,
  { name, passwordHash }: GroupView,
  { isSet, value }: ModeChange,
): Promise<void> {
  if (isSet && (!/^[^ ]+$/.test(value) || value === '*' || Buffer.byteLength(value) > ircLimits.keyBytes)) {
    throw new NumericError(
      'invalidKey',
      [`#${name}`],
      `A key has 1 to ${ircLimits.keyBytes} bytes and no space, and is not *`,
    );
  }
  await changeGroup(user, { op: 'set-group-password', group: name, ...(isSet ? { password: value } : {}) });
  if (!isSet || passwordHash === null) return;
  // A replaced key changes nothing that members see, so only its author is told.
  user.output.reply({
    ...user.network.directory.sender(user.account.name),
    command: 'MODE',
    params: [`#${name}`, '+k', '*'],
  });
}

/** Null: the owner stays. */
function newOwnerOf(user: User, group: GroupView, changes: readonly ModeChange[]): string | null {
  const self = user.account.name;
  const owners = new Set([self]);
  for (const { isSet, value } of changes) {
    if (value === '') throw new NumericError('needMoreParams', ['MODE']);
    const { name } = requireMember(user, group, value);
    if (isSet) owners.add(name);
    else owners.delete(name);
  }
  const other = [...owners].find((name) => name !== self) ?? null;
  if (owners.size === 1) return other;
  const channel = `#${group.name}`;
  throw new NumericError(
    'notOperator',
    [channel],
    `A group has one owner. To hand it over: MODE ${channel} +o-o ${other ?? '<nick>'} ${self}`,
  );
}
