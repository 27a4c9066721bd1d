/** The Raft core and its log, without an engine. */

import t from 'tap';
import { silentLogger } from '../../../src/base/logger.ts';
import { seededRandom } from '../../../src/base/prng.ts';
import { makeMessage } from '../../../src/raft/index.ts';
import { Driver, type DriverPorts } from '../../../src/replication/replica/driver.ts';
import { Spool } from '../../../src/replication/replica/spool.ts';
import type { LogStore } from '../../../src/wal/log-store.ts';
import { MemoryDisk } from '../../harness/memory-disk.ts';
import { settle } from '../../harness/virtual-clock.ts';

const ports: DriverPorts = {
  send: () => undefined,
  apply: () => undefined,
  reads: () => undefined,
  roleChanged: () => undefined,
  mayBlock: () => false,
  appended: () => undefined,
  install: async () => undefined,
  installed: async () => undefined,
  newestSnapshot: () => {
    throw new Error('not asked for');
  },
  wake: () => undefined,
  fatal: (error) => {
    throw error;
  },
};

/** A log that accepts everything, and is compacted only when the test calls it. */
class HeldLog implements Pick<LogStore, 'append' | 'restart'> {
  readonly pendingRestarts: (() => void)[] = [];

  append(): Promise<void> {
    return Promise.resolve();
  }

  restart(): Promise<void> {
    return new Promise((resolve) => this.pendingRestarts.push(resolve));
  }
}

/** The driver of member 11 in a cluster of 11 and 12. Its log holds entries 2 to 5, committed up to `commit`. */
function driverOn(log: HeldLog, commit: number, other: Partial<DriverPorts> = {}): Driver {
  const entries = [2, 3, 4, 5].map(
    (index) => ({ index, term: 1, type: 'normal', data: new Uint8Array(0) }) as const,
  );
  const voters = [11, 12];
  const confState = { voters, votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
  return new Driver(
    {
      member: 11,
      timings: { tickMs: 10, heartbeatTicks: 1, electionTicks: 10 },
      log: log as unknown as LogStore,
      spool: new Spool(new MemoryDisk(), ports.fatal),
      random: seededRandom(1),
      logger: silentLogger,
      ports: { ...ports, ...other },
    },
    {
      hardState: { term: 1, vote: 11, commit },
      start: { index: 1, term: 1 },
      entries,
      confState,
      applied: commit,
    },
  );
}

t.test('driver: returns only the durable commit index after it stopped', async (t) => {
  const driver = driverOn(new HeldLog(), 2);
  driver.step(makeMessage('MsgHeartbeat', 11, 12, 1, { commit: 5 }));
  t.equal(driver.status().commit, 5);
  await driver.stop();
  t.strictSame(driver.kept().hardState, { term: 1, vote: 11, commit: 2 });
});

t.test('driver: restarts the log after a snapshot only once the snapshot is installed', async (t) => {
  const log = new HeldLog();
  let finishInstall: () => void = () => undefined;
  const install = (): Promise<void> =>
    new Promise((resolve) => {
      finishInstall = resolve;
    });
  const driver = driverOn(log, 5, { install });
  const voters = [11, 12];
  const confState = { voters, votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
  const snapshot = { meta: { index: 9, term: 1, confState }, data: new Uint8Array(0) };
  driver.step(makeMessage('MsgSnap', 11, 12, 1, { snapshot }));
  driver.drain();
  await settle();
  t.equal(log.pendingRestarts.length, 0, 'after a crash now, the old state still needs the old log');
  finishInstall();
  await settle();
  t.equal(log.pendingRestarts.length, 1);
  const stopping = driver.stop();
  log.pendingRestarts[0]?.();
  await stopping;
  t.equal(driver.kept().start.index, 9);
});

t.test('driver: stop waits for a running compaction of the log and includes its result', async (t) => {
  const log = new HeldLog();
  const driver = driverOn(log, 5);
  void driver.compact(3, new Uint8Array(0));
  let stopped = false;
  const stopping = driver.stop().then(() => {
    stopped = true;
  });
  await settle();
  t.notOk(stopped, 'the compaction is still running');
  log.pendingRestarts[0]?.();
  await stopping;
  t.strictSame([driver.kept().start.index, driver.kept().entries.length], [3, 2]);
});

t.test('driver: the answers that wait for a hanging disk are bounded, and no entry is dropped', async (t) => {
  const log = new HeldLog();
  const appends = t.capture(log, 'append', () => new Promise<void>(() => undefined));
  const driver = driverOn(log, 5);
  const receive = (index: number): void => {
    const entries = [{ index, term: 1, type: 'normal', data: new Uint8Array(0) }] as const;
    driver.step(makeMessage('MsgApp', 11, 12, 1, { index: index - 1, logTerm: 1, entries }));
    driver.drain();
  };
  for (let probes = 0; probes < 5_000; probes++) receive(6);
  t.equal(appends().length, 4_096);
  receive(7);
  t.match(appends.args(), [[{ entries: [{ index: 7 }] }]]);
});
