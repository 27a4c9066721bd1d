/** Converts a message of the model to messages of Conclave, each of which holds one text of limited length or one file. */
import { limits } from '../../../base/limits.ts';
import { fingerprintTexts } from '../../../chat/codecs/fingerprint.ts';
import { isReaction } from '../../../chat/commands/messages/react.ts';
import { mergeReactions } from '../../../chat/conversations/reactions.ts';
import type { Reaction } from '../../../chat/vocabulary/amendment-types.ts';
import type { AccountId, MessageBody } from '../../../chat/vocabulary/types.ts';
import { bold, link, literal } from '../../../gateway/bots/payloads/markdown.ts';
import { splitText } from '../../../gateway/bots/payloads/split.ts';
import type { InputFile } from '../input/input.ts';
import { type Attachment, type Message, resolveMentions } from '../model.ts';
import { anonymousReaction, quote } from '../report.ts';
import type { Destination, History, Sought } from './history.ts';
import type { Job } from './job.ts';
import { fitDisplayName } from './names.ts';
import type { People } from './people.ts';

export interface Upload {
  readonly kind: 'upload';
  readonly name: string;
  readonly file: InputFile;
}

export interface Part extends Sought {
  readonly message: Message;
  /** The first part carries the reactions and the pin, and replies refer to it. */
  readonly isFirst: boolean;
  /** False for an attachment, also for one that only a text names. */
  readonly isText: boolean;
  /** The ids under which replies look for it. */
  readonly parentIds: readonly string[];
  /** Id of the message or thread that it replies to; empty for none. */
  readonly replyTo: string;
  body: MessageBody | Upload;
  /** Whether a node may have got it during this run. */
  wasSent: boolean;
}

/** Up to four bytes each: what `splitText` takes at once. */
const splitPieces = /.{1,32000}/gsu;

export class PartMaker {
  readonly #job: Job;
  readonly #people: People;
  readonly #history: History;

  constructor(job: Job, people: People, history: History) {
    this.#job = job;
    this.#people = people;
    this.#history = history;
  }

  /** Call it in the order of the messages. */
  partsOf(message: Message, isParent: boolean, destination: Destination): readonly Part[] {
    const { spool, report } = this.#job;
    const { conversation, id = '', thread, sentMs, where } = message;
    const author = this.#people.accountOf(message.author);
    if (author?.id == null) {
      report.refuse(where, `its author ${quote(author?.name ?? message.author)} has no account`);
      return [];
    }
    const isRoot = this.#beginsThread(message, destination);
    const parentIds = [...(isParent ? [id] : []), ...(thread !== undefined && isRoot ? [thread.id] : [])];
    for (const parent of parentIds) spool.setParentSequence(conversation, parent, 0);
    // A third author in a direct conversation is a bot, and appears as a webhook does.
    const { ends } = destination;
    const from = ends?.includes(author.id) === false ? ends[0] : author.id;
    const via = from === author.id ? message.via && fitDisplayName(message.via) : author.name;
    const style = via ? { via } : message.manner === undefined ? {} : { manner: message.manner };
    const texts = this.#textsOf(message, isRoot ? (thread?.title ?? '') : '');
    const contents = [
      ...texts,
      ...(message.attachments ?? []).map((attachment) => this.#contentOf(attachment, where)),
    ];
    return contents.map((content, at) => ({
      message,
      destination,
      from,
      sentMs,
      digest: typeof content === 'string' ? fingerprintTexts(content) : 0,
      mayDiffer: Boolean(message.editedMs) || at >= texts.length,
      isFirst: at === 0,
      isText: at < texts.length,
      parentIds: at === 0 ? parentIds : [],
      replyTo: thread === undefined ? (at === 0 ? (message.replyTo ?? '') : '') : isRoot ? '' : thread.id,
      body: typeof content === 'string' ? { kind: 'text', text: content, ...style } : content,
      wasSent: false,
    }));
  }

  /** Those that fit the limits of a message. */
  reactionsTo({ reactions = [], where }: Message): readonly Reaction[] {
    const byEmoji = new Map<string, Set<AccountId>>();
    let count = 0;
    for (const { emoji, people } of reactions) {
      for (const person of people) {
        const account = this.#people.accountOf(person)?.id;
        const fits =
          isReaction(emoji) &&
          count < limits.reactersPerMessage &&
          (byEmoji.has(emoji) || byEmoji.size < limits.reactionsPerMessage);
        if (account == null) this.#job.report.note(anonymousReaction, where);
        else if (!fits)
          this.#job.report.note('left out: reactions that are too long, or too many for one message', where);
        else {
          byEmoji.set(emoji, (byEmoji.get(emoji) ?? new Set<AccountId>()).add(account));
          count += 1;
        }
      }
    }
    return mergeReactions(
      Array.from(byEmoji, ([reaction, accounts]) => ({ reaction, accounts: [...accounts] })),
    );
  }

  /** True if neither the export nor the cluster has a root for its thread. */
  #beginsThread({ conversation, thread }: Message, destination: Destination): boolean {
    const { spool } = this.#job;
    if (thread === undefined || spool.parentSequence(conversation, thread.id) !== null) return false;
    const held = thread.sentMs ? this.#history.sequenceAt(destination, thread.sentMs) : null;
    if (held !== null) spool.setParentSequence(conversation, thread.id, held);
    return held === null;
  }

  #textsOf({ text: given, where }: Message, title: string): readonly string[] {
    const resolved = resolveMentions(given, (person) => this.#people.accountOf(person)?.name);
    const text = storable(title === '' ? resolved : `${bold(literal(title))}\n${resolved}`.trimEnd());
    if (text.trim() === '') return [];
    if (Buffer.byteLength(text) <= limits.messageBytes) return [text];
    this.#job.report.note('long messages that were split', where);
    return (text.match(splitPieces) ?? [])
      .flatMap((piece) => splitText(piece))
      .filter((piece) => piece !== '');
  }

  #contentOf({ name, path, url = '' }: Attachment, where: string): Upload | string {
    const file = path === undefined ? undefined : this.#job.input.file(path);
    if (file !== undefined) return { kind: 'upload', name, file };
    this.#job.report.note('files without their content, which a message names', where);
    return storable(`sent a file: ${link(name, url.length > limits.hookUrlChars ? '' : url)}`);
  }
}

/** Texts hold neither NUL nor half a character, and the digest must be that of the stored text. */
function storable(text: string): string {
  return text.replace(/\r\n?/g, '\n').replace(/[\0\p{Cs}]/gu, '\ufffd');
}
