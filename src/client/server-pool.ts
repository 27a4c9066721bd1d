/**
 * Which node to try next, and when. Pure: the caller passes the time. Knows the addresses given by the user, and those that nodes report.
 */
import { CodedError } from '../base/errors.ts';
import { isLoopback } from '../base/loopback.ts';
import type { Random } from '../base/prng.ts';

/** Address of a node's HTTP port. */
export interface ServerAddress {
  readonly host: string;
  readonly port: number;
}

export interface Seed extends ServerAddress {
  /** The address is a proxy's, and is tried first. Otherwise the client finds that out when it has connected. */
  readonly isProxy?: boolean;
}

export interface Member {
  readonly id: number;
  readonly host: string;
  readonly httpPort: number;
}

/** A node as the pool sees it. Only the pool changes it. */
export interface Server {
  readonly address: ServerAddress;
  /** Node number; null until known. */
  readonly id: number | null;
  /** Consecutive failures. */
  readonly failures: number;
  /** Monotonic time before which it must not be dialled. */
  readonly notBeforeMs: number;
  /** A seed that is not the address of a member. Each connection may reach another node, and the members may be out of reach. */
  readonly isProxy: boolean;
  /** The last attempt succeeded. */
  readonly isReached: boolean;
  /** It could not be reached while a proxy worked, nor since: probably it is behind a firewall. */
  readonly isBlocked: boolean;
}

export interface Choice {
  readonly server: Server;
  /** 0: dial now. */
  readonly delayMs: number;
}

interface Entry {
  address: ServerAddress;
  id: number | null;
  failures: number;
  notBeforeMs: number;
  isProxy: boolean;
  isReached: boolean;
  isBlocked: boolean;
  /** Given by the user: kept even if the cluster does not list it. */
  readonly seed: boolean;
}

export const backOff = { firstMs: 20, maxMs: 1_000 } as const;
/** For addresses that fail while a proxy is in use: they usually never work, and browsers delay all WebSockets after many failures. */
const rareRetry = { firstMs: 4_000, factor: 4, maxMs: 600_000 } as const;
/** A proxy is tried this often before any address that is not known to work: it may take a while to leave out a dead node. */
const proxyAttempts = 3;

export const maxServers = 64;

/** Doubles from `firstMs` to `maxMs`, minus up to half at random, so that clients do not return all at once. */
export function backOffMs(failures: number, random: Random): number {
  const full = Math.min(backOff.maxMs, backOff.firstMs * 2 ** Math.min(16, Math.max(0, failures - 1)));
  return full * (1 - random.fraction() / 2);
}

/** When the server may be dialled. `inUse`: the server of a connection that works. */
function nextDialMs({ notBeforeMs, failures }: Server, inUse: Server | null): number {
  if (inUse?.isProxy !== true || failures === 0) return notBeforeMs;
  return notBeforeMs + Math.min(rareRetry.maxMs, rareRetry.firstMs * rareRetry.factor ** (failures - 1));
}

export class ServerPool {
  readonly #random: Random;
  #entries: Entry[];
  #leader: number | null = null;
  #hasProxyFailedLast = false;

  constructor(seeds: readonly Seed[], random: Random) {
    this.#random = random;
    this.#entries = [];
    for (const seed of seeds.slice(0, maxServers)) {
      const { host, port, isProxy = false } = seed;
      // A program's own dialer may use further fields of its seeds.
      const address = seed.isProxy === undefined ? seed : { host, port };
      if (this.#at(address) === undefined) this.#insert({ address, id: null, seed: true, isProxy });
    }
  }

  get servers(): readonly Server[] {
    return this.#entries;
  }

  get hasProxy(): boolean {
    return this.#entries.some(({ isProxy }) => isProxy);
  }

  get leader(): number | null {
    return this.#leader;
  }

  setLeader(id: number | null): void {
    this.#leader = id;
  }

  byId(id: number): Server | undefined {
    return this.#entries.find((entry) => entry.id === id);
  }

  /** Records which node answered at this address. An address serves one node, and a node has one address. */
  identify(server: Server, id: number): void {
    const entry = this.#entryOf(server);
    if (entry === undefined || entry.id === id) return;
    for (const other of this.#entries) if (other.id === id) other.id = null;
    entry.id = id;
    this.#entries = this.#entries.filter((other) => other.id !== null || other.seed);
  }

  /**
   * Takes over the members that a node reports. An address that works is kept even if the cluster reports another one for the same
   * node; one that fails is replaced, but a seed stays in the pool.
   */
  learn(members: readonly Member[]): void {
    for (const member of members.slice(0, maxServers)) this.#learnMember(member);
    const listed = new Set(members.map((member) => member.id));
    this.#entries = this.#entries.filter((entry) => entry.seed || entry.id === null || listed.has(entry.id));
  }

  #learnMember({ id, host, httpPort: port }: Member): void {
    const address = { host, port };
    const known = this.#entries.find((entry) => entry.id === id);
    if (known !== undefined) {
      const isOtherSeed = known.seed && !isSameNode(known.address, address);
      if (known.isReached) known.isProxy = isOtherSeed;
      if (known.failures === 0) return;
      if (!isOtherSeed) {
        known.address = address;
        return;
      }
      known.id = null;
    }
    const unnamed = this.#at(address);
    if (unnamed !== undefined) unnamed.id = id;
    else if (this.#entries.length < maxServers) this.#insert({ address, id, seed: false, isProxy: false });
  }

  /**
   * The node to dial: the leader if it may be dialled, else the one with the fewest failures; if none may be dialled yet, the one that may
   * be soonest. `except` is used only if there is no other, or if it is a proxy. Undefined if the pool is empty.
   */
  choose(nowMs: number, except: readonly Server[] = []): Choice | undefined {
    const others = this.#entries.filter((entry) => !except.includes(entry));
    const groups = [...this.#groupsWithProxy(others), others, this.#entries];
    return this.#best(groups.find((group) => group.length > 0) ?? [], nowMs, null);
  }

  /** Undefined if there is no other address. */
  chooseStandby(nowMs: number, inUse: Server): Choice | undefined {
    return this.#best(
      this.#entries.filter((entry) => entry !== inUse),
      nowMs,
      inUse,
    );
  }

  /** In order of preference; none without a proxy. A proxy that keeps failing gets every second attempt. */
  #groupsWithProxy(others: readonly Entry[]): readonly Entry[][] {
    const proxies = this.#entries.filter(({ isProxy }) => isProxy);
    if (proxies.length === 0) return [];
    return [
      others.filter(({ isReached }) => isReached),
      proxies.filter(({ failures }) => failures < proxyAttempts || !this.#hasProxyFailedLast),
      others.filter(({ isProxy }) => !isProxy),
    ];
  }

  /** For file transfers: nodes that work first, and the leader after its followers, to keep it free for requests. */
  addressesForBulk(): readonly ServerAddress[] {
    const weight = (entry: Entry): number => 2 * Math.min(1, entry.failures) + Number(this.#leads(entry));
    return this.#entries
      .filter(({ isProxy, isReached }) => !this.hasProxy || isProxy || isReached)
      .sort((a, b) => weight(a) - weight(b))
      .map(({ address }) => address);
  }

  connected(server: Server): void {
    const entry = this.#entryOf(server);
    if (entry === undefined) return;
    entry.isReached = true;
    entry.isBlocked = false;
    entry.failures = 0;
    entry.notBeforeMs = 0;
  }

  /** Records a failed dial or a lost connection. The node is no longer considered the leader. */
  failed(server: Server, nowMs: number): void {
    const entry = this.#entryOf(server);
    if (entry === undefined) return;
    this.#hasProxyFailedLast = entry.isProxy;
    if (!entry.isReached && !entry.isProxy)
      entry.isBlocked ||= this.#entries.some(({ isProxy, isReached }) => isProxy && isReached);
    entry.isReached = false;
    entry.failures += 1;
    entry.notBeforeMs = nowMs + backOffMs(entry.failures, this.#random);
    if (this.#leads(entry)) this.#leader = null;
  }

  /** The node is shutting down or full. A proxy is avoided only briefly, since it also leads to other nodes. */
  avoid(server: Server, nowMs: number, forMs: number): void {
    const entry = this.#entryOf(server);
    if (entry === undefined) return;
    entry.notBeforeMs = Math.max(entry.notBeforeMs, nowMs + (entry.isProxy ? backOff.firstMs : forMs));
  }

  /** At a random position, so that the first and the standby connections of many clients spread over the nodes. */
  #insert(fields: Pick<Entry, 'address' | 'id' | 'seed' | 'isProxy'>): void {
    const entry = { failures: 0, notBeforeMs: 0, isReached: false, isBlocked: false, ...fields };
    this.#entries.splice(this.#random.below(this.#entries.length + 1), 0, entry);
  }

  #best(entries: readonly Entry[], nowMs: number, inUse: Server | null): Choice | undefined {
    const [best] = entries
      .map((server) => ({ server, delayMs: Math.max(0, nextDialMs(server, inUse) - nowMs) }))
      .sort(
        (a, b) =>
          a.delayMs - b.delayMs ||
          Number(this.#leads(b.server)) - Number(this.#leads(a.server)) ||
          a.server.failures - b.server.failures,
      );
    return best;
  }

  #leads({ id }: Server): boolean {
    return id !== null && id === this.#leader;
  }

  #at(address: ServerAddress): Entry | undefined {
    return this.#entries.find((entry) => sameAddress(entry.address, address));
  }

  #entryOf(server: Server): Entry | undefined {
    return this.#entries.find((entry) => entry === server);
  }
}

/** Parses `HOST:PORT,HOST:PORT…`, with IPv6 hosts in brackets. Throws CodedError USAGE that quotes the invalid part. */
export function parseAddresses(text: string): ServerAddress[] {
  return text
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '')
    .map(parseAddress);
}

function parseAddress(text: string): ServerAddress {
  const match = /^(?:\[([0-9A-Fa-f:.]+)\]|([^\s:[\]]+)):(\d{1,5})$/.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3]);
  if (host === undefined || port < 1 || port > 65_535) {
    throw new CodedError('USAGE', `"${text}" is not HOST:PORT`);
  }
  return { host, port };
}

export function sameAddress(a: ServerAddress, b: ServerAddress): boolean {
  return a.port === b.port && a.host.toLowerCase() === b.host.toLowerCase();
}

/** Also true for two names of the loopback interface. */
export function isSameNode(a: ServerAddress, b: ServerAddress): boolean {
  return sameAddress(a, b) || (a.port === b.port && isLoopback(a.host) && isLoopback(b.host));
}
