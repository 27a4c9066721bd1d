/**
 * Who is online in the cluster. Not replicated: each node sends the others its own list, then changes, and a digest every second. A node
 * that missed something requests the list again.
 */
import type { Clock, Timer } from '../base/clock.ts';
import { Listeners } from '../base/listeners.ts';
import type { Random } from '../base/prng.ts';
import type { AccountId, ConversationId } from '../chat/vocabulary/types.ts';
import type { PeerBus } from '../replication/ports/engine.ts';
import { decodePresence, encodePresence, type PresenceFrame } from './presence-codec.ts';
import { AccountSet, Departures, RemoteList } from './presence-lists.ts';

export const digestMs = 1_000;
/** How long a node's users count as online after its last link was lost. */
export const graceMs = 1_000;
/** How long a node may be silent before its users count as offline. */
export const silenceMs = 2_500;
/** Who reconnects within this time was online throughout, for instance after a failover or a page reload. */
export const returnMs = 10_000;
/** Changes within this time share a frame. The first one is sent at once. */
const gatherMs = 5;
/** Minimum time between two requests for a node's list. */
const askMs = 200;
/** Accounts in one frame. */
export const frameAccounts = 500;
const epochs = 2 ** 32;

export class Presence {
  readonly #clock: Clock;
  readonly #bus: PeerBus;
  readonly #epoch: number;
  /** Connections of each account on this node, and the start of the first one. */
  readonly #connections = new Map<AccountId, { readonly count: number; readonly sinceMs: number }>();
  /** The accounts that other nodes were told about. */
  readonly #announced = new AccountSet();
  readonly #departures = new Departures(returnMs);
  readonly #touched = new Set<AccountId>();
  readonly #remotes = new Map<number, RemoteList>();
  readonly #unsubscribe: readonly (() => void)[];
  #sequence = 0;
  #gathering: Timer | null = null;
  #digest: Timer | null = null;
  #malformed = 0;
  readonly #changeListeners = new Listeners<[accounts: readonly AccountId[] | null]>();
  readonly #noteListeners = new Listeners<[note: unknown]>();
  readonly #leaveListeners = new Set<(account: AccountId) => void>();
  readonly #typingListeners = new Set<(account: AccountId, conversation: ConversationId) => void>();

  constructor(clock: Clock, random: Random, bus: PeerBus) {
    this.#clock = clock;
    this.#bus = bus;
    this.#epoch = random.below(epochs);
    this.#unsubscribe = [
      bus.onMessage((node, payload) => this.#receive(node, payload)),
      bus.onPeer((node, up) => this.#peer(node, up)),
    ];
    for (const node of bus.peers()) this.#peer(node, true);
    this.#armDigest();
  }

  /** Number of malformed frames since the start. */
  get malformed(): number {
    return this.#malformed;
  }

  /** Counts an account once for each node that it is connected to. */
  get onlineAtMost(): number {
    let count = this.#connections.size;
    for (const remote of this.#remotes.values()) count += remote.size;
    return count;
  }

  isOnline(account: AccountId): boolean {
    if (this.#connections.has(account)) return true;
    for (const remote of this.#remotes.values()) if (remote.has(account)) return true;
    return false;
  }

  /** Whether anybody is connected to the other node; also true while that is unknown. */
  mayBeOn(node: number): boolean {
    return this.#remotes.get(node)?.mayHaveAccounts ?? true;
  }

  /** Everyone online in the cluster, by the time since when they are. */
  online(): readonly { readonly account: AccountId; readonly sinceMs: number }[] {
    const since = new Map<AccountId, number>();
    const note = (account: AccountId, sinceMs: number): void => {
      since.set(account, Math.min(sinceMs, since.get(account) ?? sinceMs));
    };
    for (const [account, { sinceMs }] of this.#connections) note(account, sinceMs);
    for (const remote of this.#remotes.values()) {
      for (const [account, sinceMs] of remote.list()) note(account, sinceMs);
    }
    const all = Array.from(since, ([account, sinceMs]) => ({ account, sinceMs }));
    return all.sort((a, b) => a.sinceMs - b.sinceMs || a.account - b.account);
  }

  /** Calls the listener with the accounts that may have come online or gone offline; null: any account. */
  onChange(listener: (accounts: readonly AccountId[] | null) => void): () => void {
    return this.#changeListeners.add(listener);
  }

  /** For notes of other nodes. */
  onNote(listener: (note: unknown) => void): () => void {
    return this.#noteListeners.add(listener);
  }

  /** Sends JSON to the other nodes, without retries. */
  announceNote(note: object): void {
    this.#broadcast({ kind: 'note', note });
  }

  /** Calls the listener when an account's last connection to this node has closed. */
  onLeave(listener: (account: AccountId) => void): () => void {
    this.#leaveListeners.add(listener);
    return () => this.#leaveListeners.delete(listener);
  }

  /** For accounts on other nodes. */
  onTyping(listener: (account: AccountId, conversation: ConversationId) => void): () => void {
    this.#typingListeners.add(listener);
    return () => this.#typingListeners.delete(listener);
  }

  /** Tells the other nodes, without retries. */
  announceTyping(account: AccountId, conversation: ConversationId): void {
    this.#broadcast({ kind: 'typing', account, conversation });
  }

  /** Registers a connection of the account. Returns an idempotent function that ends it. */
  connect(account: AccountId): () => void {
    const known = this.#connections.get(account);
    const sinceMs = known?.sinceMs ?? this.#onlineSince(account);
    this.#connections.set(account, { count: (known?.count ?? 0) + 1, sinceMs });
    this.#touch(account);
    let connected = true;
    return () => {
      if (!connected) return;
      connected = false;
      const left = (this.#connections.get(account)?.count ?? 1) - 1;
      if (left > 0) this.#connections.set(account, { count: left, sinceMs });
      else {
        this.#connections.delete(account);
        this.#departures.note(account, sinceMs, this.#clock.monotonicMs());
        for (const listener of this.#leaveListeners) listener(account);
      }
      this.#touch(account);
    };
  }

  /** Sends pending changes, then stops. */
  stop(): void {
    this.sendChanges();
    this.#gathering?.cancel();
    this.#digest?.cancel();
    for (const unsubscribe of this.#unsubscribe) unsubscribe();
    for (const remote of this.#remotes.values()) remote.drop();
    this.#remotes.clear();
  }

  #touch(account: AccountId): void {
    this.#changeListeners.notify([account]);
    this.#touched.add(account);
    if (this.#gathering !== null) return;
    this.sendChanges();
    this.#gathering = this.#clock.after(gatherMs, () => {
      this.#gathering = null;
      this.sendChanges();
    });
  }

  /** Sends pending changes now. */
  sendChanges(): void {
    const touched = [...this.#touched];
    this.#touched.clear();
    const up = touched.filter((account) => this.#connections.has(account) && !this.#announced.has(account));
    const down = touched.filter((account) => !this.#connections.has(account) && this.#announced.has(account));
    for (const account of up) this.#announced.add(account, this.#sinceOf(account));
    for (const account of down) this.#announced.delete(account);
    for (let from = 0; from < up.length || from < down.length; from += frameAccounts) {
      this.#sequence += 1;
      const [some, others] = [up.slice(from, from + frameAccounts), down.slice(from, from + frameAccounts)];
      this.#broadcast({
        kind: 'delta',
        epoch: this.#epoch,
        sequence: this.#sequence,
        up: some,
        since: some.map((account) => this.#sinceOf(account)),
        down: others,
      });
    }
  }

  /** For an account whose first connection to this node begins now. */
  #onlineSince(account: AccountId): number {
    const times = [this.#departures.since(account, this.#clock.monotonicMs())];
    for (const remote of this.#remotes.values()) times.push(remote.since(account));
    return Math.min(Math.floor(this.#clock.wallMs()), ...times.filter((time) => time !== undefined));
  }

  #sinceOf(account: AccountId): number {
    return this.#connections.get(account)?.sinceMs ?? 0;
  }

  #broadcast(frame: PresenceFrame): void {
    this.#bus.broadcast(encodePresence(frame));
  }

  #armDigest(): void {
    this.#digest = this.#clock.after(
      digestMs,
      () => {
        this.#armDigest();
        this.#broadcast({
          kind: 'digest',
          epoch: this.#epoch,
          sequence: this.#sequence,
          count: this.#announced.size,
          checksum: this.#announced.checksum,
        });
        const now = this.#clock.monotonicMs();
        this.#departures.expire(now);
        for (const remote of this.#remotes.values())
          if (now - remote.lastReceivedMs > silenceMs) this.#forget(remote);
      },
      digestMs / 2,
    );
  }

  #peer(node: number, up: boolean): void {
    const remote = this.#remote(node);
    if (up) {
      remote.keep();
      this.#sendList(node);
    } else {
      remote.leave(this.#clock.after(graceMs, () => this.#forget(remote)));
    }
  }

  #forget(remote: RemoteList): void {
    const accounts = remote.list().map(([account]) => account);
    remote.forget();
    this.#changeListeners.notify(accounts);
  }

  #remote(node: number): RemoteList {
    const known = this.#remotes.get(node);
    if (known !== undefined) return known;
    const remote = new RemoteList(this.#clock.monotonicMs(), (account, sinceMs) =>
      this.#departures.note(account, sinceMs, this.#clock.monotonicMs()),
    );
    this.#remotes.set(node, remote);
    return remote;
  }

  #sendList(node: number): void {
    const all = this.#announced.list();
    const parts = Math.max(1, Math.ceil(all.length / frameAccounts));
    for (let part = 0; part < parts; part++) {
      const some = all.slice(part * frameAccounts, (part + 1) * frameAccounts);
      const frame = {
        kind: 'list',
        epoch: this.#epoch,
        sequence: this.#sequence,
        part,
        parts,
        accounts: some.map(([account]) => account),
        since: some.map(([, sinceMs]) => sinceMs),
      } as const;
      this.#bus.sendTo(node, encodePresence(frame));
    }
  }

  #receive(node: number, payload: Uint8Array): void {
    const frame = decodePresence(payload);
    if (frame === null) {
      this.#malformed += 1;
      return;
    }
    if (frame.kind === 'ask') {
      this.#sendList(node);
      return;
    }
    if (frame.kind === 'note') {
      this.#noteListeners.notify(frame.note);
      return;
    }
    if (frame.kind === 'typing') {
      for (const listener of [...this.#typingListeners]) listener(frame.account, frame.conversation);
      return;
    }
    const now = this.#clock.monotonicMs();
    const remote = this.#remote(node);
    const complete = remote.receive(frame, now);
    if (frame.kind === 'list' || !complete) this.#changeListeners.notify(null);
    else if (frame.kind === 'delta') this.#changeListeners.notify([...frame.up, ...frame.down]);
    if (complete || now - remote.askedMs < askMs) return;
    remote.askedMs = now;
    this.#bus.sendTo(node, encodePresence({ kind: 'ask' }));
  }
}
