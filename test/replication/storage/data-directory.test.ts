/** A start loads the state machine while it verifies the state. */
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { noChanges, type StoredRows } from '../../../src/base/changes.ts';
import { CodedError } from '../../../src/base/errors.ts';
import { systemClock } from '../../../src/base/system-clock.ts';
import { encodeDirectory, noMembers } from '../../../src/replication/formats/members.ts';
import { openDataDirectory } from '../../../src/replication/storage/data-directory.ts';
import { openLevelOnDisk } from '../../../src/store/database.ts';
import { stateNumbers } from '../../../src/store/pointer.ts';
import { nodeDisk } from '../../../src/wal/node-disk.ts';

const keys = Array.from({ length: 2_500 }, (_, at) => `a/${1_000 + at}`);

/** Throws `error` at the row `refused`. */
function machineOf(refused = '', error: Error = new CodedError('DATA_DAMAGED', 'of a newer version')) {
  const loaded: { keys: string[]; clusterMs: number }[] = [];
  const load = async (rows: StoredRows, clusterMs: number): Promise<void> => {
    const seen: string[] = [];
    for await (const page of rows) {
      for (const [key, value] of page) {
        if (key === refused || Buffer.from(value).toString() !== key) throw error;
        seen.push(key);
      }
    }
    loaded.push({ keys: seen, clusterMs });
  };
  return { loaded, load };
}

async function storedDirectory(t: Test) {
  const root = await mkdtemp(join(tmpdir(), 'conclave-load-'));
  t.teardown(() => rm(root, { recursive: true, force: true }));
  const options = {
    root,
    disk: nodeDisk(root),
    clock: systemClock,
    cluster: 'c',
    node: 1,
    random53: () => 7,
  };
  const { store, log } = await openDataDirectory(options);
  const puts = new Map(keys.map((key) => [key, Buffer.from(key)]));
  store.stage(
    { index: 1, term: 1, wallMs: 0, clusterMs: 42, engine: new Uint8Array(0) },
    { ...noChanges, puts },
  );
  await log.close();
  await store.close();
  return {
    options,
    async open(machine: ReturnType<typeof machineOf>) {
      const { store, log, isLoaded, discarded } = await openDataDirectory({ ...options, machine });
      await log.close();
      await store.close();
      return { isLoaded, index: store.mark?.index ?? null, damage: discarded?.kind ?? null };
    },
    async loseRow(key: string) {
      await rm(join(root, 'state-1', 'SEAL'));
      const database = openLevelOnDisk(join(root, 'state-1'));
      await database.del(`r!${key}`);
      await database.close();
    },
  };
}

t.test('the machine gets all rows once, with the time of their entry', async (t) => {
  const machine = machineOf();
  t.same(await (await storedDirectory(t)).open(machine), { isLoaded: true, index: 1, damage: null });
  t.same(machine.loaded, [{ keys, clusterMs: 42 }]);
});

t.test(
  'a refused row or a bug in the machine keeps the state, and leaves the loading to the engine',
  async (t) => {
    const directory = await storedDirectory(t);
    for (const machine of [machineOf('a/2200'), machineOf('a/2200', new TypeError('a bug'))])
      t.same(await directory.open(machine), { isLoaded: false, index: 1, damage: null });
    t.same(await directory.open(machineOf()), { isLoaded: true, index: 1, damage: null });
  },
);

for (const refused of ['', 'a/2200']) {
  t.test(`a lost row discards the state before a load ends; refused: "${refused}"`, async (t) => {
    const directory = await storedDirectory(t);
    await directory.loseRow('a/3000');
    const machine = machineOf(refused);
    t.same(await directory.open(machine), { isLoaded: false, index: null, damage: 'hole' });
    t.same(machine.loaded, []);
  });
}

for (const lost of ['CURRENT-STATE', 'state-1/CURRENT', 'state-1/000003.log']) {
  t.test(`a state without ${lost} stays until it is replaced, and opens when that is back`, async (t) => {
    const { options, open } = await storedDirectory(t);
    const [path, aside] = [join(options.root, lost), join(options.root, 'aside')];
    await rename(path, aside);
    const before = await stateNumbers(options.disk);
    for (const start of ['first', 'second'])
      t.match(await open(machineOf()), { index: null, damage: String }, start);
    t.same(await stateNumbers(options.disk), before);
    await rename(aside, path);
    t.same(await open(machineOf()), { isLoaded: true, index: 1, damage: null });
  });
}

for (const source of ['the log', 'another node']) {
  t.test(`a damaged state is removed when content comes from ${source}`, async (t) => {
    const { options, open, loseRow } = await storedDirectory(t);
    await loseRow('a/3000');
    const { store, log } = await openDataDirectory(options);
    t.same(await stateNumbers(options.disk), [1, 2]);
    if (source === 'another node') await store.beginInstall();
    else store.stage({ index: 1, term: 1, wallMs: 0, clusterMs: 0, engine: new Uint8Array(0) }, noChanges);
    await Promise.all([log.close(), store.close()]);
    t.same(await stateNumbers(options.disk), [2]);
    t.equal((await open(machineOf())).damage, null);
  });
}

t.test('files that a file manager or a NAS adds, changes or removes are no damage', async (t) => {
  const { options, open } = await storedDirectory(t);
  const at = (name: string) => join(options.root, 'state-1', name);
  for (const change of [
    () => writeFile(at('.DS_Store'), 'new'),
    () => writeFile(at('.DS_Store'), 'changed'),
    () => rm(at('.DS_Store')),
    () => writeFile(at('._000003.log'), 'attributes'),
    () => mkdir(at('@eaDir')),
  ]) {
    await change();
    t.same(await open(machineOf()), { isLoaded: true, index: 1, damage: null });
  }
  await writeFile(at('000099.log'), '');
  t.match(await open(machineOf()), { index: null, damage: String }, 'a file that level would read');
});

t.test('data directory: chunks are compressed from the batch on that stores format 7', async (t) => {
  const { options } = await storedDirectory(t);
  const { store, log } = await openDataDirectory(options);
  for (const [at, format] of [2, 6, 7].entries()) {
    const engine = encodeDirectory({ ...noMembers, format });
    const appends = [{ stream: 's', sequence: at + 1, record: new Uint8Array(5_000) }];
    store.stage({ index: at + 2, term: 1, wallMs: 0, clusterMs: 42, engine }, { ...noChanges, appends });
    await store.flush();
  }
  await log.close();
  await store.close();
  const database = openLevelOnDisk(join(options.root, 'state-1'));
  const values = await database.values({ gte: 's!' }).all();
  await database.close();
  t.same(
    values.map(([version]) => version),
    [1, 1, 2],
  );
});
