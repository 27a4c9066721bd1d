/** An organization's export: the tables of the database in `realm.json` and `messages-N.json`. Each topic becomes a thread. */
import { posix } from 'node:path';
import type { InputFile } from '../input/input.ts';
import { type Entry, jsonEntries } from '../input/json.ts';
import { type Attachment, mention, type ReadContext, type Reader } from '../model.ts';
import { conversationAmong, emojiNamed, inProse, requireTime, withEmoji } from './conversions.ts';

const userTables = ['zerver_userprofile', 'zerver_userprofile_mirrordummy', 'zerver_userprofile_crossrealm'];
const tables = [
  ...userTables,
  'zerver_realm',
  'zerver_stream',
  'zerver_recipient',
  'zerver_subscription',
  'zerver_reaction',
];
const recipientTypes = { person: '1', stream: '2' };
const messagesPerFile = 1_000;
const guestRole = '600';

export const zulip: Reader = {
  system: 'zulip',
  title: 'a Zulip export',
  recognizes: (path) => posix.basename(path) === 'realm.json',
  async read(files, context) {
    for (const file of files) await new Realm(context, file).read();
    return 'exact';
  },
};

class Realm {
  readonly #context: ReadContext;
  readonly #file: InputFile;
  /** Ids are small numbers, which every server has. */
  #scope = '';
  readonly #byFullName = new Map<string, string>();
  readonly #recipients = new Map<string, Entry>();
  /** By recipient. */
  readonly #subscribers = new Map<string, string[]>();
  /** By message. */
  readonly #reactions = new Map<string, (readonly [emoji: string, user: string])[]>();

  constructor(context: ReadContext, file: InputFile) {
    this.#context = context;
    this.#file = file;
  }

  async read(): Promise<void> {
    const { input } = this.#context;
    await this.#readTables();
    for (const file of input.files(posix.join(this.#file.path, '../messages-'))) {
      if (file.path.endsWith('.json')) await this.#readMessages(file);
    }
  }

  readonly #scoped = (id: string): string => (id === '' ? '' : `${this.#scope}/${id}`);

  async #readTables(): Promise<void> {
    const { input, times } = this.#context;
    const users: Entry[] = [];
    const streams = new Map<string, Entry>();
    for await (const [row, [table]] of jsonEntries(
      input,
      this.#file,
      tables.map((name) => `$.${name}.*`),
    )) {
      const user = row.text('user_profile');
      if (table === 'zerver_realm')
        this.#scope = String(times.parse(row.text('date_created')) ?? row.text('string_id'));
      else if (table === 'zerver_stream') streams.set(row.text('id'), row);
      else if (table === 'zerver_recipient') this.#recipients.set(row.text('id'), row);
      else if (table === 'zerver_reaction') this.#reaction(row);
      else if (table !== 'zerver_subscription') users.push(row);
      else if (row.flag('active', true)) append(this.#subscribers, row.text('recipient'), user);
    }
    for (const user of users) this.#user(user);
    for (const [id, recipient] of this.#recipients) {
      const stream = streams.get(recipient.text('type_id'));
      if (recipient.text('type') === recipientTypes.stream && stream !== undefined) this.#stream(id, stream);
    }
  }

  /** Reactions may also follow the messages of a file. */
  async #readMessages(file: InputFile): Promise<void> {
    const waiting: Entry[] = [];
    for await (const [row, [table]] of jsonEntries(this.#context.input, file, [
      '$.zerver_message.*',
      '$.zerver_reaction.*',
    ])) {
      if (table === 'zerver_reaction') this.#reaction(row);
      else waiting.push(row);
      if (waiting.length > messagesPerFile) for (const entry of waiting.splice(0)) this.#message(entry);
    }
    for (const entry of waiting) this.#message(entry);
  }

  #reaction(row: Entry): void {
    append(this.#reactions, row.text('message'), [emojiOf(row), row.text('user_profile')]);
  }

  #user(user: Entry): void {
    const [id, displayName, email] = [
      user.text('id'),
      user.text('full_name'),
      user.text('delivery_email', 'email'),
    ];
    this.#byFullName.set(displayName.normalize('NFKC'), id);
    this.#context.sink.person({
      id: this.#scoped(id),
      name: displayName || email.replace(/@.*/, ''),
      displayName,
      email,
      isInactive: !user.flag('is_active', displayName !== '') || user.flag('is_bot'),
      isRestricted: user.text('role') === guestRole,
    });
  }

  #stream(recipient: string, stream: Entry): void {
    const { sink, times, report } = this.#context;
    const isPrivate = stream.flag('invite_only');
    if (isPrivate && !stream.flag('history_public_to_subscribers', true)) {
      report.note(
        'channels with protected history, all of which their members can read here',
        stream.text('name'),
      );
    }
    sink.conversation({
      id: this.#scoped(recipient),
      kind: isPrivate ? 'private' : 'public',
      name: stream.text('name'),
      members: this.#subscribers.get(recipient)?.map(this.#scoped) ?? [],
      moderators: [this.#scoped(stream.text('creator'))],
      description: stream.text('description'),
      createdMs: times.parse(stream.text('date_created')) ?? 0,
    });
  }

  #message(entry: Entry): void {
    const { sink, times } = this.#context;
    const sentMs = requireTime(this.#context, entry, 'date_sent', 'pub_date');
    if (sentMs === null) return;
    const direct = this.#directOf(entry);
    const title = entry.text('subject');
    const hasTopic = direct === null && title !== '' && title !== '(no topic)';
    const content = entry.text('content');
    sink.message({
      where: entry.where,
      conversation: direct ?? this.#scoped(entry.text('recipient')),
      id: entry.text('id'),
      author: this.#scoped(entry.text('sender')),
      sentMs,
      ...this.#contentOf(content.replace(/^\/me /, '')),
      manner: content.startsWith('/me ') ? 'action' : undefined,
      thread: hasTopic ? { id: `topic ${title.toLowerCase()}`, title } : undefined,
      editedMs: times.parse(entry.text('last_edit_time')) ?? 0,
      reactions:
        this.#reactions
          .get(entry.text('id'))
          ?.map(([emoji, user]) => ({ emoji, people: [this.#scoped(user)] })) ?? [],
    });
  }

  /** Null for a message to a channel. */
  #directOf(entry: Entry): string | null {
    const id = entry.text('recipient');
    const recipient = this.#recipients.get(id);
    if (recipient === undefined || recipient.text('type') === recipientTypes.stream) return null;
    const others =
      recipient.text('type') === recipientTypes.person
        ? [recipient.text('type_id')]
        : (this.#subscribers.get(id) ?? []);
    const conversation = conversationAmong([entry.text('sender'), ...others].map(this.#scoped));
    this.#context.sink.conversation(conversation);
    return conversation.id;
  }

  #contentOf(content: string): { readonly text: string; readonly attachments: readonly Attachment[] } {
    const attachments: Attachment[] = [];
    const quoted = content.replace(
      /^(`{3,9}) ?quote\n([\s\S]{0,10000}?)\n\1$/gm,
      (_, _fence, inner: string) => `${inner.replace(/^/gm, '> ')}\n`,
    );
    const text = inProse(quoted, (prose) =>
      prose
        .replace(/!?\[([^[\]\n]*)\]\(\/user_uploads\/([^()\s]+)\)/g, (_, label: string, path: string) => {
          const name = posix.basename(path);
          attachments.push({ name, path: this.#context.input.attachment(this.#file, `uploads/${path}`) });
          return label === name ? '' : label;
        })
        .replace(/@_?\*\*([^*|\n]*)(?:\|(\d+))?\*\*/g, (_, name: string, id?: string) =>
          mention(this.#scoped(id ?? this.#byFullName.get(name.normalize('NFKC')) ?? ''), name),
        )
        .replace(/#\*\*([^*\n]+)\*\*/g, '#$1'),
    );
    return { text: withEmoji(text).trim(), attachments };
  }
}

function emojiOf(reaction: Entry): string {
  const code = reaction.text('emoji_code');
  const isUnicode =
    reaction.text('reaction_type') === 'unicode_emoji' &&
    /^[0-9a-f]{2,5}(?:-[0-9a-f]{2,5}){0,15}$/i.test(code);
  return isUnicode
    ? String.fromCodePoint(...code.split('-').map((digits) => Number.parseInt(digits, 16)))
    : emojiNamed(reaction.text('emoji_name'));
}

function append<Value>(lists: Map<string, Value[]>, key: string, value: Value): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [value]);
  else list.push(value);
}
