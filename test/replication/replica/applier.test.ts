import t from 'tap';
import type { Changes } from '../../../src/base/changes.ts';
import type { Clock } from '../../../src/base/clock.ts';
import { type Entry, encodeConfChange, type Message, makeMessage } from '../../../src/raft/index.ts';
import { encodeEnvelope } from '../../../src/replication/formats/envelope.ts';
import {
  encodeContext,
  encodeDirectory,
  foundedBy,
  memberOf,
} from '../../../src/replication/formats/members.ts';
import { type AppliedSlice, Applier, type ApplierPorts } from '../../../src/replication/replica/applier.ts';
import type { AppliedMark, StateStore } from '../../../src/store/state-store.ts';
import { settle, VirtualClock } from '../../harness/virtual-clock.ts';
import { ToyMachine, type ToyResult } from '../support/toy-machine.ts';

/** A store that accepts everything, and writes only when the test calls it. */
class HeldStore implements Pick<StateStore, 'stage' | 'flush' | 'pendingBytes'> {
  pendingBytes = 0;
  readonly staged: { mark: AppliedMark; changes: Changes }[] = [];
  readonly #flushes: (() => void)[] = [];

  stage(mark: AppliedMark, changes: Changes): void {
    this.staged.push({ mark, changes });
  }

  flush(): Promise<void> {
    return new Promise((resolve) => this.#flushes.push(resolve));
  }

  write(): void {
    this.pendingBytes = 0;
    for (const resolve of this.#flushes.splice(0)) resolve();
  }
}

const directory = foundedBy([memberOf({ id: 1, host: 'h', peerPort: 1, chatPort: 2, httpPort: 3 }, 11)]);

function applierOf(
  store: HeldStore,
  clock: Clock = new VirtualClock(),
  ports: Partial<ApplierPorts<ToyResult, string>> = {},
): {
  applier: Applier<ToyResult, string>;
  slices: AppliedSlice<ToyResult, string>[];
  turns: (() => void)[];
  fatal: unknown[];
  released: () => number;
  machine: ToyMachine;
} {
  const slices: AppliedSlice<ToyResult, string>[] = [];
  const turns: (() => void)[] = [];
  const fatal: unknown[] = [];
  let released = 0;
  const machine = new ToyMachine();
  const applier = new Applier<ToyResult, string>(
    {
      machine,
      store: store as unknown as StateStore,
      clock,
      defer: (action) => turns.push(action),
      isOwn: ({ member }) => member === 11,
      newestFormat: 1,
      ports: {
        applied: (slice) => slices.push(slice),
        applyConfChange: () => ({ ...directory.conf, voters: [11, 12] }),
        installingIndex: () => null,
        membersChanged: () => undefined,
        release: (responses) => {
          released += responses.length;
        },
        fatal: (error) => fatal.push(error),
        ...ports,
      },
    },
    { index: 1, term: 1, wallMs: 0, clusterMs: 0, engine: encodeDirectory(directory) },
  );
  return { applier, slices, turns, fatal, machine, released: () => released };
}

function work(from: number, count: number, member = 11): Message {
  const entries = Array.from({ length: count }, (_, i): Entry => {
    const tag = { member, bootId: 1, counter: i };
    const data = encodeEnvelope(tag, { wallMs: i, clusterMs: i }, Buffer.from(`c${from + i}`));
    return { term: 2, index: from + i, type: 'normal', data };
  });
  return makeMessage('MsgStorageApply', 0, 11, 0, {
    entries,
    responses: [makeMessage('MsgStorageApplyResp', 11, 0, 0)],
  });
}

t.test('applier: splits long work into slices and yields between them', async (t) => {
  const store = new HeldStore();
  const { applier, slices, turns, released } = applierOf(store);
  applier.enqueue(work(2, 3_000));
  t.equal(slices.length, 1);
  t.equal(turns.length, 1);
  t.equal(released(), 0, 'not done yet');
  const idle = applier.idle();
  while (turns.length > 0) turns.shift()?.();
  t.ok(slices.length >= 3);
  t.equal(released(), 1);
  await idle;
  t.equal(applier.mark.index, 3_001);
  t.equal(slices.flatMap(({ proposals }) => proposals).length, 3_000);
  t.strictSame(
    store.staged.map(({ mark }) => mark.index),
    slices.map(({ index }) => index),
    'each slice is staged once',
  );
});

t.test('applier: once stopped it is idle, also with entries left', async (t) => {
  const { applier, turns } = applierOf(new HeldStore());
  const resolved: string[] = [];
  applier.enqueue(work(2, 3_000));
  void applier.idle().then(() => resolved.push('before'));
  applier.stop();
  while (turns.length > 0) turns.shift()?.();
  void applier.idle().then(() => resolved.push('after'));
  await settle();
  t.same(resolved.toSorted(), ['after', 'before']);
});

t.test('applier: a slice ends after a few entries if each takes milliseconds', async (t) => {
  const { applier, machine, slices } = applierOf(new HeldStore(), {
    monotonicMs: (): number => 5 * machine.texts.length,
    wallMs: () => 0,
    after: () => ({ cancel: () => undefined }),
  });
  applier.enqueue(work(2, 100));
  t.equal(slices[0]?.proposals.length, 2);
});

t.test('applier: stops before commands of an unknown format', (t) => {
  const store = new HeldStore();
  const { applier, machine, fatal } = applierOf(store);
  const raise = encodeConfChange({
    version: 2,
    transition: 'auto',
    changes: [{ type: 'update', id: 11 }],
    context: encodeContext({ tag: 'raise', members: [], expected: [], format: 2 }),
  });
  const [newer, ...later] = work(3, 2).entries;
  if (newer === undefined) throw new Error('no work');
  const change: Entry = { term: 2, index: 2, type: 'conf-change-v2', data: raise };
  applier.enqueue(makeMessage('MsgStorageApply', 0, 11, 0, { entries: [change, newer, ...later] }));
  t.match(fatal, [{ code: 'DATA_NEWER' }]);
  t.strictSame([machine.texts, store.staged], [[], []]);
  t.end();
});

t.test('applier: skips waiting entries once the core has accepted a snapshot that covers them', async (t) => {
  let installingIndex: number | null = null;
  const { applier, machine, fatal, released } = applierOf(new HeldStore(), new VirtualClock(), {
    installingIndex: () => installingIndex,
    applyConfChange: () => {
      throw new Error("the change would alter the snapshot's members");
    },
  });
  const leave = encodeConfChange({ version: 2, transition: 'auto', changes: [], context: new Uint8Array(0) });
  const change: Entry = { term: 2, index: 3, type: 'conf-change-v2', data: leave };
  applier.enqueue(work(2, 1));
  applier.enqueue(makeMessage('MsgStorageApply', 0, 11, 0, { entries: [change] }), true);
  applier.enqueue(work(4, 2), true);
  installingIndex = 9;
  await applier.idle();
  t.strictSame([fatal, machine.texts, applier.mark.index], [[], ['c2'], 2]);
  t.equal(released(), 2, 'the core is told that they are done');
});

t.test('applier: waits while the store has too many unwritten bytes', async (t) => {
  const store = new HeldStore();
  const { applier, slices } = applierOf(store);
  store.pendingBytes = 1e9;
  applier.enqueue(work(2, 10));
  t.equal(slices.length, 0);
  store.write();
  await settle();
  t.equal(applier.mark.index, 11);
});

t.test('applier: does not apply entries again that the state already contains', async (t) => {
  const { applier, machine, released } = applierOf(new HeldStore());
  applier.reset({ index: 10, term: 2, wallMs: 0, clusterMs: 0, engine: encodeDirectory(directory) });
  applier.enqueue(work(5, 8, 99));
  t.strictSame(machine.texts, ['c11', 'c12']);
  t.equal(released(), 1);
});

t.test('applier: stores a configuration change together with the applied index', async (t) => {
  const store = new HeldStore();
  const { applier } = applierOf(store);
  const member = memberOf({ id: 2, host: 'h', peerPort: 1, chatPort: 2, httpPort: 3 }, 12);
  const data = encodeConfChange({
    version: 2,
    transition: 'auto',
    changes: [{ type: 'add-voter', id: 12 }],
    context: encodeContext({ tag: 'one', members: [member], expected: [] }),
  });
  const entries: Entry[] = [{ term: 2, index: 2, type: 'conf-change-v2', data }];
  applier.enqueue(makeMessage('MsgStorageApply', 0, 11, 0, { entries }));
  t.strictSame(applier.directory.conf.voters, [11, 12]);
  t.match(applier.directory.members, [{ node: 1 }, { node: 2 }]);
  const engine = store.staged[0]?.mark.engine;
  t.strictSame([...(engine ?? [])], [...encodeDirectory(applier.directory)]);
});

t.test('applier: an exception in the state machine is fatal, and no later entry is applied', async (t) => {
  const { applier, machine, fatal } = applierOf(new HeldStore());
  machine.failOn = 'c3';
  applier.enqueue(work(2, 5));
  t.match(fatal, [{ message: 'planted' }]);
  applier.enqueue(work(7, 5));
  t.strictSame(machine.texts, ['c2']);
});
