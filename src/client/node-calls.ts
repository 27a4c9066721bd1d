/**
 * HTTP requests to any node that answers, followers first, to keep the leader free for requests. After a failure the next node is tried;
 * after a failure of each, with a growing pause.
 */
import type { Clock, Timer } from '../base/clock.ts';
import { type ErrorCode, errorTable } from '../base/errors.ts';
import type { Random } from '../base/prng.ts';
import type { HttpAnswer, HttpCaller, HttpRequest } from './ports.ts';
import { backOffMs, type ServerAddress, sameAddress } from './server-pool.ts';
import type { Session } from './types.ts';

export interface NodeCallsOptions {
  readonly http: HttpCaller;
  readonly clock: Clock;
  readonly random: Random;
  /** The nodes known now, the preferred one first. */
  readonly addresses: () => readonly ServerAddress[];
  readonly session: () => Session;
  /** Gives up after this time without a success. */
  readonly giveUpMs: number;
  readonly isClosed: () => boolean;
}

/** A refusal that neither a repetition nor another node would change. */
export class CallRefused extends Error {
  readonly code: ErrorCode;
  constructor(code: ErrorCode, text: string) {
    super(text);
    this.name = 'CallRefused';
    this.code = code;
  }
}

const defaultAnswerBytes = 1_048_576;
const idleMs = 20_000;
/** After this time without an answer, the first call also goes to the next node. */
const hedgeMs = 1_000;

export type Call = Pick<HttpRequest, 'method' | 'path' | 'body'> & {
  readonly headers?: Readonly<Record<string, string>>;
  readonly mostBytes?: number;
};

/** Serves one transfer, which makes one call at a time. */
export class NodeCalls {
  readonly #options: NodeCallsOptions;
  #current: ServerAddress | null = null;
  /** Consecutive failures. */
  #failures = 0;
  /** Consecutive refusals for lack of disk space. */
  #fullDisks = 0;
  #succeededMs: number;
  #hasSucceeded = false;

  constructor(options: NodeCallsOptions) {
    this.#options = options;
    this.#succeededMs = options.clock.monotonicMs();
  }

  /** Repeats the call until a node accepts it, so it must be idempotent. Rejects with `CallRefused`. */
  async call(call: Call): Promise<HttpAnswer> {
    let cause: string = errorTable.UNAVAILABLE.text;
    for (;;) {
      const answer = await (this.#hasSucceeded ? this.#try(this.#address(), call) : this.#hedge(call));
      const refusal = answer && refusalIn(answer);
      if (answer !== null && refusal === null) {
        this.#succeededMs = this.#options.clock.monotonicMs();
        this.#hasSucceeded = true;
        this.#failures = 0;
        this.#fullDisks = 0;
        return answer;
      }
      if (refusal !== null && (!errorTable[refusal.code].retry || this.#isEveryDiskFull(refusal)))
        throw refusal;
      cause = refusal?.message ?? cause;
      await this.#moveOn(cause);
    }
  }

  /** A single attempt on the current node, whose outcome does not matter. */
  async callOnce(call: Call): Promise<void> {
    await this.#try(this.#address(), call);
  }

  useNextNode(): void {
    const current = this.#current;
    if (current === null) return;
    const known = this.#options.addresses();
    const index = known.findIndex((address) => sameAddress(address, current));
    this.#current = known[(index + 1) % known.length] ?? null;
  }

  /** Also asks the other nodes while the first is silent, since its machine may be off. Only for the first call, which is small. */
  async #hedge(call: Call): Promise<HttpAnswer | null> {
    const { clock, addresses } = this.#options;
    const first = this.#address();
    if (first === null) return null;
    const others = addresses().filter((address) => !sameAddress(address, first));
    let timers: readonly Timer[] = [];
    const [address, answer] = await new Promise<[ServerAddress, HttpAnswer | null]>((resolve, reject) => {
      const ask = async (asked: ServerAddress): Promise<void> => {
        const reply = await this.#try(asked, call);
        if (asked === first || (reply !== null && refusalIn(reply) === null)) resolve([asked, reply]);
      };
      ask(first).catch(reject);
      timers = others.map((other, at) =>
        clock.after((at + 1) * hedgeMs, () => void ask(other).catch(reject)),
      );
    });
    for (const timer of timers) timer.cancel();
    this.#current = address;
    return answer;
  }

  async #try(address: ServerAddress | null, call: Call): Promise<HttpAnswer | null> {
    if (address === null) return null;
    const { http, session } = this.#options;
    const { id, secret } = session();
    const headers = { authorization: `Bearer ${id}.${secret}`, ...call.headers };
    const request = { ...call, headers, idleMs, mostBytes: call.mostBytes ?? defaultAnswerBytes };
    // Every failure has the same remedy: another node.
    return http.call(address, request).catch(() => null);
  }

  /** True after each node refused twice: then the user decides whether to wait. */
  #isEveryDiskFull({ code }: CallRefused): boolean {
    this.#fullDisks = code === 'LOW_SPACE' ? this.#fullDisks + 1 : 0;
    return this.#fullDisks > 2 * this.#options.addresses().length;
  }

  #address(): ServerAddress | null {
    const known = this.#options.addresses();
    const current = this.#current;
    if (current === null || !known.some((address) => sameAddress(address, current))) {
      this.#current = known[0] ?? null;
    }
    return this.#current;
  }

  async #moveOn(cause: string): Promise<void> {
    const { clock, random, addresses, giveUpMs, isClosed } = this.#options;
    if (isClosed()) throw new CallRefused('UNAVAILABLE', 'The client is closed.');
    if (clock.monotonicMs() - this.#succeededMs > giveUpMs) throw new CallRefused('UNAVAILABLE', cause);
    if (this.#current !== null) this.#failures += 1;
    this.useNextNode();
    const rounds = Math.floor(this.#failures / Math.max(1, addresses().length));
    await new Promise<void>((resolve) => clock.after(backOffMs(rounds + 1, random), resolve));
  }
}

function refusalIn({ status, body }: HttpAnswer): CallRefused | null {
  if (status >= 200 && status < 300) return null;
  const { code, detail } = parseProblem(body);
  if (code !== null) return new CallRefused(code, detail ?? errorTable[code].text);
  return status >= 500 || status === 429
    ? new CallRefused('BUSY', errorTable.BUSY.text)
    : new CallRefused('BAD_REQUEST', `The node answered ${status}.`);
}

/** RFC 9457 problem details. */
function parseProblem(body: Uint8Array): {
  readonly code: ErrorCode | null;
  readonly detail: string | null;
} {
  try {
    const problem: unknown = JSON.parse(new TextDecoder().decode(body));
    if (typeof problem !== 'object' || problem === null) return { code: null, detail: null };
    const code = 'code' in problem && isErrorCode(problem.code) ? problem.code : null;
    const detail = 'detail' in problem && typeof problem.detail === 'string' ? problem.detail : null;
    return { code, detail };
  } catch {
    return { code: null, detail: null };
  }
}

function isErrorCode(value: unknown): value is ErrorCode {
  return typeof value === 'string' && Object.hasOwn(errorTable, value);
}
