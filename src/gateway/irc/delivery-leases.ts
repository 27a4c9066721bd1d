/**
 * A lease says to the other nodes: "this device is reading, and I have sent it everything up to this log index". It counts only if its node
 * fails before it ends. Leases are not replicated: a lost one repeats messages, and a lost revocation lasts until the lease expires.
 */
import { type Static, Type } from '@sinclair/typebox';
import { Value } from '@sinclair/typebox/value';
import type { Clock } from '../../base/clock.ts';
import { Coalescer } from '../../delivery/coalescer.ts';
import type { Presence } from '../../delivery/presence.ts';
import { type Device, type DeviceCursor, deviceKey } from './device-cursors.ts';

const noteSchema = Type.Object({
  node: Type.Integer(),
  leases: Type.Array(
    Type.Object({
      account: Type.Integer({ minimum: 0 }),
      device: Type.String(),
      index: Type.Integer({ minimum: 0 }),
      /** Relative, because the clocks of nodes differ. */
      remainingMs: Type.Number(),
    }),
  ),
});
type Note = Static<typeof noteSchema>;

interface Lease extends DeviceCursor {
  /** On this node's monotonic clock. */
  readonly endMs: number;
}

/** Bounds the work for a busy group with thousands of readers. */
const leasesPerMs = 5;

export class DeliveryLeases {
  readonly #clock: Clock;
  readonly #presence: Presence;
  readonly #node: number;
  readonly #outgoing: Coalescer<Lease>;
  /** By node and device, in order of arrival. */
  readonly #received = new Map<number, Map<string, Lease>>();
  readonly #unsubscribe: () => void;

  constructor(clock: Clock, presence: Presence, node: number) {
    this.#clock = clock;
    this.#presence = presence;
    this.#node = node;
    this.#outgoing = new Coalescer<Lease>({
      clock,
      propose: (leases) => this.#broadcast(leases).then(() => true),
      keyOf: deviceKey,
      join: (_known, lease) => lease,
      // A crash repeats the messages of this time.
      flushMs: 0,
      batchFacts: 128,
      waitingFacts: 65_536,
    });
    this.#unsubscribe = presence.onNote((note) => {
      if (Value.Check(noteSchema, note)) this.#receive(note);
    });
  }

  announce({ account, device }: Device, index: number, endMs: number): void {
    this.#outgoing.add({ account, device, index, endMs });
  }

  revoke(device: Device): void {
    this.announce(device, 0, this.#clock.monotonicMs());
  }

  /** Removes the leases of a failed node, and returns those that have not ended. */
  takeOver(node: number): readonly DeviceCursor[] {
    const leases = [...(this.#received.get(node)?.values() ?? [])];
    this.#received.delete(node);
    return leases.filter(({ endMs }) => endMs > this.#clock.monotonicMs());
  }

  flush(): Promise<void> {
    return this.#outgoing.flush();
  }

  stop(): void {
    this.#unsubscribe();
    this.#outgoing.stop();
  }

  async #broadcast(batch: readonly Lease[]): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    const leases = batch.map(({ account, device, index, endMs }) => ({
      account,
      device,
      index,
      remainingMs: Math.floor(endMs - nowMs),
    }));
    this.#presence.announceNote({ node: this.#node, leases } satisfies Note);
    await new Promise<void>((resolve) => this.#clock.after(batch.length / leasesPerMs, resolve));
  }

  #receive({ node, leases }: Note): void {
    const nowMs = this.#clock.monotonicMs();
    const known = this.#received.get(node) ?? new Map<string, Lease>();
    this.#received.set(node, known);
    for (const { account, device, index, remainingMs } of leases) {
      const key = deviceKey({ account, device });
      known.delete(key);
      known.set(key, { account, device, index, endMs: nowMs + remainingMs });
    }
    for (const [key, { endMs }] of known) {
      if (endMs > nowMs) break;
      known.delete(key);
    }
  }
}
