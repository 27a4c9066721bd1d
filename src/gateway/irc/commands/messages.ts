/** Messages, reactions, typing and deletions. */
import { isGroupAddress } from '../../../base/addresses.ts';
import { CodedError, errorTable } from '../../../base/errors.ts';
import { foldName } from '../../../chat/names/names.ts';
import type { ConversationView } from '../../../chat/vocabulary/view.ts';
import { sequenceOfMsgid } from '../../../protocol/irc/identifiers.ts';
import { freeBytes, type Incoming, withTags } from '../../../protocol/irc/message.ts';
import { parseText } from '../../../protocol/irc/text.ts';
import { supportsIrcFields } from '../device-cursors.ts';
import { invalidBatch, MultilineBatch } from '../multiline-batch.ts';
import { about, Failure, NumericError } from '../refusals.ts';
import { passBarrier } from '../requests.ts';
import type { User } from '../user.ts';
import type { Commands } from './command.ts';
import { findConversation, findGroup, isLobby, reasonOf } from './parameters.ts';

interface Draft {
  readonly command: string;
  readonly target: string;
  readonly text: string;
  readonly tags: Incoming['tags'];
}

export const messageCommands: Commands = {
  PRIVMSG: {
    usage: '<#group or nick> :<text>',
    help: 'Sends a message, also to somebody who is offline.',
    minParams: 1,
    run: sendLine,
  },
  NOTICE: {
    usage: '<#group or nick> :<text>',
    help: 'Sends a message that gets no reply, not even an error.',
    minParams: 1,
    run: sendLine,
  },
  BATCH: {
    usage: '+<reference> draft/multiline <#group or nick> | -<reference>',
    help: 'Sends several lines as one message.',
    minParams: 1,
    knowsFail: true,
    async run(user, { tags, params: [reference = '', type, target] }) {
      const { output, multiline: batch } = user;
      user.multiline = null;
      if (batch === null) {
        if (!reference.startsWith('+') || type !== 'draft/multiline' || target === undefined) {
          throw invalidBatch('Expected the start of a draft/multiline batch.');
        }
        user.multiline = new MultilineBatch(reference.slice(1), target, tags);
        output.deferResponse();
        return;
      }
      output.endResponse();
      output.beginResponse(batch.tags.get('label'));
      if (reference !== `-${batch.reference}`) throw invalidBatch('Expected the end of the open batch.');
      await send(user, { ...batch.finish(), target: batch.target, tags: batch.tags });
    },
  },
  TAGMSG: {
    usage: '<#group or nick>',
    help: 'Reacts to a message (+reply with +draft/react or +draft/unreact), or says that you are typing (+typing).',
    minParams: 1,
    knowsFail: true,
    async run(user, { tags, params: [target = ''] }) {
      const conversation = await requireRecipient(user, target);
      const reaction = tags.get('+draft/react') ?? tags.get('+draft/unreact');
      if (reaction === undefined) {
        if (tags.get('+typing') === 'active') await announceTyping(user, target);
        return;
      }
      const sequence = repliedSequence(tags, conversation);
      if (conversation === null || sequence === null) throw new CodedError('UNKNOWN_MESSAGE');
      const fields = { conversation: conversation.id, sequence, reaction, remove: !tags.has('+draft/react') };
      await user.feed.echo(() => user.requests.change({ op: 'react', ...fields }, about(target)));
    },
  },
  REDACT: {
    usage: '<#group or nick> <msgid> [:<reason>]',
    help: 'Deletes a message.',
    minParams: 2,
    knowsFail: true,
    readsState: true,
    async run(user, { params: [target = '', msgid = '', reason] }) {
      const conversation = await findConversation(user, target);
      if (conversation === undefined)
        throw new Failure('INVALID_TARGET', 'You are in no such conversation.', [target]);
      const unknown = new Failure('UNKNOWN_MSGID', errorTable.UNKNOWN_MESSAGE.text, [target, msgid]);
      const sequence = conversation === null ? null : sequenceOfMsgid(msgid, conversation.id);
      if (conversation === null || sequence === null) throw unknown;
      const fields = { conversation: conversation.id, sequence, ...reasonOf(user, reason) };
      await user.feed.echo(() =>
        user.requests.change({ op: 'delete-message', ...fields }, (code, text) => {
          if (code === 'DENIED') return new Failure('REDACT_FORBIDDEN', text, [target, msgid]);
          return code === 'UNKNOWN_MESSAGE' ? unknown : undefined;
        }),
      );
    },
  },
};

function sendLine(user: User, { command, tags, params: [target = '', ...words] }: Incoming): Promise<void> {
  const text = words.join(' ');
  const relayed = { source: user.network.directory.mask(user.account), command, params: [target] };
  if (Buffer.byteLength(text) > freeBytes(relayed)) throw new NumericError('inputTooLong');
  return send(user, { command, target, text, tags });
}

async function send(user: User, { command, target, text: typed, tags }: Draft): Promise<void> {
  const { network, output } = user;
  const content = parseText(typed);
  if (content === null) return;
  const { text, isAction } = content;
  if (text === '') throw new NumericError('noText');
  const conversation = await requireRecipient(user, target);
  const manner = isAction ? 'action' : 'notice';
  const hasManner = (isAction || command === 'NOTICE') && supportsIrcFields(network.view);
  const request = {
    op: 'send',
    to: target,
    text: isAction && !hasManner ? `* ${user.account.name} ${text}` : text,
    ...(hasManner ? ({ manner } as const) : {}),
    ...replyFields(user, tags, conversation),
  } as const;
  await user.feed.echo(() =>
    user.requests.change(request, (code, cause) =>
      code === 'NOT_A_MEMBER' ? new NumericError('cannotSend', [target]) : about(target)(code, cause),
    ),
  );
  const receiver = command === 'PRIVMSG' ? network.directory.find(target) : undefined;
  const away = receiver === undefined ? undefined : network.directory.awayText(receiver);
  if (away !== undefined) output.replyNumeric('away', [target], away);
}

/** Refuses before anything is proposed: clients send passwords to services, and even a rejected command stays in the log. */
async function requireRecipient(user: User, target: string): Promise<ConversationView | null> {
  // Anybody could register this name.
  if (foldName(target) === 'nickserv')
    throw new NumericError('noSuchNick', [target], 'There is no NickServ; log in with SASL');
  if (isLobby(target) && !user.channels.isInLobby) throw new NumericError('cannotSend', [target]);
  const known = await findConversation(user, target);
  if (known !== undefined) return known;
  await passBarrier(user.network);
  const conversation = await findConversation(user, target);
  if (conversation !== undefined) return conversation;
  if (!isGroupAddress(target)) throw new NumericError('noSuchNick', [target]);
  throw new NumericError(findGroup(user, target) === undefined ? 'noSuchChannel' : 'cannotSend', [target]);
}

function repliedSequence(tags: Incoming['tags'], conversation: ConversationView | null): number | null {
  const msgid = tags.get('+reply') ?? tags.get('+draft/reply');
  return msgid === undefined || conversation === null ? null : sequenceOfMsgid(msgid, conversation.id);
}

/** A reply to a message of a thread continues the thread. A reference to another conversation is dropped, and the text is sent. */
function replyFields(
  { network }: User,
  tags: Incoming['tags'],
  conversation: ConversationView | null,
): { readonly replyTo?: number; readonly thread?: number } {
  const sequence = repliedSequence(tags, conversation);
  if (conversation === null || sequence === null) return {};
  const { threads } = network.view;
  const root = threads.rootOf(conversation.id, sequence) ?? sequence;
  return threads.of(conversation.id, root) === undefined ? { replyTo: sequence } : { thread: root };
}

/** Clients send it on their own, so a failure is not reported. */
async function announceTyping({ network, output, requests, account }: User, target: string): Promise<void> {
  if (network.outage.isDown) return;
  const { kind } = await network.service.execute(
    requests.context,
    { op: 'typing', with: target, stale: true },
    null,
  );
  if (kind !== 'receipt' || !output.has('echo-message') || !output.has('message-tags')) return;
  output.reply(
    withTags(
      { ...network.directory.sender(account.name), command: 'TAGMSG', params: [target] },
      { '+typing': 'active' },
    ),
  );
}
