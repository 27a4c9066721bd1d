import t from 'tap';
import { WebSocket } from 'ws';
import { limits } from '../../../src/base/limits.ts';
import { outageMs } from '../../../src/gateway/connections/outage-detector.ts';
import { startNodes, type TestNode } from '../../harness/gateway.ts';
import { NativeClient } from '../../harness/native-client.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';
import { call, join, textOf } from '../api/support/http-caller.ts';
import { EventReader } from './support/programs.ts';

const { cluster, nodes, stop } = await startNodes(3);
t.teardown(stop);
const [first, second, third] = nodes as [TestNode, TestNode, TestNode];
let names = 0;

async function tokenOf(login: string, ...scopes: readonly string[]): Promise<string> {
  names += 1;
  const made = await call(first, 'POST', '/tokens', { name: `token ${names}`, scopes }, { token: login });
  return textOf(made, 'token');
}

t.test(
  'events: messages arrive in log order, and a stream resumes from its cursor on any node',
  async (t) => {
    const token = await tokenOf(await join(first, 'ann'), 'read');
    const bob = await NativeClient.join(second.httpPort, 'bob');
    const reader = await EventReader.open(first, token);
    t.equal(reader.status, 200);
    await reader.next('caught-up');
    for (const text of ['one', 'two']) await bob.change({ op: 'send', to: 'ann', text });
    const two = await reader.next('message', ({ data }) => data.text === 'two');
    t.equal(two.id, String(two.data.index), 'the cursor is the log index');
    t.match(two.data, { ev: 'message', from: 'bob', to: 'ann', sequence: 2 });
    reader.close();
    for (const text of ['three', 'four']) await bob.change({ op: 'send', to: 'ann', text });
    const again = await EventReader.open(third, token, { lastEventId: reader.lastEventId });
    await again.next('message', ({ data }) => data.text === 'four');
    t.same(
      [...reader.texts(), ...again.texts()],
      ['one', 'two', 'three', 'four'],
      'each once, after resuming on another node',
    );
    again.close();
    const all = await EventReader.open(second, token, { after: '0' });
    await all.next('caught-up');
    t.same(all.texts(), ['one', 'two', 'three', 'four'], 'from the beginning of the log');
    all.close();
    bob.close();
  },
);

t.test('events: an edited message is reported as amended', async (t) => {
  const token = await tokenOf(await join(first, 'cat'), 'read');
  const dan = await NativeClient.join(first.httpPort, 'dan');
  const reader = await EventReader.open(second, token);
  await reader.next('caught-up');
  const { value } = (await dan.change({ op: 'send', to: 'cat', text: 'helo' })) as {
    value: { conversation: string };
  };
  await dan.change({ op: 'edit', conversation: value.conversation, sequence: 1, text: 'hello' });
  const amended = await reader.next('amended');
  t.match(amended.data, { ev: 'amended', text: 'hello', by: 'dan' });
  t.equal(amended.id, String(amended.data.index));
  dan.send({ op: 'read', conversation: value.conversation, sequence: 1 });
  t.same((await reader.next('message')).data.text, 'helo');
  for (const client of [reader, dan]) client.close();
});

t.test('events: a stream with watch=true reports users who come online', async (t) => {
  const login = await join(first, 'una');
  const reader = await EventReader.open(second, login, { watch: true });
  const isHere = (name: string) => (users: unknown) =>
    (users as { name: string; online: boolean }[]).some((user) => user.name === name && user.online);
  await reader.next('presence', ({ data }) => isHere('una')(data.users));
  const vic = await NativeClient.join(third.httpPort, 'vic');
  const told = await reader.next('presence', ({ data }) => isHere('vic')(data.users));
  t.equal(told.id, null, 'presence is no cursor to resume from');
  reader.close();
  vic.close();
});

t.test(
  'events: a WebSocket gets the same objects as frames, and is closed if it sends anything',
  async (t) => {
    const token = await tokenOf(await join(first, 'eve'), 'read');
    const fay = await NativeClient.join(first.httpPort, 'fay');
    const headers = { authorization: `Bearer ${token}` };
    const socket = new WebSocket(`ws://127.0.0.1:${second.httpPort}/api/v1/events`, { headers });
    const frames: { ev: string; text?: string; index?: number }[] = [];
    let wake = (): void => undefined;
    socket.on('message', (data) => {
      frames.push(JSON.parse(String(data)));
      wake();
    });
    const until = async (look: () => boolean): Promise<void> => {
      while (!look())
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
    };
    await until(() => frames.some(({ ev }) => ev === 'caught-up'));
    await fay.change({ op: 'send', to: 'eve', text: 'hi' });
    await until(() => frames.some(({ ev }) => ev === 'message'));
    t.match(frames.at(-1), { ev: 'message', text: 'hi' });
    const closed = new Promise<number>((resolve) => socket.once('close', resolve));
    socket.send('{"op":"send","to":"fay","text":"no"}');
    t.equal(await closed, 1008);
    fay.close();
  },
);

t.test(
  'events: a stream closes with SESSION_ENDED after its token is revoked or its session logs out',
  async (t) => {
    const login = await join(first, 'gus');
    const made = await call(first, 'POST', '/tokens', { name: 'short', scopes: ['read'] }, { token: login });
    const token = textOf(made, 'token');
    const reader = await EventReader.open(second, token);
    await reader.next('caught-up');
    await call(third, 'DELETE', `/tokens/${made.body?.id}`, undefined, { token: login });
    t.match((await reader.next('closing')).data, { code: 'SESSION_ENDED' });
    await reader.end();
    const ofLogin = await EventReader.open(second, login);
    await ofLogin.next('caught-up');
    await call(third, 'DELETE', '/sessions/current', undefined, { token: login });
    t.match((await ofLogin.next('closing')).data, { code: 'SESSION_ENDED' });
  },
);

t.test(
  'events: without a majority an EventSource gets a stream that ends at once, so that it reconnects',
  async (t) => {
    const token = await tokenOf(await join(first, 'gil'), 'read');
    const ask = (accept: string, shown = token): Promise<Response> =>
      fetch(`http://127.0.0.1:${first.httpPort}/api/v1/events`, {
        headers: { accept, authorization: `Bearer ${shown}` },
      });
    cluster.hasMajority = false;
    const [source, program] = await Promise.all([ask('text/event-stream'), ask('*/*')]);
    cluster.hasMajority = true;
    t.match([source.status, source.headers.get('content-type')], [200, /^text\/event-stream/]);
    t.match(await source.text(), /^retry: 1000\nevent: closing\ndata: \{.*"code":"UNAVAILABLE".*\}\n\n$/);
    t.equal(program.status, 503, 'other clients get an error status');
    t.equal(
      (await ask('text/event-stream', `cvt_${'0'.repeat(64)}`)).status,
      401,
      'an invalid token stays an error',
    );
  },
);

t.test(
  'events: a missing scope, an invalid cursor and too many streams are rejected with a code',
  async (t) => {
    const login = await join(first, 'hal');
    t.match(await call(first, 'GET', '/events'), { status: 401 });
    t.match(await call(first, 'GET', '/events', undefined, { token: await tokenOf(login, 'send') }), {
      status: 403,
      body: { code: 'SCOPE_MISSING' },
    });
    t.match(await call(first, 'GET', '/events?after=99999999', undefined, { token: login }), {
      status: 400,
      body: { code: 'BAD_REQUEST' },
    });
    t.match(await call(first, 'GET', '/events?after=x', undefined, { token: login }), { status: 400 });
    const readers: EventReader[] = [];
    for (let count = 0; count < limits.eventStreamsPerAccount; count++) {
      readers.push(await EventReader.open(first, login));
    }
    t.match(await call(first, 'GET', '/events', undefined, { token: login }), {
      status: 503,
      body: { code: 'TOO_MANY_CONNECTIONS' },
    });
    for (const reader of readers) reader.close();
  },
);

t.test(
  'tokens: a login creates, lists and revokes them over HTTP, and a token may not list them',
  async (t) => {
    const login = await join(first, 'ian');
    const made = await call(first, 'POST', '/tokens', { name: 'ci', scopes: ['read'] }, { token: login });
    t.equal(made.status, 201);
    const token = textOf(made, 'token');
    t.match(token, /^cvt_[0-9a-f]{64}$/);
    t.match(await call(second, 'GET', '/tokens', undefined, { token: login }), {
      status: 200,
      body: { tokens: [{ name: 'ci', scopes: ['read'], expiresMs: null }] },
    });
    t.match(await call(second, 'GET', '/tokens', undefined, { token }), { body: { code: 'SCOPE_MISSING' } });
    const again = await call(first, 'POST', '/tokens', { name: 'ci', scopes: ['read'] }, { token: login });
    t.match(again, { status: 409, body: { code: 'NAME_TAKEN' } });
    t.match(await call(third, 'DELETE', `/tokens/${made.body?.id}`, undefined, { token: login }), {
      status: 204,
    });
    t.match(await call(second, 'GET', '/account', undefined, { token }), { status: 401 });
  },
);

t.test(
  'events: changes of people, topics and pins arrive without a cursor, those of private groups for members only',
  async (t) => {
    const login = { token: await join(first, 'yan') };
    const own = await EventReader.open(second, login.token);
    const other = await EventReader.open(second, await join(first, 'zed'));
    await Promise.all([own.next('caught-up'), other.next('caught-up')]);
    const yan = await NativeClient.join(first.httpPort, 'yan');
    const { conversation } = Object(
      (await yan.change({ op: 'create-group', group: 'plans', private: true })).value,
    );
    await yan.change({ op: 'describe-group', group: 'plans', topic: 'May' });
    await yan.change({ op: 'send', to: '#plans', text: 'root' });
    await yan.change({ op: 'pin', conversation, sequence: 1 });
    await yan.change({ op: 'send', to: '#plans', text: 'reply', thread: 1 });
    await yan.change({ op: 'set-status', text: 'away' });
    for (const what of ['group', 'pin', 'person'])
      t.equal((await own.next('changed', ({ data }) => data.what === what)).id, null);
    t.match(await own.next('message', ({ data }) => data.text === 'reply'), { data: { thread: 1 } });
    t.match(await other.next('changed'), { data: { person: { name: 'yan', statusText: 'away' } } });
    t.notMatch(JSON.stringify(other.events), 'plans');
    t.match(await call(third, 'PATCH', '/account', { displayName: 'Yan' }, login), {
      body: { displayName: 'Yan', statusText: 'away' },
    });
    for (const one of [own, other, yan]) one.close();
  },
);

t.test('events: a stream outlasts an election, and ends on a node that stays without a leader', async (t) => {
  const clock = new VirtualClock();
  const own = await startNodes(1, {}, { clock });
  t.teardown(own.stop);
  const [node] = own.nodes as [TestNode];
  const reader = await EventReader.open(node, await join(node, 'ann'));
  const bob = await NativeClient.join(node.httpPort, 'bob');
  node.engine.setLeader(null);
  await clock.advance(outageMs - 1);
  node.engine.setLeader(1);
  await clock.advance(outageMs);
  await bob.change({ op: 'send', to: 'ann', text: 'hi' });
  await reader.next('message');
  bob.close();
  node.engine.setLeader(null);
  await clock.advance(outageMs);
  t.match((await reader.next('closing')).data, { code: 'UNAVAILABLE' });
  reader.close();
});
