import type { OutboundAnswer } from '../http/outbound-caller.ts';

interface Silence {
  failures: number;
  last: OutboundAnswer;
  isProbing: boolean;
}

/** Consecutive requests without an answer. */
const toleratedFailures = 3;
const maxServices = 1_000;

/** A push service that does not answer gets one request at a time, so that its timeouts do not hold up the other services. */
export class SilentServices {
  /** By origin. */
  readonly #silences = new Map<string, Silence>();

  /** While a silent service has a request, further ones fail at once with its last fault. */
  async call(origin: string, send: () => Promise<OutboundAnswer>): Promise<OutboundAnswer> {
    const silence = this.#silences.get(origin);
    if (silence === undefined || silence.failures < toleratedFailures)
      return this.#note(origin, await send());
    if (silence.isProbing) return silence.last;
    silence.isProbing = true;
    try {
      return this.#note(origin, await send());
    } finally {
      silence.isProbing = false;
    }
  }

  #note(origin: string, answer: OutboundAnswer): OutboundAnswer {
    const silence = this.#silences.get(origin);
    if (answer.kind === 'answered') {
      this.#silences.delete(origin);
    } else if (silence === undefined) {
      if (this.#silences.size >= maxServices) this.#silences.clear();
      this.#silences.set(origin, { failures: 1, last: answer, isProbing: false });
    } else {
      silence.failures += 1;
      silence.last = answer;
    }
    return answer;
  }
}
