import t, { type Test } from 'tap';
import { defaultSettings } from '../../../src/base/config.ts';
import { makeMessage } from '../../../src/raft/index.ts';
import { decodeFrame } from '../../../src/replication/formats/peer-frames.ts';
import { FastestQuorum } from '../../../src/replication/peers/fastest-quorum.ts';
import { Links } from '../../../src/replication/peers/links.ts';
import { PeerOutbox } from '../../../src/replication/peers/peer-outbox.ts';
import { MemoryNetwork, MemoryTransport } from '../../harness/memory-network.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';
import { TestCluster } from '../support/test-cluster.ts';

/** An outbox to nodes 2 and 3 that records node, lane and messages of each sent frame. */
function createOutbox(t: Test, hasReaders: (node: number) => boolean = () => true) {
  const sent: string[] = [];
  const turns: (() => void)[] = [];
  const transport = new MemoryTransport(new MemoryNetwork(new VirtualClock()), { node: 1, incarnation: 11 });
  transport.send = (node, lane, bytes) => {
    const frame = decodeFrame(bytes);
    const messages = frame?.kind === 'raft' ? frame.messages : [];
    sent.push(`${node} ${lane} ${messages.map(({ type, index }) => `${type} ${index}`).join(', ')}`);
    return true;
  };
  const links = new Links();
  for (const node of [2, 3]) links.up({ node, incarnation: 10 + node });
  const clock = new VirtualClock();
  const conf = {
    voters: [11, 12, 13],
    votersOutgoing: [] as number[],
    learners: [],
    learnersNext: [],
    autoLeave: false,
  };
  const quorum = new FastestQuorum(11, () => conf);
  const outbox = new PeerOutbox({
    transport,
    links,
    lost: () => t.fail('no message may be dropped'),
    defer: (action) => turns.push(action),
    hasReaders,
    clock,
    quorum,
  });
  const taken = (): readonly string[] => sent.splice(0);
  const flushed = (): readonly string[] => {
    outbox.flush();
    return taken();
  };
  const turn = (): readonly string[] => {
    for (const action of turns.splice(0)) action();
    return taken();
  };
  return { outbox, flushed, turn, taken, clock, quorum, conf };
}

t.test('outbox: delays a repeated acknowledgement until the next frame or tick', (t) => {
  const { outbox, flushed, taken } = createOutbox(t);
  const answer = (to: number, index: number, term = 1, reject = false) =>
    outbox.add([makeMessage('MsgAppResp', to, 11, term, { index, reject })]);
  answer(12, 7);
  t.same(flushed(), ['2 control MsgAppResp 7'], 'a new acknowledgement is sent at once');
  answer(12, 7);
  t.same(flushed(), []);
  outbox.flushAll();
  t.same(taken(), ['2 control MsgAppResp 7'], 'sent with the tick');
  answer(12, 7);
  answer(12, 8);
  t.same(flushed(), ['2 control MsgAppResp 7, MsgAppResp 8'], 'sent with a new acknowledgement');
  answer(12, 8);
  outbox.add([makeMessage('MsgHeartbeatResp', 12, 11, 1)]);
  t.same(flushed(), ['2 control MsgAppResp 8, MsgHeartbeatResp 0'], 'sent with any other message');
  answer(12, 8, 2);
  t.same(flushed(), ['2 control MsgAppResp 8'], 'in another term it is new');
  answer(13, 8, 2);
  t.same(flushed(), ['3 control MsgAppResp 8'], 'to another leader it is new');
  answer(13, 8, 2, true);
  t.same(flushed(), ['3 control MsgAppResp 8'], 'a rejection is always sent at once');
  t.end();
});

t.test('outbox: sends a new commit index after the replies of the same turn, and entries at once', (t) => {
  const { outbox, flushed, turn } = createOutbox(t);
  const entry = { term: 1, index: 8, type: 'normal', data: new Uint8Array(1) } as const;
  const commit = (to: number) =>
    outbox.add([makeMessage('MsgApp', to, 11, 1, { index: 7, logTerm: 1, commit: 7 })]);
  const append = (to: number) =>
    outbox.add([makeMessage('MsgApp', to, 11, 1, { index: 7, logTerm: 1, entries: [entry] })]);
  commit(12);
  t.same(flushed(), []);
  t.same(turn(), [], 'deferred by one more turn, so that replies go first');
  t.same(turn(), ['2 bulk MsgApp 7']);
  t.same(turn(), []);
  commit(12);
  append(12);
  commit(13);
  t.same(flushed(), ['2 bulk MsgApp 7'], 'sent once, together with the entries');
  turn();
  t.same(turn(), ['3 bulk MsgApp 7']);
  commit(12);
  t.same(flushed(), []);
  outbox.stop();
  turn();
  t.same(turn(), [], 'nothing is sent after stop');
  t.end();
});

t.test('outbox: a node without readers gets the commit index with the next entries or tick', (t) => {
  const { outbox, flushed, turn, taken } = createOutbox(t, (node) => node === 3);
  const append = (to: number, index: number, commit: number, count: number, term = 1) => {
    const entries = Array.from({ length: count }, (_, at) => {
      return { term, index: index + at + 1, type: 'normal', data: new Uint8Array(1) } as const;
    });
    outbox.add([makeMessage('MsgApp', to, 11, term, { index, logTerm: term, commit, entries })]);
  };
  for (const to of [12, 13]) append(to, 7, 7, 1);
  t.same(flushed(), ['2 bulk MsgApp 7', '3 bulk MsgApp 7']);
  for (const to of [12, 13]) append(to, 8, 8, 0);
  t.same(
    [...flushed(), ...turn(), ...turn()],
    ['3 bulk MsgApp 8'],
    'sent without a tick to the node with readers',
  );
  append(12, 8, 8, 1);
  t.same(flushed(), ['2 bulk MsgApp 8'], 'sent with the next entry');
  append(12, 9, 9, 0);
  t.same([...flushed(), ...turn(), ...turn()], []);
  outbox.flushAll();
  t.same(taken(), ['2 bulk MsgApp 9'], 'sent with the tick');
  append(12, 4, 9, 0);
  t.same(
    [...flushed(), ...turn(), ...turn()],
    ['2 bulk MsgApp 4'],
    'a probe for the matching index is not delayed',
  );
  append(12, 9, 9, 1);
  append(12, 10, 10, 0);
  t.same(flushed(), ['2 bulk MsgApp 9'], 'joined with earlier entries');
  append(12, 10, 10, 0, 2);
  t.same(
    [...flushed(), ...turn(), ...turn()],
    ['2 bulk MsgApp 10'],
    'the probe of a new leader is not delayed',
  );
  t.end();
});

t.test(
  'outbox: a node without readers gets the commit index at once if its own proposal or read needs it',
  (t) => {
    const { outbox, flushed, turn } = createOutbox(t, () => false);
    const commit = (index: number) =>
      outbox.add([makeMessage('MsgApp', 12, 11, 1, { index: 9, logTerm: 1, commit: index })]);
    commit(5);
    t.same(
      [...flushed(), ...turn(), ...turn()],
      ['2 bulk MsgApp 9'],
      'the first message is a probe and is not delayed',
    );
    outbox.expectCommit(12, 7);
    commit(6);
    t.same(
      [...flushed(), ...turn(), ...turn()],
      ['2 bulk MsgApp 9'],
      'not delayed until its own proposal is committed',
    );
    commit(7);
    t.same([...flushed(), ...turn(), ...turn()], ['2 bulk MsgApp 9']);
    commit(8);
    t.same([...flushed(), ...turn(), ...turn()], [], 'delayed after its own proposal is committed');
    outbox.add([makeMessage('MsgReadIndexResp', 12, 11, 1, { index: 8 })]);
    t.same(
      [...flushed(), ...turn(), ...turn()],
      ['2 control MsgReadIndexResp 8', '2 bulk MsgApp 9'],
      'the reply to a read also sends the delayed commit index',
    );
    t.end();
  },
);

t.test('outbox: proposals and reads on a follower without readers complete within a tick', async (t) => {
  const cluster = await TestCluster.led(3, { hasReaders: () => false });
  const { id, engine } = cluster.followers[0] ?? cluster.led;
  await cluster.propose(id, 'first');
  for (let i = 0; i < 20; i++) {
    const begunMs = cluster.clock.monotonicMs();
    t.match(await cluster.propose(id, `m${i}`), { kind: 'applied' });
    await cluster.propose(cluster.led.id, `n${i}`);
    await cluster.finish(engine.barrier());
    t.ok(
      cluster.clock.monotonicMs() - begunMs < defaultSettings.timings.tickMs,
      'three rounds in less than a tick',
    );
  }
  await cluster.stopAll();
});

async function countFrames(t: Test, hasReaders: boolean, proposals: number) {
  const cluster = await TestCluster.led(3, { hasReaders: () => hasReaders });
  const { led } = cluster;
  await cluster.propose(led.id, 'first');
  const frames: string[] = [];
  cluster.network.filter = (from, to, _lane, bytes) => {
    const frame = decodeFrame(bytes);
    const kinds = frame?.kind === 'raft' ? frame.messages.map(({ type }) => type) : [];
    const timed = kinds.every((type) => type === 'MsgHeartbeat' || type === 'MsgHeartbeatResp');
    if (kinds.length > 0 && !timed) frames.push(`${from}>${to}`);
    return true;
  };
  for (let i = 0; i < proposals; i++) {
    t.match(await cluster.propose(led.id, `m${i}`), { kind: 'applied' });
    await cluster.clock.advance(4);
  }
  await cluster.converge();
  await cluster.stopAll();
  const out = frames.filter((way) => way.startsWith(`${led.id}>`)).length;
  return { out, back: frames.length - out };
}

t.test('outbox: sequential proposals cost two frames to each follower and about one reply', async (t) => {
  const proposals = 50;
  const { out, back } = await countFrames(t, true, proposals);
  t.ok(
    out >= 4 * proposals && out < 5 * proposals,
    `${out} frames sent: entry and commit index, to two followers`,
  );
  // One reply to each proposal from each follower, and those of the ticks. An immediate reply to every append would double them.
  t.ok(back < 3 * proposals, `${back} frames received`);
});

t.test('outbox: sequential proposals cost one frame if no follower has readers', async (t) => {
  const proposals = 50;
  const { out, back } = await countFrames(t, false, proposals);
  t.ok(out >= proposals && out < 2 * proposals, `${out} frames sent, including those of the ticks`);
  t.ok(back < 2 * proposals, `${back} frames received`);
});

t.test(
  'outbox: a spare follower gets its entries later, and replaces a faster one that stalls',
  async (t) => {
    const withReaders = new Set<number>();
    const { outbox, flushed, taken, clock, quorum, conf } = createOutbox(t, (node) => withReaders.has(node));
    let index = 0;
    const append = () => {
      const entries = [{ term: 1, index: index + 1, type: 'normal', data: Uint8Array.of(1) } as const];
      outbox.add([12, 13].map((to) => makeMessage('MsgApp', to, 11, 1, { index, entries })));
      index++;
      return flushed().map((frame) => Number.parseInt(frame, 10));
    };
    t.same(
      [append(), append()],
      [
        [2, 3],
        [2, 3],
      ],
      'nobody is known to be faster',
    );
    quorum.acknowledged(12, 2);
    quorum.acknowledged(13, 2);
    t.same([append(), append()], [[2], [2]]);
    await clock.advance(10);
    t.same(taken(), ['3 bulk MsgApp 2'], 'one append');
    quorum.acknowledged(13, 4);
    quorum.acknowledged(12, 4);
    t.same(append(), [2, 3], 'the blocking follower can take its place back');
    quorum.acknowledged(12, 5);
    t.same(append(), [2]);
    withReaders.add(3);
    t.same(append(), [2, 3], 'readers do not wait');
    withReaders.clear();
    conf.voters = [11, 13];
    t.same(append(), [2, 3], 'a faster learner replaces no voter');
    conf.voters = [11, 12, 13, 14];
    t.same(append(), [2, 3], 'four voters need two followers');
    Object.assign(conf, { voters: [11, 12, 13], votersOutgoing: [11, 12] });
    t.same(append(), [2, 3], 'joint consensus');
  },
);

t.test('outbox: a spare follower waits for the tick for as long as commits keep up', async (t) => {
  const { outbox, flushed, taken, clock, quorum } = createOutbox(t, () => false);
  let index = 0;
  const append = (commit: number) => {
    const entries = [{ term: 1, index: index + 1, type: 'normal', data: Uint8Array.of(1) } as const];
    outbox.add([12, 13].map((to) => makeMessage('MsgApp', to, 11, 1, { index, entries, commit })));
    index++;
    flushed();
  };
  append(0);
  for (const member of [12, 13]) quorum.acknowledged(member, 1);
  for (let round = 0; round < 10; round++) {
    append(index);
    await clock.advance(2);
    t.same(taken(), []);
  }
  outbox.flushAll();
  t.same(taken(), ['3 bulk MsgApp 1']);
  append(index);
  await clock.advance(10);
  t.same(taken(), ['3 bulk MsgApp 11'], 'an entry that is not committed');
});

t.test('blocking followers: the leader keeps a majority without them, and none has readers', async (t) => {
  for (const [nodes, hasReaders, expected] of [
    [2, false, 0],
    [3, false, 1],
    [4, false, 1],
    [5, false, 2],
    [3, true, 0],
  ] as const) {
    const cluster = await TestCluster.led(nodes, { hasReaders: () => hasReaders });
    await cluster.propose(cluster.led.id, 'first');
    await cluster.clock.advance(100);
    const blocking = new Set<number>();
    for (const { id, log } of cluster.nodes) {
      const append = log.append.bind(log);
      log.append = (write) => {
        if (write.mayBlock === true) blocking.add(id);
        return append(write);
      };
    }
    await cluster.propose(cluster.led.id, 'second');
    await cluster.clock.advance(100);
    t.equal(blocking.size, expected, `${nodes} nodes ${hasReaders ? 'with' : 'without'} readers`);
    t.notOk(blocking.has(cluster.led.id));
    await cluster.stopAll();
  }
});

t.test(
  'outbox: a distant follower gets what it missed about once, also if the first probe is lost',
  async (t) => {
    for (let losses of [0, 1]) {
      const cluster = await TestCluster.led(3);
      const away = cluster.followers[0]?.id ?? 0;
      await cluster.converge();
      cluster.crash(away);
      for (let at = 0; at < 100; at++) await cluster.propose(cluster.led.id, 'x'.repeat(5_000));
      let bytes = 0;
      cluster.network.latencyMs = () => 100;
      cluster.network.filter = (_from, to, _lane, { length }) => {
        if (length > 100_000 && losses-- > 0) return false;
        if (to === away) bytes += length;
        return true;
      };
      const { machine } = await cluster.start(away);
      await cluster.until('it has caught up', () => machine.texts.length === 100);
      await cluster.clock.advance(500);
      t.ok(bytes < 600_000, `${bytes} bytes`);
      await cluster.stopAll();
    }
  },
);
