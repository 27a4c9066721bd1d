/** Imports profiles, topics, pins, followers and preferences. What somebody has set here stays. */
import { limits } from '../../../base/limits.ts';
import { isOneLine } from '../../names/profile-fields.ts';
import type { RecordOf } from '../../vocabulary/import-types.ts';
import type { Result } from '../../vocabulary/types.ts';
import { pictureError } from '../accounts/set-picture.ts';
import { statusError } from '../accounts/set-status.ts';
import { type Context, reject } from '../context.ts';
import { descriptionError } from '../groups/describe-group.ts';
import { imported } from './imported.ts';

export function importProfile({ entry, tables }: Context, record: RecordOf<'profile'>): Result {
  const { account, statusText, statusEmoji, quietUntilMs, picture } = record;
  const { accounts, profiles } = tables;
  if (accounts.byId(account) === undefined) return reject('UNKNOWN_USER');
  const error = statusError(statusText, statusEmoji) ?? pictureError(picture);
  if (error !== null) return reject(error);
  const known = profiles.of(account);
  const hasStatus = known.statusText !== '' || known.statusEmoji !== '' || known.quietUntilMs !== 0;
  if (!hasStatus) profiles.setStatus(account, { statusText, statusEmoji, quietUntilMs });
  if (known.picture === 0) profiles.setPicture(account, picture, entry.index);
  return imported(account, null);
}

/** The later topic wins. One of another system has no time. */
export function importDetails({ tables }: Context, record: RecordOf<'details'>): Result {
  const { conversation: id, topic, topicBy, topicMs, description } = record;
  const group = tables.conversations.byId(id);
  if (group?.kind !== 'group') return reject('UNKNOWN_GROUP');
  const error = descriptionError(topic, description);
  if (error !== null) return reject(error);
  const known = tables.details.of(id);
  const moderators = [
    ...new Set([...known.moderators, ...record.moderators.filter((each) => group.includes(each))]),
  ];
  if (moderators.length > limits.moderatorsPerGroup) return reject('LIMIT_REACHED');
  const isLater = topicMs > known.topicMs || (known.topicMs === 0 && topic !== '');
  tables.details.change(id, {
    ...(isLater ? { topic, topicBy, topicMs } : {}),
    description: known.description || description,
    moderators,
  });
  return imported(null, id);
}

export function importPin(
  { tables }: Context,
  { conversation: id, sequence, by, pinnedMs }: RecordOf<'pin'>,
): Result {
  const conversation = tables.conversations.byId(id);
  if (conversation === undefined) return reject('UNKNOWN_GROUP');
  // The message is not imported yet.
  if (sequence > conversation.lastSequence) return reject('STALE_SEQUENCE');
  const { pins } = tables.details.of(id);
  const isGone =
    sequence < conversation.firstSequence || tables.amendments.of(id, sequence)?.isDeleted === true;
  if (isGone || pins.some((pin) => pin.sequence === sequence)) return imported(null, id);
  if (pins.length >= limits.pinsPerConversation) return reject('LIMIT_REACHED');
  tables.details.change(id, { pins: [...pins, { sequence, by, pinnedMs }] });
  return imported(null, id);
}

export function importThread(
  { tables }: Context,
  { conversation: id, sequence: root, followers }: RecordOf<'thread'>,
): Result {
  const { accounts, conversations, threads } = tables;
  const conversation = conversations.byId(id);
  if (conversation === undefined) return reject('UNKNOWN_GROUP');
  if (root < conversation.firstSequence) return imported(null, id);
  // The replies are not imported yet.
  if (threads.of(id, root) === undefined || followers.some(({ read }) => read > conversation.lastSequence))
    return reject('STALE_SEQUENCE');
  if (followers.some(({ account }) => accounts.byId(account) === undefined)) return reject('UNKNOWN_USER');
  for (const { account, read } of followers) {
    if (read > (threads.readBy(id, root, account) ?? -1)) threads.follow(id, root, account, read);
  }
  return imported(null, id);
}

export function importPreferences({ tables }: Context, record: RecordOf<'preferences'>): Result {
  const { conversation, account, notify, favourite, section, hiddenAt, unreadFrom } = record;
  if (tables.accounts.byId(account) === undefined) return reject('UNKNOWN_USER');
  if (tables.conversations.byId(conversation)?.includes(account) !== true) return reject('NOT_A_MEMBER');
  if (section.length > limits.displayNameChars || !isOneLine(section)) return reject('BAD_REQUEST');
  if (tables.preferences.of(account, conversation) === undefined) {
    tables.preferences.change(account, conversation, { notify, favourite, section, hiddenAt, unreadFrom });
  }
  return imported(account, conversation);
}
