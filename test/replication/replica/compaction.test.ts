import t from 'tap';
import { Compaction, type CompactionSettings } from '../../../src/replication/replica/compaction.ts';

const settings: CompactionSettings = { entries: 20, bytes: 1_000, keepEntries: 10 };

/** A log and a state whose positions the test controls. */
class FakeReplica {
  first = 1;
  applied = 0;
  syncedIndex = 0;
  readonly cuts: number[] = [];
  readonly faults: unknown[] = [];
  #flushed: (() => void) | null = null;
  readonly compaction: Compaction;

  constructor(bytes = 0) {
    this.compaction = new Compaction(
      {
        settings,
        store: this,
        firstIndex: () => this.first,
        appliedIndex: () => this.applied,
        compact: async (index) => {
          this.cuts.push(index);
          this.first = index + 1;
        },
        fatal: (error) => this.faults.push(error),
      },
      bytes,
    );
  }

  flush(): Promise<void> {
    return new Promise((resolve) => {
      this.#flushed = resolve;
    });
  }

  get isFlushing(): boolean {
    return this.#flushed !== null;
  }

  async synced(index: number): Promise<void> {
    this.syncedIndex = index;
    this.#flushed?.();
    this.#flushed = null;
    // The log is compacted in the same turn, after a few promises.
    await new Promise((resolve) => setImmediate(resolve));
  }
}

t.test('compaction: entries that are applied but not synced stay in the log', async (t) => {
  const replica = new FakeReplica();
  replica.applied = 30;
  replica.compaction.check();
  t.ok(replica.isFlushing);
  t.same(replica.cuts, [], 'nothing is removed before the state is on disk');
  // Entries are applied while the state is written.
  replica.applied = 60;
  await replica.synced(30);
  t.same(replica.cuts, [20], 'ten entries before the synced index are kept, whatever was applied since');
});

t.test(
  'compaction: removes nothing while the synced state is too close to the first log entry',
  async (t) => {
    const replica = new FakeReplica();
    replica.first = 50;
    replica.applied = 80;
    replica.compaction.check();
    await replica.synced(55);
    t.same(replica.cuts, []);
    replica.compaction.check();
    await replica.synced(80);
    t.same(replica.cuts, [70], 'the next compaction removes entries');
  },
);

t.test('compaction: starts at a number of entries or bytes', async (t) => {
  const replica = new FakeReplica();
  replica.applied = 19;
  replica.compaction.check();
  t.notOk(replica.isFlushing, 'below both limits');
  replica.compaction.appended(1_000);
  replica.compaction.check();
  t.ok(replica.isFlushing, 'the limit of bytes is reached');
  replica.applied = 100;
  await replica.synced(19);
  t.same(replica.cuts, [10], 'half of a short log is kept');
  replica.applied = 29;
  replica.compaction.check();
  t.notOk(replica.isFlushing, 'the count of bytes restarts after a compaction');
  t.same(replica.faults, []);
});

t.test('compaction: reports a failure to compact the log', async (t) => {
  const faults: unknown[] = [];
  const compaction = new Compaction(
    {
      settings,
      store: { syncedIndex: 30, flush: async () => undefined },
      firstIndex: () => 1,
      appliedIndex: () => 30,
      compact: () => Promise.reject(new Error('no disk')),
      fatal: (error) => faults.push(error),
    },
    0,
  );
  compaction.check();
  await new Promise((resolve) => setImmediate(resolve));
  t.match(faults, [{ message: 'no disk' }]);
});
