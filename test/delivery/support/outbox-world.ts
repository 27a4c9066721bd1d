/** One node and its readers, in virtual time. */

import { limits } from '../../../src/base/limits.ts';
import { encodeProposal } from '../../../src/chat/commands/proposal-codec.ts';
import type { Command } from '../../../src/chat/commands/registry.ts';
import type { ChatEvent } from '../../../src/chat/vocabulary/types.ts';
import { crowdReaders } from '../../../src/delivery/deferred-events.ts';
import { Hub } from '../../../src/delivery/hub.ts';
import { Outbox } from '../../../src/delivery/outbox.ts';
import type { Push, Sink } from '../../../src/delivery/ports.ts';
import { SharedPushes } from '../../../src/delivery/shared-pushes.ts';
import { SharedReads } from '../../../src/delivery/shared-reads.ts';
import type { AppliedEvents } from '../../../src/replication/ports/engine.ts';
import type { StateStore } from '../../../src/store/state-store.ts';
import { textTo } from '../../chat/support/world.ts';
import { FakeCluster, type FakeEngine } from '../../harness/fake-engine.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';

/** Size reported for each push; five pushes fill the window. */
export const pushBytes = limits.outboxBytes / 5;
export const names = ['ann', 'bob', 'cleo'];

/** A group of all accounts. */
export const group = '#team';

/** One node with three accounts, whose reads of the store take virtual time. */
export class World {
  readonly clock = new VirtualClock();
  readonly cluster = new FakeCluster();
  readonly engine: FakeEngine;
  readonly hub: Hub;
  readonly store: Pick<StateStore, 'readStream'>;
  readonly #sharedReads: SharedReads;
  readonly #sharedPushes = new SharedPushes(this.clock);
  readMs = 0;
  reads = 0;
  /** Applied but not yet published: the view is ahead of the hub, as it is while several entries are applied. */
  readonly #unpublished: AppliedEvents<ChatEvent>[] = [];
  readonly accounts: readonly number[];

  /** With `crowd`, the group is so large that the hub serves it in slices, 1 ms apart, and defers its reactions. `crowdSize`: its further members and subscribers. */
  constructor(options: { readonly crowd?: boolean; readonly crowdSize?: number } = {}) {
    this.engine = this.cluster.node(1);
    this.engine.isHeld = true;
    const { crowd = false, crowdSize = crowd ? crowdReaders.notices : 0 } = options;
    const absent = Array.from({ length: crowdSize }, (_, at) => `absent${at}`);
    const all = [...names, ...absent];
    for (const name of all) this.append(null, { kind: 'register', name, passwordHash: 'x' });
    this.engine.applyAll();
    const members = all.map((name) => this.engine.machine.accountByName(name)?.id ?? 0);
    this.accounts = members.slice(0, names.length);
    for (const account of members) {
      this.append(account, {
        kind: 'join-group',
        name: 'team',
        seen: null,
        create: true,
        passwordHash: null,
      });
    }
    this.engine.applyAll();
    this.hub = new Hub(
      this.engine.machine,
      this.engine.index,
      (action) => this.clock.after(1, action),
      this.clock,
    );
    this.#subscribeCrowd(crowdSize);
    this.engine.onApplied((applied) => this.#unpublished.push(applied));
    this.engine.onReset((index) => {
      this.publish();
      this.hub.reset(index);
    });
    this.store = {
      readStream: async (stream, range) => {
        this.reads++;
        if (this.readMs > 0) await new Promise<void>((resolve) => this.clock.after(this.readMs, resolve));
        return this.engine.store.readStream(stream, range);
      },
    };
    this.#sharedReads = new SharedReads(this.store, this.clock);
  }

  #subscribeCrowd(size: number): void {
    const ignore = (): void => undefined;
    const account = this.accounts[1] ?? 0;
    for (let at = 0; at < size; at++) {
      this.hub.subscribe({
        account,
        message: ignore,
        amended: ignore,
        advanced: ignore,
        receipt: ignore,
        group: ignore,
        changed: () => undefined,
        accountDeleted: ignore,
        reset: ignore,
      });
    }
  }

  get ports() {
    return {
      hub: this.hub,
      view: this.engine.machine,
      clock: this.clock,
      store: this.store,
      sharedPushes: this.#sharedPushes,
      sharedReads: this.#sharedReads,
    };
  }

  apply(count = Number.POSITIVE_INFINITY): void {
    this.engine.applyAll(count);
    this.publish();
  }

  /** Publishes all entries as one batch. */
  applyTogether(): void {
    this.engine.applyAll();
    const events = this.#unpublished.splice(0).flatMap((applied) => applied.events);
    this.hub.publish({ index: this.engine.index, events });
  }

  publish(): void {
    for (const applied of this.#unpublished.splice(0)) this.hub.publish(applied);
  }

  append(account: number | null, command: Command): void {
    const actor = account === null ? null : { account, session: null };
    this.cluster.append(encodeProposal({ numbering: null, actor, command }));
  }

  send(from: number, to: number, text: string): void {
    this.append(this.accounts[from] ?? 0, textTo(names[to] ?? group, text));
  }
}

export class Reader implements Sink {
  readonly #world: World;
  readonly account: number;
  readonly lags = false;
  awaitsFlush = false;
  readonly seen: Push[] = [];
  readonly cuts: string[] = [];
  caughtUps: number[] = [];
  #queue: Push[] = [];
  #outbox: Outbox | null = null;

  constructor(world: World, account: number) {
    this.#world = world;
    this.account = account;
  }

  get isOpen(): boolean {
    return this.#outbox !== null;
  }

  get queued(): number {
    return this.#queue.length;
  }

  /** Starts at the first message, or after the last one received. */
  open(): void {
    if (this.#outbox !== null) return;
    const after = this.seen.at(-1)?.message.index;
    this.#outbox = new Outbox(this.#world.ports, {
      account: this.account,
      start:
        after === undefined
          ? { kind: 'delivered', delivered: () => 0, lobbyAfter: null }
          : { kind: 'after', index: after },
      sink: this,
      accountDeleted: () => undefined,
      backlogMessages: 7,
    });
  }

  drop(): void {
    this.#outbox?.close();
    this.#outbox = null;
    this.#queue = [];
  }

  take(count: number): void {
    const taken = this.#queue.splice(0, count);
    this.seen.push(...taken);
    this.#outbox?.taken(taken.length * pushBytes);
  }

  push(push: Push): number {
    this.#queue.push(push);
    return pushBytes;
  }

  caughtUp(index: number): void {
    this.caughtUps.push(index);
  }

  cut(code: string): void {
    this.cuts.push(code);
    this.drop();
  }
}
