import type { Clock } from '../../base/clock.ts';
import { CodedError } from '../../base/errors.ts';
import type { TurnBudget } from '../../base/turn-budget.ts';
import { type Capability, capabilityOfTag } from '../../protocol/irc/features.ts';
import { formatLine, inBatch, type Outgoing, withTags } from '../../protocol/irc/message.ts';
import { type Numeric, numerics } from '../../protocol/irc/numerics.ts';
import type { LineTransport } from '../lines/line-connection.ts';
import { Failure, NumericError } from './refusals.ts';
import { formatTime } from './time.ts';

/** The response to a labelled command. Its first line waits, because only a second one calls for a batch. */
interface LabelledResponse {
  readonly label: string;
  first?: Outgoing;
  batch?: string;
}

/** Lines of a long reply between two checks that the client reads. */
const sliceLines = 256;

/** Writes lines in the form that the client's capabilities ask for. */
export class Output {
  readonly capabilities = new Set<Capability>();
  readonly transport: LineTransport;
  /** The first parameter of numerics. */
  nick = '*';
  /** Lines that the running command has replied. */
  replyLines = 0;
  readonly #serverName: string;
  readonly #clock: Clock;
  readonly #budget: TurnBudget;
  #response: LabelledResponse | null = null;
  #batches = 0;

  constructor(transport: LineTransport, serverName: string, clock: Clock, budget: TurnBudget) {
    this.transport = transport;
    this.#serverName = serverName;
    this.#clock = clock;
    this.#budget = budget;
  }

  has(capability: Capability): boolean {
    return this.capabilities.has(capability);
  }

  fromServer(command: string, params: readonly string[] = [], text?: string): Outgoing {
    return { source: this.#serverName, command, params, text };
  }

  numeric(name: Numeric, params: readonly string[] = [], text?: string): Outgoing {
    const [code, fixedText] = numerics[name];
    return this.fromServer(code, [this.nick, ...params], text ?? fixedText);
  }

  notice(text: string): Outgoing {
    return this.fromServer('NOTICE', [this.nick], text);
  }

  /** Leaves out the tags that the client has not asked for. */
  format(lines: readonly Outgoing[]): string {
    const time = this.has('server-time') ? formatTime(this.#clock.wallMs()) : undefined;
    const formatOne = (line: Outgoing): string => {
      // Simple clients recognize PING, ERROR and AUTHENTICATE by the start of the line.
      const tags: Record<string, string | undefined> = line.source === undefined ? {} : { time };
      for (const name in line.tags) if (this.has(capabilityOfTag(name))) tags[name] = line.tags[name];
      return formatLine(line, tags);
    };
    return lines.map(formatOne).join('');
  }

  /** Writes lines that answer no command. */
  push(...lines: readonly Outgoing[]): void {
    this.transport.write(this.format(lines));
  }

  /** The same for news that a slow reader does without. */
  hint(line: Outgoing): void {
    if (!this.transport.lags) this.push(line);
  }

  /** Gives the same hint to many, and formats it once for each set of tags. */
  static hintAll(outputs: readonly Output[], line: Outgoing): void {
    const capabilities = ['time', ...Object.keys(line.tags ?? {})].map(capabilityOfTag);
    const texts = new Map<number, string>();
    for (const output of outputs) {
      if (output.transport.lags) continue;
      const form = capabilities.reduce((bits, name) => 2 * bits + Number(output.has(name)), 0);
      const text = texts.get(form) ?? output.format([line]);
      texts.set(form, text);
      output.transport.write(text);
    }
  }

  /** Writes lines that answer the running command. */
  reply(...lines: readonly Outgoing[]): void {
    this.replyLines += lines.length;
    const response = this.#response;
    if (response === null) this.push(...lines);
    else for (const line of lines) this.#respond(response, line);
  }

  replyNumeric(name: Numeric, params?: readonly string[], text?: string): void {
    this.reply(this.numeric(name, params, text));
  }

  /** Writes a long reply as fast as the client reads it, and lets other connections run in between. Null: work without a line. */
  async replyAll(lines: Iterable<Outgoing | null>): Promise<void> {
    const iterator = lines[Symbol.iterator]();
    const writeSlice = (): boolean => {
      const slice: (Outgoing | null)[] = [];
      for (let next = iterator.next(); next.done !== true; next = iterator.next())
        if (slice.push(next.value) === sliceLines) break;
      this.reply(...slice.filter((line) => line !== null));
      return slice.length === sliceLines;
    };
    while (await this.#budget.run(this, writeSlice)) if (!(await this.transport.drained())) return;
  }

  /** The same in a batch, if the client knows batches. */
  async replyBatch<Item>(
    params: readonly string[],
    items: readonly Item[],
    linesOf: (item: Item) => readonly Outgoing[],
  ): Promise<void> {
    const batch = this.#newBatch();
    function* lines(): Generator<Outgoing> {
      for (const item of items) for (const line of linesOf(item)) yield withTags(line, { batch });
    }
    if (!this.has('batch')) return this.replyAll(lines());
    // The batch is the whole response, so it carries the label.
    this.push(...this.labelled(this.deferResponse(), [this.fromServer('BATCH', [`+${batch}`, ...params])]));
    await this.replyAll(lines());
    this.push(this.fromServer('BATCH', [`-${batch}`]));
  }

  /** Answers with the refusal that a command threw, and throws other errors again. `knowsFail`: the command's specification has FAIL. */
  refuse(command: string, error: unknown, knowsFail = false): void {
    if (!(error instanceof NumericError || error instanceof Failure || error instanceof CodedError))
      throw error;
    // RFC 2812 forbids replies to NOTICE, so that programs do not answer each other forever.
    if (command === 'NOTICE') return;
    if (error instanceof NumericError) {
      this.replyNumeric(error.numeric, error.params, error.message || undefined);
    } else if (knowsFail || this.has('standard-replies')) {
      const context = error instanceof Failure ? error.context : [];
      this.reply(this.fromServer('FAIL', [command, error.code, ...context], error.message));
    } else {
      this.reply(this.notice(`${command}: ${error.message} (${error.code})`));
    }
  }

  beginResponse(label: string | undefined): void {
    this.replyLines = 0;
    const isLabelled = label !== undefined && label !== '' && this.has('labeled-response');
    this.#response = isLabelled ? { label } : null;
  }

  endResponse(): void {
    if (this.#response === null) return;
    const { label, first, batch } = this.#response;
    this.#response = null;
    if (batch !== undefined) this.push(this.fromServer('BATCH', [`-${batch}`]));
    else this.push(...this.labelled(label, first === undefined ? [] : [first]));
  }

  /** Takes the label of a command that has not replied. The caller responds later, with `labelled`. */
  deferResponse(): string | undefined {
    const label = this.#response?.label;
    this.#response = null;
    return label;
  }

  /** A whole response: nothing, one line, one batch, or plain lines. */
  labelled(label: string | undefined, lines: readonly Outgoing[]): readonly Outgoing[] {
    if (label === undefined) return lines;
    const isWhole = lines.length <= 1 || lines[0]?.command === 'BATCH' || !this.has('batch');
    const [first = this.fromServer('ACK'), ...rest] = isWhole
      ? lines
      : inBatch(this.#newBatch(), { source: this.#serverName, params: ['labeled-response'] }, lines);
    return [withTags(first, { label }), ...rest];
  }

  #respond(response: LabelledResponse, line: Outgoing): void {
    const { label, first } = response;
    if (first === undefined) {
      response.first = line;
      return;
    }
    if (!this.has('batch')) {
      this.endResponse();
    } else if (response.batch === undefined) {
      response.batch = this.#newBatch();
      const start = this.fromServer('BATCH', [`+${response.batch}`, 'labeled-response']);
      this.push(withTags(start, { label }), withTags(first, { batch: response.batch }));
    }
    this.push(withTags(line, { batch: response.batch }));
  }

  #newBatch(): string {
    this.#batches += 1;
    return `b${this.#batches}`;
  }
}
