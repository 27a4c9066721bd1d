/** Nodes without gateways in one process: real files and real `level`, a network in memory, and a clock that the drill advances. */
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { Level } from 'level';
import type { Clock, Timer } from '../../../../src/base/clock.ts';
import { KIB } from '../../../../src/base/limits.ts';
import { silentLogger } from '../../../../src/base/logger.ts';
import { seededRandom } from '../../../../src/base/prng.ts';
import { ChatMachine } from '../../../../src/chat/machine.ts';
import type { ChatEvent, Result } from '../../../../src/chat/vocabulary/types.ts';
import type { Engine } from '../../../../src/replication/ports/engine.ts';
import { createEngine } from '../../../../src/replication/raft-engine.ts';
import { openDataDirectory, withRemedy } from '../../../../src/replication/storage/data-directory.ts';
import type { OpenLevel } from '../../../../src/store/database.ts';
import type { StateStore } from '../../../../src/store/state-store.ts';
import type { RecoveredLog } from '../../../../src/wal/log-store.ts';
import { nodeDisk } from '../../../../src/wal/node-disk.ts';
import { MemoryNetwork, MemoryTransport } from '../../memory-network.ts';
import { VirtualClock } from '../../virtual-clock.ts';

const CLUSTER = 'damage-drill';

/** Small enough that a few hundred messages create several segments, tables and compactions. */
const SEGMENT_BYTES = 8 * KIB;
const TABLE_BYTES = 32 * KIB;
const compaction = { entries: 800, bytes: 1e9, keepEntries: 200 };

const openSmallTables: OpenLevel = (path) =>
  new Level<string, Buffer>(path, {
    keyEncoding: 'utf8',
    valueEncoding: 'buffer',
    createIfMissing: false,
    writeBufferSize: TABLE_BYTES,
    maxFileSize: 2 * TABLE_BYTES,
  });

/** Its timers end with the node. */
class NodeClock implements Clock {
  readonly #clock: Clock;
  isActive = true;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  monotonicMs(): number {
    return this.#clock.monotonicMs();
  }

  wallMs(): number {
    return this.#clock.wallMs();
  }

  after(delayMs: number, action: () => void): Timer {
    return this.#clock.after(delayMs, () => {
      if (this.isActive) action();
    });
  }
}

export interface InProcessNode {
  readonly id: number;
  readonly engine: Engine<Result, ChatEvent>;
  readonly machine: ChatMachine;
  readonly store: StateStore;
  /** The recovered log. */
  readonly recovered: RecoveredLog;
  readonly fatal: readonly unknown[];
  /** Stops cleanly unless a fatal error occurred. */
  stop(): Promise<void>;
}

export class InProcessCluster {
  readonly clock = new VirtualClock();
  readonly network = new MemoryNetwork(this.clock);
  readonly #root: string;
  readonly #ids: readonly number[];
  #starts = 0;

  constructor(root: string, ids: readonly number[]) {
    this.#root = root;
    this.#ids = ids;
  }

  rootOf(id: number): string {
    return join(this.#root, `node-${id}`);
  }

  /** Rejects if the node refuses to start, and closes everything in that case. */
  async start(id: number): Promise<InProcessNode> {
    const clock = new NodeClock(this.clock);
    const random = seededRandom(++this.#starts);
    const root = this.rootOf(id);
    const disk = nodeDisk(root);
    const machine = new ChatMachine();
    const { identity, log, store, discarded, isLoaded } = await openDataDirectory({
      machine,
      cluster: CLUSTER,
      node: id,
      random53: () => Math.floor(random.fraction() * 2 ** 53),
      root,
      disk,
      clock,
      openLevel: openSmallTables,
      segmentBytes: SEGMENT_BYTES,
    });
    const recovered = { ...log.recovered };
    const transport = new MemoryTransport(this.network, { node: id, incarnation: identity.incarnation });
    const fatal: unknown[] = [];
    const nodes = this.#ids.map((node) => ({
      id: node,
      host: '127.0.0.1',
      peerPort: 7_100 + node,
      chatPort: 7_200 + node,
      httpPort: 7_300 + node,
    }));
    const handle = createEngine<Result, ChatEvent>({
      node: id,
      cluster: { name: CLUSTER, nodes },
      identity,
      log,
      store,
      discarded,
      disk,
      machine,
      isLoaded,
      transport,
      clock,
      random,
      logger: silentLogger,
      compaction,
      defer: (action) => void clock.after(0, action),
      onFatal: (error) => fatal.push(error),
      onRemoved: () => fatal.push(new Error('removed')),
    });
    const { engine } = handle;
    const stop = async (): Promise<void> => {
      await this.finish(engine.stop());
      transport.kill();
      // A failure was reported before.
      await store.close().catch(() => undefined);
      clock.isActive = false;
    };
    try {
      await handle.start();
    } catch (error) {
      await stop();
      throw withRemedy(error, id);
    }
    return { id, engine, machine, store, recovered, fatal, stop };
  }

  /**
   * Advances the clock until the condition holds. Returns false if it does not hold within `withinMs` of virtual time and the same real
   * time: files are real, and a busy machine may need longer than the virtual clock.
   */
  async advanceUntil(holds: () => boolean, withinMs = 30_000): Promise<boolean> {
    const endMs = this.clock.monotonicMs() + withinMs;
    while (this.clock.monotonicMs() < endMs) {
      if (holds()) return true;
      await this.clock.advance(1);
    }
    const slowEndMs = performance.now() + withinMs;
    while (performance.now() < slowEndMs) {
      if (holds()) return true;
      await delay(1);
      await this.clock.advance(1);
    }
    return holds();
  }

  async finish<Value>(promise: Promise<Value>): Promise<Value> {
    let settled = false;
    const mark = (): void => {
      settled = true;
    };
    promise.then(mark, mark);
    if (!(await this.advanceUntil(() => settled))) throw new Error('something never ended');
    return await promise;
  }
}
