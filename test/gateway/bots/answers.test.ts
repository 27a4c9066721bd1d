/** Outgoing webhooks that answer: slash commands and buttons. */
import { createHmac } from 'node:crypto';
import t, { type Test } from 'tap';
import { systemClock } from '../../../src/base/system-clock.ts';
import { said, textTo, World } from '../../chat/support/world.ts';
import { startNodes, type TestNode, until } from '../../harness/gateway.ts';
import { NativeClient } from '../../harness/native-client.ts';
import { type MockRequest, type MockResponse, mockServer } from './support/mock-server.ts';

/** The fake cluster's log has this time. */
let wallMs = 1_700_000_000_000;
const clock = { ...systemClock, wallMs: () => wallMs };
const { nodes, stop } = await startNodes(2, { origins: ['https://chat.example'] }, { clock });
t.teardown(stop);
const [first, second] = nodes as [TestNode, TestNode];
for (const { engine } of nodes) engine.setLeader(1);
const ann = await NativeClient.join(first.httpPort, 'ann');
const bob = await NativeClient.join(second.httpPort, 'bob');
const eve = await NativeClient.join(second.httpPort, 'eve');

const json = (value: unknown): MockResponse => ({ body: JSON.stringify(value) });
const eventOf = ({ body }: MockRequest) => JSON.parse(String(body));

/** A group of ann and bob with a bot of the same name. */
async function startBot(
  t: Test,
  name: string,
  settings: object,
  respond: (request: MockRequest) => MockResponse | null,
) {
  const { origin: url, requests } = await mockServer(t, respond);
  const to = `#${name}`;
  const { conversation } = Object((await ann.change({ op: 'create-group', group: name })).value);
  await bob.change({ op: 'join-group', group: name });
  const hook = Object((await ann.change({ op: 'create-hook', to, name, url, ...settings })).value);
  const say = (text: string, more = {}) => bob.change({ op: 'send', to, text, ...more });
  const answer = (pattern: RegExp) => bob.next(({ via, text }) => via === name && pattern.test(String(text)));
  return { conversation, hook, url, requests, say, answer };
}

t.test('bot: a command is answered with buttons, and a press comes back with its value', async (t) => {
  const buttons = [{ id: 'go', label: 'Ship', style: 'primary', value: 'v7' }, { label: 'Ship' }];
  const { conversation, hook, requests, say, answer } = await startBot(
    t,
    'ship',
    { command: '/Deploy', description: 'Ships' },
    (request) => {
      const { type, data } = eventOf(request);
      return json(
        type === 'command' ? { text: `${data.arguments}?`, buttons } : { text: `pressed ${data.button}` },
      );
    },
  );
  t.strictSame(Object((await bob.query({ op: 'commands', conversation })).value).commands, [
    { name: 'deploy', description: 'Ships' },
  ]);
  t.strictSame(Object((await eve.query({ op: 'commands', conversation })).value).commands, []);
  for (const text of ['private talk', '/deployment', '/DEPLOY  shop']) await say(text);
  const { sequence, buttons: shown } = await answer(/^shop\?$/);
  t.strictSame(shown, [
    { id: 'go', label: 'Ship', style: 'primary' },
    { id: 'Ship', label: 'Ship (2)' },
  ]);
  const press = { op: 'press-button', conversation, sequence, button: 'go' };
  t.match(await eve.change(press), { code: 'UNKNOWN_MESSAGE' });
  t.match(await bob.change({ ...press, button: 'other' }), { code: 'UNKNOWN_MESSAGE' });
  t.match(await bob.change(press), { value: { op: 'press-button' } });
  await answer(/pressed go/);
  await say('Ship (2)', { replyTo: sequence });
  await answer(/pressed Ship/);
  t.match(requests.map(eventOf), {
    length: 3,
    1: { type: 'button', data: { from: 'bob', value: 'v7', replyTo: sequence } },
  });
  await say('/deploy blog', { thread: 1 });
  const inThread = await answer(/^blog\?$/);
  await bob.change({ ...press, sequence: inThread.sequence });
  const pressed = await bob.next(
    (frame) => frame.text === 'pressed go' && Number(frame.index) > Number(inThread.index),
  );
  t.equal(pressed.thread, 1, 'the answer to a press stays in the thread');
  await ann.change({ op: 'remove-hook', id: hook.id });
  t.match(await bob.change(press), { code: 'UNKNOWN_HOOK' });
});

t.test('bot: answers in the thread of the question, and gets neither answers nor notices', async (t) => {
  const { requests, say, answer } = await startBot(t, 'echo', { answers: true }, (request) =>
    json({ text: `re ${eventOf(request).data.text}` }),
  );
  await say('one');
  await answer(/re one/);
  await say('quiet', { manner: 'notice' });
  await say('two', { thread: 1 });
  t.match(await answer(/re two/), { thread: 1 });
  t.equal(requests.length, 2);
});

t.test('bot: the answer of a plain outgoing webhook is no message', async (t) => {
  const { conversation, hook, requests, say } = await startBot(t, 'plain', {}, () => json({ text: 'x' }));
  for (const text of ['one', 'two']) await say(text);
  await until(() => requests.length === 2);
  t.equal(first.engine.machine.conversation(conversation)?.lastSequence, 2);
  t.equal(hook.path, undefined);
});

t.test('bot: a command that fails is reported, and not repeated', async (t) => {
  const responses = [{ status: 500 }, { body: '{"text":' }, { body: 'x'.repeat(9_000) }, { body: 'fine' }];
  const { requests, say, answer } = await startBot(
    t,
    'faulty',
    { command: 'run' },
    () => responses.shift() ?? {},
  );
  for (const wanted of [/status 500/, /no JSON/, /more than 8192 bytes/, /^fine$/]) {
    await say('/run');
    await answer(wanted);
  }
  t.equal(requests.length, 4);
});

t.test('bot: one for Slack gets a signed form, and answers later and privately', async (t) => {
  const { hook, requests, say, answer } = await startBot(
    t,
    'slack',
    { command: 'otp', form: 'slack' },
    () => ({}),
  );
  await say('/otp a&b');
  await until(() => requests.length === 1);
  const [{ headers, body }] = requests as [MockRequest];
  const mac = createHmac('sha256', hook.secret).update(`v0:${headers['x-slack-request-timestamp']}:${body}`);
  t.equal(headers['x-slack-signature'], `v0=${mac.digest('hex')}`);
  const form = Object.fromEntries(new URLSearchParams(String(body)));
  t.match(form, {
    command: '/otp',
    text: 'a&b',
    user_name: 'bob',
    channel_name: 'slack',
    response_url: `https://chat.example${hook.path}?`,
  });
  const { pathname, search } = new URL(form.response_url ?? '');
  const later = (query: string) =>
    fetch(`http://127.0.0.1:${second.httpPort}${pathname}${query}`, {
      method: 'POST',
      body: '{"response_type":"ephemeral","text":"123"}',
    });
  await later(search);
  t.match(await answer(/123/), { to: 'bob' });
  t.equal(
    (await later(`?asker=${first.engine.machine.accountByName('eve')?.id}`)).status,
    404,
    'members only',
  );
});

t.test('bot: a command that has waited too long is not run', async (t) => {
  const { requests, say, answer } = await startBot(t, 'late', { command: 'run' }, () => ({}));
  wallMs += 3_600_000;
  await say('/run');
  await answer(/not passed on/);
  wallMs -= 3_600_000;
  t.equal(requests.length, 0);
});

t.test('bot: invalid settings are refused', async (t) => {
  const { url } = await startBot(t, 'taken', { command: 'run' }, () => ({}));
  const create = async (more: object) =>
    (await ann.change({ op: 'create-hook', to: '#taken', name: 'other', ...more })).code;
  t.equal(await create({ url, command: 'RUN' }), 'NAME_TAKEN');
  for (const wrong of [{ url, command: 'a b' }, { command: 'x' }, { url, form: 'teams' }])
    t.equal(await create(wrong), 'BAD_REQUEST');
  await ann.change({ op: 'create-group', group: 'hidden', private: true });
  t.match(await eve.change({ op: 'create-hook', to: '#hidden', name: 'x' }), { code: 'UNKNOWN_GROUP' });
});

t.test('bot: of two leaders that answer the same message, one counts, also after a restart', async (t) => {
  const world = new World();
  const owner = world.register('ann');
  const bot = { command: null, description: '', form: 'conclave' } as const;
  world.raw({ kind: 'create-hook', to: 'ann', name: 'bot', url: 'https://bot.example/', bot }, owner);
  const answer = {
    kind: 'answer-hook',
    hook: world.index,
    sequence: 1,
    text: 'yes',
    extras: { buttons: [], thread: null, onlyFor: null },
  } as const;
  world.raw(textTo('ann', 'well?'), owner);
  await world.reload();
  t.equal(world.raw(answer).events.length, 1);
  await world.reload();
  t.equal(said(world.raw(answer)), 'noted');
  t.equal(world.history(`d:${owner}:${owner}`).length, 2);
});
