/**
 * Limits each client address to a number of connections without a login, and to a number of failed logins and registrations in ten minutes.
 * Each node counts for itself. A connection that may still resume a session has a limit of its own, and is exempt once it has done so.
 */
import type { Clock } from '../../base/clock.ts';
import { type Logger, silentLogger } from '../../base/logger.ts';
import { type LimitKey, Refusals } from './refusals.ts';
import type { SharedAddresses } from './shared-addresses.ts';

export interface AddressBounds {
  /** 0 disables a limit. */
  readonly connectionsPerAddress: number;
  /** Failed logins after which new connections are refused. */
  readonly newConnectionsPerAddress: number;
  readonly registrationsPerAddress: number;
}

/** The decision about one connection, which reports back when it logs in or closes. */
export interface Admission {
  readonly kind: 'admitted' | 'refused';
  /** The limit that was reached; null if admitted. */
  readonly limit: LimitKey | null;
  /** The connection resumes no session, so it counts as one without a login. Returns the limit if it must be closed instead. */
  continueWithoutLogin(): LimitKey | null;
  /** The connection no longer counts against the limit. Idempotent. */
  loggedIn(): void;
  /** Idempotent. */
  readonly closed: () => void;
}

interface Usage {
  /** Connections without a login. */
  open: number;
  /** Connections that may still resume a session, such as standby connections. */
  resuming: number;
  /** Times of the last ten minutes, ascending. */
  readonly failed: number[];
  readonly registered: number[];
}

const windowMs = 10 * 60_000;
/** In addition to the room for connections without a login, and to one for each client that is logged in on another node. */
export const resumingPerAddress = 64;
/** Above it, the least recently seen address without a connection is forgotten. */
export const addressesKept = 10_000;

type Clients = Pick<SharedAddresses, 'count' | 'elsewhere'>;

export class AddressLimits {
  readonly refusals: Refusals;
  readonly #clock: Clock;
  readonly #bounds: AddressBounds;
  readonly #clients: Clients | null;
  readonly #usages = new Map<string, Usage>();

  constructor(
    clock: Clock,
    bounds: AddressBounds,
    logger: Logger = silentLogger,
    clients: Clients | null = null,
  ) {
    this.refusals = new Refusals(clock, logger);
    this.#clock = clock;
    this.#bounds = bounds;
    this.#clients = clients;
  }

  /** `mayResume`: the protocol of the connection can resume sessions. */
  open(address: string | null, mayResume: boolean): Admission {
    const { connectionsPerAddress, newConnectionsPerAddress } = this.#bounds;
    if (address === null || connectionsPerAddress + newConnectionsPerAddress === 0) return unlimited;
    const usage = this.#usageOf(address);
    const limit = mayResume ? this.#resumingLimitOf(usage, address) : this.#limitOf(usage);
    if (limit === null) return this.#admitted(usage, address, mayResume);
    this.refusals.note(limit, address);
    return { ...unlimited, kind: 'refused', limit };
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

  /** Takes back the last registration of the address, which the node could not carry out. */
  unregister(address: string | null): void {
    if (address !== null) this.#usages.get(networkOf(address))?.registered.pop();
  }

  get addresses(): number {
    return this.#usages.size;
  }

  /** The limit that another connection without a login would exceed, or null. */
  #limitOf({ open, failed }: Pick<Usage, 'open' | 'failed'>): LimitKey | null {
    if (isReached(open, this.#bounds.connectionsPerAddress)) return 'connectionsPerAddress';
    return isReached(failed.length, this.#bounds.newConnectionsPerAddress)
      ? 'newConnectionsPerAddress'
      : null;
  }

  #resumingLimitOf({ open, resuming, failed }: Usage, address: string): LimitKey | null {
    const excess = resuming - resumingPerAddress - (this.#clients?.elsewhere(networkOf(address)) ?? 0);
    return excess < 0 ? null : this.#limitOf({ open: open + excess, failed });
  }

  #admitted(usage: Usage, address: string, mayResume: boolean): Admission {
    let state: 'resuming' | 'open' | 'logged-in' | 'closed' = mayResume ? 'resuming' : 'open';
    const count = (by: 1 | -1): void => {
      if (state === 'resuming' || state === 'open') usage[state] += by;
      else if (state === 'logged-in' && mayResume) this.#clients?.count(networkOf(address), by);
    };
    const become = (next: typeof state): void => {
      if (state === 'closed' || state === next) return;
      count(-1);
      state = next;
      count(1);
    };
    count(1);
    return {
      kind: 'admitted',
      limit: null,
      continueWithoutLogin: () => {
        if (state !== 'resuming') return null;
        const limit = this.#limitOf(this.#usageOf(address));
        if (limit === null) become('open');
        else this.refusals.note(limit, address);
        return limit;
      },
      loggedIn: () => {
        // A successful login forgives one typing error. A browser logs in over HTTP, and then resumes its session.
        const isBlocked = isReached(usage.failed.length, this.#bounds.newConnectionsPerAddress);
        if (state === 'open' || (state === 'resuming' && !isBlocked)) usage.failed.pop();
        become('logged-in');
      },
      closed: () => become('closed'),
    };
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

const nothing = (): void => undefined;
const unlimited: Admission = {
  kind: 'admitted',
  limit: null,
  continueWithoutLogin: () => null,
  loggedIn: nothing,
  closed: nothing,
};
