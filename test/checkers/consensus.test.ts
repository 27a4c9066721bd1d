/** The consensus checkers accept what Raft allows and detect each planted fault. */
import t from 'tap';
import { LogAgreement, type LogEntry } from './log-agreement.ts';
import { OneLeader } from './one-leader.ts';
import { ReferenceState } from './reference-state.ts';
import { TermsAndVotes } from './term-and-vote.ts';

const entry = (index: number, term: number, hash = index * 100 + term): LogEntry => ({ index, term, hash });
const origin = { index: 0, term: 0 };
const noChanges = {
  puts: new Map<string, Uint8Array>(),
  deletes: new Set<string>(),
  appends: [],
  dropRows: [],
  dropStreams: [],
  trims: [],
};
const text = (value: string): Uint8Array => new TextEncoder().encode(value);

t.test('one leader: allows another leader in a later term, but not in the same', async (t) => {
  const leaders = new OneLeader();
  t.equal(leaders.onLeader(1, 2), null);
  t.equal(leaders.onLeader(1, 2), null, 'the same leader may be reported again');
  t.equal(leaders.onLeader(2, 3), null);
  t.match(leaders.onLeader(3, 3), { kind: 'two-leaders' });
  t.equal(leaders.elections, 2);
});

t.test(
  'term and vote: detects a decreasing term or a changed vote, also after a crash if they were durable',
  async (t) => {
    const terms = new TermsAndVotes();
    t.equal(terms.onWrite(7, { term: 1, vote: 0 }), null);
    t.equal(terms.onWrite(7, { term: 1, vote: 2 }), null, 'a vote may be cast later in the term');
    t.match(terms.onWrite(7, { term: 1, vote: 3 }), { kind: 'vote-changed' });
    t.match(terms.onWrite(7, { term: 0, vote: 0 }), { kind: 'term-fell' });
    const others = new TermsAndVotes();
    others.onWrite(7, { term: 4, vote: 2 });
    t.equal(others.onRecovery(7, { term: 3, vote: 0 }), null, 'written data may be lost until it is durable');
    others.onWrite(7, { term: 4, vote: 2 });
    others.onDurable(7, { term: 4, vote: 2 });
    t.match(others.onRecovery(7, { term: 4, vote: 0 }), { kind: 'vote-changed' });
  },
);

t.test('term and vote: detects a vote that is sent before it is durable', async (t) => {
  const terms = new TermsAndVotes();
  const promise = { term: 4, vote: 2 };
  t.match(terms.onVoteSent(7, promise), { kind: 'not-durable' });
  terms.onDurable(7, { term: 4, vote: 0 });
  t.match(terms.onVoteSent(7, promise), { kind: 'not-durable' });
  terms.onWrite(7, promise);
  t.match(terms.onVoteSent(7, promise), { kind: 'not-durable' }, 'written, but not durable yet');
  terms.onDurable(7, promise);
  t.equal(terms.onVoteSent(7, promise), null);
  t.match(terms.onVoteSent(7, { term: 4, vote: 3 }), { kind: 'not-durable' });
  terms.onDurable(7, { term: 5, vote: 0 });
  t.equal(terms.onVoteSent(7, promise), null, 'a late vote of an earlier term is harmless');
});

t.test(
  'log agreement: allows replacing uncommitted entries, and detects different entries at one position',
  async (t) => {
    const logs = new LogAgreement();
    t.equal(logs.onAppend(1, [entry(1, 1), entry(2, 1)]), null);
    t.equal(logs.onAppend(2, [entry(1, 1), entry(2, 2)]), null);
    t.equal(logs.onAppend(1, [entry(2, 2), entry(3, 2)]), null, 'an uncommitted entry is overwritten');
    t.equal(logs.onApply(2, 2, 2), null);
    t.equal(logs.onApply(1, 2, 2), null);
    t.match(logs.onAppend(3, [entry(1, 1, 999)]), { kind: 'log-differs' });
  },
);

t.test('log agreement: detects changed committed entries', async (t) => {
  const logs = new LogAgreement();
  logs.onAppend(1, [entry(1, 1), entry(2, 1)]);
  logs.onApply(1, 2, 1);
  t.match(logs.onAppend(1, [entry(2, 3)]), { kind: 'committed-changed' });
  logs.onAppend(2, [entry(1, 1), entry(2, 3)]);
  t.match(logs.onApply(2, 2, 3), { kind: 'committed-changed' });
  t.match(logs.onRestart(3, { index: 2, term: 3 }, false), { kind: 'committed-changed' });
  t.equal(logs.onRestart(4, { index: 2, term: 1 }, false), null);
});

t.test('log agreement: detects the truncation of committed entries', async (t) => {
  const logs = new LogAgreement();
  logs.onAppend(1, [entry(1, 1), entry(2, 1), entry(3, 1)]);
  t.equal(logs.onAppend(1, [entry(2, 1)]), null, 'uncommitted entries may be removed');
  logs.onAppend(1, [entry(3, 1)]);
  logs.onApply(2, 0, 0);
  logs.onAppend(2, [entry(1, 1), entry(2, 1), entry(3, 1)]);
  logs.onApply(2, 3, 1);
  t.match(
    logs.onAppend(1, [entry(2, 1)]),
    { kind: 'committed-changed' },
    'also if this node does not know that they are committed',
  );
});

t.test('log agreement: detects concurrent member changes', async (t) => {
  const logs = new LogAgreement();
  const change = (index: number): LogEntry => ({ ...entry(index, 1), changesMembers: true });
  t.equal(logs.onAppend(1, [change(1), entry(2, 1)]), null);
  t.match(logs.onAppend(1, [change(3)]), { kind: 'two-changes' });
  logs.onApply(1, 3, 1);
  t.equal(logs.onAppend(1, [change(4)]), null, 'the earlier change was applied');
  t.equal(
    logs.onAppend(2, [change(1), entry(2, 1), change(3), change(4)]),
    null,
    'a node that receives the changes did not propose them',
  );
});

t.test('log agreement: detects durable entries that are missing after a restart', async (t) => {
  const logs = new LogAgreement();
  logs.onAppend(1, [entry(1, 1), entry(2, 1), entry(3, 1)]);
  logs.onDurable(1, entry(2, 1));
  t.equal(logs.onRecovery(1, origin, [entry(1, 1), entry(2, 1)]), null, 'the third entry was never durable');
  t.match(logs.onRecovery(1, origin, [entry(1, 1)]), { kind: 'not-durable' });
  logs.onWipe(1);
  t.equal(logs.onRecovery(1, origin, []), null, 'a new disk may be empty');
});

t.test('reference state: detects nodes with other answers, rows or records', async (t) => {
  const state = new ReferenceState();
  state.record(1, 11, { ...noChanges, puts: new Map([['a/1', text('ann')]]) });
  state.record(3, 13, {
    ...noChanges,
    puts: new Map([['a/1', text('bob')]]),
    appends: [{ stream: 'd', sequence: 1, record: text('hi') }],
  });
  t.equal(state.checkAnswer(2, 3, 13), null);
  t.match(state.checkAnswer(2, 3, 14), { kind: 'state-differs' });
  const loaded = new ReferenceState();
  loaded.record(1, 11, {
    ...noChanges,
    puts: new Map([
      ['a/1', text('ann')],
      ['a/2', text('cat')],
    ]),
  });
  loaded.record(2, 12, { ...noChanges, deletes: new Set(['a/2']) });
  const checksums = (rows: Record<string, string>): Map<string, number> => {
    const other = new ReferenceState();
    other.record(1, 0, {
      ...noChanges,
      puts: new Map(Object.entries(rows).map(([key, value]) => [key, text(value)])),
    });
    return other.rowsAt(1);
  };
  t.equal(loaded.checkRows(2, 1, checksums({ 'a/1': 'ann', 'a/2': 'cat' })), null);
  t.equal(loaded.checkRows(2, 2, checksums({ 'a/1': 'ann' })), null);
  t.match(loaded.checkRows(2, 2, checksums({ 'a/1': 'ann', 'a/2': 'cat' })), { text: /a\/2 should be gone/ });
  t.match(loaded.checkRows(2, 1, checksums({ 'a/1': 'ann' })), { text: /a\/2 is missing/ });
  t.match(loaded.checkRows(2, 1, checksums({ 'a/1': 'eve', 'a/2': 'cat' })), {
    text: /is not what it should be/,
  });
  t.match(loaded.checkRows(2, 2, checksums({ 'a/1': 'ann', 'a/9': 'x' })), { text: /should not be there/ });
  t.equal(state.checkStream(2, 'd', [text('hi')]), null);
  t.match(state.checkStream(2, 'd', []), { kind: 'state-differs' });
  t.match(state.checkStream(2, 'd', [text('ho')]), { kind: 'state-differs' });
});
