import type { ChildProcess } from 'node:child_process';
import { endInBackground, giveWay, priorities, startInBackground } from '../base/background-process.ts';
import type { Clock, Timer } from '../base/clock.ts';
import { CodedError } from '../base/errors.ts';
import type { Logger } from '../base/logger.ts';
import { sliceItems } from '../base/slices.ts';
import type { IndexAnswer, IndexOperation, IndexRequest } from './index-messages.ts';
import type { Hit, IndexBatch, IndexQuestion, SearchIndex } from './ports.ts';
import { ProgressTable } from './progress-table.ts';

interface Waiting {
  readonly resolve: (answer: Exclude<IndexAnswer, { id: null }>) => void;
  readonly reject: (error: CodedError) => void;
  readonly deadline: Timer;
}

const maxPending = 256;
/** A child process that does not answer in this time is killed. */
const answerTimeoutMs = 30_000;
/** After this time without a request, the process's memory is given back. */
const idleMs = 60_000;
/** Least time between the end of a child process and the start of the next. */
const respawnMs = 2_000;

/** The index in a child process of low priority. The process starts with the first request, ends after a minute without one, and starts again. */
export class ChildIndex implements SearchIndex {
  readonly #path: string;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #isAwaited: () => boolean;
  readonly #waiting = new Map<number, Waiting>();
  #child: ChildProcess | null = null;
  #nextId = 1;
  #stopped = false;
  #notBeforeMs = 0;
  #idle: Timer | null = null;
  /** A new process must not open the file while the old one has it. */
  #retired: Promise<void> | null = null;

  /** `isAwaited`: whether a search waits. Only then does a process start at normal priority. */
  constructor(path: string, clock: Clock, logger: Logger, isAwaited = (): boolean => true) {
    this.#isAwaited = isAwaited;
    this.#path = path;
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Null while there is no child process. */
  get pid(): number | null {
    return this.#child?.pid ?? null;
  }

  /** In pages, since an answer is parsed in one turn. */
  async readProgress(): Promise<ProgressTable> {
    const progressById = new ProgressTable();
    for (let after: string | undefined = ''; after !== undefined;) {
      const answer = await this.#request({ kind: 'progress', after, limit: sliceItems });
      const page = answer.kind === 'progress' ? answer.progressById : [];
      for (const [id, progress] of page) progressById.set(id, progress);
      after = page[sliceItems - 1]?.[0];
    }
    return progressById;
  }

  async write(batch: IndexBatch): Promise<void> {
    await this.#request({ kind: 'write', batch });
  }

  async find(question: IndexQuestion): Promise<readonly Hit[]> {
    const answer = await this.#request({ kind: 'find', question });
    return answer.kind === 'found' ? answer.hits : [];
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#idle?.cancel();
    this.#refuseAll();
    const child = this.#child;
    this.#child = null;
    await this.#retired;
    await endInBackground(child, this.#clock);
  }

  async #request(operation: IndexOperation): Promise<Exclude<IndexAnswer, { id: null }>> {
    this.#idle?.cancel();
    this.#idle = null;
    await this.#retired;
    const isTooSoon = this.#child === null && this.#clock.monotonicMs() < this.#notBeforeMs;
    if (this.#stopped || isTooSoon || this.#waiting.size >= maxPending) throw unavailable();
    const child = this.#child ?? this.#spawn();
    const id = this.#nextId++;
    const answer = await new Promise<Exclude<IndexAnswer, { id: null }>>((resolve, reject) => {
      const deadline = this.#clock.after(answerTimeoutMs, () => child.kill('SIGKILL'));
      this.#waiting.set(id, { resolve, reject, deadline });
      // If this fails, the child process has ended, and its exit event rejects the request.
      child.send({ ...operation, id } satisfies IndexRequest, () => undefined);
    });
    if (answer.kind !== 'failed') return answer;
    this.#logger.warn({ cause: answer.cause }, 'the search index failed');
    throw unavailable();
  }

  #retire(): void {
    this.#idle = null;
    const child = this.#child;
    this.#child = null;
    this.#retired = endInBackground(child, this.#clock).then(() => {
      this.#retired = null;
    });
  }

  #spawn(): ChildProcess {
    const child = startInBackground({ program: 'search-index', args: [this.#path] }, this.#logger);
    if (child === null) {
      this.#notBeforeMs = this.#clock.monotonicMs() + respawnMs;
      throw unavailable();
    }
    this.#child = child;
    if (!this.#isAwaited()) giveWay(child, priorities.search, this.#logger);
    child.on('message', (answer: IndexAnswer) => {
      if (answer.id === null) giveWay(child, priorities.search, this.#logger);
      else this.#take(answer);
    });
    child.once('exit', (code, signal) => {
      if (this.#child !== child) return;
      this.#child = null;
      this.#notBeforeMs = this.#clock.monotonicMs() + respawnMs;
      this.#logger.warn({ code, signal }, 'the search process ended');
      this.#refuseAll();
    });
    return child;
  }

  #take(answer: Exclude<IndexAnswer, { id: null }>): void {
    const waiting = this.#waiting.get(answer.id);
    this.#waiting.delete(answer.id);
    waiting?.deadline.cancel();
    waiting?.resolve(answer);
    if (this.#waiting.size === 0) this.#idle ??= this.#clock.after(idleMs, () => this.#retire());
  }

  #refuseAll(): void {
    for (const { deadline, reject } of this.#waiting.values()) {
      deadline.cancel();
      reject(unavailable());
    }
    this.#waiting.clear();
  }
}

function unavailable(): CodedError {
  return new CodedError('UNAVAILABLE', 'The search index is not available now.');
}
