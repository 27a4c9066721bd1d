import { groupMark, groupNameIn, lobbyName } from '../../../base/addresses.ts';
import { limits } from '../../../base/limits.ts';
import { exceedsBytes } from '../../codecs/bytes.ts';
import { integer, list, omitFromFingerprint, readFlag, record } from '../../codecs/fields.ts';
import { encodeMessage, fileDescription, readBody, writeBody } from '../../codecs/message-codec.ts';
import type { Conversation } from '../../conversations/conversation.ts';
import { foldName } from '../../names/names.ts';
import type {
  Account,
  AccountId,
  Message,
  MessageBody,
  RejectionCode,
  Result,
} from '../../vocabulary/types.ts';
import type { CommandDeclaration, Form } from '../command.ts';
import { accept, type Context, reject } from '../context.ts';

export interface MessageContent {
  /** A user's name, `#` and a group's name, or `#lobby`. */
  readonly to: string;
  readonly body: MessageBody;
  readonly replyTo: number | null;
  /** Requests a receipt for the delivery of this direct message. */
  readonly wantsReceipt: boolean;
  /** Makes it a reply in the thread of `replyTo`. */
  readonly thread?: ThreadReply;
  /** The bytes in the log from which a plain text was decoded; its record copies them. */
  readonly utf8?: Uint8Array;
}

/** Found by the gateway, since `apply` reads no records and parses no texts. */
export interface ThreadReply {
  /** 0: unknown. */
  readonly rootAuthor: AccountId;
  readonly mentioned: readonly AccountId[];
}

export const threadReply = omitFromFingerprint(record({ rootAuthor: integer, mentioned: list(integer) }));

/** For a text without reply and receipt, which most messages are. */
const plain: Form<MessageContent> = {
  tag: 5,
  write(writer, { to, body }) {
    writer.text(to);
    writer.text(body.kind === 'text' ? body.text : '');
  },
  read: (reader) => ({
    to: reader.text(),
    body: { kind: 'text', text: reader.text() },
    replyTo: null,
    wantsReceipt: false,
  }),
};

const whole: Form<MessageContent> = {
  tag: 7,
  write(writer, { to, body, replyTo, wantsReceipt }) {
    writer.text(to);
    // No message has the sequence 0.
    writer.integer(replyTo ?? 0);
    writer.byte(wantsReceipt ? 1 : 0);
    writeBody(writer, body);
  },
  read(reader) {
    const [to, replyTo, wantsReceipt] = [reader.text(), reader.integer() || null, readFlag(reader)];
    return { to, body: readBody(reader), replyTo, wantsReceipt };
  },
};

const threaded: Form<MessageContent> = {
  tag: 145,
  write(writer, content) {
    whole.write(writer, content);
    if (content.thread !== undefined) threadReply.write(writer, content.thread);
  },
  read: (reader) => ({ ...whole.read(reader), thread: threadReply.read(reader) }),
};

/**
 * Appends one record to one conversation. The cost does not depend on the number of members. Encoded by hand, since most of the log is
 * messages.
 */
export const send: CommandDeclaration<'send', MessageContent> = {
  kind: 'send',
  by: 'account',
  opensSession: false,
  forms: [plain, whole, threaded],
  formOf(content) {
    if (content.thread !== undefined) return threaded;
    return isPlainText(content) ? plain : whole;
  },
  sinceFormat: ({ body, thread }) =>
    thread !== undefined || (body.kind === 'text' && body.manner !== undefined) ? 5 : 1,
  textsOf({ to, body, replyTo, wantsReceipt, thread }) {
    const texts = body.kind === 'text' ? [to, body.text] : [to, ...fileDescription.texts(body.file)];
    if (replyTo !== null) texts.push(`answers ${replyTo}`);
    if (thread !== undefined) texts.push('thread');
    if (body.kind === 'text' && body.manner !== undefined) texts.push(body.manner);
    if (wantsReceipt) texts.push('receipt');
    return texts;
  },
  apply(context: Context<Account>, content) {
    const error = validationError(content.body);
    return error === null ? append(context, context.actor, content) : reject(error);
  },
};

export function isPlainText({ body, replyTo, wantsReceipt, thread }: MessageContent): boolean {
  return (
    body.kind === 'text' &&
    (body.via ?? body.manner ?? thread) === undefined &&
    replyTo === null &&
    !wantsReceipt
  );
}

/** Body already validated. */
export function append(context: Context, actor: Account, content: MessageContent): Result {
  const group = groupNameIn(content.to);
  return group === null ? sendDirect(context, actor, content) : sendInside(context, actor, content, group);
}

function validationError(body: MessageBody): RejectionCode | null {
  switch (body.kind) {
    case 'text':
      // `post-to-hook` sends webhook messages.
      if (body.text.length === 0 || body.via !== undefined) return 'BAD_REQUEST';
      return exceedsBytes(body.text, limits.messageBytes) ? 'TOO_LONG' : null;
    // `send-file` sends file messages.
    case 'file':
      return 'BAD_REQUEST';
  }
}

function sendDirect(context: Context, actor: Account, command: MessageContent): Result {
  const { conversations, accounts, senders } = context.tables;
  const receiver = accounts.byName(command.to);
  if (receiver === undefined) return reject('UNKNOWN_USER');
  const known = conversations.knownDirect(actor.id, receiver.id);
  const error = replyError(context, command, known);
  if (error !== null) return reject(error);
  const isAwaited = command.wantsReceipt && receiver.id !== actor.id;
  if (isAwaited && senders.isFull(actor.id)) return reject('TOO_MANY_PENDING');
  const conversation = known ?? conversations.direct(actor.id, receiver.id);
  const message = post(context, actor, command, conversation, receiver.id, receiver.name);
  if (isAwaited) {
    const { number, sequence } = message;
    senders.expect({ from: actor.id, number, to: receiver.id, conversation: conversation.id, sequence });
  }
  return sent(message);
}

/** To a group or the lobby. */
function sendInside(context: Context, actor: Account, command: MessageContent, name: string): Result {
  const { lobby, groups } = context.tables.conversations;
  const conversation = foldName(name) === lobbyName ? lobby : groups.visibleTo(actor.id, name);
  if (conversation === undefined) return reject('UNKNOWN_GROUP');
  if (!conversation.includes(actor.id)) return reject('NOT_A_MEMBER');
  const error = replyError(context, command, conversation);
  if (error !== null) return reject(error);
  const spelt = conversation.kind === 'group' ? conversation.name : lobbyName;
  return sent(post(context, actor, command, conversation, null, groupMark + spelt));
}

function replyError(
  context: Context,
  content: MessageContent,
  conversation: Conversation | undefined,
): RejectionCode | null {
  if (content.replyTo === null) return null;
  if (conversation === undefined || content.replyTo > conversation.lastSequence) return 'UNKNOWN_MESSAGE';
  const root = rootOf(context, content, conversation);
  if (root === null) return null;
  if (root < conversation.firstSequence) return 'UNKNOWN_MESSAGE';
  const replies = context.tables.threads.of(conversation.id, root)?.replies.length ?? 0;
  return replies >= limits.threadReplies ? 'LIMIT_REACHED' : null;
}

/** Null outside threads. Threads do not nest: a reply to a reply joins its thread. */
function rootOf(
  { tables }: Context,
  { thread, replyTo }: MessageContent,
  { id }: Conversation,
): number | null {
  return thread === undefined || replyTo === null ? null : (tables.threads.rootOf(id, replyTo) ?? replyTo);
}

/** The sender and mentioned members follow the thread. So does the root's author from the first reply on, until they stop. */
function addToThread(
  { tables }: Context,
  conversation: Conversation,
  root: number,
  message: Message,
  reply: ThreadReply,
): void {
  const { accounts, threads } = tables;
  const { id } = conversation;
  const addressed =
    threads.of(id, root) === undefined
      ? [reply.rootAuthor, ...participantsOf(conversation), ...reply.mentioned]
      : reply.mentioned;
  threads.reply(root, message);
  threads.follow(id, root, message.from, message.sequence);
  for (const account of addressed) {
    const isMember = accounts.byId(account) !== undefined && conversation.includes(account);
    if (isMember && threads.readBy(id, root, account) === undefined) {
      threads.follow(id, root, account, message.sequence - 1);
    }
  }
}

/** In direct and unnamed conversations, every thread concerns everybody. */
function participantsOf(conversation: Conversation): Iterable<AccountId> {
  if (conversation.kind === 'direct') return conversation.members;
  return conversation.kind === 'group' && conversation.visibility === 'unnamed' ? conversation.members() : [];
}

function post(
  context: Context,
  actor: Account,
  command: MessageContent,
  conversation: Conversation,
  to: number | null,
  toName: string,
): Message {
  const { tables, entry } = context;
  const root = rootOf(context, command, conversation);
  const message: Message = {
    conversation: conversation.id,
    sequence: conversation.lastSequence + 1,
    index: entry.index,
    from: actor.id,
    to,
    number: tables.senders.count(actor.id),
    replyTo: root ?? command.replyTo,
    body: command.body,
    sentMs: entry.wallMs,
  };
  // Neither a reply in a thread nor a webhook's message shows that its sender has read the conversation.
  const isFromHook = entry.format >= 5 && command.body.kind === 'text' && command.body.via !== undefined;
  tables.conversations.append(
    conversation,
    message,
    encodeMessage(message, command.utf8),
    root === null && !isFromHook,
  );
  if (root !== null && command.thread !== undefined) {
    addToThread(context, conversation, root, message, command.thread);
  }
  context.emit({ kind: 'message', message, fromName: actor.name, toName });
  return message;
}

function sent({ conversation, sequence, index, to, number, sentMs }: Message): Result {
  return accept({ kind: 'sent', conversation, sequence, index, to, number, sentMs });
}
