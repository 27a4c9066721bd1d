/** A dump of Rocket.Chat's database. Uploads come from GridFS, or from a folder `uploads` beside the dump. */
import { posix } from 'node:path';
import { Binary } from 'bson';
import { CodedError } from '../../../base/errors.ts';
import type { InputFile, StashedRange } from '../input/input.ts';
import type { Entry } from '../input/json.ts';
import type { ReadContext, Reader } from '../model.ts';
import { systemNotice } from '../report.ts';
import {
  conversationAmong,
  emojiNamed,
  requireTime,
  withDoubledMarks,
  withEmoji,
  withMentions,
} from './conversions.ts';
import { archiveMagic, documentsOf } from './mongo-dump.ts';
import { attachmentsText } from './slack-text.ts';

export const rocketChat: Reader = {
  system: 'rocketchat',
  title: 'a Rocket.Chat database',
  recognizes: (path, head) =>
    /(?:^|\/)rocketchat_message\.(?:bson|jsonl?)(?:\.gz)?$/.test(path) || head.startsWith(archiveMagic),
  async read(files, context) {
    for (const file of files) await new Database(context, file).read();
    return 'exact';
  },
};

class Database {
  readonly #context: ReadContext;
  readonly #anchor: InputFile;
  /** Reactions and mentions name people by their user name. */
  readonly #ids = new Map<string, string>();

  constructor(context: ReadContext, anchor: InputFile) {
    this.#context = context;
    this.#anchor = anchor;
  }

  async read(): Promise<void> {
    const { input, report } = this.#context;
    for await (const user of this.#documents('users')) this.#user(user);
    await this.#readRooms();
    if (input.options.withFiles) await this.#readUploads();
    for await (const entry of this.#documents('rocketchat_message')) {
      if (entry.text('t') === 'e2e') report.refuse(entry.where, 'the message is encrypted end to end');
      else if (entry.text('t') !== '') report.note(systemNotice, entry.where);
      else if (entry.flag('_hidden'))
        report.note('left out: deleted messages and former versions', entry.where);
      else this.#message(entry);
    }
  }

  #documents(collection: string): AsyncIterable<Entry> {
    return documentsOf(this.#context, this.#anchor, collection);
  }

  readonly #idOf = (name: string): string => this.#ids.get(name) ?? name;

  #user(user: Entry): void {
    const [id, name] = [user.text('_id'), user.text('username', 'name', '_id')];
    const roles = user.texts('roles');
    this.#ids.set(name, id);
    this.#context.sink.person({
      id,
      name,
      displayName: user.text('name'),
      email: user.list('emails')[0]?.text('address') ?? '',
      isInactive:
        !user.flag('active', true) || /^(?:bot|app)$/.test(user.text('type')) || roles.includes('bot'),
      isRestricted: roles.includes('guest'),
    });
  }

  async #readRooms(): Promise<void> {
    const { sink, times } = this.#context;
    const rosters = new Map<string, { members: string[]; moderators: string[] }>();
    for await (const subscription of this.#documents('rocketchat_subscription')) {
      const [room, user, roles] = [
        subscription.text('rid'),
        subscription.at('u').text('_id'),
        subscription.texts('roles'),
      ];
      const roster = rosters.get(room) ?? { members: [], moderators: [] };
      rosters.set(room, roster);
      roster.members.push(user);
      if (roles.includes('owner')) roster.moderators.unshift(user);
      else if (roles.includes('moderator')) roster.moderators.push(user);
    }
    // A public room within a private team or room is not public.
    const open = new Set(['']);
    let rooms = 0;
    for await (const room of this.#documents('rocketchat_room')) {
      rooms += 1;
      if (room.text('t') !== 'c') continue;
      if (room.flag('teamMain')) open.add(room.text('teamId'));
      if (room.flag('teamMain') || open.has(room.text('teamId'))) open.add(room.text('_id'));
    }
    if (rooms === 0)
      throw new CodedError(
        'USAGE',
        `${this.#anchor.path}: the collection rocketchat_room is missing: import the whole dump`,
      );
    for await (const room of this.#documents('rocketchat_room')) {
      const id = room.text('_id');
      if (room.text('t') === 'd') {
        sink.conversation({
          ...conversationAmong(
            room.has('uids') ? room.texts('uids') : room.texts('usernames').map(this.#idOf),
          ),
          id,
        });
        continue;
      }
      const isPublic =
        room.text('t') === 'c' &&
        !room.flag('joinCodeRequired') &&
        open.has(room.text('teamId')) &&
        open.has(room.text('prid'));
      sink.conversation({
        id,
        kind: isPublic ? 'public' : 'private',
        name: room.text('fname', 'name', '_id'),
        ...rosters.get(id),
        includesAuthors: rosters.size === 0,
        topic: room.text('topic', 'announcement'),
        description: room.text('description'),
        createdMs: times.parse(room.text('ts')) ?? 0,
      });
    }
  }

  /** The chunks of different files are interleaved. */
  async #readUploads(): Promise<void> {
    const { input, report } = this.#context;
    const uploads = new Map<string, { readonly number: number; readonly range: StashedRange }[]>();
    for await (const chunk of this.#documents('rocketchat_uploads.chunks')) {
      const { value } = chunk.at('data');
      if (!(value instanceof Binary)) continue;
      const chunks = uploads.get(chunk.text('files_id')) ?? [];
      uploads.set(chunk.text('files_id'), chunks);
      chunks.push({ number: Number(chunk.text('n')), range: await input.stash([value.value()]) });
    }
    for (const [id, chunks] of uploads) {
      const path = posix.join(this.#anchor.path, '../uploads', id);
      chunks.sort((a, b) => a.number - b.number);
      const ranges = chunks.map(({ range }) => range);
      if (chunks.every(({ number }, at) => number === at)) input.addStashed(path, 0, ranges);
      else report.refuse(path, 'a chunk of the file is missing');
    }
  }

  #message(entry: Entry): void {
    const { input, sink, times } = this.#context;
    const sentMs = requireTime(this.#context, entry, 'ts');
    if (sentMs === null) return;
    const [user, reactions, cards] = [entry.at('u'), entry.at('reactions'), entry.list('attachments')];
    sink.person({
      id: user.text('_id'),
      name: user.text('username', '_id'),
      displayName: user.text('name'),
      isInactive: true,
    });
    const listed = entry
      .list('files')
      .filter(
        (file, at) =>
          file.text('typeGroup') !== 'thumb' && (at === 0 || !file.text('name').startsWith('thumb-')),
      );
    const files = listed.length === 0 && entry.has('file') ? [entry.at('file')] : listed;
    // A quote is an empty link to the other message.
    const [link = '', replyTo = ''] = /^\[ \]\(\S+\?msg=(\w+)\)\s*/.exec(entry.text('msg')) ?? [];
    const below =
      files.length > 0
        ? cards.map((card) => card.text('description'))
        : [attachmentsText(cards.filter((card) => !card.has('message_link')))];
    const text = [withDoubledMarks(entry.text('msg').slice(link.length)), ...below]
      .filter(Boolean)
      .join('\n');
    sink.message({
      where: entry.where,
      conversation: entry.text('rid'),
      id: entry.text('_id'),
      author: user.text('_id'),
      sentMs,
      text: withMentions(withEmoji(text || (files.length > 0 ? '' : link)), this.#idOf),
      attachments: files.map((file) => ({
        name: file.text('name'),
        path: input.attachment(this.#anchor, `uploads/${file.text('_id')}`),
      })),
      replyTo,
      thread: entry.has('tmid') ? { id: entry.text('tmid') } : undefined,
      editedMs: times.parse(entry.text('editedAt')) ?? 0,
      reactions: reactions.keys().map((code) => ({
        emoji: emojiNamed(code),
        people: reactions.at(code).texts('usernames').map(this.#idOf),
      })),
      isPinned: entry.flag('pinned'),
    });
  }
}
