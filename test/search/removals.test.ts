/** The indexer removes a long history from a real index file, in virtual time. */
import t, { type Test } from 'tap';
import { silentLogger } from '../../src/base/logger.ts';
import type { Command } from '../../src/chat/commands/registry.ts';
import { batchRemovals } from '../../src/search/batch.ts';
import { Indexer } from '../../src/search/indexer.ts';
import { scopesOf } from '../../src/search/scopes.ts';
import type { StateStore } from '../../src/store/state-store.ts';
import { textTo, World } from '../chat/support/world.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';
import { LocalIndex, question, temporaryPath } from './support/index.ts';

const MESSAGES = 2 * batchRemovals + 100;

function storeOf(world: World): Pick<StateStore, 'readStream'> {
  return {
    async readStream(stream, { from, to }) {
      world.store();
      const first = world.firsts.get(stream) ?? 1;
      const all = (world.streams.get(stream) ?? []).map((record, at) => ({ sequence: first + at, record }));
      return all.filter(({ sequence }) => sequence >= from && sequence <= to);
    },
  };
}

/** An indexed group `long` with many messages "old", and an empty group `other`. */
async function withLongGroup(t: Test) {
  const [world, clock, index] = [new World(), new VirtualClock(), new LocalIndex(temporaryPath(t))];
  const view = world.machine;
  const ann = world.register('ann');
  const ports = { view, store: storeOf(world), index, clock, logger: silentLogger };
  const indexer = new Indexer({ ...ports, hasFreeSpace: () => true });
  const apply = (command: Command) =>
    indexer.applied(world.raw(command, command.kind === 'retain' ? null : ann).events);
  const [long = '', other = ''] = ['long', 'other'].map((name) => {
    apply({ kind: 'join-group', name, seen: null, create: true, passwordHash: null });
    return view.groupByName(name)?.id;
  });
  for (let sent = 0; sent < MESSAGES; sent++) apply(textTo('#long', 'old'));
  const count = async (word: string) =>
    (await index.find(question(word, [long, other].flatMap(scopesOf), { limit: MESSAGES }))).length;
  const nextTransaction = async (): Promise<void> => {
    const [written, endMs] = [index.batches.length, clock.monotonicMs() + 2_000];
    while (index.batches.length === written && clock.monotonicMs() < endMs) await clock.advance(10);
    if (index.batches.length === written) throw new Error('no transaction follows');
  };
  const catchUp = async (): Promise<void> => {
    while (indexer.missing !== 0) await nextTransaction();
  };
  /** The hits for "old" and "new" after each of the next three transactions. */
  const steps = async () => {
    const counts: number[][] = [];
    while (counts.length < 3) {
      await nextTransaction();
      counts.push([await count('old'), await count('new')]);
    }
    return counts;
  };
  t.teardown(() => index.stop());
  indexer.start();
  await clock.advance(119_000);
  await catchUp();
  await clock.advance(5_000);
  return { world, index, indexer, long, apply, count, catchUp, steps };
}

const inThreeSteps = [batchRemovals + 100, 100, 0].map((left) => [left, 1]);

t.test('indexer: removes a deleted group in steps, and indexes new messages meanwhile', async (t) => {
  const { index, long, apply, steps } = await withLongGroup(t);
  apply({ kind: 'delete-group', name: 'long' });
  apply(textTo('#other', 'new'));
  t.strictSame(await steps(), inThreeSteps);
  t.equal((await index.readProgress()).get(long), undefined);
});

t.test('indexer: removes expired messages in steps, and indexes new ones meanwhile', async (t) => {
  const { world, long, apply, steps } = await withLongGroup(t);
  for (world.clusterMs of [0, 1_000]) {
    while (world.machine.isRetentionDue(long, 1_000, world.clusterMs))
      apply({ kind: 'retain', conversation: long, defaultMs: 1_000 });
  }
  apply(textTo('#long', 'new'));
  t.strictSame(await steps(), inThreeSteps);
});

t.test('indexer: indexes an existing conversation anew if its removal had begun', async (t) => {
  const { index, indexer, long, count, catchUp } = await withLongGroup(t);
  const begun = { first: 1_000, sequence: MESSAGES, revision: 0 };
  await index.write({ documents: [], progressById: [[long, begun]], gone: [], removed: [] });
  indexer.reset();
  await catchUp();
  t.equal(await count('old'), MESSAGES);
});
