import type { ErrorCode } from '../../base/errors.ts';
import { PipeDialect } from '../../dialects/pipe.ts';
import type { Verdict } from '../../dialects/port.ts';
import type { ClientRequest, HistoryRequest } from '../../protocol/operations.ts';
import { formatPipeReply, parsePipe, pipeHelp, pipeListEnd } from '../../protocol/pipe.ts';
import { formatPipeError, type PipeOptions } from '../../protocol/pipe-errors.ts';
import { type ConversationEntry, deletedAccountName, type Reply } from '../../protocol/requests.ts';
import { accountHelp, holdsPassword, parseAccountLine } from './account-lines.ts';
import type { ClientPort } from './client-port.ts';
import { completePipe } from './completion.ts';
import { type Completion, type Dialogue, keyboardHelp } from './dialogue.ts';
import { DisplayNames } from './display-names.ts';
import { groupHelp, groupLine, memberLine, parseGroupLine } from './group-lines.ts';
import { type Form, Questions } from './questions.ts';
import { formatTokenReply, makeToken, parseTokenLine, type TokenLine, tokenHelp } from './token-lines.ts';

const fileLine = /^(?:f\|([^|]+)\||\/file +(\S+) +)(.+)$/s;
const wrongFileLine = /^(?:f|\/file)(?![^| ])/;
const fileForm = 'f|to|path or /file to path';
const otherHelp = '/help';

/** Folder for `s`. */
const defaultDownloads = 'downloads';

const ownHelp: readonly string[] = [
  ...accountHelp,
  ...groupHelp,
  ...tokenHelp,
  `${fileForm} - send a file to a user, #group or #lobby`,
  `s - save the last received file in ./${defaultDownloads} (with --downloads DIR all are saved, there)`,
  'c - show your conversations with their unread messages',
  'more - show the messages before those that 6 showed',
];

const changeHelp = 'p - change your password without showing it; also if the current one contains "|"';
const differ = 'The new passwords do not match. Nothing was changed.';
const changeOfPassword: Form<ClientRequest | 'differ'> = {
  questions: ['Current password: ', 'New password: ', 'New password again: '],
  done: ([current = '', password = '', again = '']) =>
    password === again ? { op: 'change-password', current, password } : 'differ',
};

export interface PipeDialogueOptions extends PipeOptions {
  /** False: lines come from a pipe. */
  readonly forPerson?: boolean;
}

/** `forPerson` false: lines come from a pipe. */
export function pipeDialogueHelp(forPerson: boolean): readonly string[] {
  const keys = forPerson ? [changeHelp, 'r TEXT - reply to the last sender', ...keyboardHelp] : [];
  return [...pipeHelp().slice(0, -1), ...ownHelp, ...keys, pipeListEnd];
}

export class PipeDialogue extends PipeDialect implements Dialogue {
  readonly opening: readonly string[];
  readonly #port: ClientPort;
  readonly #names: DisplayNames;
  readonly #options: PipeDialogueOptions;
  /** Answers are passwords and are not echoed. */
  readonly #questions = new Questions<ClientRequest | 'differ'>();
  /** The request of `more`; null: there are no earlier messages. */
  #earlier: HistoryRequest | null = null;

  constructor(port: ClientPort, options: PipeDialogueOptions) {
    super(port, options);
    this.#port = port;
    this.#options = options;
    this.opening = pipeDialogueHelp(options.forPerson === true);
    this.#names = new DisplayNames(port.client);
    if (options.forPerson === true) {
      this.#names.follow();
      port.beforeMessages = () => this.#names.load();
    }
    port.listen((message) => this.formatMessage(this.#names.inMessage(message)));
  }

  get prompt(): string {
    return this.#questions.prompt ?? '> ';
  }

  get isSecret(): boolean {
    return this.#questions.isOpen;
  }

  override async execute(line: string): Promise<Verdict> {
    const port = this.#port;
    if (this.#questions.isOpen) return this.#answered(line);
    const [, piped, slashed, path] = fileLine.exec(line) ?? [];
    const to = piped ?? slashed;
    if (to !== undefined && path !== undefined) return port.files.send(to, path);
    if (wrongFileLine.test(line)) return port.say([`Invalid arguments! Usage: ${fileForm}`], 'rejected');
    if (line === otherHelp) return port.say(this.opening);
    if (line === 'c') return this.#conversations();
    if (line === 'more') return this.#more();
    if (line === 's') return this.#saveFile();
    if (line === 'p' && this.#options.forPerson === true) {
      this.#questions.ask(changeOfPassword);
      return 'accepted';
    }
    const token = parseTokenLine(line);
    if (token !== null) return this.#aboutTokens(token);
    const own = parseAccountLine(line) ?? parseGroupLine(line);
    return own === null ? super.execute(line) : this.ask(own);
  }

  isImmediate(line: string): boolean {
    const { kind } = parsePipe(line);
    return kind === 'help' || kind === 'quit' || line === otherHelp;
  }

  holdsPassword(line: string): boolean {
    return this.isSecret || holdsPassword(line);
  }

  refusal(code: ErrorCode): string {
    return formatPipeError(code);
  }

  question(line: string): string | null {
    const parsed = parsePipe(line);
    const deletes =
      (parsed.kind === 'request' && parsed.request.op === 'delete') ||
      parseGroupLine(line)?.op === 'delete-group';
    return deletes ? 'Are you sure? (y/n) ' : null;
  }

  answerTo(address: string, text: string): string {
    return `d|${address}|${text}`;
  }

  complete(line: string): Promise<Completion> {
    return completePipe(this.#port.client, line);
  }

  async #answered(password: string): Promise<Verdict> {
    const outcome = this.#questions.answer(password);
    if (outcome === null) return 'accepted';
    return outcome === 'differ' ? this.#port.say([differ], 'rejected') : this.ask(outcome);
  }

  protected override help(): readonly string[] {
    return this.opening;
  }

  protected override async ask(request: ClientRequest): Promise<Verdict> {
    const { verdict, reply } = await this.#port.ask(request, (answer) => {
      const shown = this.#names.inReply(answer);
      return listOf(shown) ?? formatPipeReply(request, shown, this.#options);
    });
    if (request.op === 'history') await this.#showedHistory(request, reply);
    if (request.op === 'login' && reply.kind === 'receipt') await this.#showUnread();
    return verdict;
  }

  async #aboutTokens(line: TokenLine): Promise<Verdict> {
    const { token, hash } = makeToken();
    const request: ClientRequest =
      line.kind === 'ask'
        ? line.request
        : { op: 'create-token', name: line.name, scopes: line.scopes.trim(), hash };
    const { verdict } = await this.#port.ask(
      request,
      (reply) => formatTokenReply(reply, token) ?? formatPipeReply(request, reply, this.#options),
    );
    return verdict;
  }

  async #showedHistory(request: HistoryRequest, reply: Reply): Promise<void> {
    if (reply.kind !== 'receipt' || reply.value.op !== 'history') return;
    const { messages } = reply.value;
    const last = messages.at(-1);
    if (last !== undefined) this.#port.noteShown(last);
    const before = messages.length < request.limit ? undefined : messages[0]?.sequence;
    this.#earlier = before === undefined ? null : { ...request, before };
    if (this.#earlier !== null && this.#options.forPerson === true) {
      await this.#port.show(['(earlier ones: more)'], 'notice');
    }
  }

  async #saveFile(): Promise<Verdict> {
    if (this.#port.files.saveLast(defaultDownloads)) return 'accepted';
    return this.#port.say(['There is no unsaved file.'], 'rejected');
  }

  async #more(): Promise<Verdict> {
    if (this.#earlier !== null) return this.ask(this.#earlier);
    return this.#port.say(['No earlier messages.', pipeListEnd]);
  }

  async #conversations(): Promise<Verdict> {
    const request = { op: 'conversations' } as const;
    const { verdict } = await this.#port.ask(request, (answer) => {
      const reply = this.#names.inReply(answer);
      const isList = reply.kind === 'receipt' && reply.value.op === 'conversations';
      if (!isList) return formatPipeReply(request, reply, this.#options);
      const conversations = reply.value.conversations.filter(({ lastSequence }) => lastSequence > 0);
      return conversations.length === 0
        ? ['No conversations yet!', pipeListEnd]
        : [...conversations.map(conversationLine), pipeListEnd];
    });
    return verdict;
  }

  /** Failures are ignored: this is only a hint. */
  async #showUnread(): Promise<void> {
    if (this.#options.forPerson !== true) return;
    const outcome = await this.#port.client.conversations();
    if (outcome.kind !== 'receipt') return;
    const unread = outcome.value.conversations.filter((entry) => entry.unread > 0 && entry.kind !== 'lobby');
    if (unread.length === 0) return;
    const texts = unread.slice(0, maxUnread).map(({ name, unread: count }) => `${name} (${count})`);
    const rest = unread.length > maxUnread ? `, and ${unread.length - maxUnread} more: c` : '';
    await this.#port.show([`Unread: ${texts.join(', ')}${rest}`], 'notice');
  }
}

const maxUnread = 10;

/** Lists that the pipe dialect has no form for. */
function listOf(reply: Reply): readonly string[] | null {
  if (reply.kind !== 'receipt') return null;
  const { value } = reply;
  if (value.op === 'groups') return [...value.groups.map(groupLine), pipeListEnd];
  return value.op === 'members' ? [...value.members.map(memberLine), pipeListEnd] : null;
}

function conversationLine({
  conversation,
  name,
  unread,
  others,
  lastSequence,
  people,
}: ConversationEntry): string {
  const marks = [
    // Several conversations may have this name.
    ...(name === deletedAccountName ? [`6|${conversation}`] : []),
    ...(people === undefined ? [] : [`with ${people.join(', ')}`]),
    ...(unread > 0 ? [`${unread} unread`] : []),
    ...(others !== null && others.read >= lastSequence && unread === 0 ? ['read by all'] : []),
  ];
  return marks.length === 0 ? name : `${name} (${marks.join(', ')})`;
}
