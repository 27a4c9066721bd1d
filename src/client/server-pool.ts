/**
 * Which node to try next, and when. Pure: the caller passes the time. Knows the addresses given by the user, and those that nodes report.
 */
import { CodedError } from '../base/errors.ts';
import type { Random } from '../base/prng.ts';

/** Address of a node's HTTP port. */
export interface ServerAddress {
  readonly host: string;
  readonly port: number;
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
  /** Given by the user: kept even if the cluster does not list it. */
  readonly seed: boolean;
}

export const backOff = { firstMs: 20, maxMs: 1_000 } as const;
export const maxServers = 64;

/** Doubles from `firstMs` to `maxMs`, minus up to half at random, so that clients do not return all at once. */
export function backOffMs(failures: number, random: Random): number {
  const full = Math.min(backOff.maxMs, backOff.firstMs * 2 ** Math.min(16, Math.max(0, failures - 1)));
  return full * (1 - random.fraction() / 2);
}

export class ServerPool {
  readonly #random: Random;
  #entries: Entry[];
  #leader: number | null = null;

  constructor(seeds: readonly ServerAddress[], random: Random) {
    this.#random = random;
    this.#entries = [];
    for (const address of seeds.slice(0, maxServers)) {
      const entry = { address, id: null, failures: 0, notBeforeMs: 0, seed: true };
      if (this.#at(address) === undefined) this.#insert(entry);
    }
  }

  get servers(): readonly Server[] {
    return this.#entries;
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
   * node; one that fails is replaced.
   */
  learn(members: readonly Member[]): void {
    for (const member of members.slice(0, maxServers)) {
      const address = { host: member.host, port: member.httpPort };
      const known = this.#entries.find((entry) => entry.id === member.id);
      if (known !== undefined) {
        if (known.failures > 0 && !sameAddress(known.address, address)) known.address = address;
        continue;
      }
      const unnamed = this.#at(address);
      if (unnamed !== undefined) unnamed.id = member.id;
      else if (this.#entries.length < maxServers)
        this.#insert({ address, id: member.id, failures: 0, notBeforeMs: 0, seed: false });
    }
    const listed = new Set(members.map((member) => member.id));
    this.#entries = this.#entries.filter((entry) => entry.seed || entry.id === null || listed.has(entry.id));
  }

  /**
   * The node to dial: the leader if it may be dialled, else the one with the fewest failures; if none may be dialled yet, the one that may
   * be soonest. `except` is used only if there is no other. Undefined if the pool is empty.
   */
  choose(nowMs: number, except: readonly Server[] = []): Choice | undefined {
    const others = this.#entries.filter((entry) => !except.some((server) => this.#entryOf(server) === entry));
    const candidates = others.length > 0 ? others : this.#entries;
    const best = candidates.reduce<Entry | undefined>(
      (chosen, entry) => (chosen === undefined || this.#isBetter(entry, chosen, nowMs) ? entry : chosen),
      undefined,
    );
    return best === undefined ? undefined : { server: best, delayMs: Math.max(0, best.notBeforeMs - nowMs) };
  }

  /** For file transfers: nodes that work first, and the leader after its followers, to keep it free for requests. */
  addressesForBulk(): readonly ServerAddress[] {
    const weight = (entry: Entry): number =>
      2 * Math.min(1, entry.failures) + (entry.id !== null && entry.id === this.#leader ? 1 : 0);
    return [...this.#entries].sort((a, b) => weight(a) - weight(b)).map(({ address }) => address);
  }

  connected(server: Server): void {
    const entry = this.#entryOf(server);
    if (entry === undefined) return;
    entry.failures = 0;
    entry.notBeforeMs = 0;
  }

  /** Records a failed dial or a lost connection. The node is no longer considered the leader. */
  failed(server: Server, nowMs: number): void {
    const entry = this.#entryOf(server);
    if (entry === undefined) return;
    entry.failures += 1;
    entry.notBeforeMs = nowMs + backOffMs(entry.failures, this.#random);
    if (entry.id !== null && entry.id === this.#leader) this.#leader = null;
  }

  /** The node is shutting down or full. */
  avoid(server: Server, nowMs: number, forMs: number): void {
    const entry = this.#entryOf(server);
    if (entry !== undefined) entry.notBeforeMs = Math.max(entry.notBeforeMs, nowMs + forMs);
  }

  /** At a random position, so that the first and the standby connections of many clients spread over the nodes. */
  #insert(entry: Entry): void {
    this.#entries.splice(this.#random.below(this.#entries.length + 1), 0, entry);
  }

  #isBetter(a: Entry, b: Entry, nowMs: number): boolean {
    const [waitA, waitB] = [Math.max(0, a.notBeforeMs - nowMs), Math.max(0, b.notBeforeMs - nowMs)];
    if (waitA !== waitB) return waitA < waitB;
    const leads = (entry: Entry): boolean => entry.id !== null && entry.id === this.#leader;
    if (leads(a) !== leads(b)) return leads(a);
    return a.failures < b.failures;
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
