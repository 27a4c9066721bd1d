/**
 * Tells the other nodes from which addresses many clients are logged in here, as from an office behind one router. Each of them opens a
 * standby connection to another node, and authenticates there only in a failover.
 */
import { type Static, Type } from '@sinclair/typebox';
import { Value } from '@sinclair/typebox/value';
import type { Clock, Timer } from '../../base/clock.ts';
import type { Presence } from '../../delivery/presence.ts';

/** Fewer are not announced: they fit the limit of any address. So the note of a full node has at most 2,500 entries. */
const minSharingClients = 8;
export const announceMs = 1_000;
/** How long a note is valid. Long enough for all clients of a failed node to reconnect. */
export const noteLifetimeMs = 5 * 60_000;

const noteSchema = Type.Object({
  node: Type.Integer(),
  clientsByNetwork: Type.Array(Type.Tuple([Type.String(), Type.Integer({ minimum: 0 })])),
});
type Note = Static<typeof noteSchema>;
type Notes = Pick<Presence, 'announceNote' | 'onNote'>;

/** A `network` is a result of `networkOf`. */
export class SharedAddresses {
  readonly #node: number;
  readonly #clock: Clock;
  readonly #notes: Notes;
  readonly #own = new Map<string, number>();
  /** The newest note of each node. */
  readonly #others = new Map<
    number,
    { readonly clients: ReadonlyMap<string, number>; readonly untilMs: number }
  >();
  readonly #unsubscribe: () => void;
  #timer: Timer | null = null;

  constructor(node: number, clock: Clock, notes: Notes) {
    this.#node = node;
    this.#clock = clock;
    this.#notes = notes;
    this.#unsubscribe = notes.onNote((note) => {
      if (!Value.Check(noteSchema, note)) return;
      const untilMs = clock.monotonicMs() + noteLifetimeMs;
      this.#others.set(note.node, { clients: new Map(note.clientsByNetwork), untilMs });
    });
  }

  /** Counts a client that has logged in on this node, or has left it. */
  count(network: string, by: 1 | -1): void {
    const clients = (this.#own.get(network) ?? 0) + by;
    if (clients > 0) this.#own.set(network, clients);
    else this.#own.delete(network);
    if (by > 0 && clients >= minSharingClients && this.#timer === null) this.#announce();
  }

  /** Clients that are logged in on other nodes. */
  elsewhere(network: string): number {
    const nowMs = this.#clock.monotonicMs();
    let sum = 0;
    for (const { clients, untilMs } of this.#others.values()) {
      if (nowMs < untilMs) sum += clients.get(network) ?? 0;
    }
    return sum;
  }

  stop(): void {
    this.#timer?.cancel();
    this.#unsubscribe();
  }

  #announce(): void {
    const clientsByNetwork: Note['clientsByNetwork'] = [];
    for (const entry of this.#own) if (entry[1] >= minSharingClients) clientsByNetwork.push(entry);
    this.#notes.announceNote({ node: this.#node, clientsByNetwork } satisfies Note);
    this.#timer =
      clientsByNetwork.length === 0 ? null : this.#clock.after(announceMs, () => this.#announce());
  }
}
