/** Web Push in virtual time: who is notified, retries, and changes of the leader. */
import { randomBytes } from 'node:crypto';
import t from 'tap';
import type { Command } from '../../../src/chat/commands/registry.ts';
import type { OutboundCaller } from '../../../src/gateway/http/outbound-caller.ts';
import { Audience, type Notification } from '../../../src/gateway/push/audience.ts';
import { PushRunner } from '../../../src/gateway/push/push-runner.ts';
import { type PushOutcome, PushSender } from '../../../src/gateway/push/push-sender.ts';
import { HistoryReader } from '../../../src/gateway/reads/history.ts';
import { PushSecrets } from '../../../src/gateway/secrets/push-secrets.ts';
import { textTo, World } from '../../chat/support/world.ts';
import { until } from '../../harness/until.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';
import { recordLog } from '../bots/support/log-lines.ts';
import { browserKeys } from './support/browser-keys.ts';

const failure: PushOutcome = { kind: 'failed', fault: 'status 503', retryMs: 0 };

/** ann and bob, both subscribed and in `#team`. */
class Scene {
  readonly clock = new VirtualClock();
  readonly world = new World();
  readonly log = recordLog();
  readonly ann = this.world.register('ann');
  readonly bob = this.world.register('bob');
  readonly team: string;
  readonly sent: Notification[] = [];
  outcome: (notification: Notification) => PushOutcome | Promise<PushOutcome> = () => ({ kind: 'done' });
  runner: PushRunner | null = null;
  #sequence = 1;

  constructor() {
    const { world, ann, bob } = this;
    world.raw({ kind: 'create-group', name: 'team', passwordHash: null }, ann);
    this.team = `g:${world.index}`;
    world.raw({ kind: 'add-member', name: 'team', member: 'bob' }, ann);
    for (const [id, account] of Object.entries({ ann, bob })) this.#enter(account, id);
    this.lead();
  }

  /** Further subscribers, `p0` and so on, who are only in the lobby. */
  crowd(size: number): void {
    for (let at = 0; at < size; at++) this.#enter(this.world.register(`p${at}`), `p${at}`);
  }

  #enter(account: number, id: string): void {
    const credential = this.world.machine.accountById(account)?.credential ?? 0;
    this.world.numbered(account, 1, { kind: 'login', account, credential });
    this.subscribe(account, id);
  }

  by(account: number, command: Command): void {
    const { result, events } = this.world.numbered(account, ++this.#sequence, command, this.#sequence);
    if (!result.ok) throw new Error(result.code);
    this.runner?.applied(events);
  }

  subscribe(account: number, id: string): void {
    this.by(account, { kind: 'subscribe-push', id, sealed: '', hasContent: true });
  }

  say(to: string, text: string, root?: number): void {
    const thread =
      root === undefined ? {} : { replyTo: root, thread: { rootAuthor: this.bob, mentioned: [] } };
    this.by(this.ann, { ...textTo(to, text), ...thread });
  }

  lead(): void {
    const { world, clock } = this;
    const view = world.machine;
    const readStream = async (stream: string, { from, to }: { from: number; to: number }) => {
      world.store();
      return (world.streams.get(stream) ?? [])
        .slice(from - 1, to)
        .map((record, at) => ({ sequence: from + at, record }));
    };
    const send = async (notification: Notification) => {
      this.sent.push(notification);
      return this.outcome(notification);
    };
    const proposeOwn = async (command: Command) => ({ ...world.raw(command), kind: 'applied' });
    const audience = new Audience(view, new HistoryReader({ view, clock, store: { readStream } }), clock);
    this.runner = new PushRunner({
      view,
      clock,
      audience,
      sender: { send },
      logger: this.log.logger,
      proposeOwn,
    });
    this.runner.start();
  }

  /** What is sent until that time has passed. */
  async take(ms = 6_000): Promise<string[]> {
    await this.clock.advance(ms);
    return this.sent.splice(0).map(({ subscription, message }) => `${subscription.id}: ${message.text}`);
  }
}

t.test('push: the setting of the conversation decides', async (t) => {
  for (const [notify, wanted] of [
    ['default', ['direct', '@bob', '@all', 'reply']],
    ['all', ['direct', 'talk', '@bob', '@all', 'reply']],
    ['mentions', ['@bob', '@all']],
    ['none', []],
  ] as const) {
    const scene = new Scene();
    scene.say('bob', 'direct');
    for (const conversation of [scene.team, 'd:1:2'])
      scene.by(scene.bob, { kind: 'set-preferences', conversation, change: { notify } });
    for (const text of ['talk', '@bob', '@all', 'reply']) {
      scene.say('#team', text, text === 'reply' ? 1 : undefined);
      await scene.clock.advance(6_000);
    }
    t.strictSame(
      await scene.take(),
      wanted.map((text) => `bob: ${text}`),
      notify,
    );
  }
});

t.test('push: nothing during "do not disturb", nor of what is read, unreadable or old', async (t) => {
  const scene = new Scene();
  const { bob, clock } = scene;
  scene.by(bob, { kind: 'set-status', quietUntilMs: clock.wallMs() + 5_000 });
  scene.say('bob', 'quiet');
  t.strictSame(await scene.take(), []);
  scene.say('bob', 'read');
  scene.world.raw({
    kind: 'advance-cursors',
    cursors: [{ account: bob, conversation: 'd:1:2', delivered: 2, read: 2 }],
  });
  scene.say('#team', '@bob left');
  scene.by(bob, { kind: 'leave-group', name: 'team' });
  scene.say('#lobby', '@bob awake');
  t.strictSame(await scene.take(3_600_000), ['bob: @bob awake']);
  scene.say('bob', 'with the time of an hour ago');
  t.strictSame(await scene.take(), []);
  t.equal(clock.timers, 0, 'idle');
});

t.test('push: a burst gives one notification, and hides no mention', async (t) => {
  const scene = new Scene();
  for (const text of ['talk', '@bob one', '@bob two', ...Array(300).fill('talk')]) scene.say('#team', text);
  t.strictSame(await scene.take(), ['bob: @bob two']);
});

t.test('push: the next leader sends what was pending or new, and not what is below the cursor', async (t) => {
  const scene = new Scene();
  scene.say('#lobby', '@bob sent');
  await scene.take();
  scene.outcome = () => failure;
  scene.say('bob', 'pending');
  await scene.take();
  await scene.runner?.stop();
  scene.say('#team', '@bob new');
  scene.subscribe(scene.bob, 'bob');
  scene.subscribe(scene.bob, 'later');
  scene.outcome = () => ({ kind: 'done' });
  await scene.world.reload();
  scene.lead();
  t.strictSame((await scene.take()).sort(), ['bob: @bob new', 'bob: pending']);
});

t.test('push: a new leader looks for what is left later, and a newer message does not hide it', async (t) => {
  const scene = new Scene();
  scene.crowd(2_500);
  scene.say('#lobby', 'talk');
  await scene.runner?.stop();
  scene.say('p2499', 'left');
  const { machine } = scene.world;
  const reads = t.capture(machine, 'conversationsOf', machine.conversationsOf);
  scene.lead();
  t.equal(reads().length, 0, 'nothing is read in the turn of the election');
  scene.say('bob', 'newer');
  t.strictSame((await scene.take()).sort(), ['bob: newer', 'p2499: left']);
});

t.test('push: a busy lobby reads each setting once, and @all reaches everybody once', async (t) => {
  const scene = new Scene();
  scene.crowd(2_500);
  const { preferences } = scene.world.machine;
  const read = preferences.of.bind(preferences);
  let reads = 0;
  preferences.of = (...member) => {
    reads += 1;
    return read(...member);
  };
  for (const text of ['@all', '@p7', ...Array(100).fill('talk')]) scene.say('#lobby', text);
  reads = 0;
  const sent = await scene.take();
  t.equal(reads, 2_502);
  t.strictSame([sent.length, new Set(sent).size], [2_501, 2_501]);
  t.strictSame(
    sent.filter((line) => !line.endsWith('@all')),
    ['p7: @p7'],
  );
});

t.test('push: other work runs between two notifications', async (t) => {
  const scene = new Scene();
  scene.crowd(100);
  const sentAtNextTurn = new Promise<number>((resolve) => {
    scene.outcome = () => {
      scene.clock.after(0, () => resolve(scene.sent.length));
      return { kind: 'done' };
    };
  });
  scene.say('#lobby', '@all');
  t.equal((await scene.take()).length, 101);
  t.ok((await sentAtNextTurn) <= 2);
});

t.test('push: a silent service with many subscribers delays the others only briefly', async (t) => {
  const scene = new Scene();
  const { clock } = scene;
  scene.crowd(300);
  const secrets = new PushSecrets(new Uint8Array(32), randomBytes);
  const { keys } = browserKeys();
  let isSilent = true;
  const delivered = new Set<string>();
  const call: OutboundCaller['call'] = async ({ url }) => {
    const hangs = isSilent && url.includes('service0');
    await new Promise<void>((resolve) => clock.after(hangs ? 10_000 : 30, resolve));
    if (hangs) return { kind: 'failed', fault: 'no answer in time' };
    delivered.add(url);
    return { kind: 'answered', status: 201 };
  };
  const sender = new PushSender({
    secrets,
    view: scene.world.machine,
    clock,
    contact: 'mailto:ops@chat.example',
    caller: { call },
  });
  scene.outcome = ({ subscription, message }) => {
    const endpoint = `https://service${subscription.account % 2}.example/${subscription.id}`;
    const sealed = secrets.targets.seal({ endpoint, ...keys });
    return sender.send({ subscription: { ...subscription, sealed }, message }, new AbortController().signal);
  };
  scene.say('p0', 'the sender loads its library in real time');
  await until('it is delivered', 20_000, () => clock.advance(100).then(() => delivered.size === 1));
  delivered.clear();
  scene.say('#lobby', '@all');
  await clock.advance(30_000);
  t.equal(delivered.size, 150);
  isSilent = false;
  await clock.advance(200_000);
  t.equal(delivered.size, 301, 'and gets its notifications when it answers again');
});

t.test('push: gives up after five attempts, and a silent service delays nobody else', async (t) => {
  const scene = new Scene();
  scene.outcome = ({ subscription }) => (subscription.id === 'ann' ? new Promise(() => undefined) : failure);
  scene.by(scene.bob, textTo('ann', 'hangs'));
  scene.say('#team', '@bob');
  t.strictSame(await scene.take(600_000), ['ann: hangs', ...Array(5).fill('bob: @bob')]);
  t.match(scene.log.lines, [/given up.*503/]);
});

t.test('push: a subscription ends with its login, its endpoint or its account, or is replaced', async (t) => {
  const scene = new Scene();
  const { ann, bob } = scene;
  const { push } = scene.world.machine;
  scene.by(bob, { kind: 'unsubscribe-push', id: 'ann' });
  scene.outcome = () => ({ kind: 'ended' });
  scene.by(bob, textTo('ann', 'gone'));
  scene.subscribe(bob, 'shared');
  scene.subscribe(ann, 'shared');
  t.equal(push.of(bob).length, 1, 'a browser has one user');
  scene.by(bob, { kind: 'logout' });
  scene.say('#team', '@bob');
  t.strictSame(await scene.take(), ['ann: gone']);
  t.equal(push.size, 1);
  for (let at = 0; at < 16; at++) scene.subscribe(ann, `device ${at}`);
  t.strictSame([push.size, push.byId('shared')], [16, undefined]);
  scene.by(ann, { kind: 'delete-account', name: 'ann' });
  t.equal(push.size, 0);
});

t.test('sender: fits the longest message, and tells the answers of the service apart', async (t) => {
  const scene = new Scene();
  scene.say('bob', '語'.repeat(2_700));
  await scene.clock.advance(6_000);
  const [{ subscription, message }] = scene.sent as [Notification];
  const secrets = new PushSecrets(new Uint8Array(32), randomBytes);
  const sealed = secrets.targets.seal({ endpoint: 'https://push.example/secret', ...browserKeys().keys });
  const send = (status: number, own = secrets) =>
    new PushSender({
      secrets: own,
      view: scene.world.machine,
      clock: scene.clock,
      contact: 'mailto:ops@chat.example',
      caller: {
        call: async ({ body = '' }) => ({
          kind: 'answered',
          status: body.length > 4_096 ? 413 : status,
          retryAfterMs: 9,
        }),
      },
    }).send({ subscription: { ...subscription, sealed }, message }, new AbortController().signal);
  t.strictSame(await Promise.all([201, 410, 429, 403].map((status) => send(status))), [
    { kind: 'done' },
    { kind: 'ended' },
    { kind: 'failed', fault: 'https://push.example: status 429', retryMs: 9 },
    { kind: 'failed', fault: 'https://push.example: status 403', retryMs: null },
  ]);
  t.strictSame(
    await send(201, new PushSecrets(randomBytes(32), randomBytes)),
    { kind: 'ended' },
    'another cluster key',
  );
});

t.test('push: a direct message does not wait behind an @all', async (t) => {
  const scene = new Scene();
  scene.crowd(400);
  scene.outcome = () => new Promise((resolve) => scene.clock.after(1_000, () => resolve({ kind: 'done' })));
  scene.say('#lobby', '@all');
  const early = await scene.take(4_000);
  scene.say('p399', 'urgent');
  const next = await scene.take();
  t.ok(next.includes('p399: urgent'));
  const rest = await scene.take(60_000);
  t.ok(rest.length > 200, 'most of the @all came after it');
  t.equal(new Set([...early, ...next, ...rest]).size, 402, 'the crowd, bob and the direct message');
});
