import t from 'tap';
import { InvariantError } from '../../src/base/assert.ts';
import {
  type Entry,
  LostEntriesError,
  type Message,
  makeMessage,
  type RaftConfig,
} from '../../src/raft/index.ts';
import { answers, bytes, Cluster, confOf, Member, refusalOf } from './support/cluster.ts';

const three = [1, 2, 3];

function entry(term: number, index: number, text = ''): Entry {
  return { term, index, type: 'normal', data: bytes(text) };
}

function append(
  to: number,
  term: number,
  prev: readonly [term: number, index: number],
  entries: readonly Entry[],
  commit = 0,
): Message {
  return makeMessage('MsgApp', to, 1, term, { logTerm: prev[0], index: prev[1], entries, commit });
}

/** A member whose durable entries have these terms, from index 2 on. */
function memberWith(terms: readonly number[], options: Partial<RaftConfig> = {}, id = 2): Member {
  const member = new Member(id, confOf(three), options);
  member.log.append(terms.map((term, position) => entry(term, position + 2)));
  member.log.setHardState({ term: terms[terms.length - 1] ?? 1, vote: 0, commit: 1 });
  member.restart();
  return member;
}

/**
 * A leader of two members, elected in term 4. Its log ends with an entry of term 4 at index 7, after four of term 3.
 */
function newLeader(): Member {
  const leader = new Member(1, confOf([1, 2]), {});
  leader.log.append([entry(1, 2), entry(3, 3), entry(3, 4), entry(3, 5), entry(3, 6)]);
  leader.log.setHardState({ term: 3, vote: 0, commit: 1 });
  leader.restart();
  leader.raw.campaign();
  for (const message of answers(leader)) if (message.to === 1) leader.raw.step(message);
  leader.raw.step(makeMessage('MsgVoteResp', 1, 2, 4));
  answers(leader);
  return leader;
}

t.test('replication: all members apply the proposals of any member in the same order', (t) => {
  const cluster = new Cluster(three);
  cluster.elect(1);
  cluster.propose(1, 'a');
  cluster.propose(2, 'b');
  cluster.settle();
  cluster.at(3).raw.proposeAll([bytes('c'), bytes('d')]);
  cluster.settle();
  for (const id of three) t.same(cluster.at(id).appliedTexts(), ['a', 'b', 'c', 'd']);
  t.end();
});

t.test('replication: a member rejects a proposal if it knows no leader or may not forward it', (t) => {
  t.equal(
    refusalOf(() => new Cluster(three).propose(1, 'x')),
    'proposal-dropped',
  );
  const cluster = new Cluster(three, { disableProposalForwarding: true });
  cluster.elect(1);
  t.equal(
    refusalOf(() => cluster.propose(2, 'x')),
    'proposal-dropped',
  );
  t.equal(
    refusalOf(() => cluster.propose(1, 'x')),
    null,
  );
  t.end();
});

t.test('commit: a leader counts itself only after the entry is on its own disk', (t) => {
  const cluster = new Cluster(three);
  const leader = cluster.elect(1);
  const before = leader.commit;
  cluster.propose(1, 'x');
  cluster.post(leader.takeReady());
  t.ok(
    cluster.inbox.some((message) => message.type === 'MsgApp'),
    'the append is sent before the leader writes the entry to disk',
  );
  const deliver = (from: number): void => {
    for (const message of cluster.inbox.splice(0)) cluster.deliver(message);
    cluster.work(cluster.at(from));
  };
  deliver(2);
  for (const message of cluster.inbox.splice(0)) cluster.deliver(message);
  t.equal(leader.commit, before, 'one follower alone is not a majority');
  for (const message of leader.write()) cluster.deliver(message);
  t.equal(leader.commit, before + 1);
  t.end();
});

t.test(
  'scenario 3: a leader never commits an entry of an older term by counting replicas (paper, Figure 8)',
  (t) => {
    const cluster = new Cluster([1, 2, 3, 4, 5]);
    const install = (id: number, entries: readonly Entry[], term: number): void => {
      cluster.at(id).log.append(entries);
      cluster.at(id).log.setHardState({ term, vote: 0, commit: 1 });
      cluster.at(id).restart();
    };
    // 1 led term 2 and replicated its entry to 2 and 3; 5 led term 3 and replicated nothing.
    for (const id of [1, 2, 3]) install(id, [entry(2, 2, 'old')], 3);
    install(4, [], 3);
    install(5, [entry(3, 2, 'new')], 3);
    // 1 leads term 4. A majority has its old entry, but not the one of its own term.
    const first = cluster.at(1);
    first.raw.campaign();
    cluster.settle((message) => message.type === 'MsgApp');
    t.equal(first.role, 'leader');
    for (const from of [2, 3]) first.raw.step(makeMessage('MsgAppResp', 1, from, 4, { index: 2 }));
    cluster.settle((message) => message.type === 'MsgApp');
    t.equal(first.commit, 1, 'the old entry is on a majority but not committed');
    // So 5 can still win and overwrite it.
    cluster.isolate(1);
    cluster.elect(5);
    for (const id of [2, 3, 4, 5]) t.same(cluster.at(id).appliedTexts(), ['new']);
    cluster.heal();
    cluster.tick(3);
    t.same(first.appliedTexts(), ['new'], 'the old leader adopts the new entry');
    t.end();
  },
);

t.test('commit: committing an entry of the current term commits all earlier entries', (t) => {
  const leader = memberWith([2], {}, 1);
  leader.raw.campaign();
  for (const message of answers(leader)) if (message.to === 1) leader.raw.step(message);
  leader.raw.step(makeMessage('MsgVoteResp', 1, 2, 3));
  t.equal(leader.role, 'leader');
  answers(leader);
  for (const from of [2, 3]) leader.raw.step(makeMessage('MsgAppResp', 1, from, 3, { index: 2 }));
  leader.raw.step(makeMessage('MsgAppResp', 1, 2, 3, { index: 3 }));
  t.equal(leader.commit, 1, 'the leader has not written the entry to disk yet');
  leader.raw.step(makeMessage('MsgAppResp', 1, 1, 3, { index: 3 }));
  t.equal(leader.commit, 3);
  t.end();
});

t.test('scenario 4: a delayed or repeated append or heartbeat never truncates acknowledged entries', (t) => {
  const member = memberWith([]);
  const all = [entry(2, 2, 'a'), entry(2, 3, 'b'), entry(2, 4, 'c')];
  member.raw.step(append(2, 2, [1, 1], all));
  t.match(answers(member), [{ type: 'MsgAppResp', index: 4, reject: false }]);
  member.raw.step(append(2, 2, [1, 1], all.slice(0, 1)));
  member.raw.step(append(2, 2, [2, 2], []));
  answers(member);
  t.same(member.entries(), ['2/a', '2/b', '2/c']);
  member.raw.step(append(2, 2, [2, 4], [], 4));
  answers(member);
  member.raw.step(append(2, 2, [1, 1], all.slice(0, 2), 2));
  t.match(
    answers(member),
    [{ index: 4, reject: false }],
    'an append below the commit index is answered with the commit index',
  );
  t.equal(member.commit, 4);
  for (const commit of [0, 2, 4]) member.raw.step(makeMessage('MsgHeartbeat', 2, 1, 2, { commit }));
  answers(member);
  t.equal(member.commit, 4, 'a delayed heartbeat does not lower the commit index');
  t.same(member.entries(), ['2/a', '2/b', '2/c']);
  t.end();
});

t.test('scenario 4: a follower rejects an append with a wrong previous term and keeps its log', (t) => {
  const member = memberWith([2, 2, 3]);
  member.raw.step(append(2, 5, [4, 4], [entry(5, 5)]));
  t.match(answers(member), [{ reject: true, index: 4, rejectHint: 4, logTerm: 3 }]);
  t.same(member.entries(), ['2/', '2/', '3/']);
  member.raw.step(append(2, 5, [2, 3], [entry(5, 4, 'new')]));
  answers(member);
  t.same(
    member.entries(),
    ['2/', '2/', '5/new'],
    'a conflicting tail is replaced from the first difference on',
  );
  t.end();
});

t.test('commit: an append commits only up to its last entry, even if the log is longer', (t) => {
  // Entries 4 and 5 come from a former leader; the current leader has different ones.
  const member = memberWith([1, 1, 2, 2]);
  member.raw.step(append(2, 3, [1, 2], [entry(1, 3)], 5));
  t.equal(member.commit, 3);
  t.same(member.entries(), ['1/', '1/', '2/', '2/'], 'later entries are not truncated');
  t.end();
});

t.test('commit: learners do not count towards the majority', (t) => {
  const cluster = new Cluster([1, 2], {}, [3, 4]);
  const leader = cluster.elect(1);
  const before = leader.commit;
  cluster.cut(1, 2);
  cluster.propose(1, 'x');
  cluster.settle();
  for (const id of [3, 4]) t.equal(cluster.at(id).log.lastIndex(), before + 1);
  t.equal(leader.commit, before);
  cluster.heal();
  cluster.tick(2);
  t.equal(leader.commit, before + 1);
  t.end();
});

t.test('append: a heartbeat that commits entries missing from the log throws LostEntriesError', (t) => {
  const member = memberWith([2, 2]);
  const beat = (commit: number): Message => makeMessage('MsgHeartbeat', 2, 1, 2, { commit });
  member.raw.step(beat(3));
  const lost = new LostEntriesError(4, 3);
  t.ok(lost instanceof InvariantError, 'callers that handle only InvariantError stop as well');
  t.throws(() => member.raw.step(beat(4)), lost);
  t.equal(member.raw.basicStatus().commit, 3);
  t.end();
});

t.test('append: rejection hints skip whole terms on both sides', (t) => {
  const hint = (terms: readonly number[], prev: readonly [number, number]): readonly [number, number] => {
    const member = memberWith(terms);
    member.raw.step(append(2, 9, prev, [entry(9, prev[1] + 1)]));
    const [answer] = answers(member);
    return [answer?.logTerm ?? -1, answer?.rejectHint ?? -1];
  };
  t.same(hint([2, 5, 5, 5, 5], [3, 6]), [2, 2], 'all of term 5 is skipped at once');
  t.same(hint([2, 2, 2], [3, 12]), [2, 4], 'a short log hints at its last index');
  t.same(hint([2, 3, 3], [3, 9]), [3, 4]);

  const leader = newLeader();
  leader.raw.step(makeMessage('MsgAppResp', 1, 2, 4, { index: 6, reject: true, rejectHint: 6, logTerm: 2 }));
  t.match(answers(leader), [{ type: 'MsgApp', index: 2, logTerm: 1 }], 'the leader skips its own term 3');
  t.end();
});

t.test('append: a response to a delayed append of an older term does not answer the current probe', (t) => {
  // The leader was partitioned and elected again. Its old appends arrive late, and their responses have the current
  // term and index 0.
  const leader = newLeader();
  const stale = new Member(2, confOf([1, 2]), { checkQuorum: true, preVote: true });
  stale.log.setHardState({ term: 4, vote: 1, commit: 1 });
  stale.restart();
  stale.raw.step(append(2, 3, [1, 1], [entry(3, 2)]));
  const [late] = answers(stale);
  t.match(late, { type: 'MsgAppResp', term: 4, index: 0, reject: false });
  if (late !== undefined) leader.raw.step(late);
  t.same(answers(leader), [], 'the leader sends neither a snapshot nor the start of the log');
  const peer = leader.raw.status().peers.find(({ id }) => id === 2);
  t.match(peer, { state: 'probe', match: 0, next: 7 });
  leader.raw.step(makeMessage('MsgAppResp', 1, 2, 4, { index: 7 }));
  t.match(
    leader.raw.status().peers.find(({ id }) => id === 2),
    { state: 'replicate', match: 7, next: 8 },
  );
  t.end();
});

t.test('append: a leader repairs followers with every kind of log divergence (paper, Figure 7)', (t) => {
  const followers = [
    [1, 1, 4, 4, 5, 5, 6, 6],
    [1, 1, 4],
    [1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
    [1, 1, 4, 4, 4, 4],
    [1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
  ];
  const cluster = new Cluster([1, 2, 3, 4, 5, 6]);
  const install = (id: number, terms: readonly number[]): void => {
    const member = cluster.at(id);
    member.log.append(terms.map((term, position) => entry(term, position + 2)));
    member.log.setHardState({ term: 7, vote: 0, commit: 1 });
    member.restart();
  };
  install(1, [1, 1, 4, 4, 5, 5, 6, 6, 6]);
  followers.forEach((terms, position) => {
    install(position + 2, terms);
  });
  cluster.elect(1);
  cluster.tick(3);
  for (const member of cluster.members.values()) t.same(member.entries(), cluster.at(1).entries());
  t.end();
});

t.test(
  'asynchronous writes: a member applies a committed entry only after writing it to its own disk',
  (t) => {
    const member = memberWith([]);
    member.raw.step(append(2, 2, [1, 1], [entry(2, 2, 'x')], 2));
    member.takeReady();
    t.equal(member.commit, 2);
    t.same(member.applyWork, []);
    for (const message of member.write()) if (message.to === 2) member.raw.step(message);
    member.takeReady();
    t.equal(member.applyWork.length, 1);
    t.end();
  },
);

/** Leaders 2, 3 and 4 each send member 1 an entry at index 2, and all writes are pending. */
function threeLeaders(last: Entry): Member {
  const member = new Member(1, confOf([1, 2, 3, 4, 5]), {});
  const give = (leader: number, term: number, given: Entry): void => {
    const fields = { logTerm: 1, index: 1, entries: [given] };
    member.raw.step(makeMessage('MsgApp', 1, leader, term, fields));
    member.takeReady();
  };
  give(2, 2, entry(2, 2, 'of 2'));
  give(3, 3, entry(3, 2, 'of 3'));
  member.raw.step(makeMessage('MsgHeartbeat', 1, 4, 4));
  member.takeReady();
  give(4, 4, last);
  return member;
}

t.test('scenario 7: delayed write completions never restore entries of an earlier leader (A-B-A)', (t) => {
  // The third leader sends its own entry, or the same entry as the first one.
  for (const last of [entry(4, 2, 'of 4'), entry(2, 2, 'of 2')]) {
    const member = threeLeaders(last);
    // After each write becomes durable, the log must still be that of the third leader.
    for (let outstanding = member.appendWork.length; outstanding > 0; outstanding--) {
      for (const answer of member.write()) if (answer.to === 1) member.raw.step(answer);
      member.raw.step(makeMessage('MsgApp', 1, 4, 4, { logTerm: last.term, index: 2 }));
      const [reply] = answersWithoutWriting(member);
      t.match(reply, { index: 2, reject: false }, `still the entry of term ${last.term}`);
    }
    answers(member);
    t.same(member.entries(), [`${last.term}/of ${last.term}`]);
  }
  t.end();
});

/** Returns the pending messages without completing the write that releases them. */
function answersWithoutWriting(member: Member): readonly Message[] {
  return member.raw.hasReady() ? [...member.takeReady(), ...(member.appendWork.at(-1)?.responses ?? [])] : [];
}

t.test('scenario 5: a crash of any nodes between append and fsync loses no acknowledged write', (t) => {
  for (let set = 1; set < 8; set++) {
    const crashing = three.filter((id) => (set & (1 << (id - 1))) !== 0);
    const cluster = new Cluster(three);
    cluster.elect(1);
    cluster.propose(1, 'kept');
    cluster.settle();
    // Sent to each disk, but durable on none.
    cluster.propose(1, 'in the air');
    for (const id of three) {
      const member = cluster.at(id);
      if (member.raw.hasReady()) cluster.post(member.takeReady());
      for (const message of cluster.inbox.splice(0)) {
        if (message.type === 'MsgApp') cluster.at(message.to).raw.step(message);
      }
    }
    for (const id of crashing) cluster.at(id).restart();
    cluster.settle();
    const leader = three.find((id) => !crashing.includes(id)) ?? 2;
    if (cluster.at(leader).role !== 'leader') cluster.elect(leader);
    cluster.propose(leader, 'after');
    cluster.tick(4);
    const texts = cluster.at(leader).appliedTexts();
    t.equal(texts[0], 'kept', `crashing: ${crashing.join(' ')}`);
    t.equal(texts.at(-1), 'after');
    for (const id of three)
      t.same(cluster.at(id).appliedTexts(), texts, `member ${id} applied the same entries`);
  }
  t.end();
});

t.test('synchronous mode: a cluster replicates with ready() and advance()', (t) => {
  const cluster = new Cluster(three, { asyncStorageWrites: false });
  const pump = (): void => {
    for (let busy = true; busy;) {
      busy = false;
      for (const member of cluster.members.values()) {
        while (member.raw.hasReady()) {
          busy = true;
          const ready = member.raw.ready();
          if (ready.hardState !== null) member.log.setHardState(ready.hardState);
          member.log.append(ready.entries);
          member.applied.push(...ready.committedEntries);
          cluster.post(ready.messages);
          t.notOk(
            ready.messages.some((message) => message.to === member.id),
            'no member sends messages to itself',
          );
          member.raw.advance();
        }
      }
      for (const message of cluster.inbox.splice(0)) {
        busy = true;
        cluster.deliver(message);
      }
    }
  };
  cluster.at(1).raw.campaign();
  pump();
  cluster.propose(2, 'x');
  pump();
  for (const id of three) t.same(cluster.at(id).appliedTexts(), ['x']);
  cluster.propose(1, 'y');
  cluster.at(1).raw.ready();
  cluster.propose(1, 'z');
  t.throws(() => cluster.at(1).raw.ready(), /each Ready is followed by advance/);
  t.end();
});
