/** The JSON of DiscordChatExporter: one file for each channel or thread. It has neither permissions nor lists of members. */
import { unescape as decodePercent } from 'node:querystring';
import { CodedError } from '../../../base/errors.ts';
import { discordText } from '../../../gateway/bots/payloads/discord.ts';
import { Payload } from '../../../gateway/bots/payloads/payload.ts';
import type { InputFile } from '../input/input.ts';
import { type Entry, jsonEntries } from '../input/json.ts';
import {
  type Attachment,
  type Conversation,
  type Message,
  mention,
  type ReadContext,
  type Reader,
} from '../model.ts';
import { anonymousReaction, systemNotice } from '../report.ts';
import { inProse, requireTime } from './conversions.ts';

// The exporter writes Discord's number for a type that it has no name for.
const written = /^(?:|Default|Reply|ChatInputCommand|ContextMenuCommand|0|19|20|23)$/i;
const publicThread = /^(?:GuildPublicThread|GuildNewsThread|10|11)$/;
const kinds = [
  [/^(?:DirectTextChat|1)$/, 'direct'],
  [/^(?:DirectGroupTextChat|GuildPrivateThread|3|12)$/, 'private'],
] as const;

export const discord: Reader = {
  system: 'discord',
  title: 'a Discord export',
  hasFilePerConversation: true,
  recognizes: (_path, head) => /^\s*\{/.test(head) && /"guild"\s*:\s*\{|"timestampEdited"\s*:/.test(head),
  async read(files, context) {
    const { input, sink, report } = context;
    const parents: Conversation[] = [];
    for (const file of files) {
      const channel = await channelOf(file, context);
      const [id, name, type] = [channel.text('id'), channel.text('name'), channel.text('type')];
      const isThread = publicThread.test(type) && channel.has('categoryId');
      const conversation = isThread ? channel.text('categoryId') : id;
      const kind = kinds.find(([pattern]) => pattern.test(type))?.[1] ?? 'unstated';
      if (isThread)
        parents.push({ id: conversation, kind, name: channel.text('category'), includesAuthors: true });
      else sink.conversation({ id, kind, name, topic: channel.text('topic'), includesAuthors: true });
      // A thread has the id of the message that it began with.
      const place = { conversation, thread: isThread ? { id, title: name } : undefined };
      for await (const [entry] of jsonEntries(input, file, ['$.messages.*'])) {
        if (written.test(entry.text('type'))) readMessage(entry, place, file, context);
        else report.note(systemNotice, entry.where);
      }
    }
    // A forum has no file of its own.
    for (const parent of parents) sink.conversation(parent);
    return 'exact';
  },
};

async function channelOf(file: InputFile, { input }: ReadContext): Promise<Entry> {
  for await (const [channel] of jsonEntries(input, file, ['$.channel'])) return channel;
  throw new CodedError('USAGE', `${file.path}: "channel" is missing`);
}

function readMessage(
  entry: Entry,
  place: Pick<Message, 'conversation' | 'thread'>,
  file: InputFile,
  context: ReadContext,
): void {
  const { input, sink, times, report } = context;
  const sentMs = requireTime(context, entry, 'timestamp');
  if (sentMs === null) return;
  const introduce = (user: Entry): string => {
    const [id, name] = [user.text('id'), user.text('name')];
    sink.person({
      id,
      name,
      displayName: user.text('nickname'),
      isInactive: user.flag('isBot') || name === 'Deleted User',
    });
    return id;
  };
  const attachmentOf = (attachment: Entry): Attachment => {
    const url = attachment.text('url', 'sourceUrl');
    return {
      name: attachment.text('fileName', 'name'),
      path: input.attachment(file, url, decodePercent(url)),
      url,
    };
  };
  sink.message({
    where: entry.where,
    ...place,
    id: entry.text('id'),
    author: introduce(entry.at('author')),
    sentMs,
    text: [entry, entry.at('forwardedMessage')].flatMap(textsOf).filter(Boolean).join('\n'),
    attachments: [
      ...entry.list('attachments'),
      ...entry.list('stickers'),
      ...entry.at('forwardedMessage').list('attachments'),
    ].map(attachmentOf),
    replyTo: entry.at('reference').text('messageId'),
    editedMs: times.parse(entry.text('timestampEdited')) ?? 0,
    reactions: entry.list('reactions').map((reaction) => {
      const [emoji, people] = [reaction.at('emoji'), reaction.list('users').map(introduce)];
      if (Number(reaction.text('count')) > people.length) report.note(anonymousReaction, entry.where);
      return { emoji: emoji.text('id') === '' ? emoji.text('name') : `:${emoji.text('name')}:`, people };
    }),
    isPinned: entry.flag('isPinned'),
  });
}

/** The content, and the embeds that are not previews of its links. */
function textsOf(entry: Entry): readonly string[] {
  const content = entry.text('content');
  const embeds = entry
    .list('embeds')
    .filter((embed) => embed.text('url') === '' || !content.includes(embed.text('url')));
  const cards =
    embeds.length === 0 ? '' : discordText(new Payload({ embeds: embeds.map(({ value }) => value) }));
  return [inProse(content, (prose) => withMentionsOf(entry.list('mentions'), prose)), cards];
}

/** The exporter writes `@Nickname`, or `<@id>` with `--markdown false`. */
function withMentionsOf(users: readonly Entry[], prose: string): string {
  const named = users
    .map((user) => ({ id: user.text('id'), name: user.text('nickname', 'name', 'id') }))
    .sort((a, b) => b.name.length - a.name.length);
  const marked = prose
    .replace(/<a?(:\w+:)\d+>/g, '$1')
    .replace(/<@!?(\d+)>/g, (_, id: string) => mention(id, named.find((user) => user.id === id)?.name ?? id));
  return named.reduce((text, { id, name }) => text.replaceAll(`@${name}`, () => mention(id, name)), marked);
}
