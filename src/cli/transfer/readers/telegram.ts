/** The "machine-readable JSON" of Telegram Desktop, for one chat or a whole account. */
import { posix } from 'node:path';
import type { InputFile } from '../input/input.ts';
import { Entry, jsonEntries } from '../input/json.ts';
import { type Conversation, mention, type ReadContext, type Reader } from '../model.ts';
import { anonymousReaction, systemNotice } from '../report.ts';
import { requireTime } from './conversions.ts';

const chatPaths = ['$', '$.chats.list.*', '$.left_chats.list.*'];
const marks = new Map([
  ['bold', '**'],
  ['italic', '*'],
  ['strikethrough', '~~'],
  ['code', '`'],
]);

/** What the first pass finds: pins are service messages after the message that they pin. */
interface Chat {
  readonly fields: Record<string, unknown>;
  readonly pins: Set<string>;
  /** Titles of the topics of a forum, by the message that created them. */
  readonly topics: Map<string, string>;
  /** At most two. */
  readonly authors: Set<string>;
}

export const telegram: Reader = {
  system: 'telegram',
  title: 'a Telegram export',
  recognizes: (_path, head) =>
    /^\s*\{/.test(head) &&
    /"(?:date_unixtime|text_entities|personal_information|from_id)"\s*:|"chats"\s*:\s*\{|"about"\s*:\s*"[^"]*Telegram|"(?:personal_chat|(?:private|public)_(?:supergroup|group|channel))"/.test(
      head,
    ),
  async read(files, context) {
    const { input, sink, report } = context;
    for (const file of files) {
      const surveyed = [...(await survey(file, context))];
      const chats = new Map(
        surveyed.map(([key, chat]) => [key, { ...chat, conversation: conversationOf(chat, context) }]),
      );
      for await (const [entry, path] of jsonEntries(
        input,
        file,
        chatPaths.map((chat) => `${chat}.messages.*`),
      )) {
        const chat = chats.get(path.slice(0, -2).join());
        if (chat === undefined || entry.text('type') === 'service') report.note(systemNotice, entry.where);
        else {
          sink.conversation(chat.conversation);
          readMessage(entry, chat, file, context);
        }
      }
    }
    return 'coarse';
  },
};

async function survey(file: InputFile, { input, sink }: ReadContext): Promise<ReadonlyMap<string, Chat>> {
  const chats = new Map<string, Chat>();
  const paths = chatPaths.flatMap((chat) =>
    ['id', 'name', 'type', 'messages.*'].map((field) => `${chat}.${field}`),
  );
  for await (const [entry, path] of jsonEntries(input, file, paths)) {
    const isMessage = path.at(-2) === 'messages';
    const key = path.slice(0, isMessage ? -2 : -1).join();
    const chat: Chat = chats.get(key) ?? {
      fields: {},
      pins: new Set(),
      topics: new Map(),
      authors: new Set(),
    };
    chats.set(key, chat);
    if (!isMessage) chat.fields[String(path.at(-1))] = entry.value;
    else if (entry.text('action') === 'pin_message') chat.pins.add(entry.text('message_id'));
    else if (entry.text('action') === 'topic_created') chat.topics.set(entry.text('id'), entry.text('title'));
    else if (entry.text('type') !== 'service') {
      const author = introduce(entry, sink);
      if (chat.authors.size < 2) chat.authors.add(author);
    }
  }
  return chats;
}

function conversationOf({ fields, authors }: Chat, { sink }: ReadContext): Conversation {
  const chat = new Entry(fields, '');
  const [id, name, type] = [chat.text('id', 'name'), chat.text('name'), chat.text('type')];
  if (!/^(?:personal_chat|bot_chat|saved_messages)$/.test(type)) {
    return { id, kind: type.startsWith('public_') ? 'public' : 'private', name, includesAuthors: true };
  }
  // Such a chat has the id of the other person, in the export of everybody who writes to them.
  const isOtherSilent = type !== 'saved_messages' && authors.size === 1;
  if (isOtherSilent) sink.person({ id: `user${id}`, name: name || `deleted ${id}`, isInactive: name === '' });
  const members = [...new Set([...authors, ...(isOtherSilent ? [`user${id}`] : [])])].sort();
  return {
    id: `${id} ${members.join()}`,
    kind: 'direct',
    name,
    members,
    includesAuthors: type !== 'saved_messages',
  };
}

/** Older versions write the id as a number. A deleted account has no name. */
function introduce(entry: Entry, sink: ReadContext['sink']): string {
  const [id, name] = [entry.text('from_id', 'from').replace(/^\d+$/, 'user$&'), entry.text('from')];
  sink.person({ id, name: name || `deleted ${id}`, isInactive: name === '' || id.startsWith('channel') });
  return id;
}

function readMessage(
  entry: Entry,
  chat: Chat & { readonly conversation: Conversation },
  file: InputFile,
  context: ReadContext,
): void {
  const { input, sink, times, report } = context;
  const sentMs = requireTime(context, entry, 'date_unixtime', 'date');
  if (sentMs === null) return;
  const parent = entry.has('reply_to_peer_id') ? '' : entry.text('reply_to_message_id');
  const title = chat.topics.get(parent);
  const media = entry.text('photo', 'file');
  // In place of a path stands "(File not included. …)".
  const isIncluded = !media.startsWith('(');
  const name =
    entry.text('file_name') ||
    (isIncluded
      ? posix.basename(media)
      : entry.text('media_type') || (entry.has('photo') ? 'photo' : 'file'));
  const hasFile = media !== '' && !entry.has('sticker_emoji');
  sink.message({
    where: entry.where,
    conversation: chat.conversation.id,
    id: entry.text('id'),
    author: introduce(entry, sink),
    sentMs,
    text: textOf(entry),
    attachments: hasFile ? [{ name, path: input.attachment(file, media) }] : [],
    ...(title === undefined ? { replyTo: parent } : { thread: { id: parent, title } }),
    // Older versions write a time in 1970 for "never".
    editedMs: entry.text('edited').startsWith('1970')
      ? 0
      : (times.parse(entry.text('edited_unixtime', 'edited')) ?? 0),
    reactions: entry.list('reactions').map((reaction) => {
      const people = reaction.list('recent').map((user) => introduce(user, sink));
      if (Number(reaction.text('count')) > people.length) report.note(anonymousReaction, entry.where);
      return { emoji: reaction.text('emoji') || `:${reaction.text('type')}:`, people };
    }),
    isPinned: chat.pins.has(entry.text('id')),
  });
}

function textOf(entry: Entry): string {
  const [poll, location, contact] = [
    entry.at('poll'),
    entry.at('location_information'),
    entry.at('contact_information'),
  ];
  const lines = [
    entry.has('forwarded_from') ? `*Forwarded from ${entry.text('forwarded_from')}*` : '',
    entry.text('text', 'sticker_emoji') || entry.list('text').map(markdownOf).join(''),
    poll.text('question'),
    ...poll.list('answers').map((answer) => `- ${answer.text('text')} (${answer.text('voters')})`),
    location.has('latitude') ? `geo:${location.text('latitude')},${location.text('longitude')}` : '',
    ['first_name', 'last_name', 'phone_number'].flatMap((key) => contact.text(key) || []).join(' '),
  ];
  return lines.filter(Boolean).join('\n');
}

function markdownOf(part: Entry): string {
  if (typeof part.value === 'string') return part.value;
  const [type, text] = [part.text('type'), part.text('text')];
  if (type === 'text_link') return `[${text}](${part.text('href')})`;
  if (type === 'mention_name') return mention(`user${part.text('user_id')}`, text);
  if (type === 'pre') return `\n\`\`\`${part.text('language')}\n${text}\n\`\`\`\n`;
  if (type === 'blockquote') return `${text.replace(/^/gm, '> ')}\n`;
  const mark = marks.get(type) ?? '';
  // Markdown allows no space inside its marks.
  return text.replace(/\S(?:.*\S)?/g, (words) => mark + words + mark);
}
