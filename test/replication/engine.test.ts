import t from 'tap';
import { limits } from '../../src/base/limits.ts';
import { makeMessage } from '../../src/raft/index.ts';
import { decodeFrame, encodeFrame } from '../../src/replication/formats/peer-frames.ts';
import type { Outcome } from '../../src/replication/ports/engine.ts';
import { countFrames } from './support/count-frames.ts';
import { command, numbered, proposeAll } from './support/proposals.ts';
import { TestCluster, type TestNode } from './support/test-cluster.ts';
import type { ToyResult } from './support/toy-machine.ts';

function kindsOf(outcomes: readonly Outcome<ToyResult>[]): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const { kind } of outcomes) counts[kind] = (counts[kind] ?? 0) + 1;
  return counts;
}

t.test('engine: three empty nodes form one cluster, and every node accepts proposals', async (t) => {
  const cluster = await TestCluster.led(3);
  for (const id of cluster.ids) {
    const outcome = await cluster.propose(id, `from ${id}`);
    t.match(outcome, { kind: 'applied', result: { text: `from ${id}`, position: id } });
  }
  await cluster.converge();
  for (const { machine, events } of cluster.nodes) {
    t.strictSame(machine.texts, ['from 1', 'from 2', 'from 3']);
    t.strictSame(events, ['applied from 1', 'applied from 2', 'applied from 3']);
  }
  const { members, alarms } = cluster.led.engine.status();
  t.ok(members.every(({ voter, reachable, match }) => voter && reachable && match !== null));
  t.strictSame(alarms, []);
  await cluster.stopAll();
});

t.test(
  'engine: forwards all proposals of one event-loop turn in one frame and applies them in order',
  async (t) => {
    const cluster = await TestCluster.led(3);
    const follower = cluster.followers[0] as TestNode;
    const frames = countFrames(cluster, 'propose');
    const texts = numbered('m', 500);
    const outcomes = await cluster.finish(proposeAll(follower, texts));
    t.strictSame(kindsOf(outcomes), { applied: 500 });
    t.strictSame(follower.machine.texts, texts);
    t.equal(frames.count, 1);
    await cluster.stopAll();
  },
);

t.test(
  'engine: replaces a killed leader at once and applies every proposal of the survivors exactly once',
  async (t) => {
    const outages: number[] = [];
    for (let seed = 1; seed <= 10; seed++) {
      const cluster = await TestCluster.led(3, {}, seed);
      const { id } = cluster.led;
      const proposals = cluster.followers.map((node) => proposeAll(node, numbered(`${node.id}-before-`, 50)));
      // Cover each stage: not sent, in transit, appended, committed but not acknowledged.
      await cluster.clock.advance(seed % 5);
      cluster.crash(id);
      const survivors = cluster.nodes;
      for (const node of survivors) proposals.push(proposeAll(node, numbered(`${node.id}-after-`, 50)));
      outages.push(await cluster.until('a new leader', () => cluster.leader !== null));
      const outcomes = (await cluster.finish(Promise.all(proposals))).flat();
      t.strictSame(kindsOf(outcomes), { applied: 200 }, `seed ${seed}`);
      await cluster.converge();
      for (const { machine } of survivors) {
        t.equal(new Set(machine.texts).size, machine.texts.length, 'no proposal is applied twice');
        t.equal(machine.texts.length, 200);
        t.strictSame(machine.texts, survivors[0]?.machine.texts);
      }
      await cluster.stopAll();
    }
    outages.sort((a, b) => a - b);
    t.ok((outages[5] ?? 0) <= 60, `median outage ${outages[5]} ms of virtual time`);
    t.ok((outages[9] ?? 0) <= 200, `longest outage ${outages[9]} ms of virtual time`);
  },
);

t.test(
  'engine: replaces a silent leader after a timeout and applies its pending proposals exactly once',
  async (t) => {
    const cluster = await TestCluster.led(3);
    const old = cluster.led;
    cluster.network.isolate(old.id, 'silent');
    const stranded = proposeAll(old, numbered('stranded', 20));
    await cluster.until('another leader', () => cluster.led.id !== old.id, 2_000);
    const rest = cluster.nodes.filter((node) => node !== old);
    const outcome = await cluster.propose(rest[0]?.id ?? 0, 'after');
    t.equal(outcome.kind, 'applied');
    await cluster.until('the old leader steps down', () => old.engine.status().role !== 'leader', 2_000);
    t.equal(old.engine.status().leader, null, 'the old leader knows no leader');
    await cluster.clock.advance(500);
    cluster.network.heal(old.id);
    const outcomes = await cluster.finish(stranded);
    t.strictSame(
      kindsOf(outcomes),
      { applied: 20 },
      'an entry of a later term shows that they are lost, so they are proposed again',
    );
    await cluster.converge();
    for (const { machine } of cluster.nodes) t.equal(new Set(machine.texts).size, 21);
    await cluster.stopAll();
  },
);

t.test(
  'engine: without a majority, proposals end as refused or unknown and reads fail within the time limit',
  async (t) => {
    const cluster = await TestCluster.led(3);
    const { led } = cluster;
    const [one, two] = cluster.followers as [TestNode, TestNode];
    cluster.crash(one.id);
    cluster.crash(two.id);
    const startMs = cluster.clock.monotonicMs();
    const taken = led.engine.propose(command('taken'));
    const read = led.engine.barrier().catch((error) => error);
    t.equal(
      (await cluster.finish(taken)).kind,
      'unknown',
      'the entry is in the log and may still be committed',
    );
    t.match(await cluster.finish(read), { code: 'UNAVAILABLE' });
    t.ok(cluster.clock.monotonicMs() - startMs <= limits.operationMs + 50);
    const refused = await cluster.propose(led.id, 'refused');
    t.strictSame(refused, { kind: 'refused', code: 'UNAVAILABLE' }, 'the command is in no log');
    await cluster.start(one.id);
    await cluster.until('a leader again', () => cluster.leader !== null);
    t.equal((await cluster.propose(led.id, 'again')).kind, 'applied');
    t.strictSame(cluster.node(led.id).machine.texts.at(-1), 'again');
    t.notOk(cluster.node(led.id).machine.texts.includes('refused'));
    await cluster.stopAll();
  },
);

t.test('engine: refuses proposals that are too long or too many', async (t) => {
  const cluster = await TestCluster.led(1);
  const { engine } = cluster.led;
  t.strictSame(await engine.propose(new Uint8Array(limits.commandBytes + 1)), {
    kind: 'refused',
    code: 'TOO_LONG',
  });
  const many = proposeAll(cluster.led, numbered('n', limits.proposalsInFlight));
  t.strictSame(await engine.propose(command('one too many')), { kind: 'refused', code: 'BUSY' });
  t.strictSame(kindsOf(await cluster.finish(many)), { applied: limits.proposalsInFlight });
  await cluster.stopAll();
});

t.test(
  'engine: a link that breaks under load loses and repeats no proposal and causes no election',
  async (t) => {
    const cluster = await TestCluster.led(3);
    const { led } = cluster;
    const follower = cluster.followers[0] as TestNode;
    const term = led.engine.status().term;
    const outcomes: Promise<Outcome<ToyResult>[]>[] = [];
    for (let round = 0; round < 10; round++) {
      outcomes.push(proposeAll(follower, numbered(`r${round}-`, 30)));
      await cluster.clock.advance(round % 3);
      cluster.network.cut(led.id, follower.id);
      outcomes.push(proposeAll(follower, numbered(`c${round}-`, 5)));
      await cluster.clock.advance(2);
      cluster.network.reconnect(led.id, follower.id);
      await cluster.clock.advance(3);
    }
    const all = (await cluster.finish(Promise.all(outcomes))).flat();
    t.strictSame(kindsOf(all), { applied: 350 });
    t.equal(cluster.led.engine.status().term, term, 'there was no election');
    await cluster.converge();
    for (const { machine } of cluster.nodes) {
      t.equal(machine.texts.length, 350);
      t.equal(new Set(machine.texts).size, 350);
    }
    await cluster.stopAll();
  },
);

t.test(
  'engine: a node that can send but not receive does not depose the leader, and later catches up',
  async (t) => {
    const cluster = await TestCluster.led(3);
    const { led } = cluster;
    const deaf = cluster.followers[0] as TestNode;
    for (const { id } of cluster.nodes) if (id !== deaf.id) cluster.network.silence(id, deaf.id);
    for (let i = 0; i < 20; i++) {
      t.equal((await cluster.propose(led.id, `m${i}`)).kind, 'applied');
      await cluster.clock.advance(100);
    }
    t.equal(led.engine.status().role, 'leader');
    t.equal(led.engine.status().term, 2);
    cluster.network.heal(deaf.id);
    await cluster.converge();
    t.equal(deaf.machine.texts.length, 20);
    t.equal(cluster.led.engine.status().term, 2, 'its pre-votes did not change the term');
    await cluster.stopAll();
  },
);

t.test(
  'engine: drops and counts messages with a forged sender or recipient, and malformed frames',
  async (t) => {
    const cluster = await TestCluster.led(3);
    const { led } = cluster;
    const [forger, victim] = cluster.followers as [TestNode, TestNode];
    const { term } = victim.engine.status();
    const forgedSender = makeMessage('MsgHeartbeat', victim.incarnation, led.incarnation, term + 5);
    forger.transport.send(victim.id, 'control', encodeFrame({ kind: 'raft', messages: [forgedSender] }));
    const wrongRecipient = makeMessage('MsgVote', led.incarnation, forger.incarnation, term + 5, {
      index: 99,
    });
    forger.transport.send(victim.id, 'control', encodeFrame({ kind: 'raft', messages: [wrongRecipient] }));
    forger.transport.send(victim.id, 'control', Buffer.from([1, 0, 255]));
    await cluster.clock.advance(20);
    t.match(victim.handle.counters(), { message: 2, 'malformed-frame': 1 });
    t.equal(victim.engine.status().term, term);
    await cluster.stopAll();
  },
);

t.test(
  'engine: a leader accepts only forwarded proposals of its own term and reports the others as refused',
  async (t) => {
    const cluster = await TestCluster.led(3);
    const { led } = cluster;
    const follower = cluster.followers[0] as TestNode;
    const refused: number[] = [];
    cluster.network.filter = (_from, to, _lane, frame) => {
      const decoded = decodeFrame(frame);
      if (to === follower.id && decoded?.kind === 'refused') refused.push(...decoded.counters);
      return true;
    };
    const { term } = led.engine.status();
    const send = (node: TestNode, claimed: number, counter: number): boolean =>
      follower.transport.send(
        node.id,
        'bulk',
        encodeFrame({
          kind: 'propose',
          term: claimed,
          bootId: 1,
          proposals: [{ counter, command: command(`t${claimed}`) }],
        }),
      );
    send(led, term - 1, 1);
    send(led, term + 1, 2);
    await cluster.clock.advance(20);
    t.strictSame(refused, [1, 2]);
    send(led, term, 3);
    send(led, term, 3);
    await cluster.clock.advance(20);
    await cluster.converge();
    t.strictSame(led.machine.texts, [`t${term}`], 'a repeated proposal is applied once');
    await cluster.stopAll();
  },
);

t.test('barrier: a read on any node sees every write acknowledged on another node', async (t) => {
  const cluster = await TestCluster.led(3);
  for (const writer of cluster.nodes) {
    for (const reader of cluster.nodes) {
      const text = `${writer.id} for ${reader.id}`;
      await cluster.propose(writer.id, text);
      await cluster.finish(reader.engine.barrier());
      t.ok(reader.machine.texts.includes(text), text);
    }
  }
  await cluster.stopAll();
});

t.test(
  'barrier: concurrent reads share a read-index request, and an isolated old leader serves none',
  async (t) => {
    const cluster = await TestCluster.led(3);
    const old = cluster.led;
    const follower = cluster.followers[0] as TestNode;
    let rounds = 0;
    cluster.network.filter = (from, _to, _lane, frame) => {
      const decoded = decodeFrame(frame);
      if (from === follower.id && decoded?.kind === 'raft') {
        rounds += decoded.messages.filter(({ type }) => type === 'MsgReadIndex').length;
      }
      return true;
    };
    await cluster.finish(Promise.all(Array.from({ length: 100 }, () => follower.engine.barrier())));
    t.ok(rounds <= 2, `${rounds} read-index requests`);
    cluster.network.isolate(old.id, 'silent');
    const stale = old.engine.barrier().then(
      () => 'served',
      () => 'refused',
    );
    await cluster.until('another leader', () => cluster.led.id !== old.id);
    await cluster.propose(cluster.led.id, 'newer');
    t.equal(await cluster.finish(stale), 'refused');
    await cluster.stopAll();
  },
);

t.test('barrier: a read survives a change of leader', async (t) => {
  const cluster = await TestCluster.led(3);
  const { id } = cluster.led;
  const reads = cluster.followers.map(({ engine }) => engine.barrier());
  cluster.crash(id);
  reads.push(...cluster.nodes.map(({ engine }) => engine.barrier()));
  await t.resolves(cluster.finish(Promise.all(reads)));
  await cluster.stopAll();
});

t.test(
  'barrier: a patient one waits for a leader that is slow to answer, but not in isolation',
  async (t) => {
    const cluster = await TestCluster.led(3);
    const { id, engine } = cluster.followers[0] as TestNode;
    const outcomeOf = (barrier: Promise<void>) =>
      barrier.then(
        () => 'served',
        () => 'refused',
      );
    cluster.network.filter = (_from, _to, _lane, frame) => {
      const decoded = decodeFrame(frame);
      return decoded?.kind !== 'raft' || decoded.messages.every(({ type }) => type !== 'MsgReadIndexResp');
    };
    const both = Promise.all([engine.barrier(), engine.barrier(60_000)].map(outcomeOf));
    await cluster.clock.advance(2 * limits.operationMs);
    cluster.network.filter = () => true;
    t.strictSame(await cluster.finish(both), ['refused', 'served']);

    cluster.network.isolate(id, 'silent');
    const startMs = cluster.clock.monotonicMs();
    t.equal(await cluster.finish(outcomeOf(engine.barrier(60_000))), 'refused');
    t.ok(cluster.clock.monotonicMs() - startMs < limits.operationMs + 1_000);
    await cluster.stopAll();
  },
);

t.test('leadership transfer: on request and on a clean stop, no proposal fails', async (t) => {
  const cluster = await TestCluster.led(3);
  const first = cluster.led;
  const before = cluster.nodes.map((node) => proposeAll(node, numbered(`${node.id}-a`, 100)));
  const startMs = cluster.clock.monotonicMs();
  t.equal(await cluster.finish(first.engine.handOver()), true);
  t.ok(cluster.clock.monotonicMs() - startMs <= 30, 'within 30 ms');
  t.not(cluster.led.id, first.id);
  const second = cluster.led;
  const during = cluster.nodes.map((node) => proposeAll(node, numbered(`${node.id}-b`, 100)));
  await cluster.clock.advance(1);
  await cluster.stop(second.id);
  t.not(cluster.led.id, second.id);
  const outcomes = (await cluster.finish(Promise.all([...before, ...during]))).flat();
  t.strictSame(kindsOf(outcomes), { applied: 600 });
  t.equal(await cluster.finish(cluster.followers[0]?.engine.handOver() ?? Promise.resolve(true)), false);
  await cluster.stopAll();
});

t.test('fatal: an exception in apply or a failed log write stops the node', async (t) => {
  const cluster = await TestCluster.led(3);
  const victim = cluster.followers[0] as TestNode;
  victim.machine.failOn = 'bad';
  t.equal((await cluster.propose(cluster.led.id, 'bad')).kind, 'applied');
  await cluster.clock.advance(50);
  t.match(victim.fatal, [{ message: 'planted' }]);
  t.strictSame(await victim.engine.propose(command('x')), { kind: 'refused', code: 'UNAVAILABLE' });
  const { led } = cluster;
  cluster.machineOf(led.id).disk.before = ({ kind }) => {
    if (kind === 'write' || kind === 'sync') throw new Error('no disk');
  };
  const outcome = led.engine.propose(command('y'));
  await cluster.clock.advance(50);
  t.match(led.fatal, [{ code: 'DISK_FAILED' }]);
  t.equal((await outcome).kind, 'unknown');
  await cluster.stopAll();
});

t.test('bus: delivers datagrams to connected peers and reports disconnected ones', async (t) => {
  const cluster = await TestCluster.led(3);
  const heard: string[] = [];
  for (const { id, handle } of cluster.nodes) {
    handle.bus.onMessage((node, payload) => heard.push(`${node}>${id} ${Buffer.from(payload)}`));
  }
  const peers: string[] = [];
  cluster.node(1).handle.bus.onPeer((node, up) => peers.push(`${node} ${up}`));
  cluster.node(1).handle.bus.broadcast(command('all'));
  cluster.node(2).handle.bus.sendTo(3, command('one'));
  cluster.node(2).handle.bus.sendTo(9, command('nobody'));
  await cluster.clock.advance(10);
  t.strictSame(heard.sort(), ['1>2 all', '1>3 all', '2>3 one']);
  t.strictSame(cluster.node(1).handle.bus.peers(), [2, 3]);
  cluster.crash(3);
  await cluster.clock.advance(10);
  t.strictSame(peers, ['3 false']);
  await cluster.stopAll();
});
