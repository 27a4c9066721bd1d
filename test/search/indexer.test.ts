/** Tests the indexer with a real chat state and a real index file, in virtual time. */

import t from 'tap';
import { silentLogger } from '../../src/base/logger.ts';
import { encodeProposal } from '../../src/chat/commands/proposal-codec.ts';
import { Indexer } from '../../src/search/indexer.ts';
import { startNodes } from '../harness/gateway.ts';
import { NativeClient } from '../harness/native-client.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';
import { LocalIndex, question, temporaryPath } from './support/index.ts';

const { cluster, nodes, stop } = await startNodes(1);
t.teardown(stop);
const [node] = nodes;
if (node === undefined) throw new Error('a node');
const { engine, httpPort } = node;
const view = engine.machine;

function makeIndexer(index: LocalIndex, clock: VirtualClock, hasFreeSpace = (): boolean => true): Indexer {
  const indexer = new Indexer({
    view,
    store: engine.store,
    index,
    clock,
    logger: silentLogger,
    hasFreeSpace,
  });
  engine.onApplied(({ events }) => indexer.applied(events));
  indexer.start();
  return indexer;
}

/** Advances virtual time until the condition holds. The index file is synchronous and needs no real time. */
async function advanceUntil(clock: VirtualClock, condition: () => boolean): Promise<void> {
  for (let step = 0; !condition(); step++) {
    if (step > 10_000) throw new Error('the condition was never met');
    await clock.advance(50);
  }
}

const ann = await NativeClient.join(httpPort, 'ann');
await NativeClient.join(httpPort, 'bob');
for (let at = 1; at <= 600; at++) await ann.change({ op: 'send', to: 'bob', text: `note ${at}` });
const direct = [...view.conversationsOf(view.accountByName('ann')?.id ?? 0)][0];
if (direct === undefined) throw new Error('a conversation');
const annScopes = [`a${view.accountByName('ann')?.id}`];

t.test('indexer: indexes existing messages in the background, in transactions of limited size', async (t) => {
  const index = new LocalIndex(temporaryPath(t));
  const clock = new VirtualClock();
  const indexer = makeIndexer(index, clock);
  await clock.advance(119_000);
  t.equal(index.batches.length, 0, 'not in the first two minutes');
  t.equal(indexer.missing, null);
  await advanceUntil(clock, () => indexer.missing === 0);
  t.same(
    index.batches.map(({ documents }) => documents.length),
    [256, 256, 88],
  );
  t.equal((await index.find(question('note 600', annScopes))).length, 1);
  await indexer.stop();
  await index.stop();
});

t.test('indexer: a search request makes it index all earlier messages at once', async (t) => {
  const index = new LocalIndex(temporaryPath(t));
  const clock = new VirtualClock();
  const indexer = makeIndexer(index, clock);
  await ann.change({ op: 'send', to: 'bob', text: 'freshly said' });
  const covered = indexer.covers([direct], 2_000);
  let answer: boolean | null = null;
  void covered.then((value) => {
    answer = value;
  });
  await advanceUntil(clock, () => answer !== null);
  t.equal(await covered, true);
  t.ok(clock.monotonicMs() < 2_000);
  t.equal((await index.find(question('freshly', annScopes))).length, 1);
  await indexer.stop();
  await index.stop();
});

t.test('indexer: goes on without a search after the state was replaced', async (t) => {
  const index = new LocalIndex(temporaryPath(t));
  const clock = new VirtualClock();
  const indexer = makeIndexer(index, clock);
  await advanceUntil(clock, () => indexer.missing === 0);
  await clock.advance(10_000);
  indexer.reset();
  await ann.change({ op: 'send', to: 'bob', text: 'installed' });
  await advanceUntil(clock, () => indexer.missing === 0);
  t.equal((await index.find(question('installed', annScopes))).length, 1);
  await indexer.stop();
  await index.stop();
});

t.test('indexer: writes a steady chat in one transaction a second', async (t) => {
  const index = new LocalIndex(temporaryPath(t));
  const clock = new VirtualClock();
  const indexer = makeIndexer(index, clock);
  await advanceUntil(clock, () => indexer.missing === 0);
  t.ok(clock.monotonicMs() < 120_500, 'a backlog has short pauses');
  const before = index.batches.length;
  for (let sent = 0; sent < 25; sent++) {
    await ann.change({ op: 'send', to: 'bob', text: 'chatter' });
    await clock.advance(100);
  }
  await advanceUntil(clock, () => indexer.missing === 0);
  t.equal(index.batches.length - before, 3);
  await indexer.stop();
  await index.stop();
});

t.test('indexer: reads the store only for messages beyond one transaction', async (t) => {
  const index = new LocalIndex(temporaryPath(t));
  const clock = new VirtualClock();
  const indexer = makeIndexer(index, clock);
  await advanceUntil(clock, () => indexer.missing === 0);
  const reads = t.capture(engine.store, 'readStream', engine.store.readStream);
  for (const [count, expectedReads] of [
    [3, 0],
    [300, 1],
  ] as const) {
    const before = index.batches.length;
    const texts = Array.from({ length: count }, (_, at) => `burst ${at}`);
    for (const text of texts) await ann.change({ op: 'send', to: 'bob', text });
    await advanceUntil(clock, () => indexer.missing === 0);
    t.same(
      index.batches.slice(before).flatMap(({ documents }) => documents.map(({ text }) => text)),
      texts,
    );
    t.equal(reads().length, expectedReads);
  }
  await indexer.stop();
  await index.stop();
});

t.test('indexer: resumes where it stopped and indexes each message once', async (t) => {
  const path = temporaryPath(t);
  const clock = new VirtualClock();
  const first = new LocalIndex(path);
  const before = makeIndexer(first, clock);
  await advanceUntil(clock, () => before.missing === 0);
  await before.stop();
  await first.stop();
  await ann.change({ op: 'send', to: 'bob', text: 'said between' });
  const second = new LocalIndex(path);
  const after = makeIndexer(second, clock);
  await advanceUntil(clock, () => after.missing === 0);
  t.same(
    second.batches.flatMap(({ documents }) => documents.map(({ text }) => text)),
    ['said between'],
  );
  await after.stop();
  await second.stop();
});

t.test(
  'indexer: reports a failing index and a full disk, and indexes the missed messages afterwards',
  async (t) => {
    const index = new LocalIndex(temporaryPath(t));
    const clock = new VirtualClock();
    let hasSpace = true;
    const indexer = makeIndexer(index, clock, () => hasSpace);
    await advanceUntil(clock, () => indexer.missing === 0);
    for (const injectFault of [() => (index.isBroken = true), () => (hasSpace = false)]) {
      injectFault();
      await ann.change({ op: 'send', to: 'bob', text: 'said in bad times' });
      const wait = indexer.covers([direct], 2_000);
      await clock.advance(2_500);
      t.equal(await wait, false);
      t.notOk(indexer.isFailing, 'a short fault raises no alarm');
      await clock.advance(30_000);
      t.ok(indexer.isFailing);
      index.isBroken = false;
      hasSpace = true;
      await advanceUntil(clock, () => indexer.missing === 0 && !indexer.isFailing);
    }
    t.equal((await index.find(question('bad times', annScopes))).length, 2);
    await indexer.stop();
    await index.stop();
  },
);

t.test('indexer: an edited message is found by its current text, a deleted one not at all', async (t) => {
  const path = temporaryPath(t);
  const clock = new VirtualClock();
  const first = new LocalIndex(path);
  const found = async (index: LocalIndex, typed: string): Promise<number> =>
    (await index.find(question(typed, annScopes))).length;
  const say = async (text: string): Promise<{ conversation: string; sequence: number }> => {
    const { conversation, sequence } = Object((await ann.change({ op: 'send', to: 'bob', text })).value);
    return { conversation, sequence };
  };
  const edited = await say('apricot');
  const deleted = await say('quince');
  const before = makeIndexer(first, clock);
  await advanceUntil(clock, () => before.missing === 0);
  t.same([await found(first, 'apricot'), await found(first, 'quince')], [1, 1]);
  await ann.change({ op: 'edit', ...edited, text: 'medlar' });
  await advanceUntil(clock, () => before.missing === 0);
  t.same([await found(first, 'apricot'), await found(first, 'medlar')], [0, 1]);
  await before.stop();
  await first.stop();
  await ann.change({ op: 'delete-message', ...deleted });
  await ann.change({ op: 'react', ...edited, reaction: '👍' });
  const second = new LocalIndex(path);
  const after = makeIndexer(second, clock);
  await advanceUntil(clock, () => after.missing === 0);
  t.same(
    [await found(second, 'quince'), await found(second, 'medlar')],
    [0, 1],
    'includes changes made while the indexer was stopped',
  );
  await after.stop();
  await second.stop();
  const rebuilt = new LocalIndex(temporaryPath(t));
  const again = makeIndexer(rebuilt, clock);
  await advanceUntil(clock, () => again.missing === 0);
  t.same(
    [await found(rebuilt, 'quince'), await found(rebuilt, 'apricot'), await found(rebuilt, 'medlar')],
    [0, 0, 1],
  );
  await again.stop();
  await rebuilt.stop();
});

t.test('indexer: removes expired messages and keeps the others', async (t) => {
  const index = new LocalIndex(temporaryPath(t));
  const clock = new VirtualClock();
  const { value } = await ann.change({ op: 'create-group', group: 'short' });
  const group = String(Object(value).conversation);
  const ageMs = 1_000_000;
  const retain = async (): Promise<void> => {
    while (view.isRetentionDue(group, ageMs, view.clusterMs)) {
      const command = { kind: 'retain', conversation: group, defaultMs: ageMs } as const;
      await engine.propose(encodeProposal({ numbering: null, actor: null, command }));
    }
  };
  const found = async (typed: string): Promise<number> =>
    (await index.find(question(typed, [`g${group.slice(2)}`]))).length;
  for (const text of ['old one', 'old two']) await ann.change({ op: 'send', to: '#short', text });
  await retain();
  const indexer = makeIndexer(index, clock);
  await advanceUntil(clock, () => indexer.missing === 0);
  t.equal(await found('old'), 2);
  cluster.aheadMs += ageMs;
  await ann.change({ op: 'send', to: '#short', text: 'new one' });
  await retain();
  t.equal(view.conversation(group)?.firstSequence, 3);
  const written = index.batches.length;
  await advanceUntil(clock, () => index.batches.length > written && indexer.missing === 0);
  t.same([await found('old'), await found('new')], [0, 1]);
  const texts = index.batches.slice(written).flatMap(({ documents }) => documents.map(({ text }) => text));
  t.same(texts, ['new one'], 'no message is indexed twice');
  await indexer.stop();
  await index.stop();
  await ann.change({ op: 'delete-group', group: 'short' });
});

t.test('indexer: indexes a record that is staged shortly after its event', async (t) => {
  const index = new LocalIndex(temporaryPath(t));
  const clock = new VirtualClock();
  let isStaged = false;
  const store = {
    readStream: (async (stream, range) =>
      isStaged ? engine.store.readStream(stream, range) : []) as typeof engine.store.readStream,
  };
  const options = { view, store, index, clock, logger: silentLogger, hasFreeSpace: () => true };
  const indexer = new Indexer(options);
  const covered = indexer.covers([direct], 2_000);
  await clock.advance(1_000);
  isStaged = true;
  await clock.advance(900);
  t.equal(await covered, true);
  await indexer.stop();
  await index.stop();
});

t.test(
  'indexer: removes deleted groups and reindexes if the stored progress does not match the chat',
  async (t) => {
    const index = new LocalIndex(temporaryPath(t));
    const clock = new VirtualClock();
    const { value } = await ann.change({ op: 'create-group', group: 'brief' });
    const group = String(Object(value).conversation);
    await ann.change({ op: 'send', to: '#brief', text: 'shortlived' });
    await index.readProgress();
    await index.write({
      documents: [],
      progressById: [
        [direct.id, { first: 1, sequence: 10_000, revision: 0 }],
        ['g:999', { first: 1, sequence: 3, revision: 0 }],
      ],
      gone: [],
      removed: [],
    });
    const indexer = makeIndexer(index, clock);
    await advanceUntil(clock, () => indexer.missing === 0);
    const { lastSequence: sequence } = direct;
    const revision = view.amendmentsOf(direct.id)?.lastRevision ?? 0;
    t.same(
      new Map(await index.readProgress()),
      new Map([
        [direct.id, { first: 1, sequence, revision }],
        [group, { first: 1, sequence: 1, revision: 0 }],
      ]),
    );
    await ann.change({ op: 'delete-group', group: 'brief' });
    const gone = index.batches.length;
    await advanceUntil(clock, () => index.batches.length > gone);
    t.same([...new Map(await index.readProgress()).keys()], [direct.id]);
    t.same(await index.find(question('shortlived', [`g${group.slice(2)}`])), []);
    await indexer.stop();
    await index.stop();
  },
);

t.test('indexer: removes a direct conversation when its last account is deleted', async (t) => {
  const [index, clock] = [new LocalIndex(temporaryPath(t)), new VirtualClock()];
  const [kim, lee] = [await NativeClient.join(httpPort, 'kim'), await NativeClient.join(httpPort, 'lee')];
  const scopes = [`a${view.accountByName('kim')?.id}`];
  const count = async (): Promise<number> => (await index.find(question('confidential', scopes))).length;
  for (const to of ['kim', 'lee']) await kim.change({ op: 'send', to, text: 'confidential' });
  const indexer = makeIndexer(index, clock);
  await advanceUntil(clock, () => indexer.missing === 0);
  const counts = [await count()];
  for (const [client, user] of [
    [kim, 'kim'],
    [lee, 'lee'],
  ] as const) {
    const written = index.batches.length;
    await client.change({ op: 'delete', user });
    await advanceUntil(clock, () => index.batches.length > written);
    counts.push(await count());
  }
  t.same(counts, [2, 1, 0]);
  await indexer.stop();
  await index.stop();
});

t.test('indexer: removes many conversations in transactions of limited size', async (t) => {
  const index = new LocalIndex(temporaryPath(t));
  const clock = new VirtualClock();
  const foreign = { first: 1_000_000, sequence: 1_000_000, revision: 0 };
  const ids = [...Array.from({ length: 599 }, (_, at) => `d:0:${at}`), direct.id];
  await index.readProgress();
  await index.write({ documents: [], progressById: ids.map((id) => [id, foreign]), gone: [], removed: [] });
  const indexer = makeIndexer(index, clock);
  await advanceUntil(clock, () => indexer.missing === 0);
  t.same(
    index.batches.map(({ gone }) => gone.length).filter((count) => count > 0),
    [256, 256, 88],
  );
  t.equal((await index.readProgress()).get(direct.id)?.sequence, direct.lastSequence);
  await indexer.stop();
  await index.stop();
});

t.test('indexer: a node that had no messages after two minutes begins with the first one', async (t) => {
  const { nodes, stop } = await startNodes(1);
  t.teardown(stop);
  const { engine, httpPort } = nodes[0] ?? node;
  const index = new LocalIndex(temporaryPath(t));
  const clock = new VirtualClock();
  const ports = { view: engine.machine, store: engine.store, index, clock, logger: silentLogger };
  const indexer = new Indexer({ ...ports, hasFreeSpace: () => true });
  engine.onApplied(({ events }) => indexer.applied(events));
  indexer.start();
  const eve = await NativeClient.join(httpPort, 'eve');
  await clock.advance(121_000);
  t.equal(indexer.missing, null, 'the index is not opened');
  await eve.change({ op: 'send', to: 'eve', text: 'first' });
  await clock.advance(1_000);
  t.not(indexer.missing, null, 'opened within a second');
  await advanceUntil(clock, () => indexer.missing === 0);
  await indexer.stop();
  await index.stop();
});

t.test('indexer: postpones its backlog while many messages arrive, and catches up afterwards', async (t) => {
  const index = new LocalIndex(temporaryPath(t));
  const clock = new VirtualClock();
  const indexer = makeIndexer(index, clock);
  await advanceUntil(clock, () => indexer.missing === 0);
  const before = index.batches.length;
  for (let step = 0; step < 8; step++) {
    for (let at = 0; at < 300; at++) await ann.change({ op: 'send', to: 'bob', text: 'flood' });
    await clock.advance(200);
  }
  t.ok(index.batches.length - before <= 3, 'at most one short pause at 1,500 messages a second');
  const endMs = clock.monotonicMs();
  await advanceUntil(clock, () => indexer.missing === 0);
  t.ok(clock.monotonicMs() - endMs < 2_500, 'short pauses again');
  await indexer.stop();
  await index.stop();
});
