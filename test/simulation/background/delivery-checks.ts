/** Compares what the receivers accepted with the messages. Both functions describe the differences. */
import type { HookView } from '../../../src/chat/vocabulary/hook-types.ts';
import type { ChatView } from '../../../src/chat/vocabulary/view.ts';
import type { MessageEntry } from '../../../src/protocol/requests.ts';
import type { Messages } from './index-checks.ts';
import { answerTo, type Receivers } from './receivers.ts';
import { COMMAND, SUBSCRIBER } from './writer.ts';

export function* compareHooks(
  view: ChatView,
  messages: Messages,
  { requests }: Receivers,
): Generator<string> {
  for (const hook of view.hooks()) {
    const all = messages.get(hook.conversation) ?? [];
    const accepted = Map.groupBy(
      requests.filter((request) => request.hook === hook.id),
      ({ sequence }) => sequence,
    );
    const order = [...accepted.keys()];
    let previous = -1;
    for (const message of all) {
      const { sequence } = message;
      const subject = `message ${sequence} to the webhook ${hook.name}`;
      const answers = all.filter(({ text }) => text === answerTo(hook.id, sequence)).length;
      if (answers > 1) yield `${subject} has ${answers} answers`;
      if (new Set(accepted.get(sequence)?.map(({ id }) => id)).size > 1) yield `${subject} has several ids`;
      if (!isMeantFor(hook, message)) continue;
      const position = order.indexOf(sequence);
      if (position <= previous) yield `${subject} is missing, or came before an earlier one`;
      previous = Math.max(previous, position);
      if (hook.bot !== undefined && answers === 0) yield `${subject} has no answer`;
    }
  }
}

function isMeantFor({ bot }: HookView, { text, via, deleted }: MessageEntry): boolean {
  if (bot === undefined) return true;
  return via === undefined && deleted !== true && (bot.command === null || text.startsWith(`/${COMMAND} `));
}

export function* compareNotifications(
  view: ChatView,
  messages: Messages,
  { notified }: Receivers,
): Generator<string> {
  const subscriber = view.accountByName(SUBSCRIBER)?.id ?? 0;
  for (const { id, kind } of view.conversationsOf(subscriber)) {
    if (kind === 'group' && messages.get(id)?.[0] !== undefined && !notified.has(id))
      yield `${SUBSCRIBER} is not notified of the mention in ${id}`;
  }
}
