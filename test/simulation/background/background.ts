/** What outlives the processes of a run: the indexes on the disks, the receivers and the writer. */
import type { Random } from '../../../src/base/prng.ts';
import type { ClientOptions } from '../../../src/client/types.ts';
import type { MachineDisk } from '../disk.ts';
import { type NodeParts, NodeTasks } from './node-tasks.ts';
import { Receivers } from './receivers.ts';
import { StoredIndex, simulatedIndex } from './simulated-index.ts';
import { Writer } from './writer.ts';

export class Background {
  readonly receivers: Receivers;
  writer: Writer | null = null;
  readonly #hasFaults: () => boolean;
  readonly #indexes = new Map<MachineDisk, StoredIndex>();

  constructor(random: Random, hasFaults: () => boolean) {
    this.#hasFaults = hasFaults;
    this.receivers = new Receivers(random, hasFaults);
  }

  tasksOf(parts: NodeParts, disk: MachineDisk): NodeTasks {
    // After a failure the indexer compares everything again, which would hide an event that it misses.
    const hasFaults = parts.random.below(2) === 0 ? this.#hasFaults : (): boolean => false;
    const index = simulatedIndex({ ...parts, stored: this.indexOn(disk), hasFaults });
    return new NodeTasks(parts, index, this.receivers);
  }

  startWriter(options: ClientOptions): void {
    this.writer = new Writer(options);
    void this.writer.run(this.#hasFaults);
  }

  indexOn(disk: MachineDisk): StoredIndex {
    return this.#indexes.getOrInsertComputed(disk, () => new StoredIndex());
  }

  /** Of all indexes so far. */
  get transactions(): number {
    return this.#indexes.values().reduce((sum, { batches }) => sum + batches.length, 0);
  }

  /** Removes the temporary files. */
  async close(): Promise<void> {
    for (const index of this.#indexes.values()) await index.remove();
  }
}
