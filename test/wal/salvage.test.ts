/** Recovery of a damaged log from the applied state: only if no later acknowledged data can be missing. */
import t from 'tap';
import { LogDamage } from '../../src/wal/damage.ts';
import { openLog } from '../../src/wal/log.ts';
import type { LogStart } from '../../src/wal/log-store.ts';
import { MemoryDisk } from '../harness/memory-disk.ts';
import { entry, FOUNDING, hardState, openSmall, start } from './support/logs.ts';

const SEAL = 'wal/seal';

function openCovered(disk: MemoryDisk, applied: LogStart): ReturnType<typeof openLog> {
  return openLog({ disk, directory: 'wal', applied });
}

/** A log sealed at entry 10 of term 1, then a vote in term 7 in a new segment, sealed again. */
async function sealedTwice(): Promise<{ readonly disk: MemoryDisk; readonly firstSeal: Uint8Array }> {
  const disk = new MemoryDisk();
  let log = await openSmall(disk, 1_000_000);
  await log.restart(FOUNDING, false);
  for (let i = 1; i <= 10; i++) await log.append({ hardState: hardState(1, 1, i - 1), entries: [entry(i)] });
  await log.seal();
  const firstSeal = disk.contentOf(SEAL);
  log = await openSmall(disk, 1_000_000);
  await log.restart(start(5), true);
  await log.append({ hardState: hardState(7, 3, 10), entries: [] });
  await log.seal();
  return { disk, firstSeal };
}

t.test('applied: a log with a stale seal is rejected, so that no later vote is lost', async (t) => {
  const { disk, firstSeal } = await sealedTwice();
  disk.plant(SEAL, firstSeal);
  await t.rejects(openCovered(disk, start(10)), LogDamage);
});

t.test(
  'applied: a log with a damaged older segment is repaired from the state and keeps its newest vote',
  async (t) => {
    const { disk } = await sealedTwice();
    const [oldest = ''] = disk.files().filter((path) => path !== SEAL);
    disk.plant(oldest, disk.contentOf(oldest).subarray(0, 100));
    const log = await openCovered(disk, start(10));
    const { hardState: votes, start: begin, entries, repaired } = log.recovered;
    t.strictSame([votes, begin?.index, entries.length], [hardState(7, 3, 10), 10, 0]);
    t.match(repaired, oldest);
    await log.close();
    const again = await openSmall(disk);
    t.strictSame(again.recovered.hardState, hardState(7, 3, 10), 'the vote is kept after another start');
    await again.close();
  },
);

t.test('applied: a state whose last entry has another term does not repair the log', async (t) => {
  const disk = new MemoryDisk();
  const log = await openSmall(disk, 300);
  await log.restart(FOUNDING, false);
  for (let i = 1; i <= 10; i++) await log.append({ hardState: hardState(1, 1, i - 1), entries: [entry(i)] });
  await log.seal();
  const [oldest = ''] = disk.files().filter((path) => path !== SEAL);
  disk.plant(oldest, disk.contentOf(oldest).subarray(0, 100));
  await t.rejects(openCovered(disk, start(10, 2)), LogDamage);
  await (await openCovered(disk, start(10))).close();
});

t.test('applied: after a crash during the repair, the log has all its entries or is refused', async (t) => {
  const disk = new MemoryDisk();
  const log = await openSmall(disk, 900);
  await log.restart(FOUNDING, false);
  for (let i = 1; i <= 13; i++) await log.append({ hardState: hardState(1, 1, i - 1), entries: [entry(i)] });
  await log.seal();
  await disk.remove(disk.files().find((path) => path !== SEAL) ?? '');
  const open = (at: MemoryDisk) =>
    openLog({ disk: at, directory: 'wal', applied: start(11), segmentBytes: 900 });
  const images: MemoryDisk[] = [];
  disk.before = async () => {
    for (let bytes = 0; bytes < 400; bytes += 20) images.push(disk.image({ kind: 'first-bytes', bytes }));
  };
  await (await open(disk)).close();
  const outcomes = images.map((image) =>
    open(image).then(
      ({ recovered }) => recovered.entries.at(-1)?.index,
      ({ code }) => code,
    ),
  );
  t.strictSame([...new Set(await Promise.all(outcomes))], [13, 'DATA_DAMAGED']);
});

t.test('applied: a repaired log is one batch, however large its start', async (t) => {
  const disk = new MemoryDisk();
  const log = await openSmall(disk, 1_000_000);
  await log.restart(FOUNDING, false);
  await log.append({ hardState: hardState(1, 1, 1), entries: [entry(1), entry(2)] });
  await log.seal();
  const [segment = ''] = disk.files().filter((path) => path !== SEAL);
  disk.plant(segment, disk.contentOf(segment).fill(0, 0, 4));
  await (await openCovered(disk, { ...start(1), data: new Uint8Array(5_000_000) })).close();
  t.match((await openSmall(disk)).recovered, { start: { index: 1 }, entries: [{ index: 2 }] });
});
