/** CHATHISTORY and MARKREAD. */
import type { ConversationView } from '../../../chat/vocabulary/view.ts';
import { ircLimits } from '../../../protocol/irc/features.ts';
import { sequenceOfMsgid } from '../../../protocol/irc/identifiers.ts';
import type { MessageEntry } from '../../../protocol/requests.ts';
import { markerLine } from '../channel-lines.ts';
import { lastSentBy, readRange, timeOf } from '../history.ts';
import { messageLines } from '../message-lines.ts';
import { Failure } from '../refusals.ts';
import { formatTime, parseTimestamp } from '../time.ts';
import type { User } from '../user.ts';
import type { Commands } from './command.ts';
import { findConversation } from './parameters.ts';

/** The sequences next to a msgid or a timestamp, which itself is excluded. */
interface Neighbours {
  readonly before: number;
  readonly after: number;
}

const subcommands = ['LATEST', 'BEFORE', 'AFTER', 'BETWEEN', 'AROUND', 'TARGETS'] as const;
type Subcommand = (typeof subcommands)[number];

export const historyCommands: Commands = {
  CHATHISTORY: {
    usage:
      'LATEST|BEFORE|AFTER|AROUND <target> <reference> <limit> | BETWEEN <target> <reference> <reference> <limit> | TARGETS <from> <to> <limit>',
    help: 'Fetches messages. A reference is msgid=… or timestamp=…, or * after LATEST.',
    minParams: 4,
    knowsFail: true,
    readsState: true,
    async run(user, { params: [typed = '', ...params] }) {
      const subcommand = subcommands.find((name) => name === typed.toUpperCase());
      if (subcommand === undefined) throw new Failure('INVALID_PARAMS', 'Unknown subcommand.', [typed]);
      const count = params[subcommand === 'BETWEEN' ? 3 : 2] ?? '';
      if (!/^\d+$/.test(count))
        throw new Failure('INVALID_PARAMS', 'The limit must be a number.', [subcommand]);
      const limit = Math.min(Number(count), ircLimits.historyMessages);
      if (subcommand === 'TARGETS') return listTargets(user, params, limit);
      const { network, output, account } = user;
      const [target = '', ...references] = params;
      const conversation = await findConversation(user, target);
      if (conversation === undefined)
        throw new Failure('INVALID_TARGET', 'You are in no such conversation.', [subcommand, target]);
      const messages =
        conversation === null ? [] : await select(user, conversation, subcommand, references, limit);
      await output.replyBatch(['chathistory', target], messages, (message) =>
        messageLines(network, output, message, true),
      );
      const last = messages.at(-1);
      if (last === undefined) return;
      output.transport.write('', () =>
        network.delivery.cursors.advance(account.id, last.conversation, last.sequence),
      );
    },
  },
  MARKREAD: {
    usage: '<#group or nick> [timestamp=<time>]',
    help: 'Shows or moves the read marker that all your devices share.',
    minParams: 1,
    knowsFail: true,
    readsState: true,
    async run(user, { params: [target = '', timestamp] }) {
      const { network, output, account } = user;
      const wallMs = timestamp === undefined ? null : requireTimestamp(timestamp, target);
      const conversation = (await findConversation(user, target)) ?? null;
      if (conversation === null) return output.reply(markerLine(output, target, null));
      if (wallMs !== null) await user.markers.advance(conversation, wallMs);
      output.reply(
        markerLine(output, target, await timeOf(network, conversation, conversation.read(account.id))),
      );
    },
  },
};

function requireTimestamp(param: string, context: string): number {
  const wallMs = parseTimestamp(param);
  if (wallMs !== null) return wallMs;
  throw new Failure('INVALID_PARAMS', 'Expected timestamp=YYYY-MM-DDThh:mm:ss.sssZ', [context, param]);
}

async function locate(
  { network, account }: User,
  conversation: ConversationView,
  subcommand: Subcommand,
  reference: string,
): Promise<Neighbours> {
  if (subcommand === 'LATEST' && reference === '*') return { before: 0, after: 1 };
  if (reference.startsWith('msgid=')) {
    const sequence = sequenceOfMsgid(reference.slice('msgid='.length), conversation.id);
    if (sequence !== null) return { before: sequence - 1, after: sequence + 1 };
    throw new Failure('INVALID_PARAMS', 'This is no message of that conversation.', [subcommand, reference]);
  }
  const wallMs = requireTimestamp(reference, subcommand);
  return {
    before: await lastSentBy(network, account.id, conversation, wallMs - 1),
    after: (await lastSentBy(network, account.id, conversation, wallMs)) + 1,
  };
}

async function select(
  user: User,
  conversation: ConversationView,
  subcommand: Exclude<Subcommand, 'TARGETS'>,
  [reference = '', secondReference = '']: readonly string[],
  limit: number,
): Promise<readonly MessageEntry[]> {
  const oldest = (from: number, to: number) =>
    readRange(user.network, conversation, { from, to, isBackward: false }, limit);
  const newest = (from: number, to: number) =>
    readRange(user.network, conversation, { from, to, isBackward: true }, limit);
  const { before, after } = await locate(user, conversation, subcommand, reference);
  const last = conversation.lastSequence;
  switch (subcommand) {
    case 'LATEST':
      return newest(after, last);
    case 'BEFORE':
      return newest(1, before);
    case 'AFTER':
      return oldest(after, last);
    case 'BETWEEN': {
      const second = await locate(user, conversation, subcommand, secondReference);
      return before < second.before ? oldest(after, second.before) : newest(second.after, before);
    }
    case 'AROUND': {
      const [earlier, later] = [await newest(1, before), await oldest(before + 1, last)];
      const earlierCount = Math.min(earlier.length, Math.max(Math.floor(limit / 2), limit - later.length));
      return [...earlier.slice(earlier.length - earlierCount), ...later].slice(0, limit);
    }
  }
}

async function listTargets(
  { network, output, account, channels }: User,
  [from = '', to = '']: readonly string[],
  limit: number,
): Promise<void> {
  const [fromMs, toMs] = [requireTimestamp(from, 'TARGETS'), requireTimestamp(to, 'TARGETS')];
  const found: { readonly target: string; readonly lastMs: number }[] = [];
  for (const conversation of network.view.conversationsOf(account.id)) {
    const lastMs = await timeOf(network, conversation, conversation.lastSequence);
    const target = channels.targetOf(conversation.id);
    if (target === null || lastMs === null) continue;
    if (lastMs > Math.min(fromMs, toMs) && lastMs < Math.max(fromMs, toMs)) found.push({ target, lastMs });
  }
  found.sort((a, b) => a.lastMs - b.lastMs);
  const page = fromMs < toMs ? found.slice(0, limit) : found.slice(Math.max(0, found.length - limit));
  await output.replyBatch(['draft/chathistory-targets'], page, ({ target, lastMs }) => [
    output.fromServer('CHATHISTORY', ['TARGETS', target, formatTime(lastMs)]),
  ]);
}
