/** The terminal client at a keyboard. Lines run in order, while the next one is typed. */
import { createInterface, type Interface } from 'node:readline';
import { isGroupAddress } from '../../base/addresses.ts';
import type { ErrorCode } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { Verdict } from '../../dialects/port.ts';
import { deletedAccountName, type MessageEntry } from '../../protocol/requests.ts';
import type { Completion, Dialogue, Show } from '../dialogues/dialogue.ts';
import { QuietOutput, type TerminalOutput } from './quiet-output.ts';
import { Screen, type Style } from './screen.ts';

/** Lines without a reply, e.g. during a failover. */
const maxBacklog = 1_000;
const historyLines = 500;
/** Typing waits for a completion. */
const completionMs = 1_000;

export interface TerminalOptions {
  readonly input: NodeJS.ReadableStream;
  readonly output: TerminalOutput;
  readonly colour: boolean;
  /** The user has pressed Enter, and so has seen the screen. */
  readonly onSeen?: () => void;
}

export class Terminal {
  readonly #editor: Interface;
  readonly #screen: Screen;
  readonly #onSeen: () => void;
  #dialogue: Dialogue | null = null;
  #backlog: string[] = [];
  #running = false;
  /** Waits for `y`. */
  #unconfirmed: string | null = null;
  /** Receiver of `r TEXT`. */
  #lastSender: string | null = null;
  #ended = false;
  #end: () => void = () => undefined;
  readonly ended: Promise<void>;

  constructor({ input, output, colour, onSeen }: TerminalOptions) {
    this.#onSeen = onSeen ?? (() => undefined);
    const quiet = new QuietOutput(output);
    this.#editor = createInterface({
      input,
      output: quiet,
      terminal: true,
      prompt: '',
      completer: (line: string, done: (error: null, result: [string[], string]) => void) =>
        void this.#complete(line).then((found) => done(null, found)),
      historySize: historyLines,
      removeHistoryDuplicates: true,
    });
    this.#screen = new Screen({ editor: this.#editor, quiet, output, colour });
    this.ended = new Promise((resolve) => {
      this.#end = resolve;
    });
    this.#editor.on('line', (line) => this.#typed(line));
    this.#editor.on('history', (history) => this.#forgetPasswords(history));
    // Removes the status rows before the editor accepts the line.
    input.prependListener('keypress', (_text: string, key: { readonly name?: string } | undefined) => {
      if (key?.name === 'return' || key?.name === 'enter') this.#screen.dropStatus();
    });
    this.#editor.on('SIGINT', () => this.quit());
    this.#editor.on('close', () => this.quit());
  }

  start(dialogue: Dialogue): void {
    this.#dialogue = dialogue;
    this.#screen.setPrompt(dialogue.prompt, dialogue.isSecret);
    this.#screen.print(dialogue.opening, 'notice');
    this.#screen.showPrompt();
  }

  readonly show: Show = (lines, kind) => {
    this.#print(lines, kind === 'reply' ? 'plain' : kind);
  };

  notice(text: string): void {
    this.#print([text], 'notice');
  }

  /** The login may have changed, and with it the prompt. */
  refresh(): void {
    if (!this.#ended) this.#showPrompt();
  }

  /** A row above the prompt; null removes it. */
  status(of: string, line: string | null): void {
    if (!this.#ended) this.#screen.setStatus(of, line);
  }

  /** Offers to reply to the sender, or to the group. */
  received({ from, to }: Pick<MessageEntry, 'from' | 'to'>): void {
    const sender = isGroupAddress(to) ? to : from;
    if (sender === deletedAccountName || this.#dialogue?.answerTo === undefined) return;
    // Keep the receiver while a reply is typed: a message to the lobby would otherwise make a private reply public.
    if (this.#lastSender !== null && /^r(?:[ |]|$)/.test(this.#editor.line)) return;
    if (sender !== this.#lastSender) this.notice(`(reply to ${sender}: r TEXT)`);
    this.#lastSender = sender;
  }

  /** Same as `q` and Ctrl-C. */
  quit(unanswered = this.#unanswered): void {
    if (this.#ended) return;
    if (unanswered > 0)
      this.notice(`${unanswered} of your lines had no reply yet. Their outcome is unknown.`);
    this.#ended = true;
    this.#screen.clear();
    this.#editor.close();
    this.#end();
  }

  get #unanswered(): number {
    return this.#backlog.length + (this.#running ? 1 : 0);
  }

  #print(lines: readonly string[], style: Style): void {
    if (!this.#ended) this.#screen.print(lines, style);
  }

  #typed(text: string): void {
    this.#onSeen();
    this.#screen.entered();
    const line = text.trimEnd();
    if (this.#unconfirmed === null && this.#dialogue?.isSecret === true) this.#enqueue(text);
    else if (this.#unconfirmed !== null) this.#confirmed(line);
    else if (line !== '' || this.#dialogue?.takesEmpty === true) this.#accept(line);
    if (!this.#ended) this.#showPrompt();
  }

  #accept(line: string): void {
    if (Buffer.byteLength(line) > limits.lineBytes) {
      this.#refuse('LINE_TOO_LONG');
      return;
    }
    const dialogue = this.#dialogue;
    const answer = dialogue?.answerTo === undefined ? null : /^r[ |](.*)$/s.exec(line);
    if (answer !== null) {
      if (this.#lastSender === null) this.notice('You have no messages to reply to.');
      else this.#enqueue(dialogue?.answerTo?.(this.#lastSender, answer[1] ?? '') ?? '');
      return;
    }
    if (dialogue?.question?.(line) != null) this.#unconfirmed = line;
    else if (dialogue?.isImmediate(line) === true)
      void dialogue?.execute(line).then((verdict) => this.#executed(verdict, this.#unanswered));
    else this.#enqueue(line);
  }

  #confirmed(answer: string): void {
    const line = this.#unconfirmed;
    this.#unconfirmed = null;
    if (line !== null && /^y(es)?$/i.test(answer)) this.#enqueue(line);
    else this.notice('Nothing was deleted.');
  }

  #refuse(code: ErrorCode): void {
    this.#print([this.#dialogue?.refusal(code) ?? ''], 'error');
  }

  #enqueue(line: string): void {
    if (this.#backlog.length >= maxBacklog) {
      this.#refuse('BUSY');
      return;
    }
    this.#backlog.push(line);
    if (!this.#running) void this.#run();
  }

  async #run(): Promise<void> {
    this.#running = true;
    for (let line = this.#backlog.shift(); line !== undefined; line = this.#backlog.shift()) {
      const verdict = await this.#dialogue?.execute(line);
      // The reply to this line is already shown.
      this.#executed(verdict, this.#backlog.length);
      if (this.#ended) return;
    }
    this.#running = false;
  }

  #executed(verdict: Verdict | undefined, unanswered: number): void {
    if (verdict === 'quit') this.quit(unanswered);
    else if (!this.#ended) this.#showPrompt();
  }

  #showPrompt(): void {
    const unconfirmed = this.#unconfirmed;
    const question = unconfirmed === null ? null : this.#dialogue?.question?.(unconfirmed);
    const isSecret = unconfirmed === null && this.#dialogue?.isSecret === true;
    this.#screen.setPrompt(question ?? this.#dialogue?.prompt ?? '', isSecret);
    this.#screen.showPrompt();
  }

  /** Lines with a password are not kept. The editor uses this array itself. */
  #forgetPasswords(history: string[]): void {
    const kept = history.filter((line) => this.#dialogue?.holdsPassword(line) !== true);
    history.splice(0, history.length, ...kept);
  }

  async #complete(line: string): Promise<[string[], string]> {
    const none: Completion = { candidates: [], fragment: line };
    if (this.#dialogue?.isSecret === true) return [[], line];
    const asked = this.#dialogue?.complete?.(line) ?? Promise.resolve(none);
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<Completion>((resolve) => {
      timer = setTimeout(() => resolve(none), completionMs);
    });
    const { candidates, fragment } = await Promise.race([asked, late]);
    clearTimeout(timer);
    return [[...candidates], fragment];
  }
}
