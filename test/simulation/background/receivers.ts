/** The services outside the cluster. During the faults they can be slow, fail, or accept a request whose answer is lost. */
import type { Random } from '../../../src/base/prng.ts';
import type {
  OutboundAnswer,
  OutboundCall,
  OutboundCaller,
} from '../../../src/gateway/http/outbound-caller.ts';
import type { PushRunnerOptions } from '../../../src/gateway/push/push-runner.ts';
import type { Host } from '../host.ts';

export interface AcceptedRequest {
  readonly hook: number;
  readonly sequence: number;
  readonly id: string | undefined;
}

export const answerTo = (hook: number, sequence: number): string => `answer ${hook} ${sequence}`;

const failed = { kind: 'failed', fault: 'simulated' } as const;

export class Receivers {
  /** In the order of their arrival. */
  readonly requests: AcceptedRequest[] = [];
  /** Conversations of the accepted notifications. */
  readonly notified = new Set<string>();
  readonly #attempted = new Set<string>();
  readonly #random: Random;
  readonly #hasFaults: () => boolean;

  constructor(random: Random, hasFaults: () => boolean) {
    this.#random = random;
    this.#hasFaults = hasFaults;
  }

  callerOf(host: Host): OutboundCaller {
    return { call: (call, signal) => this.#exchange(host, signal, failed, () => this.#answer(call)) };
  }

  senderOf(host: Host): PushRunnerOptions['sender'] {
    const failure = { ...failed, retryMs: 0 };
    return {
      send: ({ message: { conversation } }, signal) =>
        this.#exchange(host, signal, failure, () => {
          // Only the first attempt fails: a notification is given up after a few.
          const isFirst = !this.#attempted.has(conversation);
          this.#attempted.add(conversation);
          if (isFirst && this.#happens(4)) return failure;
          this.notified.add(conversation);
          return { kind: 'done' } as const;
        }),
    };
  }

  #answer({ headers, body }: OutboundCall): OutboundAnswer {
    const { type, data } = JSON.parse(String(body));
    // A command that fails is not repeated.
    const fails = (): boolean => type === 'message' && this.#happens(30);
    if (fails()) return { kind: 'answered', status: 500 };
    this.requests.push({ hook: data.hook, sequence: data.sequence, id: headers['webhook-id'] });
    if (fails()) return failed;
    const content = {
      headers: { 'content-type': 'application/json' },
      body: Buffer.from(JSON.stringify({ text: answerTo(data.hook, data.sequence) })),
      isComplete: true,
    };
    return { kind: 'answered', status: 200, ...('responseUrl' in data && { content }) };
  }

  /** A request still arrives after it is aborted, or its node has died. */
  #exchange<Answer, Failure>(
    host: Host,
    signal: AbortSignal,
    failure: Failure,
    receive: () => Answer,
  ): Promise<Answer | Failure> {
    const { world } = host;
    const delayMs = (): number => this.#random.below(this.#happens(50) ? 3_000 : 30);
    const { promise, resolve } = Promise.withResolvers<Answer | Failure>();
    const abort = (): void => resolve(failure);
    signal.addEventListener('abort', abort);
    world.after(delayMs(), 'client', null, () => {
      const answer = receive();
      world.after(delayMs(), 'client', host, () => resolve(answer));
    });
    return promise.finally(() => signal.removeEventListener('abort', abort));
  }

  #happens(oneIn: number): boolean {
    return this.#hasFaults() && this.#random.below(oneIn) === 0;
  }
}
