import t from 'tap';
import { EntryClock } from './entry-times.ts';
import { type Answer, checkRefusals, type FaultTimes } from './refusals.ts';
import { checkSessions } from './sessions.ts';

const send: Answer = {
  client: 'ann',
  op: 'send',
  through: 'library',
  inNextSession: false,
  outcome: 'receipt',
  requestedAtMs: 10_000,
  atMs: 10_010,
};
const quiet: FaultTimes = { sinceMs: null, fullSinceMs: null, giveUpMs: 20_000 };
const troubled: FaultTimes = { ...quiet, sinceMs: 9_000 };

function isRefusal(answer: Partial<Answer>, troubles: FaultTimes): boolean {
  return checkRefusals([{ ...send, ...answer }], troubles).length > 0;
}

t.test('refusals: rejections that result from the request need no fault', async (t) => {
  t.notOk(isRefusal({}, quiet));
  t.notOk(isRefusal({ op: 'register', outcome: 'NAME_TAKEN' }, quiet));
  t.ok(isRefusal({ outcome: 'NAME_TAKEN' }, quiet), 'a message cannot get NAME_TAKEN');
  t.ok(isRefusal({ outcome: 'CONFLICT' }, troubled));
  t.ok(isRefusal({ outcome: 'STALE_SEQUENCE' }, troubled));
});

t.test('refusals: UNAVAILABLE is allowed only during a fault and after the client’s timeout', async (t) => {
  for (const outcome of ['UNAVAILABLE', 'BUSY', 'unknown'] as const) {
    t.notOk(isRefusal({ outcome, atMs: 30_000 }, troubled), outcome);
    t.ok(isRefusal({ outcome, atMs: 29_000 }, troubled), `${outcome} too soon`);
    t.ok(isRefusal({ outcome, atMs: 30_000 }, quiet), `${outcome} without a fault`);
    t.ok(
      isRefusal({ outcome, atMs: 30_000 }, { ...troubled, sinceMs: 30_001 }),
      `${outcome} before the fault`,
    );
    t.notOk(isRefusal({ outcome, through: 'line' }, troubled), `${outcome} to a line`);
    t.ok(isRefusal({ outcome, through: 'line' }, quiet), `${outcome} to a line without a fault`);
  }
  t.notOk(
    isRefusal({ op: 'history', outcome: 'UNAVAILABLE', atMs: 15_000 }, troubled),
    'reads have a shorter timeout',
  );
  t.ok(isRefusal({ op: 'history', outcome: 'UNAVAILABLE', atMs: 14_000 }, troubled));
});

t.test('refusals: the end of a session explains unknown outcomes', async (t) => {
  t.notOk(isRefusal({ outcome: 'unknown', inNextSession: true }, troubled));
  t.ok(isRefusal({ outcome: 'unknown', inNextSession: true }, quiet));
  t.notOk(isRefusal({ outcome: 'unknown', inNextSession: true }, { ...quiet, areSessionsFull: true }));
  t.ok(isRefusal({ outcome: 'unknown' }, { ...quiet, areSessionsFull: true }));
  t.ok(isRefusal({ outcome: 'UNAVAILABLE', inNextSession: true }, troubled));
  t.notOk(isRefusal({ outcome: 'AUTH_REQUIRED', inNextSession: true }, quiet));
  t.ok(isRefusal({ outcome: 'AUTH_REQUIRED' }, troubled));
});

t.test('refusals: an upload may lack its session only if the client has to log in again', async (t) => {
  const upload: Answer = { ...send, op: 'file', outcome: 'AUTH_REQUIRED' };
  const login: Answer = { ...send, op: 'login' };
  const count = (...answers: Answer[]): number => checkRefusals(answers, troubled).length;
  t.equal(count(upload, { ...send, client: 'bob' }, login, send), 0);
  t.equal(count(upload, send, login), 1);
  t.equal(count(login, upload, { ...login, client: 'bob' }), 1);
});

t.test('refusals: LOW_SPACE is allowed once a disk was full', async (t) => {
  t.ok(isRefusal({ outcome: 'LOW_SPACE' }, troubled));
  t.notOk(isRefusal({ outcome: 'LOW_SPACE' }, { ...troubled, fullSinceMs: 9_500 }));
  t.ok(isRefusal({ outcome: 'LOW_SPACE' }, { ...troubled, fullSinceMs: 10_011 }));
});

t.test('sessions: detects a session that ends too early', async (t) => {
  const lostAt = (atMs: number) => checkSessions([send], [{ client: 'ann', atMs }], 30_000);
  t.match(lostAt(20_000), [{ kind: 'session-lost' }]);
  t.same(lostAt(40_000), [], 'the session has expired');
  t.same(
    checkSessions([send], [{ client: 'bob', atMs: 20_000 }], 30_000),
    [],
    'this client never used a session',
  );
  t.same(checkSessions([{ ...send, outcome: 'unknown' }], [{ client: 'ann', atMs: 20_000 }], 30_000), []);
});

t.test('entry times: detects times that decrease or run ahead', async (t) => {
  const clock = new EntryClock();
  t.equal(clock.onApply(2, { wallMs: 5_000, clusterMs: 10 }, 100), null);
  t.equal(clock.onApply(3, { wallMs: 5_000, clusterMs: 101 }, 100), null, 'clocks may drift slightly');
  t.match(clock.onApply(4, { wallMs: 4_999, clusterMs: 101 }, 200), { kind: 'time-wrong' });
  t.match(clock.onApply(5, { wallMs: 5_001, clusterMs: 100 }, 200), { kind: 'time-wrong' });
  t.match(clock.onApply(6, { wallMs: 5_001, clusterMs: 300 }, 200), { kind: 'time-wrong' });
  t.equal(clock.onApply(7, { wallMs: 90_000, clusterMs: 300 }, 300), null, 'a wall clock may be ahead');
  t.equal(clock.onApply(8, { wallMs: 5_000, clusterMs: 300 }, 300), null, 'and may be corrected');
});
