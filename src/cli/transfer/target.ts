/** The cluster as an import sees it. */
import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises';
import { CodedError } from '../../base/errors.ts';
import { decodeStream } from '../../base/text-decoding.ts';
import type { ImportAnswer, WireRecord } from '../../gateway/transfer/file-importer.ts';
import type { DirectoryLine, HistoryPage, HistoryQuestion } from '../../gateway/transfer/inventory.ts';
import type { Answer, OperatorClient, OperatorRequest } from '../cluster/operator-client.ts';
import { textLines } from './input/text.ts';

/** Every method rejects with `ImportStopped` when the cluster cannot be used. */
export interface Target {
  directory(): Promise<readonly DirectoryLine[]>;
  history(questions: readonly HistoryQuestion[]): Promise<readonly HistoryPage[]>;
  /** Answers in the order of the records. */
  send(records: readonly WireRecord[]): Promise<readonly ImportAnswer[]>;
  /** Waits before another attempt. */
  pause(attempt: number): Promise<void>;
}

type Failure = Exclude<Answer, { kind: 'done' }>;

/** Ends an import. What was accepted stays; the import can be repeated. */
export class ImportStopped extends Error {
  readonly answer: Failure;

  constructor(answer: Failure) {
    super(answer.text);
    this.answer = answer;
  }
}

/** With their growing pauses, these outlast an election or a restart: about 20 seconds. */
export const maxAttempts = 20;
const pauseMs = 100;

export class ClusterTarget implements Target {
  readonly #client: OperatorClient;
  readonly #onBusy: ((cause: string) => void) | undefined;
  #wasReached = false;

  constructor(client: OperatorClient, onBusy?: (cause: string) => void) {
    this.#client = client;
    this.#onBusy = onBusy;
  }

  async directory(): Promise<readonly DirectoryLine[]> {
    let lines: DirectoryLine[] = [];
    const collect = async (pieces: AsyncIterable<Uint8Array>): Promise<void> => {
      lines = [];
      for await (const { text } of textLines(decodeStream(pieces, 'utf-8'), 'directory'))
        lines.push(JSON.parse(text));
    };
    const failure = await this.#client.read('/admin/import/directory', collect, { canRestart: true });
    if (failure !== null) throw new ImportStopped(failure);
    this.#wasReached = true;
    return lines;
  }

  async history(questions: readonly HistoryQuestion[]): Promise<readonly HistoryPage[]> {
    const conversations = questions.map(({ conversation, after }) => `${conversation}~${after}`).join();
    const answer = await this.#ask({
      method: 'GET',
      path: `/admin/import/history?conversations=${conversations}`,
    });
    if (answer.kind !== 'done') throw new ImportStopped(answer);
    return listOf(answer.value, questions.length);
  }

  async send(records: readonly WireRecord[]): Promise<readonly ImportAnswer[]> {
    const answer = await this.#ask({ method: 'POST', path: '/admin/import?paced=yes', body: { records } });
    if (answer.kind === 'unknown') return records.map(() => ({ kind: 'unknown' }));
    if (answer.kind !== 'done') throw new ImportStopped(answer);
    const answers = listOf<ImportAnswer>(Reflect.get(Object(answer.value), 'answers'), records.length);
    const last = answers.at(-1);
    if (last?.kind === 'refused' && last.code === 'BUSY') this.#onBusy?.(last.text);
    return answers;
  }

  pause(attempt: number): Promise<void> {
    return delay(attempt * pauseMs);
  }

  async #ask(request: OperatorRequest): Promise<Answer> {
    for (let attempt = 1; ; attempt++) {
      const answer = await this.#client.ask(request);
      this.#wasReached ||= answer.kind === 'done';
      const isPassing =
        answer.kind === 'unreachable' || (answer.kind === 'unknown' && request.method === 'GET');
      if (!isPassing || !this.#wasReached || attempt === maxAttempts) return answer;
      await this.pause(attempt);
    }
  }
}

function listOf<Item>(value: unknown, length: number): readonly Item[] {
  if (Array.isArray(value) && value.length === length) return value;
  throw new CodedError('INTERNAL', 'The answer of the node does not fit the request of the import.');
}

/** Above every log index. */
const firstDryId = 2 ** 48;

/** Reads from a cluster, or from an empty one, and pretends to write. */
export class DryTarget implements Target {
  readonly #real: Target | null;
  #nextId = firstDryId;

  constructor(real: Target | null) {
    this.#real = real;
  }

  async directory(): Promise<readonly DirectoryLine[]> {
    return (await this.#real?.directory()) ?? [];
  }

  async history(questions: readonly HistoryQuestion[]): Promise<readonly HistoryPage[]> {
    const absent = { exists: false, messages: [], last: 0, hasMore: false, trimmedAgeMs: null };
    return (await this.#real?.history(questions)) ?? questions.map(() => absent);
  }

  async send(records: readonly WireRecord[]): Promise<readonly ImportAnswer[]> {
    // Lets signal handlers run.
    await nextTurn();
    return records.map(() => ({ kind: 'done', account: ++this.#nextId, conversation: `g:${this.#nextId}` }));
  }

  pause(): Promise<void> {
    return Promise.resolve();
  }
}
