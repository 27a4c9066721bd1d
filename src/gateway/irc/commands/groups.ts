/** Commands that change groups and their members. */
import { groupNameIn } from '../../../base/addresses.ts';
import { errorTable } from '../../../base/errors.ts';
import { isGroupName } from '../../../chat/names/names.ts';
import { wordsOf } from '../../../protocol/irc/message.ts';
import { stripFormatting } from '../../../protocol/irc/text.ts';
import type { ChangeRequest } from '../../../protocol/operations.ts';
import { channelOf, lobby, topicLines } from '../channel-lines.ts';
import { about, Failure, NumericError, type Refusals } from '../refusals.ts';
import type { User } from '../user.ts';
import type { Commands } from './command.ts';
import {
  findChannel,
  findGroup,
  isLobby,
  reasonOf,
  requireAccount,
  requireMember,
  requireOwnGroup,
} from './parameters.ts';

export const groupCommands: Commands = {
  JOIN: {
    usage: '<#group>[,…] [<password>[,…]]',
    help: 'Joins or creates a group, on all your devices.',
    minParams: 1,
    readsState: true,
    async run(user, { params: [list = '', keyList = ''], rawParams }) {
      const targets = list.split(',');
      // A group's password may contain spaces and commas.
      if (targets.length === 1) return join(user, list, rawParams.replace(/^[^ ]* *:?/, ''));
      const keys = keyList.split(',');
      for (const [at, target] of targets.entries()) {
        // Clients fill a list of keys with placeholders, which must not lock a new group.
        const key = findGroup(user, target) === undefined ? '' : (keys[at] ?? '');
        await join(user, target, key).catch((error: unknown) => user.output.refuse('JOIN', error));
      }
    },
  },
  PART: {
    usage: '<#group>[,…] [:<reason>]',
    help: 'Leaves a group, on all your devices. A group ends with its last member.',
    minParams: 1,
    readsState: true,
    async run(user, { params: [list = '', reason] }) {
      for (const target of wordsOf(list, ',')) {
        await part(user, target, reason).catch((error: unknown) => user.output.refuse('PART', error));
      }
    },
  },
  TOPIC: {
    usage: '<#group> [:<topic>]',
    help: 'Shows or sets the topic.',
    minParams: 1,
    readsState: true,
    async run(user, { params: [target = '', topic] }) {
      const { network, output } = user;
      if (topic !== undefined) {
        return changeGroup(user, {
          op: 'describe-group',
          group: requireOwnGroup(user, target).name,
          topic: stripFormatting(topic),
        });
      }
      const channel = findChannel(user, target) ?? channelOf(network, requireOwnGroup(user, target));
      if (channel.topic === '') output.replyNumeric('noTopic', [channel.name]);
      else output.reply(...topicLines(network, output, channel));
    },
  },
  KICK: {
    usage: '<#group> <nick> [:<reason>]',
    help: 'Removes a member.',
    minParams: 2,
    readsState: true,
    run(user, { params: [target = '', nick = '', reason] }) {
      const group = requireOwnGroup(user, target);
      const { name } = requireMember(user, group, nick);
      return changeGroup(
        user,
        { op: 'remove-member', group: group.name, user: name, ...reasonOf(user, reason) },
        about(target, nick),
      );
    },
  },
  INVITE: {
    usage: '<nick> <#group>',
    help: 'Tells an IRC user of a group, or adds somebody to a private group.',
    minParams: 2,
    readsState: true,
    async run(user, { params: [nick = '', target = ''] }) {
      const { network, output } = user;
      const invited = requireAccount(user, nick);
      const group = requireOwnGroup(user, target);
      const { name: channel, isPrivate } = channelOf(network, group);
      if (group.includes(invited.id)) throw new NumericError('userOnChannel', [invited.name, channel]);
      user.requests.requireSendScope();
      // An outsider cannot join a private group, and may not learn its name.
      if (isPrivate)
        await changeGroup(
          user,
          { op: 'add-member', group: group.name, user: invited.name },
          about(target, nick),
        );
      else network.directory.notes.invite({ from: user.account.name, to: invited.id, channel });
      output.replyNumeric('inviting', [invited.name, channel]);
      const away = network.directory.awayText(invited);
      if (away !== undefined) output.replyNumeric('away', [invited.name], away);
    },
  },
  RENAME: {
    usage: '<#group> <#name> [:<reason>]',
    help: 'Renames a group.',
    minParams: 2,
    knowsFail: true,
    readsState: true,
    run(user, { params: [target = '', newName = '', reason] }) {
      const fields = {
        group: requireOwnGroup(user, target).name,
        name: groupNameIn(newName) ?? '',
        ...reasonOf(user, reason),
      };
      return changeGroup(user, { op: 'rename-group', ...fields }, (code, text) => {
        if (code === 'GROUP_TAKEN') return new Failure('CHANNEL_NAME_IN_USE', text, [target, newName]);
        return code === 'BAD_GROUP_NAME'
          ? new Failure('CANNOT_RENAME', text, [target, newName])
          : about(target)(code, text);
      });
    },
  },
};

/** Responds with the lines that tell the change. */
export function changeGroup(
  { channels, requests, account }: User,
  request: Extract<ChangeRequest, { readonly group: string }>,
  refusals: Refusals = about(`#${request.group}`),
): Promise<void> {
  return channels.respondWith(`#${request.group}`, async () => {
    const receipt = await requests.change(request, refusals);
    // The event may come later, or never to a slow reader.
    if ('group' in receipt && 'conversation' in receipt)
      channels.reconcile(receipt.conversation, { byName: account.name });
  });
}

async function join(user: User, target: string, key: string): Promise<void> {
  if (isLobby(target)) return setLobby(user, true);
  const group = groupNameIn(target) ?? '';
  if (!isGroupName(group)) throw new NumericError('noSuchChannel', [target], errorTable.BAD_GROUP_NAME.text);
  if (findGroup(user, target)?.includes(user.account.id) === true) return;
  // Clients remember the `*` of `+k *` as the key.
  const password = key === '' || key === '*' ? {} : { password: key };
  await changeGroup(user, { op: 'join-group', group, create: true, ...password }, (code, text) =>
    about(target)(code === 'GROUP_TAKEN' ? 'UNKNOWN_GROUP' : code, text),
  );
}

async function part(user: User, target: string, reason: string | undefined): Promise<void> {
  if (!isLobby(target)) {
    return changeGroup(user, {
      op: 'leave-group',
      group: requireOwnGroup(user, target).name,
      ...reasonOf(user, reason),
    });
  }
  if (!user.channels.isInLobby) throw new NumericError('notOnChannel', [target]);
  await setLobby(user, false);
}

function setLobby({ channels }: User, isInLobby: boolean): Promise<void> {
  channels.isInLobby = isInLobby;
  return channels.respondWith(lobby.name, () => channels.reconcile(lobby.id));
}
