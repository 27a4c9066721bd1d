/** Message handlers that throw, are slow or are replaced, and loops over messages that end early. */
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { maxQueuedEvents } from '../../src/client/inbox.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';
import { FakeCluster } from './fake-cluster.ts';
import { clientOf } from './world.ts';

async function bot(...args: string[]) {
  const program = fileURLToPath(new URL('failing-bot.ts', import.meta.url));
  const child = spawn(process.execPath, [program, ...args]);
  let [out, err] = ['', ''];
  child.stdout.on('data', (text) => {
    out += text;
  });
  child.stderr.on('data', (text) => {
    err += text;
  });
  const code = await new Promise<number | null>((resolve) => child.on('close', resolve));
  return { code, err, said: JSON.parse(out) as unknown };
}

t.test(
  'client: an error in a handler becomes an uncaught exception, and the next message is delivered',
  async (t) => {
    const [listening, plain] = await Promise.all([bot('listens'), bot()]);
    t.same(listening.said, {
      errors: ['connected', 'two', 'typing', 'four'],
      got: ['one', 'two', 'three', 'four', 'five'],
      cursor: 15,
    });
    t.equal(plain.code, 1, 'Node.js ends a program without a listener for uncaught exceptions');
    t.match(plain.err, 'Error: two');
    t.same(
      plain.said,
      { errors: [], got: ['one', 'two'], cursor: 11 },
      'by its cursor, a restarted program receives "two" again',
    );
  },
);

/** Ann is logged in and has three messages from bob. */
async function loggedIn(knowsUnsubscribe = false) {
  const clock = new VirtualClock();
  const cluster = new FakeCluster(clock);
  cluster.knowsUnsubscribe = knowsUnsubscribe;
  cluster.accounts.set('ann', 'pw').set('bob', 'pw');
  const client = clientOf(clock, cluster);
  for (const text of ['one', 'two', 'three']) cluster.post('bob', 'ann', text);
  void client.login('ann', 'pw');
  await clock.advance(200);
  return { clock, cluster, client };
}

t.test('client: a handler continues from the message at which a loop over messages ended', async (t) => {
  const { clock, cluster, client } = await loggedIn();
  const got: string[] = [];
  for await (const { text } of client.messages()) {
    got.push(text);
    if (text === 'two') break;
  }
  await client.caughtUp();
  t.same(got, ['one', 'two'], 'caughtUp() does not wait for messages that nobody consumes');
  client.onMessage(({ text }) => void got.push(text));
  await client.caughtUp();
  t.same(got, ['one', 'two', 'two', 'three'], 'the message at which the loop ended is delivered again');
  cluster.post('bob', 'ann', 'four');
  await clock.advance(200);
  t.equal(got.at(-1), 'four');
  t.equal(cluster.acknowledged.get('ann'), cluster.messages.at(-1)?.index);
});

t.test(
  'client: a loop over messages takes over from a handler, and can be repeated on the same stream',
  async (t) => {
    const { clock, cluster, client } = await loggedIn();
    const got: string[] = [];
    client.onMessage(({ text }) => void got.push(text));
    const messages = client.messages();
    for (const last of ['four', 'five']) {
      cluster.post('bob', 'ann', last);
      await clock.advance(10);
      for await (const { text } of messages) {
        got.push(text);
        if (text === last) break;
      }
    }
    t.same(got, ['one', 'two', 'three', 'four', 'four', 'five']);
    cluster.post('bob', 'ann', 'six');
    await clock.advance(10);
    const ended: string[] = [];
    for await (const { text } of messages) {
      ended.push(text);
      if (text === 'six') await client.close();
    }
    t.same(ended, ['five', 'six'], 'a loop ends when the client is closed');
  },
);

t.test('client: send() passes on the option replyTo and ignores receipt', async (t) => {
  const { clock, cluster, client } = await loggedIn();
  const sent = client.send('bob', 'hi', { receipt: true, replyTo: 1 });
  await clock.advance(50);
  t.equal((await sent).kind, 'receipt');
  const { request } = cluster.heard.at(-1) ?? {};
  t.match(request, { op: 'send', replyTo: 1 });
  t.notOk(Object.hasOwn(request ?? {}, 'receipt'), 'the option has no effect and is not sent');
});

for (const [senders, knowsUnsubscribe] of [
  [['bob'], false],
  [['bob', 'cy'], false],
  [['bob', 'cy', 'di'], true],
] as const) {
  t.test(`client: a handler that is far behind misses nothing while ${senders} go on writing`, async (t) => {
    const { clock, cluster, client } = await loggedIn(knowsUnsubscribe);
    const got: number[] = [];
    client.onMessage(async ({ index }) => {
      if (got.push(index) % 100 === 0) await new Promise<void>((resolve) => clock.after(1, resolve));
    });
    for (let count = 0; count < 2 * maxQueuedEvents; count++) cluster.post('bob', 'ann', 'burst');
    for (let ms = 0; ms < 50; ms++) {
      for (const sender of senders) cluster.post(sender, 'ann', 'steady');
      await clock.advance(1);
    }
    await clock.advance(500);
    t.equal(got.join(), cluster.messages.map(({ index }) => index).join());
    t.equal(
      cluster.heard.some(({ request }) => request.op === 'unsubscribe'),
      knowsUnsubscribe,
    );
  });
}

t.test('client: a needless login does not skip the messages that the queue had no room for', async (t) => {
  const { clock, cluster, client } = await loggedIn();
  for (let count = 0; count < maxQueuedEvents; count++) cluster.post('bob', 'ann', 'burst');
  await clock.advance(10);
  void client.login('ann', 'pw');
  await clock.advance(10);
  let got = 0;
  client.onMessage(() => void got++);
  await clock.advance(500);
  t.equal(got, cluster.messages.length);
});
