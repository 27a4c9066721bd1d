/** Each checker accepts a correct history and detects every planted fault. */
import t from 'tap';
import type { History, HistoryEvent, Violation, ViolationKind } from './history.ts';
import { checkLosses } from './losses.ts';
import { checkNoPhantom } from './no-phantom.ts';
import { checkOnePayload } from './one-payload.ts';
import { checkOutcomes } from './outcomes.ts';
import { checkReaderOrder } from './reader-order.ts';
import { checkRealTime } from './real-time.ts';
import { checkUniqueSequence } from './unique-sequence.ts';
import { judge } from './verdict.ts';

const conversation = 'd:1:2';
const atMs = 0;
const invoke = (client: string, n: number, text = `${client}-${n}`): HistoryEvent => ({
  kind: 'invoke',
  client,
  n,
  to: 'bob',
  text,
  atMs,
});
const ack = (client: string, n: number, sequence: number, place = conversation): HistoryEvent => ({
  kind: 'ack',
  client,
  n,
  conversation: place,
  sequence,
  atMs,
});
const unknown = (client: string, n: number): HistoryEvent => ({ kind: 'unknown', client, n, atMs });
const rejected = (client: string, n: number): HistoryEvent => ({
  kind: 'rejected',
  client,
  n,
  code: 'BUSY',
  atMs,
});
const read = (reader: string, sequence: number, payload: string, index = sequence * 10): HistoryEvent => ({
  kind: 'read',
  reader,
  conversation,
  sequence,
  payload,
  index,
  atMs,
});
const begin = (reader: string): HistoryEvent => ({ kind: 'begin', reader, conversation, atMs });
const complete = (reader: string): HistoryEvent => ({ kind: 'complete', reader, conversation, atMs });

/** Two concurrent writers, a retry, an unknown send that happened, one that did not, a rejection, two subscribers and two scans. */
const correct: History = [
  invoke('ann', 1),
  invoke('bob', 1),
  ack('bob', 1, 1),
  read('live', 1, 'bob-1'),
  ack('ann', 1, 2),
  ack('ann', 1, 2),
  read('live', 2, 'ann-1'),
  begin('early'),
  read('early', 1, 'bob-1'),
  read('early', 2, 'ann-1'),
  invoke('ann', 2),
  unknown('ann', 2),
  complete('early'),
  invoke('bob', 2),
  unknown('bob', 2),
  invoke('bob', 3),
  rejected('bob', 3),
  invoke('ann', 3),
  ack('ann', 3, 4),
  read('live', 3, 'ann-2'),
  read('live', 4, 'ann-3'),
  complete('live'),
  begin('newest two'),
  read('newest two', 3, 'ann-2'),
  read('newest two', 4, 'ann-3'),
  complete('newest two'),
];

/** Returns `correct` with the events at one position replaced. */
const planted = (at: HistoryEvent, ...instead: readonly HistoryEvent[]): History => {
  const index = correct.findIndex((event) => JSON.stringify(event) === JSON.stringify(at));
  if (index < 0) throw new Error('the correct history has no such event');
  return correct.toSpliced(index, 1, ...instead);
};

const kinds = (violations: readonly Violation[]): ViolationKind[] =>
  violations.map((violation) => violation.kind);

t.test('checkers: a correct history has no violations, and its requests are counted', async (t) => {
  t.same(judge(correct), {
    acknowledged: 3,
    unknown: 2,
    rejected: 1,
    lost: 0,
    duplicated: 0,
    reordered: 0,
    others: 0,
    violations: [],
  });
  t.same(judge([]).violations, []);
});

t.test(
  'unique sequence: detects a retry with another sequence, a sequence used twice and an answer without a request',
  async (t) => {
    t.same(checkUniqueSequence(correct), []);
    const retried = checkUniqueSequence([...correct, ack('ann', 1, 5)]);
    t.same(kinds(retried), ['duplicated']);
    t.match(retried[0]?.text, /ann #1 .* d:1:2\/2 .* d:1:2\/5/);
    t.same(kinds(checkUniqueSequence([...correct, ack('ann', 2, 1)])), ['diverged']);
    t.same(kinds(checkUniqueSequence([ack('ann', 1, 1), invoke('ann', 1)])), ['phantom']);
  },
);

t.test(
  'one payload: detects readers that disagree about a text or an index, and decreasing indexes',
  async (t) => {
    t.same(checkOnePayload(correct), []);
    t.same(kinds(checkOnePayload([...correct, read('late', 2, 'ann-2')])), ['diverged']);
    t.ok(kinds(checkOnePayload([...correct, read('late', 2, 'ann-1', 21)])).includes('diverged'));
    t.same(kinds(checkOnePayload([read('live', 1, 'a', 20), read('live', 2, 'b', 10)])), ['diverged']);
  },
);

t.test('reader order: detects a gap, a duplicate and an inversion, but allows a later start', async (t) => {
  t.same(checkReaderOrder(correct), []);
  t.same(kinds(checkReaderOrder(planted(read('live', 3, 'ann-2')))), ['lost']);
  t.same(kinds(checkReaderOrder([...correct, read('live', 4, 'ann-3')])), ['duplicated']);
  t.same(kinds(checkReaderOrder([read('r', 1, 'a'), read('r', 3, 'c'), read('r', 2, 'b')])), ['reordered']);
  t.same(kinds(checkReaderOrder([read('r', 2, 'b'), read('r', 1, 'a')])), ['reordered']);
  t.equal(
    checkReaderOrder([read('r', 1, 'a'), read('r', 2 ** 50, 'z')]).length,
    100,
    'a huge gap is reported only in part',
  );
});

t.test('no phantom: detects a text that was never sent, or read before it was sent', async (t) => {
  t.same(checkNoPhantom(correct), []);
  t.same(kinds(checkNoPhantom([...correct, read('live', 5, 'eve-1')])), ['phantom']);
  t.same(kinds(checkNoPhantom([read('live', 1, 'ann-1'), invoke('ann', 1)])), ['phantom']);
});

t.test(
  'real time: detects a send with a smaller sequence than one acknowledged before it began',
  async (t) => {
    t.same(checkRealTime(correct), []);
    const inverted = checkRealTime(planted(ack('ann', 3, 4), ack('ann', 3, 1)));
    t.same(kinds(inverted), ['reordered']);
    t.match(inverted[0]?.text, /ann #3 got d:1:2\/1, but began after ann #1 had been acknowledged at 2/);
    const long = [
      invoke('slow', 1),
      invoke('a', 1),
      ack('a', 1, 7),
      invoke('b', 1),
      ack('b', 1, 6),
      ack('slow', 1, 1),
    ];
    t.same(kinds(checkRealTime(long)), ['reordered'], 'the send that overlaps both may have any position');
    const elsewhere = [invoke('a', 1), ack('a', 1, 7), invoke('b', 1), ack('b', 1, 1, 'd:1:3')];
    t.same(checkRealTime(elsewhere), [], 'another conversation has its own order');
  },
);

t.test(
  'outcomes: detects an unknown send that appears twice, a visible rejected one, and contradicting answers',
  async (t) => {
    t.same(checkOutcomes(correct), []);
    t.same(kinds(checkOutcomes([...correct, read('live', 5, 'ann-2')])), ['duplicated']);
    t.same(kinds(checkOutcomes([...correct, read('live', 5, 'ann-3')])), ['duplicated']);
    t.same(kinds(checkOutcomes([...correct, read('live', 5, 'bob-3')])), ['rejected-applied']);
    t.same(kinds(checkOutcomes([...correct, rejected('ann', 1)])), ['diverged']);
    const twins = [invoke('a', 1, 'hi'), invoke('a', 2, 'hi'), read('r', 1, 'hi'), read('r', 2, 'hi')];
    t.same(checkOutcomes(twins), [], 'a text that was sent twice may appear twice');
  },
);

t.test('losses: detects a missing message, a changed text and a stale read', async (t) => {
  t.same(checkLosses(correct), []);
  t.same(kinds(checkLosses(planted(read('live', 4, 'ann-3')))), ['lost']);
  t.same(kinds(checkLosses(planted(read('live', 1, 'bob-1')))), ['lost'], 'also from the beginning');
  t.same(kinds(checkLosses(planted(read('live', 4, 'ann-3'), read('live', 4, 'eve-9')))), ['lost']);
  t.same(
    kinds(checkLosses(planted(read('newest two', 4, 'ann-3')))),
    ['stale'],
    'other readers have the message',
  );
  const nowhere = correct.filter((event) => event.kind !== 'read' || event.payload !== 'ann-3');
  t.same(kinds(checkLosses(nowhere)), ['lost', 'lost']);
  const acknowledgedMeanwhile = [invoke('a', 1), begin('scan'), ack('a', 1, 1), complete('scan')];
  t.same(checkLosses(acknowledgedMeanwhile), [], 'a scan may miss messages acknowledged after it began');
  const nothing = [invoke('a', 1), ack('a', 1, 1), begin('scan'), complete('scan')];
  t.same(kinds(checkLosses(nothing)), ['lost'], 'an empty scan misses all messages');
});

t.test('retention: a reader may miss a message only after it has expired', async (t) => {
  const sent = [1, 2, 3, 4].flatMap((n) => [invoke('a', n), ack('a', n, n)]);
  const expired = (below: number): HistoryEvent => ({ kind: 'expired', conversation, below, atMs });
  const [first, last] = [read('live', 1, 'a-1'), read('live', 4, 'a-4')];
  const judged = (...events: HistoryEvent[]) => judge([...sent, first, ...events, complete('live')]).lost;
  t.equal(judged(expired(4), last), 0);
  t.equal(judged(expired(5)), 0);
  t.ok(judged(expired(3), last) > 0, 'one message was left');
  t.ok(judged(expired(4)) > 0, 'the last one was left');
  t.ok(judged(last, expired(4)) > 0, 'skipped before they expired');
  const lost = (...events: HistoryEvent[]) => checkLosses([...sent, ...events, complete('live')]).length;
  t.equal(lost(expired(4), last), 0);
  t.equal(lost(last, expired(4)), 3, 'began after messages that had not expired yet');
  t.equal(
    lost(read('live', 1, 'other'), expired(5)),
    1,
    'a wrong text counts also if the message expires later',
  );
});

t.test('verdict: violations are counted by kind, and each is explained', async (t) => {
  const verdict = judge([
    ...planted(read('live', 3, 'ann-2')),
    read('live', 4, 'ann-3'),
    read('x', 9, 'eve'),
  ]);
  t.match(verdict, { lost: 1, duplicated: 1, reordered: 0, others: 1 });
  t.equal(verdict.violations.length, 3);
});
