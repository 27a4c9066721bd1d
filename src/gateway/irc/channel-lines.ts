/** A group or the lobby as IRC lines. */
import { groupMark, lobbyName } from '../../base/addresses.ts';
import { lobbyId } from '../../chat/conversations/conversation.ts';
import type { Account, AccountId, ConversationId, NamedAccount } from '../../chat/vocabulary/types.ts';
import type { GroupView } from '../../chat/vocabulary/view.ts';
import { nameOf } from '../../delivery/present-form.ts';
import { nickOf } from '../../protocol/irc/identifiers.ts';
import { freeBytes, type Outgoing, packTexts } from '../../protocol/irc/message.ts';
import type { Network } from './network.ts';
import type { Output } from './output.ts';
import { formatSeconds, formatTime } from './time.ts';

/** A snapshot of what IRC shows of a group or the lobby. */
export interface Channel {
  readonly id: ConversationId;
  /** With its `#`. */
  readonly name: string;
  readonly topic: string;
  readonly owner: AccountId | null;
  readonly hasKey: boolean;
  readonly isPrivate: boolean;
}

export const lobby: Channel = {
  id: lobbyId,
  name: groupMark + lobbyName,
  topic: '',
  owner: null,
  hasKey: false,
  isPrivate: false,
};

export function channelOf(
  { view }: Network,
  { id, name, owner, passwordHash, visibility }: GroupView,
): Channel {
  const { topic } = view.details.of(id);
  return {
    id,
    name: groupMark + name,
    topic,
    owner,
    hasKey: passwordHash !== null,
    isPrivate: visibility !== 'public',
  };
}

/** In the lobby, those who are online. */
export function membersOf({ view, directory }: Network, { id }: Channel): readonly NamedAccount[] {
  return id === lobbyId ? directory.online() : view.membersInOrder(id);
}

export function prefixOf({ owner }: Channel, { id }: NamedAccount): string {
  return owner === id ? '@' : '';
}

export function joinLine(
  { directory }: Network,
  output: Output,
  { name }: Channel,
  account: Account,
): Outgoing {
  const line = { ...directory.sender(account.name), command: 'JOIN', params: [name] };
  if (!output.has('extended-join')) return line;
  return { ...line, params: [name, line.tags.account ?? '*'], text: directory.realName(account) };
}

export function awayLine({ directory }: Network, account: Account): Outgoing {
  return { ...directory.sender(account.name), command: 'AWAY', text: directory.awayText(account) };
}

/** Empty without a topic. */
export function topicLines(
  { view, serverName }: Network,
  output: Output,
  { id, name, topic }: Channel,
): readonly Outgoing[] {
  if (topic === '') return [];
  const { topicBy, topicMs } = view.details.of(id);
  const author = topicBy === 0 ? serverName : nickOf(nameOf(view, topicBy));
  return [
    output.numeric('topic', [name], topic),
    output.numeric('topicAuthor', [name, author, formatSeconds(topicMs)]),
  ];
}

export function namesLines(network: Network, output: Output, channel: Channel): readonly Outgoing[] {
  const { directory, view } = network;
  const params = [channel.isPrivate ? '@' : '=', channel.name];
  const maxBytes = freeBytes(output.numeric('names', params));
  const form = output.has('userhost-in-names') ? 'mask' : 'nick';
  const itemOf = (member: NamedAccount): string =>
    prefixOf(channel, member) + (form === 'mask' ? directory.mask(member) : member.name);
  const texts =
    channel.id === lobbyId
      ? directory.lobby.texts(form, maxBytes)
      : packTexts(view.membersInOrder(channel.id).map(itemOf), maxBytes);
  return [
    ...texts.map((text) => output.numeric('names', params, text)),
    output.numeric('endOfNames', [channel.name]),
  ];
}

/** `readMs` null: nothing was read. */
export function markerLine(output: Output, target: string, readMs: number | null): Outgoing {
  return output.fromServer('MARKREAD', [target, readMs === null ? '*' : `timestamp=${formatTime(readMs)}`]);
}
