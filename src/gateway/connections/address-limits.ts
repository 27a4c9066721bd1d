/**
 * Limits each client address to a number of connections without a login, and to a number of failed logins and registrations in ten minutes.
 * Each node counts for itself. A connection that resumes a session is exempt.
 */
import type { Clock } from '../../base/clock.ts';
import { type Logger, silentLogger } from '../../base/logger.ts';
import { type LimitKey, Refusals } from './refusals.ts';

export interface AddressBounds {
  /** 0 disables a limit. */
  readonly connectionsPerAddress: number;
  /** Failed logins after which new connections are refused. */
  readonly newConnectionsPerAddress: number;
  readonly registrationsPerAddress: number;
}

/** The decision about one connection, which reports back when it logs in or closes. */
export interface Admission {
  /** `resume-only`: over the limit; its first request must resume a logged-in session. */
  readonly kind: 'free' | 'resume-only' | 'refused';
  /** The limit that was reached; null for `free`. */
  readonly limit: LimitKey | null;
  /** The connection no longer counts against the limit. Idempotent. */
  loggedIn(): void;
  /** Idempotent. */
  readonly closed: () => void;
}

interface Usage {
  /** Connections without a login. */
  open: number;
  /** Connections over the limit that may still resume a session. */
  resuming: number;
  /** Times of the last ten minutes, ascending. */
  readonly failed: number[];
  readonly registered: number[];
}

const windowMs = 10 * 60_000;
const resumingPerAddress = 64;
/** Above it, the least recently seen address without a connection is forgotten. */
export const addressesKept = 10_000;

export class AddressLimits {
  readonly refusals: Refusals;
  readonly #clock: Clock;
  readonly #bounds: AddressBounds;
  readonly #usages = new Map<string, Usage>();

  constructor(clock: Clock, bounds: AddressBounds, logger: Logger = silentLogger) {
    this.refusals = new Refusals(clock, logger);
    this.#clock = clock;
    this.#bounds = bounds;
  }

  /** `mayResume`: the protocol of the connection can resume sessions. */
  open(address: string | null, mayResume: boolean): Admission {
    const { connectionsPerAddress, newConnectionsPerAddress } = this.#bounds;
    if (address === null || connectionsPerAddress + newConnectionsPerAddress === 0) return unlimited;
    const usage = this.#usageOf(address);
    const limit = isReached(usage.open, connectionsPerAddress)
      ? 'connectionsPerAddress'
      : isReached(usage.failed.length, newConnectionsPerAddress)
        ? 'newConnectionsPerAddress'
        : null;
    if (limit === null) return this.#admitted(usage);
    if (!mayResume || usage.resuming >= resumingPerAddress) {
      this.refusals.note(limit, address);
      return { kind: 'refused', limit, loggedIn: nothing, closed: nothing };
    }
    usage.resuming += 1;
    const leave = once((hasLoggedIn: boolean) => {
      usage.resuming -= 1;
      if (!hasLoggedIn) this.refusals.note(limit, address);
    });
    return { kind: 'resume-only', limit, loggedIn: () => leave(true), closed: () => leave(false) };
  }

  failed(address: string | null): void {
    const { newConnectionsPerAddress } = this.#bounds;
    if (address === null || newConnectionsPerAddress === 0) return;
    const { failed } = this.#usageOf(address);
    failed.push(this.#clock.monotonicMs());
    if (failed.length > newConnectionsPerAddress) failed.shift();
  }

  /** Counts a registration. Returns null, or the milliseconds until another one is allowed. */
  register(address: string | null): number | null {
    const { registrationsPerAddress } = this.#bounds;
    if (address === null || registrationsPerAddress === 0) return null;
    const { registered } = this.#usageOf(address);
    const nowMs = this.#clock.monotonicMs();
    if (isReached(registered.length, registrationsPerAddress)) {
      this.refusals.note('registrationsPerAddress', address);
      return (registered[0] ?? nowMs) + windowMs - nowMs;
    }
    registered.push(nowMs);
    return null;
  }

  get addresses(): number {
    return this.#usages.size;
  }

  #admitted(usage: Usage): Admission {
    usage.open += 1;
    const leave = once(() => {
      usage.open -= 1;
    });
    const loggedIn = once(() => {
      leave();
      // A successful login forgives one typing error.
      usage.failed.pop();
    });
    return { kind: 'free', limit: null, loggedIn, closed: leave };
  }

  #usageOf(address: string): Usage {
    const key = networkOf(address);
    const usage = this.#usages.get(key) ?? { open: 0, resuming: 0, failed: [], registered: [] };
    this.#usages.delete(key);
    this.#usages.set(key, usage);
    const sinceMs = this.#clock.monotonicMs() - windowMs;
    for (const times of [usage.failed, usage.registered]) {
      while ((times[0] ?? Number.POSITIVE_INFINITY) <= sinceMs) times.shift();
    }
    if (this.#usages.size > addressesKept) this.#forgetOne();
    return usage;
  }

  #forgetOne(): void {
    for (const [key, { open, resuming }] of this.#usages) {
      if (open + resuming > 0) continue;
      this.#usages.delete(key);
      return;
    }
  }
}

/** The key that an address is counted under: providers give each customer an IPv6 /64, so all of it counts as one address. */
export function networkOf(address: string): string {
  const mapped = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i.exec(address);
  if (mapped?.[1] !== undefined) return mapped[1];
  if (!address.includes(':')) return address;
  const [head = '', tail] = address.toLowerCase().split('%')[0]?.split('::') ?? [];
  const before = head === '' ? [] : head.split(':');
  const after = tail === undefined || tail === '' ? [] : tail.split(':');
  const zeros = Array.from({ length: Math.max(0, 8 - before.length - after.length) }, () => '0');
  const groups = tail === undefined ? before : [...before, ...zeros, ...after];
  return `${groups.slice(0, 4).join(':')}::/64`;
}

function isReached(count: number, limit: number): boolean {
  return limit > 0 && count >= limit;
}

function once<Arguments extends unknown[]>(
  action: (...args: Arguments) => void,
): (...args: Arguments) => void {
  let done = false;
  return (...args) => {
    if (done) return;
    done = true;
    action(...args);
  };
}

const nothing = (): void => undefined;
const unlimited: Admission = { kind: 'free', limit: null, loggedIn: nothing, closed: nothing };
