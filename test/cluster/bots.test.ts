/** Programs on a cluster whose leader is killed: the example bot, a reader of the event stream, and a receiver of webhooks. */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { connect } from '../../src/client/index.ts';
import { call, join as joinOverHttp, textOf } from '../gateway/api/support/http-caller.ts';
import { mockServer } from '../gateway/bots/support/mock-server.ts';
import { EventReader, Receiver } from '../gateway/bots/support/programs.ts';
import { browserKeys, vapidClaims } from '../gateway/push/support/browser-keys.ts';
import { checkout } from '../harness/built-programs.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { until } from '../harness/until.ts';
import { findSecrets } from './support/canaries.ts';
import { fileTimeoutMs } from './support/file-timeout.ts';

t.setTimeout(fileTimeoutMs);
const patienceMs = 60_000;
const cluster = await RealCluster.start({ label: 'bots' });
t.teardown(() => cluster.dispose({ keep: !t.passing() }));
t.afterEach((test) => {
  if (!test.passing()) test.comment(cluster.reportAll(20));
});

/** Hexadecimal secrets, which must not appear in any file. */
const secrets: string[] = [];

/** As a user starts it: plain Node, the package by its name. */
function startBot(token: string): ChildProcess {
  const built = join(checkout, 'dist', 'client', 'index.js');
  if (!existsSync(built)) throw new Error('npm install builds the library');
  const nodes = cluster.httpAddresses.map(({ host, port }) => `${host}:${port}`).join(',');
  const { NODE_OPTIONS: _hooks, ...env } = process.env;
  const program = join(checkout, 'examples', 'echo-bot.js');
  const bot = spawn(process.execPath, [program, nodes], {
    cwd: checkout,
    env: { ...env, CONCLAVE_TOKEN: token },
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  t.teardown(() => bot.kill('SIGKILL'));
  return bot;
}

t.test(
  'bots: each message is answered, streamed and posted once although the leader is killed',
  async (t) => {
    const leader = await cluster.leader();
    const follower = cluster.nodes.find(({ id }) => id !== leader.id) ?? cluster.node(leader.id);
    const login = await joinOverHttp(follower, 'echo');
    const scoped = async (name: string, ...scopes: string[]) =>
      textOf(await call(follower, 'POST', '/tokens', { name, scopes }, { token: login }), 'token');
    const receiver = await Receiver.open();
    t.teardown(() => receiver.close());
    const ann = connect({ nodes: cluster.httpAddresses });
    t.teardown(() => ann.close());
    await ann.register('ann', 'pw');
    await ann.login('ann', 'pw');
    const answers: string[] = [];
    ann.onMessage(({ from, text }) => {
      if (from === 'echo') answers.push(text);
    });
    const hook = { to: 'ann', name: 'out', url: receiver.url };
    const hooking = await scoped('hooks', 'hooks');
    const secret = textOf(await call(follower, 'POST', '/hooks', hook, { token: hooking }), 'secret');
    const reading = await scoped('reader', 'read');
    const before = await EventReader.open(cluster.node(leader.id), reading);
    await before.next('caught-up');
    const botToken = await scoped('bot', 'read', 'send');
    for (const token of [hooking, reading, botToken]) secrets.push(token.replace('cvt_', ''));
    secrets.push(Buffer.from(secret.replace('whsec_', ''), 'base64').toString('hex'));
    const bot = startBot(botToken);
    const answered = (count: number) =>
      until(`${count} answers`, patienceMs, async () => (answers.length >= count ? true : null));
    for (const text of ['one', 'two']) await ann.send('echo', text);
    await answered(2);
    await before.next('message', ({ data }) => data.text === 'two');

    await cluster.end(leader.id);
    await before.end();
    for (const text of ['three', 'four']) {
      const outcome = await ann.send('echo', text);
      t.equal(outcome.kind, 'receipt', text);
    }
    await answered(4);
    t.same(
      answers,
      ['one', 'two', 'three', 'four'].map((text) => `You said: ${text}`),
    );

    const after = await EventReader.open(follower, reading, { lastEventId: before.lastEventId });
    await after.next('message', ({ data }) => data.text === 'You said: four');
    after.close();
    const streamed = [...before.events, ...after.events].filter(({ name }) => name === 'message');
    const sequences = streamed.map(({ data }) => data.sequence);
    t.same(sequences, [1, 2, 3, 4, 5, 6, 7, 8], 'streamed once and in order, over two nodes');

    await receiver.next('You said: four');
    const posted = new Map(receiver.received.map(({ headers, text }) => [headers['webhook-id'], text]));
    t.equal(posted.size, 8, 'each is posted under its own id, also after the failover');
    const order = [...posted.keys()].map((id) => Number(String(id).split('-').at(-1)));
    t.same(order, [1, 2, 3, 4, 5, 6, 7, 8]);

    const ended = new Promise((resolve) => bot.once('exit', resolve));
    bot.kill('SIGTERM');
    t.equal(await ended, 0, 'the bot ends cleanly');
  },
);

t.test(
  'bots: a command is answered once, and a push arrives, although the leader dies during both',
  async (t) => {
    for (const { id } of cluster.nodes) if (!cluster.runningIds.includes(id)) await cluster.restart(id);
    const leader = await cluster.leader();
    const follower = cluster.nodes.find(({ id }) => id !== leader.id) ?? cluster.node(leader.id);
    let isSilent = true;
    const bot = await mockServer(t, () => (isSilent ? null : { body: 'shipped' }));
    const service = await mockServer(t, () => (isSilent ? null : { status: 201 }));
    const cat = { token: await joinOverHttp(follower, 'cat') };
    const dan = { token: await joinOverHttp(follower, 'dan') };
    const { keys, decrypt } = browserKeys();
    const device = randomBytes(16).toString('hex');
    const key = textOf(await call(follower, 'GET', '/push/key', undefined, dan), 'key');
    for (const content of [true, false]) {
      await call(
        follower,
        'POST',
        '/push/subscribe',
        { endpoint: `${service.origin}/${device}/${content}`, ...keys, content },
        dan,
      );
    }
    const hook = await call(
      follower,
      'POST',
      '/hooks',
      { to: 'cat', name: 'bot', url: bot.origin, command: 'ship' },
      cat,
    );
    secrets.push(
      device,
      Buffer.from(keys.auth, 'base64url').toString('hex'),
      textOf(hook, 'path').slice(-40),
    );
    const { body: sent } = await call(
      follower,
      'POST',
      '/conversations/dan/messages',
      { text: 'Grüße' },
      cat,
    );
    await until('both pushes', patienceMs, () => service.requests.length >= 2);
    await call(follower, 'POST', '/conversations/cat/messages', { text: '/ship' }, cat);
    await until('a command', patienceMs, () => bot.requests.length > 0);

    // Before the kill, since the next leader may call before this process learns of the exit.
    service.requests.length = 0;
    isSilent = false;
    await cluster.end(leader.id);
    const place = { conversation: sent?.conversation, sequence: 1 };
    for (const content of [true, false]) {
      const { headers, body } = await until('a push', patienceMs, () =>
        service.requests.find(({ path }) => path.endsWith(`/${content}`)),
      );
      t.strictSame(decrypt(body), content ? { ...place, from: 'cat', to: 'dan', text: 'Grüße' } : place);
      t.match(vapidClaims(String(headers.authorization), key), { aud: service.origin, sub: /^https:/ });
    }
    const messages = await until('the answer', patienceMs, async () => {
      const { messages = [] } = Object(
        (await call(follower, 'GET', '/conversations/cat/messages', undefined, cat)).body,
      );
      return messages.length > 1 && messages;
    });
    t.match(messages, { length: 2, 1: { text: 'shipped' } });
    t.equal(bot.requests[1]?.headers['webhook-id'], bot.requests[0]?.headers['webhook-id']);
  },
);

t.test('bots: on a node that has just restarted, a stream without a cursor also begins now', async (t) => {
  const node = cluster.node((await cluster.leader()).id);
  const token = await joinOverHttp(node, 'quiet');
  const say = (text: string) => call(node, 'POST', '/conversations/quiet/messages', { text }, { token });
  await say('old');
  await cluster.end(node.id, 'SIGTERM');
  await cluster.restart(node.id);
  const stream = await EventReader.open(node, token);
  t.teardown(() => stream.close());
  await stream.next('caught-up');
  await say('new');
  await stream.next('message', ({ data }) => data.text === 'new');
  t.same(stream.texts(), ['new']);
});

t.test('bots: no access token and no secret of a webhook is in data or logs', async (t) => {
  await cluster.stopAll();
  t.equal(secrets.length, 7);
  t.same(await findSecrets(cluster.root, secrets), []);
  const printed = cluster.nodes.flatMap(({ id }) => cluster.process(id).output).join('\n');
  for (const secret of secrets) t.notOk(printed.includes(secret), 'nor was one printed');
  const control = Buffer.from('You said: four').toString('hex');
  t.ok((await findSecrets(cluster.root, [control])).length > 0, 'the search finds a known value');
});
