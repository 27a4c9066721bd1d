/** A bulk export: one JSON record a line, with replies inside their post. It has no ids but names. */
import { posix } from 'node:path';
import { fingerprintTexts } from '../../../chat/codecs/fingerprint.ts';
import type { InputFile } from '../input/input.ts';
import { type Entry, jsonLines } from '../input/json.ts';
import type { ReadContext, Reader } from '../model.ts';
import { quote, systemNotice } from '../report.ts';
import { conversationAmong, emojiNamed, requireTime, withEmoji, withMentions } from './conversions.ts';
import { attachmentsText } from './slack-text.ts';

export const mattermost: Reader = {
  system: 'mattermost',
  title: 'a Mattermost bulk export',
  recognizes: (_path, head) => /^\s*\{.*"type"\s*:\s*"(?:version|team)"/.test(head),
  async read(files, context) {
    const server = new Server(context);
    for (const file of files) {
      for await (const line of jsonLines(context.input, file, context.report)) server.add(line, file);
    }
    server.end();
    return 'exact';
  },
};

interface Roster {
  readonly members: string[];
  readonly moderators: string[];
}

class Server {
  readonly #context: ReadContext;
  readonly #openTeams = new Set<string>();
  readonly #channels: Entry[] = [];
  readonly #rosters = new Map<string, Roster>();

  constructor(context: ReadContext) {
    this.#context = context;
  }

  add(line: Entry, file: InputFile): void {
    const { sink, report } = this.#context;
    const type = line.text('type');
    const entry = line.at(type);
    switch (type) {
      // Direct posts name their members themselves.
      case 'direct_channel':
      case 'version':
        break;
      case 'team':
        if (entry.text('type') === 'O' && entry.flag('allow_open_invite', true))
          this.#openTeams.add(entry.text('name'));
        break;
      case 'channel':
        this.#channels.push(entry);
        break;
      case 'user':
      case 'bot':
        this.#user(entry, type === 'bot');
        break;
      case 'post':
        this.#post(entry, `${entry.text('team')}/${entry.text('channel')}`, file);
        break;
      case 'direct_post': {
        const conversation = conversationAmong(entry.texts('channel_members').map(idOf));
        sink.conversation(conversation);
        this.#post(entry, conversation.id, file);
        break;
      }
      case 'emoji':
      case 'role':
      case 'scheme':
        report.note('left out: custom emoji, roles and permission schemes', line.where);
        break;
      default:
        report.refuse(line.where, `the type ${quote(type)} is not known`);
    }
  }

  /** Of several teams, one that is not open keeps its channels to itself. */
  end(): void {
    const hasOneTeam = new Set(this.#channels.map((channel) => channel.text('team'))).size === 1;
    for (const channel of this.#channels) {
      const [team, name] = [channel.text('team'), channel.text('name')];
      // A channel whose title is not Latin has a random name.
      const shown = /^(?=.*\d)[a-z0-9]{26,32}$/.test(name) ? channel.text('display_name', 'name') : name;
      const openKind = hasOneTeam || this.#openTeams.has(team) ? 'public' : 'unstated';
      this.#context.sink.conversation({
        id: `${team}/${name}`,
        kind: channel.text('type').toUpperCase() === 'O' ? openKind : 'private',
        name: hasOneTeam ? shown : `${team}-${shown}`,
        ...this.#rosters.get(`${team}/${name}`),
        topic: channel.text('header'),
        description: channel.text('purpose'),
      });
    }
  }

  #user(user: Entry, isBot: boolean): void {
    const name = user.text('username');
    this.#context.sink.person({
      id: idOf(name),
      name,
      displayName:
        `${user.text('first_name')} ${user.text('last_name')}`.trim() ||
        user.text('nickname', 'display_name'),
      email: user.text('email'),
      password: user.text('password'),
      isInactive: isBot || Number(user.text('delete_at')) > 0,
      isRestricted: user.text('roles').includes('system_guest'),
    });
    for (const team of user.list('teams')) {
      for (const channel of team.list('channels')) {
        const key = `${team.text('name')}/${channel.text('name')}`;
        const roster = this.#rosters.get(key) ?? { members: [], moderators: [] };
        this.#rosters.set(key, roster);
        roster.members.push(idOf(name));
        if (channel.text('roles').includes('channel_admin')) roster.moderators.push(idOf(name));
      }
    }
  }

  #post(
    post: Entry,
    conversation: string,
    file: InputFile,
    root?: { readonly id: string; readonly sentMs: number },
  ): void {
    const { input, sink, times, report } = this.#context;
    const sentMs = requireTime(this.#context, post, 'create_at');
    const props = post.at('props');
    const author = idOf(post.text('user'));
    const text = [post.text('message'), attachmentsText(props.list('attachments'))]
      .filter(Boolean)
      .join('\n');
    const paths = post.list('attachments').map((attachment) => attachment.text('path'));
    const id = `${sentMs} ${fingerprintTexts(author, text, paths.join())}`;
    if (post.text('type').startsWith('system_')) report.note(systemNotice, post.where);
    else if (sentMs !== null) {
      sink.message({
        where: post.where,
        conversation,
        id,
        author,
        sentMs,
        notBeforeMs: root?.sentMs ?? 0,
        text: withMentions(withEmoji(text), idOf),
        attachments: paths.map((path) => ({
          name: posix.basename(path),
          path: input.attachment(file, `data/${path}`, path),
        })),
        via: props.flag('from_webhook') ? props.text('override_username', 'webhook_display_name') : '',
        thread: root,
        editedMs: times.parse(post.text('edit_at')) ?? 0,
        reactions: post
          .list('reactions')
          .map((each) => ({ emoji: emojiNamed(each.text('emoji_name')), people: [idOf(each.text('user'))] })),
        isPinned: post.flag('is_pinned'),
      });
    }
    if (root !== undefined) return;
    for (const reply of post.list('replies'))
      this.#post(reply, conversation, file, { id, sentMs: sentMs ?? 0 });
  }
}

function idOf(username: string): string {
  return username.trim().toLowerCase();
}
