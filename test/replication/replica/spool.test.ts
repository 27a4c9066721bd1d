import t from 'tap';
import { KIB, MIB } from '../../../src/base/limits.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { seededRandom } from '../../../src/base/prng.ts';
import { type Entry, entriesSize, type ProgressState } from '../../../src/raft/index.ts';
import { PackedLog } from '../../../src/replication/replica/packed-log.ts';
import { Spool } from '../../../src/replication/replica/spool.ts';
import { SpoolKeeper } from '../../../src/replication/replica/spool-keeper.ts';
import { MemoryDisk } from '../../harness/memory-disk.ts';
import { settle } from '../../harness/virtual-clock.ts';

/** Entries 1 to 100, ten in each term. */
function logOf(bytes: () => number): PackedLog {
  const log = new PackedLog({ index: 0, term: 0 });
  for (let index = 1; index <= 100; index++) {
    const data = new Uint8Array(bytes()).fill(index);
    log.append([{ index, term: Math.ceil(index / 10), type: 'normal', data }]);
  }
  return log;
}

t.test('spool: returns the entries and terms of the log, within the given limits', async (t) => {
  const random = seededRandom(1);
  const log = logOf(() => random.below(random.below(8) === 0 ? 1_200 * KIB : 100));
  const spool = new Spool(new MemoryDisk(), t.error);
  await spool.append(log, 11, 45, () => true);
  await spool.append(log, 45, 91, () => true);
  t.same([spool.firstIndex(91), spool.firstIndex(92)], [11, 92], 'it counts only if it reaches the log');
  const indexes = Array.from({ length: 81 }, (_, at) => 10 + at);
  t.same(
    indexes.map((index) => spool.term(index)),
    indexes.map((index) => log.term(index)),
  );
  const found: Entry[] = [];
  for (let tries = 0; found.length < 80 && tries < 200; tries++) {
    const [lo, count, maxBytes] = [11 + found.length, 1 + random.below(8), random.below(400)];
    const entries = spool.entries(lo, lo + count, maxBytes);
    if (entries.length > count || (entries.length > 1 && entriesSize(entries) > maxBytes)) t.fail(`at ${lo}`);
    found.push(...entries);
    await settle();
  }
  const brief = ({ data, ...rest }: Entry) => ({ ...rest, data: [data.length, data.at(0), data.at(-1)] });
  t.same(found.map(brief), log.entries(11, 91, Number.POSITIVE_INFINITY).map(brief));
});

function keeperOf(log: PackedLog, peers: { id: number; state: ProgressState; match: number }[]): SpoolKeeper {
  return new SpoolKeeper({
    disk: new MemoryDisk(),
    diskSpace: { freeSpace: null },
    compaction: { bytes: 4 * MIB },
    logger: silentLogger,
    memoryLog: () => log,
    peers: () => peers,
    snapshotIndex: () => null,
  });
}

t.test('spool: is kept for each peer that advances, also for one that was down at first', async (t) => {
  const log = logOf(() => 1);
  const slow = { id: 2, state: 'replicate' as const, match: 10 };
  const back = { id: 3, state: 'probe' as const, match: 20 };
  const keeper = keeperOf(log, [slow, back]);
  await keeper.keep(90, 0);
  log.compact(90);
  const firstAt = (nowMs: number): number => {
    keeper.tick(nowMs);
    return keeper.spool.firstIndex(91);
  };
  t.equal(firstAt(1), 11);
  [slow.match, back.match] = [100, 30];
  t.same([firstAt(50_000), firstAt(109_999), firstAt(110_000)], [31, 31, 91]);
});

t.test('spool: does not delay the compaction of a log that has outgrown it', async (t) => {
  const keeper = keeperOf(
    logOf(() => MIB),
    [{ id: 2, state: 'replicate', match: 0 }],
  );
  await keeper.keep(90, 0);
  t.equal(keeper.spool.files, 0);
});
