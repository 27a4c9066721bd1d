/** A workspace export: lists of people and conversations, and a folder for each conversation with a file for each day. */
import { posix } from 'node:path';
import { fromMrkdwn } from '../../../gateway/bots/payloads/mrkdwn.ts';
import type { InputFile } from '../input/input.ts';
import { type Entry, jsonEntries } from '../input/json.ts';
import { PackedJson } from '../input/packed-json.ts';
import type { Attachment, Person, ReadContext, Reader } from '../model.ts';
import { anonymousReaction, systemNotice } from '../report.ts';
import { emojiNamed, requireTime } from './conversions.ts';
import { slackMessageText } from './slack-text.ts';

const lists = [
  ['channels.json', 'public'],
  ['groups.json', 'private'],
  ['mpims.json', 'unnamed'],
  ['dms.json', 'direct'],
] as const;
const notices =
  /^(?:(?:channel|group)_|(?:un)?pinned_item|bot_(?:add|remove|enable|disable)|reminder_add|joiner_|huddle_|sh_room_|app_conversation_)/;
const formerVersions = /^(?:message_changed|message_deleted|tombstone)$/;

interface Channel {
  readonly id: string;
  /** Timestamps of the pinned messages. */
  readonly pins: readonly string[];
}

export const slack: Reader = {
  system: 'slack',
  title: 'a Slack export',
  recognizes: (path, head) => lists.some(([name]) => posix.basename(path) === name) && /^\s*\[/.test(head),
  async read(files, context) {
    const workspace = new Workspace(context);
    const roots = new Map(files.map((file) => [posix.dirname(file.path), file]));
    for (const root of roots.values()) await workspace.readLists(root);
    for (const file of context.input.files()) {
      if (/\/\d{4}-\d\d-\d\d\.json$/.test(file.path)) await workspace.readDay(file);
    }
    for (const id of workspace.namelessBots) context.sink.person({ id, name: `bot-${id}`, isInactive: true });
    return 'exact';
  },
};

class Workspace {
  /** Another of their messages may have a name. */
  readonly namelessBots = new Set<string>();
  readonly #context: ReadContext;
  readonly #byFolder = new PackedJson<Channel>();
  readonly #channelNames = new Map<string, string>();

  constructor(context: ReadContext) {
    this.#context = context;
  }

  async readLists(root: InputFile): Promise<void> {
    const { sink, times } = this.#context;
    for (const name of ['users.json', 'org_users.json']) {
      for await (const [user] of this.#entries(root, name)) sink.person(personOf(user));
    }
    for (const [list, kind] of lists) {
      for await (const [entry] of this.#entries(root, list)) {
        const [id, name] = [entry.text('id', 'name'), entry.text('name')];
        const isPublic = kind === 'public' && !entry.flag('is_private');
        sink.conversation({
          id,
          kind: kind === 'public' && !isPublic ? 'private' : kind,
          name,
          members: entry.texts('members'),
          includesAuthors: !entry.has('members'),
          moderators: [entry.text('creator')],
          topic: fromMrkdwn(entry.at('topic').text('value')),
          description: fromMrkdwn(entry.at('purpose').text('value')),
          createdMs: times.parse(entry.text('created')) ?? 0,
        });
        // Slack does not show the name of a private channel to others either.
        if (isPublic) this.#channelNames.set(id, name);
        const channel = { id, pins: entry.list('pins').map((pin) => pin.text('id')) };
        for (const folder of [id, name || id])
          this.#byFolder.set(posix.join(root.path, '..', folder).normalize('NFC'), channel);
      }
    }
  }

  async readDay(file: InputFile): Promise<void> {
    const { input, report } = this.#context;
    const channel = this.#byFolder.get(posix.dirname(file.path).normalize('NFC'));
    if (channel === undefined) return report.refuse(file.path, 'no list of channels names its folder');
    for await (const [entry] of jsonEntries(input, file, ['$.*'])) {
      const subtype = entry.text('subtype');
      if (notices.test(subtype)) report.note(systemNotice, entry.where);
      else if (formerVersions.test(subtype))
        report.note('left out: deleted messages and former versions', entry.where);
      else this.#message(entry, channel, file);
    }
  }

  #entries(root: InputFile, name: string) {
    const { input } = this.#context;
    const file = input.beside(root, name);
    return file === undefined ? [] : jsonEntries(input, file, ['$.*']);
  }

  #message(entry: Entry, channel: Channel, file: InputFile): void {
    const { sink, times, report } = this.#context;
    const sentMs = requireTime(this.#context, entry, 'ts');
    if (sentMs === null) return;
    const [id, root] = [entry.text('ts'), entry.text('thread_ts')];
    const isShare = entry.has('file') && entry.text('subtype') === 'file_share';
    const reactions = entry.list('reactions').map((reaction) => {
      const people = reaction.texts('users');
      if (Number(reaction.text('count')) > people.length) report.note(anonymousReaction, entry.where);
      return { emoji: emojiNamed(reaction.text('name')), people };
    });
    sink.message({
      where: entry.where,
      conversation: channel.id,
      id,
      author: this.#authorOf(entry),
      sentMs,
      // Old exports count the messages of a second in the last digits.
      notBeforeMs: Number(id) * 1_000 || sentMs,
      text: slackMessageText(entry, this.#channelNames),
      manner: entry.text('subtype') === 'me_message' ? 'action' : undefined,
      attachments: (isShare ? [entry.at('file')] : entry.list('files')).map((each) =>
        this.#attachment(each, file),
      ),
      thread: root === '' || root === id ? undefined : { id: root, sentMs: times.parse(root) ?? 0 },
      editedMs: times.parse(entry.at('edited').text('ts')) ?? 0,
      reactions,
      isPinned: channel.pins.includes(id) || entry.texts('pinned_to').includes(channel.id),
    });
  }

  /** Bots, Slackbot and people of other workspaces are not in `users.json`. */
  #authorOf(entry: Entry): string {
    const id = entry.text('user') || entry.at('comment').text('user') || entry.text('bot_id', 'username');
    const profile = entry.at(entry.has('user_profile') ? 'user_profile' : 'bot_profile');
    const name = profile.text('name') || entry.text('username') || (id === 'USLACKBOT' ? 'slackbot' : '');
    if (name !== '')
      this.#context.sink.person({ id, name, displayName: profile.text('real_name'), isInactive: true });
    else if (entry.has('bot_id')) this.namelessBots.add(id);
    return id;
  }

  /** Slack exports only addresses, whose query holds a token for all files. slackdump adds the content. */
  #attachment(entry: Entry, file: InputFile): Attachment {
    const [id, name] = [entry.text('id'), entry.text('name', 'title', 'id')];
    const path = this.#context.input.attachment(
      file,
      `../__uploads/${id}/${name}`,
      `attachments/${id}-${name}`,
    );
    return { name, path, url: entry.text('permalink', 'url_private').replace(/\?.*/, '') };
  }
}

function personOf(user: Entry): Person {
  const profile = user.at('profile');
  return {
    id: user.text('id'),
    name: user.text('name', 'id'),
    displayName: profile.text('real_name', 'display_name') || user.text('real_name'),
    email: profile.text('email'),
    isInactive: user.flag('deleted') || user.flag('is_bot') || user.text('id') === 'USLACKBOT',
    isRestricted: user.flag('is_restricted') || user.flag('is_ultra_restricted'),
  };
}
