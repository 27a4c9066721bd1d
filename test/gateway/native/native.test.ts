import t from 'tap';
import { WebSocket } from 'ws';
import { CodedError } from '../../../src/base/errors.ts';
import { limits } from '../../../src/base/limits.ts';
import { dialerFor } from '../../../src/client/ws-dialer.ts';
import { memberAt } from '../../harness/fake-engine.ts';
import { startNodes, until } from '../../harness/gateway.ts';
import { NativeClient, newSession } from '../../harness/native-client.ts';

const { cluster, nodes, stop } = await startNodes(2);
t.teardown(stop);
const [one, two] = nodes;
if (one === undefined || two === undefined) throw new Error('expected two nodes');

t.test('native: register, log in, send, and both members get the message', async (t) => {
  const ann = await NativeClient.join(one.httpPort, 'ann');
  const bob = await NativeClient.join(two.httpPort, 'bob');
  const reply = await ann.change({ op: 'send', to: 'bob', text: 'hi' });
  t.match(reply, { ok: true, value: { op: 'send', to: 'bob', online: true, sequence: 1 } });
  const pushed = await bob.next((frame) => frame.ev === 'message');
  t.match(pushed, { from: 'ann', to: 'bob', text: 'hi', sequence: 1 });
  t.same(await ann.next((frame) => frame.ev === 'message'), pushed, 'the sender gets the same event');
  t.match(await bob.query({ op: 'history', with: 'ann', limit: 10 }), {
    ok: true,
    value: { messages: [{ text: 'hi' }] },
  });
  t.match(await bob.query({ op: 'users' }), {
    value: {
      users: [
        { name: 'ann', online: true },
        { name: 'bob', online: true },
      ],
    },
  });
  bob.send({ op: 'ack', index: pushed.index });
  t.match(await ann.next((frame) => frame.ev === 'delivered'), { sequence: 1, by: 'bob' });
  ann.close();
  bob.close();
});

t.test(
  'native: a node with a failed disk answers UNAVAILABLE whenever it must read, and hides the details',
  async (t) => {
    const eve = await NativeClient.join(one.httpPort, 'eve');
    const { value } = await eve.change({ op: 'send', to: 'eve', text: 'note' });
    const { conversation } = value as { conversation: string };
    t.teardown(() => {
      one.engine.store.failure = null;
      eve.close();
    });
    const readWith = async (failure: Error): Promise<unknown> => {
      one.engine.store.failure = failure;
      return eve.query({ op: 'history', with: 'eve', limit: 10 });
    };
    for (const code of ['DISK_FAILED', 'DATA_DAMAGED'] as const) {
      const reply = await readWith(new CodedError(code, 'wal/1.log: EIO'));
      const unavailable = {
        ok: false,
        code: 'UNAVAILABLE',
        text: 'This node cannot read its disk, try again.',
      };
      t.match(reply, unavailable);
      for (const change of [
        { op: 'edit', conversation, sequence: 1, text: 'changed' },
        { op: 'send', to: 'eve', thread: 1, text: 'reply' },
      ])
        t.match(await eve.change(change), unavailable, change.op);
    }
    t.match(await readWith(new Error('a mistake')), { ok: false, code: 'INTERNAL' });
  },
);

t.test(
  'native: a retry with the same number gets the first answer and takes effect once, on any node',
  async (t) => {
    const credentials = newSession();
    const cleo = await NativeClient.join(one.httpPort, 'cleo', credentials);
    const first = await cleo.change({ op: 'send', to: 'cleo', text: 'once' });
    cleo.close();
    const again = await NativeClient.greet(two.httpPort, credentials);
    t.match(again.received[0], { ev: 'welcome', node: 2, user: 'cleo', highest: 3 });
    again.send({ op: 'send', to: 'cleo', text: 'once', n: 3, low: 3 });
    const { online: _, ...value } = Object(first.value);
    t.match(await again.next((frame) => frame.n === 3), { ok: true, value });
    again.send({ op: 'send', to: 'cleo', text: 'twice', n: 3, low: 3 });
    t.match(await again.next((frame) => frame.n === 3 && frame.ok === false), { code: 'CONFLICT' });
    const history = await again.query({ op: 'history', with: 'cleo', limit: 10 });
    t.equal(Object(history.value).messages.length, 1);
    again.close();
  },
);

t.test(
  'native: a repeated login is no conflict when its account was created or deleted meanwhile',
  async (t) => {
    const login = { op: 'login', user: 'flo', password: 'pw', n: 1, low: 1 };
    const attempt = async (session: ReturnType<typeof newSession>) => {
      const client = await NativeClient.greet(one.httpPort, session);
      t.teardown(() => client.close());
      client.send(login);
      return client.next((frame) => frame.n === 1);
    };
    const [early, late] = [newSession(), newSession()];
    t.match(await attempt(early), { code: 'BAD_CREDENTIALS' });
    const flo = await NativeClient.join(one.httpPort, 'flo');
    t.match(await attempt(early), { code: 'BAD_CREDENTIALS' });
    t.match(await attempt(late), { ok: true });
    t.match(await flo.change({ op: 'delete', user: 'flo' }), { ok: true });
    t.match(await attempt(late), { code: 'BAD_CREDENTIALS' });
  },
);

t.test('native: a session remains usable when its first request has a wrong password', async (t) => {
  const dora = await NativeClient.greet(one.httpPort, newSession());
  t.match(await dora.change({ op: 'login', user: 'nobody', password: 'x' }), {
    ok: false,
    code: 'BAD_CREDENTIALS',
  });
  t.match(await dora.change({ op: 'register', user: 'dora', password: '' }), {
    ok: false,
    code: 'WEAK_PASSWORD',
  });
  t.match(await dora.change({ op: 'register', user: 'dora', password: 'pw' }), { ok: true });
  t.match(await dora.change({ op: 'login', user: 'dora', password: 'pw' }), { ok: true });
  dora.close();
});

t.test('native: pipelined requests take effect in order, after the login sent before them', async (t) => {
  const erin = await NativeClient.greet(one.httpPort, newSession());
  const texts = Array.from({ length: 200 }, (_, at) => `message ${at}`);
  erin.send([
    { op: 'register', user: 'erin', password: 'pw', n: 1, low: 1 },
    { op: 'login', user: 'erin', password: 'pw', n: 2, low: 1 },
    ...texts.map((text, at) => ({ op: 'send', to: 'erin', text, n: at + 3, low: 1 })),
  ]);
  await erin.next((frame) => frame.n === 202);
  await until(() => erin.messages().length === 200);
  t.same(erin.texts(), texts);
  t.same(
    erin.messages().map((frame) => frame.sequence),
    texts.map((_, at) => at + 1),
  );
  t.ok(erin.frames < 100, 'replies that are ready together share frames');
  erin.close();
});

t.test('native: logout is answered and then ends the session on every node', async (t) => {
  const credentials = newSession();
  const jan = await NativeClient.join(one.httpPort, 'jan', credentials);
  const twin = await NativeClient.greet(two.httpPort, credentials);
  t.match(await jan.change({ op: 'logout' }), { ok: true, value: { op: 'logout' } });
  t.match(await jan.closed(), { code: 1000, reason: 'SESSION_ENDED' });
  t.match(await twin.closed(), { code: 1000, reason: 'SESSION_ENDED' });
  const late = await NativeClient.greet(two.httpPort, credentials);
  t.match(late.received[0], { ev: 'welcome', user: null });
  late.send({ op: 'logout', n: 3, low: 3 });
  t.match(await late.next((frame) => frame.n === 3), { ok: true }, 'the retried logout gets its answer');
});

t.test('native: deleting an account closes all its connections on every node', async (t) => {
  const kim = await NativeClient.join(one.httpPort, 'kim');
  const other = await NativeClient.greet(two.httpPort, newSession());
  await other.change({ op: 'login', user: 'kim', password: 'pw' });
  t.match(await kim.change({ op: 'delete', user: 'kim' }), { ok: true });
  t.match(await kim.closed(), { reason: 'SESSION_ENDED' });
  t.match(await other.closed(), { reason: 'SESSION_ENDED' });
});

t.test('native: refuses to resume a session with a wrong secret', async (t) => {
  const credentials = newSession();
  const leo = await NativeClient.join(one.httpPort, 'leo', credentials);
  const thief = await NativeClient.open(one.httpPort);
  thief.send({ op: 'hello', v: 1, session: credentials.session, secret: newSession().secret });
  t.match(await thief.closed(), { code: 1008, reason: 'DENIED' });
  leo.close();
});

t.test('native: refuses history, messages and long search patterns before login', async (t) => {
  const mia = await NativeClient.greet(one.httpPort, newSession());
  t.match(await mia.query({ op: 'history', with: 'ann', limit: 1 }), { ok: false, code: 'AUTH_REQUIRED' });
  t.match(await mia.change({ op: 'send', to: 'ann', text: 'x' }), { ok: false });
  t.match(await mia.query({ op: 'search', pattern: 'a'.repeat(limits.searchPatternChars + 1) }), {
    code: 'TOO_LONG',
  });
  mia.close();
});

t.test('native: answers an invalid frame with an error or closes the connection', async (t) => {
  const early = await NativeClient.open(one.httpPort);
  early.send({ op: 'ping' });
  t.match(await early.closed(), { code: 1008, reason: 'BAD_REQUEST' });
  const version = await NativeClient.open(one.httpPort);
  version.send({ op: 'hello', v: 99, ...newSession() });
  t.match(await version.closed(), { code: 1008 });
  const broken = await NativeClient.greet(one.httpPort, newSession());
  broken.send({ op: 'send', to: 'ann', text: 'x', n: 1, low: 1, colour: 'red' });
  t.match(await broken.next((frame) => frame.n === 1), { ok: false, code: 'BAD_REQUEST' });
  broken.send('{');
  t.match(await broken.closed(), { code: 1008 });
  const large = await NativeClient.greet(one.httpPort, newSession());
  large.send('x'.repeat(limits.frameBytes + 1));
  t.match(await large.closed(), { code: 1009 });
});

t.test(
  'native: answers every request of a burst, and refuses only those above the in-flight limit',
  async (t) => {
    const noa = await NativeClient.join(one.httpPort, 'noa');
    const total = limits.inFlightPerSession + 50;
    const all = Array.from({ length: total }, (_, at) => ({ op: 'users', q: at }));
    const replies = () => noa.received.filter((frame) => frame.q !== undefined);
    let release = (): void => undefined;
    const held = new Promise<void>((resolve) => {
      release = resolve;
    });
    const { restore } = t.intercept(one.engine, 'barrier', { value: () => held });
    for (let from = 0; from < total; from += 200) noa.send(all.slice(from, from + 200));
    await until(() => replies().length === 50);
    t.ok(replies().every((frame) => frame.code === 'TOO_MANY_IN_FLIGHT'));
    restore();
    release();
    await until(() => replies().length === total);
    t.equal(replies().filter((frame) => frame.ok === true).length, limits.inFlightPerSession);
    noa.close();
  },
);

t.test('native: refuses WebSockets from a foreign origin and accepts the origin of a member', async (t) => {
  const refused = await new Promise<number>((resolve) => {
    const socket = new WebSocket(`ws://127.0.0.1:${one.httpPort}/ws`, { origin: 'http://evil.example' });
    socket.on('unexpected-response', (_request, response) => resolve(response.statusCode ?? 0));
    socket.on('error', () => undefined);
  });
  t.equal(refused, 403);
  const own = await NativeClient.open(one.httpPort, { origin: 'http://127.0.0.1:0' });
  own.close();
});

t.test('native: reports a membership change once, with voters and learners only', async (t) => {
  const ole = await NativeClient.greet(one.httpPort, newSession());
  const states = ['voter', 'learner', 'observer', 'expected'] as const;
  const members = states.map((state, at) => memberAt(4 + at, state));
  one.engine.setMembers(members);
  one.engine.setMembers(members);
  const told = await ole.next((frame) => frame.ev === 'nodes');
  t.strictSame(told.nodes, [
    { id: 4, host: '127.0.0.1', chatPort: 2, httpPort: 3 },
    { id: 5, host: '127.0.0.1', chatPort: 2, httpPort: 3 },
  ]);
  one.engine.setMembers(null);
  const again = await ole.next((frame) => frame.ev === 'nodes' && frame !== told);
  t.match(again.nodes, [{ id: 1 }, { id: 2 }]);
  ole.close();
});

t.test('native: reports a change of the leader', async (t) => {
  const ole = await NativeClient.greet(one.httpPort, newSession());
  one.engine.setLeader(2);
  t.match(await ole.next((frame) => frame.ev === 'leader'), { leader: 2 });
  one.engine.setLeader(1);
  ole.close();
});

t.test('native: reports a new leader before hello, but only on request', async (t) => {
  const asking = await NativeClient.open(one.httpPort, {}, '/ws?faults');
  const plain = await NativeClient.open(one.httpPort);
  one.engine.setLeader(null);
  one.engine.setLeader(1);
  for (const client of [asking, plain]) {
    client.send({ op: 'hello', v: 1, ...newSession() });
    await client.next(({ ev }) => ev === 'welcome');
    client.close();
  }
  t.match(asking.received, [{ ev: 'leader', leader: 1 }, { ev: 'welcome' }]);
  t.match(plain.received, [{ ev: 'welcome' }]);
});

t.test('native: the client library asks for new leaders before hello', async (t) => {
  const frames: string[] = [];
  const socket = dialerFor({ kind: 'plain' }).dial(
    { host: '127.0.0.1', port: one.httpPort },
    {
      opened() {
        one.engine.setLeader(2);
        one.engine.setLeader(1);
      },
      received: (text) => void frames.push(text),
      closed: () => undefined,
    },
    10_000,
  );
  t.teardown(() => socket.close());
  await until(() => frames.length > 0);
  t.match(frames[0], '{"ev":"leader","leader":2}');
});

t.test('native: without a quorum, refuses reads and writes and keeps the connection open', async (t) => {
  const pia = await NativeClient.join(one.httpPort, 'pia');
  cluster.hasMajority = false;
  t.match(await pia.change({ op: 'send', to: 'pia', text: 'x' }), { ok: false, code: 'UNAVAILABLE' });
  t.match(await pia.query({ op: 'users' }), { ok: false, code: 'UNAVAILABLE' });
  const fresh = await NativeClient.open(two.httpPort);
  fresh.send({ op: 'hello', v: 1, ...newSession() });
  t.match(await fresh.closed(), { code: 1013, reason: 'UNAVAILABLE' });
  cluster.hasMajority = true;
  t.match(await pia.change({ op: 'send', to: 'pia', text: 'x' }), { ok: true });
  one.engine.losesResults = true;
  t.match(await pia.change({ op: 'send', to: 'pia', text: 'y' }), { unknown: true });
  one.engine.losesResults = false;
  pia.close();
});

t.test('native: splits a long history into several replies', async (t) => {
  const quin = await NativeClient.join(one.httpPort, 'quin');
  const text = 'x'.repeat(limits.messageBytes);
  for (let at = 0; at < 100; at++) await quin.change({ op: 'send', to: 'quin', text });
  quin.send({ op: 'history', with: 'quin', limit: 100, q: 7 });
  await quin.next((frame) => frame.q === 7 && frame.more !== true);
  const parts = quin.received.filter((frame) => frame.q === 7);
  t.ok(parts.length > 10);
  const sequences = parts
    .flatMap((frame) => Object(frame.value).messages.map(Object))
    .map((one) => one.sequence);
  t.same(
    sequences,
    Array.from({ length: 100 }, (_, at) => at + 1),
  );
  quin.close();
});

t.test('native: a stopping node refuses new connections, which do not delay its shutdown', async (t) => {
  const { nodes, stop } = await startNodes(1);
  const [node] = nodes;
  if (node === undefined) throw new Error('expected one node');
  const early = await NativeClient.join(node.httpPort, 'early');
  node.engine.isHeld = true;
  const answered = early.change({ op: 'send', to: 'early', text: 'the last one' });
  early.send({ op: 'ping' });
  await early.next(({ ev }) => ev === 'pong');
  const stopped = stop();
  await early.next(({ ev }) => ev === 'closing');
  const late = await NativeClient.open(node.httpPort);
  late.send({ op: 'hello', v: 1, ...newSession() });
  t.match(await late.next(({ ev }) => ev === 'closing'), { code: 'GOING_AWAY' });
  const slash = await NativeClient.open(node.httpPort, {}, '/slash');
  await slash.closed();
  node.engine.isHeld = false;
  node.engine.applyAll();
  t.match(await answered, { ok: true }, 'the request in progress is answered');
  await stopped;
});

t.test(
  'native: a message behind the hello of a known session is proposed before the welcome, and answered after it',
  async (t) => {
    const credentials = newSession();
    (await NativeClient.join(one.httpPort, 'early', credentials)).close();
    const { machine } = one.engine;
    const sent = () => machine.frozen().sentBy(machine.accountByName('early')?.id ?? 0);
    const barriers: (() => void)[] = [];
    t.capture(one.engine, 'barrier', () => new Promise<void>((resolve) => barriers.push(resolve)));
    const resume = async (secret: string, n: number) => {
      const client = await NativeClient.open(one.httpPort);
      t.teardown(() => client.close());
      client.send([
        { op: 'hello', v: 1, ...credentials, secret },
        { op: 'send', to: 'early', text: 'hi', n, low: 3 },
      ]);
      return client;
    };
    const stranger = await resume(newSession().secret, 4);
    const client = await resume(credentials.secret, 3);
    await until(() => barriers.length >= 2 && sent() === 1);
    for (const pass of barriers) pass();
    await until(() => client.received.some((frame) => frame.n === 3 && frame.ok === true));
    t.match(client.received[0], { ev: 'welcome', user: 'early' });
    t.match(await stranger.next((frame) => frame.ev === 'closing'), { code: 'DENIED' });
    t.equal(sent(), 1);
  },
);
