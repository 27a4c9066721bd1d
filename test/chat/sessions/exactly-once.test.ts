import * as fc from 'fast-check';
import t from 'tap';
import type { Command } from '../../../src/chat/commands/registry.ts';
import type { Result } from '../../../src/chat/vocabulary/types.ts';
import { numbering, said, sessionId, textTo, World } from '../support/world.ts';

const register = (name: string, passwordHash = 'h'): Command => ({ kind: 'register', name, passwordHash });
const login = (account: number, credential = 1): Command => ({ kind: 'login', account, credential });
const send = (text: string, to = 'ann'): Command => textTo(to, text);

function loggedIn(bounds = {}): World {
  const world = new World(bounds);
  world.numbered(1, 1, register('ann'));
  world.numbered(1, 2, login(1));
  return world;
}

t.test('session: opens only with a registration or a login as request 1', async (t) => {
  const world = new World();
  t.equal(said(world.numbered(1, 1, send('x'))), 'SESSION_EXPIRED');
  t.equal(
    said(world.numbered(1, 2, register('ann'))),
    'SESSION_EXPIRED',
    'a session cannot start with request 2',
  );
  t.equal(said(world.numbered(1, 1, { kind: 'logout' })), 'SESSION_EXPIRED');
  t.equal(world.machine.accountNames().length, 0);
  t.equal(said(world.numbered(1, 1, register('?'))), 'BAD_NAME', 'a rejected registration opens it too');
  t.match(world.machine.session(sessionId(1)), { account: null, highest: 1 });
});

t.test('session: malformed ids, secret hashes and sequences are rejected and store nothing', async (t) => {
  const world = new World();
  const good = numbering(1, 1);
  for (const bad of [
    { ...good, session: 'x' },
    { ...good, session: sessionId(1).toUpperCase().replace('0', 'A') },
    { ...good, session: `${sessionId(1)}0` },
    { ...good, secretHash: 'short' },
    { ...good, lowest: 2 },
    { ...good, sequence: 0, lowest: 0 },
  ]) {
    t.equal(said(world.apply({ numbering: bad, actor: null, command: register('ann') })), 'BAD_REQUEST');
  }
  world.store();
  t.equal(world.rows.size, 0);
});

t.test('session: a request with the wrong secret is rejected as if the session did not exist', async (t) => {
  const world = loggedIn();
  const thief = { ...numbering(1, 3), secretHash: 'f'.repeat(64) };
  const stolen = (command: Command) => said(world.apply({ numbering: thief, actor: null, command }));
  t.equal(stolen(send('x')), 'SESSION_EXPIRED');
  t.equal(
    said(world.apply({ numbering: { ...thief, sequence: 2 }, actor: null, command: login(1) })),
    'SESSION_EXPIRED',
  );
  t.equal(said(world.numbered(1, 3, send('x'))), 'sent', 'the attempt used no sequence');
});

t.test('retry: returns the first result without effects or events, whatever happened since', async (t) => {
  const world = loggedIn();
  const first = world.numbered(1, 3, send('once'));
  world.numbered(1, 4, send('other'));
  const again = world.numbered(1, 3, send('once'));
  t.same(again.result, first.result);
  t.same(again.events, []);
  t.equal(world.history('d:1:1').length, 2);
  const refused = world.numbered(1, 5, send('x', 'bob'));
  t.equal(said(refused), 'UNKNOWN_USER');
  world.register('bob');
  t.equal(
    said(world.numbered(1, 5, send('x', 'bob'))),
    'UNKNOWN_USER',
    'a retry returns the first rejection',
  );
});

t.test(
  'retry: another command with the same sequence is a conflict; other hashes or credentials are not',
  async (t) => {
    const world = new World();
    world.numbered(1, 1, register('ann', 'salted one way'));
    t.equal(said(world.numbered(1, 1, register('ann', 'salted another way'))), 'registered');
    t.equal(said(world.numbered(1, 1, register('Ann'))), 'CONFLICT');
    t.equal(said(world.numbered(1, 2, login(1, 1))), 'logged-in');
    t.equal(said(world.numbered(1, 2, login(1, 7))), 'logged-in', 'another credential of the same account');
    t.equal(said(world.numbered(1, 2, login(2, 1))), 'CONFLICT');
    t.equal(said(world.numbered(1, 2, { kind: 'logout' })), 'CONFLICT');
    world.numbered(1, 3, send('a', 'ann'));
    for (const command of [send('b'), send('a', 'ANN'), send('', 'anna'), { kind: 'logout' } as const]) {
      t.equal(said(world.numbered(1, 3, command)), 'CONFLICT');
    }
    t.equal(said(world.numbered(1, 3, send('a'))), 'sent', 'a conflict keeps the first result');
  },
);

t.test('retry: also works for the logout or account deletion that ended the session', async (t) => {
  const world = loggedIn();
  world.numbered(1, 3, send('in flight beside it'));
  world.numbered(1, 4, { kind: 'logout' });
  const late = world.numbered(1, 4, { kind: 'logout' });
  t.equal(said(late), 'logged-out');
  t.same(late.events, []);
  t.equal(said(world.numbered(1, 3, send('in flight beside it'))), 'sent');
  t.equal(said(world.numbered(1, 5, send('new'))), 'SESSION_EXPIRED');
  t.equal(said(world.numbered(1, 4, send('another'))), 'CONFLICT');
  world.numbered(2, 1, login(1));
  world.numbered(2, 2, { kind: 'delete-account', name: 'ann' });
  t.equal(said(world.numbered(2, 2, { kind: 'delete-account', name: 'ann' })), 'account-deleted');
  t.equal(
    said(world.numbered(2, 3, register('ann'))),
    'SESSION_EXPIRED',
    'an ended session cannot be reopened',
  );
  t.equal(said(world.numbered(2, 1, login(1))), 'logged-in', 'the first result, not a new login');
  t.equal(world.machine.session(sessionId(2)), undefined);
});

t.test('retry: a late registration does not recreate an account that another session deleted', async (t) => {
  const world = loggedIn();
  world.numbered(2, 1, login(1));
  world.numbered(2, 2, { kind: 'delete-account', name: 'ann' });
  await world.reload();
  t.equal(said(world.numbered(1, 1, register('ann'))), 'registered', 'the first result');
  t.equal(said(world.numbered(1, 3, register('ann'))), 'SESSION_EXPIRED');
  t.equal(world.machine.accountNames().length, 0);
});

t.test('window: accepts sequences in any order and with gaps, up to the limit', async (t) => {
  const world = loggedIn({ inFlightPerSession: 4 });
  for (const sequence of [6, 4, 3]) t.equal(said(world.numbered(1, sequence, send('x'), 3)), 'sent');
  t.equal(said(world.numbered(1, 7, send('x'), 3)), 'TOO_MANY_IN_FLIGHT');
  t.equal(said(world.numbered(1, 5, send('x'), 3)), 'sent');
  t.equal(said(world.numbered(1, 7, send('x'), 4)), 'sent', 'the rejection used no sequence');
  t.equal(said(world.numbered(1, 3, send('x'), 3)), 'STALE_SEQUENCE', 'acknowledged results are dropped');
  t.equal(said(world.numbered(1, 4, send('y'), 4)), 'CONFLICT');
  t.equal(
    said(world.numbered(1, 1e15, send('x'), 1e15)),
    'sent',
    'a jump drops the results of all lower sequences',
  );
  t.equal(said(world.numbered(1, 7, send('x'), 7)), 'STALE_SEQUENCE');
  t.equal(world.machine.session(sessionId(1))?.highest, 1e15);
});

t.test('session: acts as the account it is bound to, whatever actor the gateway attached', async (t) => {
  const world = loggedIn();
  const bob = world.register('bob');
  const claim = { account: bob, session: sessionId(1) };
  const sent = world.apply({ numbering: numbering(1, 3), actor: claim, command: send('x', 'bob') });
  t.match(sent.events, [{ message: { from: 1, to: bob } }]);
  t.equal(
    said(
      world.apply({
        numbering: numbering(1, 4),
        actor: claim,
        command: { kind: 'delete-account', name: 'bob' },
      }),
    ),
    'DENIED',
  );
  const cursors = [{ account: bob, conversation: `d:1:${bob}`, delivered: 1, read: 0 }];
  t.equal(said(world.numbered(1, 5, { kind: 'advance-cursors', cursors })), 'DENIED');
});

const minute = 60_000;

t.test('expiry: an idle session ends by cluster time, an active one does not', async (t) => {
  const world = loggedIn({ sessionIdleMs: 60 * minute, anonymousSessionIdleMs: 10 * minute });
  world.numbered(2, 1, login(1));
  world.numbered(3, 1, register('bob'));
  const events = [];
  for (; world.clusterMs < 61 * minute; world.clusterMs += minute) {
    const { events: some } = world.numbered(1, world.index, send('tick'), world.index);
    for (const event of some)
      if (event.kind === 'session-ended') events.push(`${world.clusterMs / minute} ${event.session}`);
  }
  t.same(
    events,
    [`11 ${sessionId(3)}`],
    'after the idle time plus one minute, the resolution of the last use',
  );
  world.clusterMs = 62 * minute;
  t.same(world.raw({ kind: 'logout' }).events, [{ kind: 'session-ended', session: sessionId(2) }]);
  t.equal(said(world.numbered(2, 2, send('x'))), 'SESSION_EXPIRED');
  t.equal(said(world.numbered(1, world.index, send('x'), world.index)), 'sent');
});

t.test('expiry: an expired session is rejected even before it is removed', async (t) => {
  const world = loggedIn();
  for (let session = 2; session < 60; session++) world.numbered(session, 1, login(1));
  world.clusterMs = 31 * 24 * 60 * minute;
  const { result, events } = world.numbered(59, 2, send('x'));
  t.match(result, { code: 'SESSION_EXPIRED' });
  t.equal(events.length, 16, 'each entry removes a limited number of sessions');
  let more = 0;
  for (let entry = 0; entry < 4; entry++) more += world.raw({ kind: 'logout' }).events.length;
  t.equal(more, 59 - 16);
  t.equal(said(world.numbered(59, 1, login(1))), 'logged-in', 'the id can be used again');
});

t.test('expiry: at the limit of logins, a registration and a logout still answer retries', async (t) => {
  const world = loggedIn({ sessions: 2, spareSessions: 2 });
  const next = () => world.raw({ kind: 'logout' }).events;
  world.numbered(2, 1, login(1));
  world.numbered(2, 2, { kind: 'logout' });
  world.numbered(3, 1, login(1));
  const registered = world.numbered(4, 1, register('bob')).result;
  t.same(next(), []);
  t.same(world.numbered(4, 1, register('bob')).result, registered);
  t.equal(said(world.numbered(2, 2, { kind: 'logout' })), 'logged-out');

  await world.reload();
  world.numbered(5, 1, register('?'));
  t.same(next(), []);
  t.equal(said(world.numbered(2, 2, { kind: 'logout' })), 'SESSION_EXPIRED', 'the ended one made room');
  world.numbered(6, 1, register('?'));
  t.same(
    next(),
    [{ kind: 'session-ended', session: sessionId(4) }],
    'sessions without a login log nobody out',
  );
  world.numbered(6, 2, login(1));
  t.same(next(), [{ kind: 'session-ended', session: sessionId(1) }], 'a login replaces the oldest one');
  t.same(next(), []);
});

t.test(
  'expiry: in format 7, ended sessions go first, then anonymous ones, then the least recently used',
  async (t) => {
    const world = loggedIn({ sessions: 4 });
    world.format = 7;
    const alive = () =>
      [1, 2, 3, 4, 5, 6, 7, 8].filter((n) => world.machine.session(sessionId(n)) !== undefined);
    world.numbered(2, 1, login(1));
    world.numbered(3, 1, register('bob'));
    world.numbered(2, 2, { kind: 'logout' });
    world.numbered(4, 1, login(1));
    t.same(alive(), [1, 3, 4]);
    t.equal(said(world.numbered(2, 2, { kind: 'logout' })), 'logged-out', 'its tombstone still exists');
    world.numbered(5, 1, login(1));
    world.raw({ kind: 'logout' });
    t.equal(
      said(world.numbered(2, 2, { kind: 'logout' })),
      'SESSION_EXPIRED',
      'its tombstone was removed first',
    );
    world.numbered(6, 1, login(1));
    t.same(world.raw({ kind: 'logout' }).events, [{ kind: 'session-ended', session: sessionId(3) }]);
    world.clusterMs = 2 * minute;
    world.numbered(1, 3, send('still here'));
    world.numbered(7, 1, login(1));
    world.raw({ kind: 'logout' });
    t.same(alive(), [1, 5, 6, 7], 'session 4 was used less recently than session 1');
  },
);

/** Valid and invalid requests of a client with a few sessions. */
const step = fc.record({
  session: fc.integer({ min: 1, max: 3 }),
  sequence: fc.integer({ min: 1, max: 9 }),
  back: fc.integer({ min: 0, max: 8 }),
  command: fc.oneof(
    { weight: 1, arbitrary: fc.constantFrom(register('ann'), register('bob'), register('?')) },
    { weight: 2, arbitrary: fc.constantFrom(login(1), login(2), login(1, 3)) },
    { weight: 6, arbitrary: fc.constantFrom(send('a'), send('b'), send('a', 'bob'), send('')) },
    {
      weight: 1,
      arbitrary: fc.constantFrom<Command>({ kind: 'logout' }, { kind: 'delete-account', name: 'ann' }),
    },
  ),
});

t.test('property: each request takes effect once, whatever is retried and in whatever order', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 20, maxLength: 80 }), (steps) => {
      const world = new World();
      world.register('zoe');
      const first = new Map<string, { readonly result: Result; readonly body: string }>();
      const floors = new Map<number, number>();
      let sent = 0;
      let messages = 0;
      for (const { session, sequence, back, command } of steps) {
        const lowest = Math.max(1, sequence - back);
        const answer = world.numbered(session, sequence, command, lowest);
        const key = `${session}/${sequence}`;
        const known = first.get(key);
        messages += answer.events.filter((event) => event.kind === 'message').length;
        const refused = ['SESSION_EXPIRED', 'STALE_SEQUENCE', 'TOO_MANY_IN_FLIGHT'].includes(said(answer));
        if (
          known !== undefined &&
          sequence >= (floors.get(session) ?? 1) &&
          said(answer) !== 'SESSION_EXPIRED'
        ) {
          const body = JSON.stringify({ ...command, credential: 0 });
          const right = known.body === body ? same(answer.result, known.result) : said(answer) === 'CONFLICT';
          if (!right || answer.events.length > 0) return false;
        } else if (known !== undefined && !refused) {
          return false;
        } else if (known === undefined && !refused) {
          first.set(key, { result: answer.result, body: JSON.stringify({ ...command, credential: 0 }) });
          if (said(answer) === 'sent') sent++;
          floors.set(session, Math.max(floors.get(session) ?? 1, lowest));
        } else if (said(answer) === 'STALE_SEQUENCE' && sequence >= (floors.get(session) ?? 1)) {
          return false;
        }
      }
      return sent === messages;
    }),
    { numRuns: 300 },
  );
});

function same(a: Result, b: Result): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

t.test('scenario 15: a retry over failover, restart and snapshot takes effect once', async (t) => {
  const world = loggedIn();
  const first = world.numbered(1, 3, send('once'));
  t.equal(said(first), 'sent');
  // A failover keeps the state in memory; a restart or an installed snapshot loads the stored rows.
  for (const what of ['failover', 'restart', 'snapshot of a snapshot']) {
    if (what !== 'failover') await world.reload();
    const again = world.numbered(1, 3, send('once'));
    t.same(again.result, first.result, what);
    t.same(again.events, [], what);
  }
  world.store();
  t.equal(world.history('d:1:1').length, 1);
});
