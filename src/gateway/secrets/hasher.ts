/**
 * Hashes passwords in one child process: `limits.hashConcurrency` at a time, `limits.hashQueue` waiting, the rest are refused with BUSY. The
 * child starts with the first request and ends when it has had none for a minute. One that dies is replaced, and its requests are tried once
 * more.
 */
import type { ChildProcess } from 'node:child_process';
import { endInBackground, giveWay, priorities, startInBackground } from '../../base/background-process.ts';
import type { Clock, Timer } from '../../base/clock.ts';
import { CodedError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { Logger } from '../../base/logger.ts';
import type { HashReply, HashRequest } from './hasher-messages.ts';

/**
 * Rejects with `CodedError` BUSY when the queue is full, or when waiting or hashing takes more than `limits.operationMs`. Rejects with
 * UNAVAILABLE while this node cannot hash at all, so that clients ask another one.
 */
export interface Hasher {
  /** Returns argon2id in PHC format. The password must be normalised and bounded. */
  hash(password: string): Promise<string>;
  /** `hash` null, for an unknown user, costs the same and is false. */
  verify(hash: string | null, password: string): Promise<boolean>;
  /** Requests waiting or running. */
  readonly load: number;
  alarms?(): readonly string[];
  stop(): Promise<void>;
}

type Request = HashRequest extends infer Kind ? (Kind extends HashRequest ? Omit<Kind, 'id'> : never) : never;

interface Job {
  readonly request: Request;
  readonly resolve: (value: string | boolean) => void;
  readonly reject: (error: CodedError) => void;
  deadline: Timer;
  attempts: number;
}

const maxAttempts = 2;
/** On an overloaded machine a start outlasts the first requests, and another child would be no faster. */
const startMs = 60_000;
/** After this time without a request, the child's memory is given back. */
const idleMs = 60_000;
/** Delay before replacing a child that died without a single reply: the next one may die too. */
const respawnMs = 1_000;
/** After this many children in a row that gave no reply, requests no longer wait for the next one. */
const maxFailedChildren = 2;
/** How often a broken hasher tries another child. */
const probeMs = 10_000;

export class ChildHasher implements Hasher {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #waiting: Job[] = [];
  readonly #running = new Map<number, Job>();
  #child: ChildProcess | null = null;
  /** The deadline of a child that has not reported its start. */
  #starting: Timer | null = null;
  #answered = false;
  #failedChildren = 0;
  #respawn: Timer | null = null;
  #idle: Timer | null = null;
  #nextId = 1;
  #stopped = false;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  get load(): number {
    return this.#waiting.length + this.#running.size;
  }

  /** Null while no child runs. */
  get pid(): number | null {
    return this.#child?.pid ?? null;
  }

  get #isBroken(): boolean {
    return this.#failedChildren >= maxFailedChildren;
  }

  alarms(): readonly string[] {
    return this.#isBroken
      ? ['passwords: the hashing process fails, so this node checks no passwords; see its log']
      : [];
  }

  async hash(password: string): Promise<string> {
    const value = await this.#ask({ kind: 'hash', password });
    if (typeof value !== 'string') throw new CodedError('INTERNAL');
    return value;
  }

  async verify(hash: string | null, password: string): Promise<boolean> {
    return (await this.#ask({ kind: 'verify', hash, password })) === true;
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#respawn?.cancel();
    this.#endStart();
    this.#idle?.cancel();
    for (const job of [...this.#waiting.splice(0), ...this.#running.values()]) this.#refuse(job);
    this.#running.clear();
    const child = this.#child;
    this.#child = null;
    await endInBackground(child, this.#clock);
  }

  #ask(request: Request): Promise<string | boolean> {
    return this.#isBroken ? Promise.reject(unavailable()) : this.#enqueue(request);
  }

  #enqueue(request: Request): Promise<string | boolean> {
    return new Promise((resolve, reject) => {
      if (this.#stopped || this.load >= limits.hashQueue + limits.hashConcurrency) {
        reject(new CodedError('BUSY'));
        return;
      }
      const deadline = this.#clock.after(limits.operationMs, () => this.#expire(job));
      const job: Job = { request, resolve, reject, deadline, attempts: 0 };
      this.#waiting.push(job);
      this.#idle?.cancel();
      this.#idle = null;
      if (this.#child === null && this.#respawn === null) this.#spawn();
      this.#feed();
    });
  }

  #feed(): void {
    const child = this.#child;
    while (child?.connected && this.#starting === null && this.#running.size < limits.hashConcurrency) {
      const job = this.#waiting.shift();
      if (job === undefined) return;
      const id = this.#nextId++;
      job.attempts += 1;
      // After a long queue little of the first deadline is left, and a child that misses a deadline is killed.
      job.deadline.cancel();
      job.deadline = this.#clock.after(limits.operationMs, () => this.#expire(job));
      this.#running.set(id, job);
      // When sending fails the child has exited, and `#exited` tries the job again.
      child.send({ id, ...job.request }, () => undefined);
    }
  }

  #answer(answer: Exclude<HashReply, { id: null }>): void {
    this.#answered = true;
    this.#failedChildren = 0;
    const job = this.#running.get(answer.id);
    this.#running.delete(answer.id);
    if (job !== undefined) {
      job.deadline.cancel();
      if (answer.ok) job.resolve(answer.value);
      else job.reject(new CodedError('INTERNAL'));
    }
    this.#feedOrRest();
  }

  #feedOrRest(): void {
    this.#feed();
    if (this.load === 0) this.#idle ??= this.#clock.after(idleMs, () => this.#retire());
  }

  /** Refuses a job at its deadline. A child that still runs it hangs, and is replaced. */
  #expire(job: Job): void {
    const at = this.#waiting.indexOf(job);
    if (at >= 0) this.#waiting.splice(at, 1);
    for (const [id, running] of this.#running) {
      if (running !== job) continue;
      this.#running.delete(id);
      this.#child?.kill('SIGKILL');
    }
    this.#refuse(job);
  }

  #refuse(job: Job): void {
    job.deadline.cancel();
    job.reject(this.#isBroken || this.#starting !== null ? unavailable() : new CodedError('BUSY'));
  }

  #retire(): void {
    this.#idle = null;
    const child = this.#child;
    this.#child = null;
    void endInBackground(child, this.#clock);
  }

  #spawn(): void {
    this.#answered = false;
    this.#idle?.cancel();
    this.#idle = null;
    const env = { UV_THREADPOOL_SIZE: String(limits.hashConcurrency) };
    const child = startInBackground({ program: 'hasher', env }, this.#logger);
    if (child === null) {
      this.#spawnLater();
      return;
    }
    this.#child = child;
    child.on('message', (answer: HashReply) => {
      if (answer.id === null) this.#started(child);
      else this.#answer(answer);
    });
    child.once('exit', (code, signal) => this.#exited(child, code, signal));
    this.#starting = this.#clock.after(startMs, () => child.kill('SIGKILL'));
  }

  #started(child: ChildProcess): void {
    if (this.#child !== child) return;
    this.#endStart();
    giveWay(child, priorities.hashing, this.#logger);
    if (this.#isBroken) this.#enqueue({ kind: 'verify', hash: null, password: '' }).catch(() => undefined);
    this.#feedOrRest();
  }

  #endStart(): void {
    this.#starting?.cancel();
    this.#starting = null;
  }

  #exited(child: ChildProcess, code: number | null, signal: string | null): void {
    if (this.#child !== child) return;
    this.#child = null;
    this.#endStart();
    this.#logger.warn({ code, signal }, 'the hashing process ended; it is replaced');
    const jobs = [...this.#running.values()];
    this.#running.clear();
    for (const job of jobs.reverse()) {
      if (job.attempts < maxAttempts) this.#waiting.unshift(job);
      else this.#refuse(job);
    }
    this.#spawnLater();
  }

  #spawnLater(): void {
    if (!this.#answered) this.#failedChildren += 1;
    if (this.#isBroken) for (const job of this.#waiting.splice(0)) this.#refuse(job);
    const delayMs = this.#isBroken ? probeMs : respawnMs;
    this.#respawn = this.#clock.after(this.#answered ? 0 : delayMs, () => {
      this.#respawn = null;
      if (!this.#stopped && (this.#isBroken || this.#waiting.length > 0)) this.#spawn();
    });
  }
}

function unavailable(): CodedError {
  return new CodedError('UNAVAILABLE', 'This node cannot check passwords now, try another.');
}
