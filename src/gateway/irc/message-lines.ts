/** Messages and their amendments as IRC lines. */
import type { AmendmentChange } from '../../chat/vocabulary/amendment-types.ts';
import { concatTag, ircLimits } from '../../protocol/irc/features.ts';
import { formatMsgid, nickOf } from '../../protocol/irc/identifiers.ts';
import { freeBytes, inBatch, type Outgoing, type Tags, withTags } from '../../protocol/irc/message.ts';
import { splitText } from '../../protocol/irc/text.ts';
import type { MessageEntry } from '../../protocol/requests.ts';
import type { Network } from './network.ts';
import type { Output } from './output.ts';
import { formatTime } from './time.ts';

/** `isOld`: a client without `server-time` gets the time in the text. */
export function messageLines(
  { directory, origin }: Network,
  output: Output,
  message: MessageEntry,
  isOld: boolean,
): readonly Outgoing[] {
  const { conversation, sequence, replyTo, manner, file, via } = message;
  const time = formatTime(message.sentMs);
  const head = {
    ...directory.sender(message.from),
    command: manner === 'notice' ? 'NOTICE' : 'PRIVMSG',
    params: [nickOf(message.to)],
    isAction: manner === 'action',
  };
  const text = [
    isOld && !output.has('server-time') ? `[${time.slice(11, 16)}] ` : '',
    via === undefined ? '' : `${via}: `,
    message.text,
    file === undefined ? '' : ` ${origin}/api/v1/files/${file.id}`,
  ].join('');
  const tags = {
    msgid: formatMsgid(conversation, sequence),
    ...(replyTo === undefined ? {} : replyTags(formatMsgid(conversation, replyTo))),
  };
  return textLines(output, withTags(head, { time }), text, tags, message.index);
}

export interface ShownAmendment {
  readonly conversation: string;
  readonly sequence: number;
  readonly index: number;
  readonly by: string;
  readonly target: string;
  readonly amendedMs: number;
  readonly change: AmendmentChange;
  readonly comment?: string | undefined;
}

/** Empty if the client has no form for it. */
export function amendmentLines(
  { directory }: Network,
  output: Output,
  amendment: ShownAmendment,
): readonly Outgoing[] {
  const { change, target } = amendment;
  const msgid = formatMsgid(amendment.conversation, amendment.sequence);
  const head = (command: string): Outgoing =>
    withTags(
      { ...directory.sender(amendment.by), command, params: [target] },
      { time: formatTime(amendment.amendedMs) },
    );
  switch (change.kind) {
    case 'text':
      return textLines(output, head('NOTICE'), `(edited) ${change.text}`, replyTags(msgid), amendment.index);
    case 'deleted':
      if (!output.has('draft/message-redaction')) return [];
      return [{ ...head('REDACT'), params: [target, msgid], text: amendment.comment }];
    case 'reaction': {
      if (!output.has('message-tags')) return [];
      const tag = change.present ? '+draft/react' : '+draft/unreact';
      return [withTags(head('TAGMSG'), { ...replyTags(msgid), [tag]: change.reaction })];
    }
  }
}

function replyTags(msgid: string): Tags {
  return { '+reply': msgid, '+draft/reply': msgid };
}

/** `tags` go on the first line. The log index names the batch, so that all readers can share the lines. */
function textLines(
  output: Output,
  head: Outgoing,
  text: string,
  tags: Tags,
  index: number,
): readonly Outgoing[] {
  const parts = splitText(text, freeBytes(head));
  const fitsBatch = parts.length > 1 && parts.length <= ircLimits.multilineLines && head.isAction !== true;
  if (!fitsBatch || !output.has('draft/multiline') || !output.has('batch')) {
    return parts.map((part, at) => withTags({ ...head, text: part.text }, at === 0 ? tags : {}));
  }
  return inBatch(
    `m${index}`,
    withTags({ ...head, params: ['draft/multiline', ...(head.params ?? [])] }, tags),
    parts.map((part) =>
      withTags({ ...head, text: part.text }, part.isContinuation ? { [concatTag]: '' } : {}),
    ),
  );
}
