/** Bots on the client library of The Lounge, against real nodes. */
import { Client, type MessageEvent } from 'irc-framework';
import t from 'tap';
import { connect } from '../../src/client/index.ts';
import { IrcClient, textsOf } from '../gateway/irc/support/irc-client.ts';
import { LineClient } from '../harness/line-client.ts';
import { RealCluster } from '../harness/real-cluster.ts';
import { until } from '../harness/until.ts';
import { fileTimeoutMs } from './support/file-timeout.ts';

t.setTimeout(fileTimeoutMs);
const stepMs = 30_000;
const cluster = await RealCluster.start({
  label: 'irc',
  config: { irc: { name: 'irc.conclave' } },
  listeners: [{ dialect: 'irc' }],
});
const portOf = (node: number): number => cluster.node(node).listeners?.[0]?.port ?? 0;
const bots: Bot[] = [];
t.teardown(() => {
  for (const bot of bots) bot.stop();
  return cluster.dispose({ keep: !t.passing() });
});

/** Joins its channels after each 001, as bridges do, and takes the next node when its connection ends. */
class Bot {
  client = new Client();
  readonly messages: MessageEvent[] = [];
  /** Joins, departures and absences. */
  readonly movements: string[] = [];
  onMessage: ((event: MessageEvent) => void) | null = null;
  #isStopped = false;

  static async start(name: string, node: number, channels: readonly string[]): Promise<Bot> {
    const pipe = await LineClient.open(cluster.node(node).chatPort);
    await pipe.ask(`1|${name}|pw`);
    pipe.close();
    const bot = new Bot();
    bots.push(bot);
    bot.#connect(name, node, channels);
    await until(`${name} has joined`, stepMs, () =>
      bot.movements.includes(`${name} join ${channels.at(-1)}`),
    );
    return bot;
  }

  read(text: string): Promise<MessageEvent> {
    return until(`${text} arrives`, stepMs, () => this.messages.find(({ message }) => message === text));
  }

  stop(): void {
    this.#isStopped = true;
    this.client.quit();
  }

  #connect(name: string, node: number, channels: readonly string[]): void {
    const client = new Client();
    this.client = client;
    client.on('registered', () => client.join(channels.join(',')));
    client.on('message', (event) => {
      if (!event.target.startsWith('#')) return;
      this.messages.push(event);
      this.onMessage?.(event);
    });
    for (const kind of ['join', 'part', 'quit', 'away'] as const) {
      client.on(kind, ({ nick, channel }) => this.movements.push(`${nick} ${kind} ${channel}`));
    }
    client.on('close', () => {
      if (!this.#isStopped) this.#connect(name, (node % 3) + 1, channels);
    });
    const account = { account: name, password: 'pw' };
    client.connect({ host: '127.0.0.1', port: portOf(node), nick: name, account, auto_reconnect: false });
  }
}

t.test('irc: a bridge relays each new message once, also across the restart of its node', async (t) => {
  const left = await Bot.start('left', 1, ['#left']);
  const right = await Bot.start('right', 3, ['#right', '#left']);
  left.client.say('#left', 'old');
  await right.read('old');
  const bridge = await Bot.start('bridge', 2, ['#left', '#right']);
  bridge.onMessage = ({ nick, target, type, message }) => {
    if (target === '#left') bridge.client.say('#right', `<${nick}> ${type} ${message}`);
  };
  left.client.action('#left', 'waves');
  await right.read('<left> action waves');
  await cluster.end(2, 'SIGTERM');
  left.client.say('#left', 'grüße');
  await right.read('<left> privmsg grüße');
  t.strictSame(
    bridge.messages.map(({ message }) => message),
    ['waves', 'grüße'],
  );
  await cluster.restart(2);
});

t.test(
  'irc: the leader is killed under a sender and a reader, and nobody sees a gap or a netsplit',
  async (t) => {
    const { id: leader } = await cluster.leader();
    const follower = (leader % 3) + 1;
    const moving = await Bot.start('ann', leader, ['#team']);
    const sender = await Bot.start('bob', follower, ['#team']);
    const staying = await Bot.start('cat', follower, ['#team']);
    const texts = Array.from({ length: 100 }, (_, at) => `m${at + 1}`);
    staying.onMessage = ({ message }) => {
      if (message === 'm30') cluster.signal(leader, 'SIGKILL');
    };
    for (const text of texts) sender.client.say('#team', text);
    await Promise.all([staying.read('m100'), moving.read('m100')]);
    t.strictSame(
      staying.messages.map(({ message }) => message),
      texts,
    );
    const byMsgid = new Map(moving.messages.map(({ tags, message }) => [tags.msgid, message]));
    t.strictSame([...byMsgid.values()], texts, 'what is repeated has the same msgid');
    t.strictSame(staying.movements, ['cat join #lobby', 'cat join #team']);
    const phone = await IrcClient.open(portOf(follower));
    await phone.logIn('ann@phone', 'draft/chathistory server-time');
    t.strictSame(textsOf(await phone.ask('CHATHISTORY LATEST #team * 100')), texts);
    phone.lines.close();
  },
);

t.test('irc: a file is a link to the node of its reader', async (t) => {
  const { id, host, httpPort } = cluster.node((await cluster.leader()).id);
  const reader = await Bot.start('dee', id, ['#lobby']);
  const web = connect({ nodes: [{ host, port: httpPort }] });
  t.teardown(() => web.close());
  await web.login('bob', 'pw');
  await web.sendFile('#lobby', { name: 'a.txt', type: '', bytes: 2, read: async () => Buffer.from('hi') });
  const { message } = await until('the file arrives', stepMs, () => reader.messages[0]);
  t.equal(
    message.replace(/\d+$/, 'ID'),
    `sent a file: a.txt (2 B) http://${host}:${httpPort}/api/v1/files/ID`,
  );
});

t.test('irc: a leader that is left alone says so, and refuses messages', async (t) => {
  for (const bot of bots) bot.stop();
  const { id: leader } = await cluster.leader();
  const ann = await IrcClient.open(portOf(leader));
  t.teardown(() => ann.lines.close());
  await ann.logIn('ann', 'standard-replies draft/chathistory');
  for (const id of cluster.runningIds) if (id !== leader) await cluster.end(id);
  await ann.until(/^NOTICE ann :This node cannot reach a majority/);
  t.match(await ann.ask('PRIVMSG #team :x'), [/^FAIL PRIVMSG UNAVAILABLE /]);
});
