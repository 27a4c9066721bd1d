/** Replay, device cursors, retries, and clients that do not keep up. */
import t, { type Test } from 'tap';
import { outageMs } from '../../../src/gateway/connections/outage-detector.ts';
import {
  answerMs,
  firstPingMs,
  leaseMs,
  pingPauseMs,
  postponeMs,
} from '../../../src/gateway/irc/delivery-probe.ts';
import { replayMessages } from '../../../src/gateway/irc/history.ts';
import { editDelayMs } from '../../../src/gateway/irc/pending-edits.ts';
import { retryMs } from '../../../src/gateway/irc/requests.ts';
import { repeatMs } from '../../../src/gateway/irc/user-notes.ts';
import { until } from '../../harness/gateway.ts';
import { NativeClient } from '../../harness/native-client.ts';
import { type IrcClient, textsOf } from './support/irc-client.ts';
import { type IrcCluster, startIrc } from './support/irc-cluster.ts';

const numbers = (count: number): string[] => Array.from({ length: count }, (_, at) => String(at + 1));
const isPing = (line: string): boolean => line.startsWith('PING');

/** Answers the next PING, and returns its log index. */
async function pong(client: IrcClient): Promise<number> {
  const index = Number((await client.until(/^PING/)).at(-1)?.slice('PING :'.length));
  await client.ask(`PONG :${index}`);
  return index;
}

async function untilStored(irc: IrcCluster, device: string, index: number): Promise<void> {
  const { machine } = irc.node(2).engine;
  await until(() => machine.profiles.deviceCursor(machine.accountByName('ann')?.id ?? 0, device) === index);
}

async function replayOf(
  irc: IrcCluster,
  identity: string,
  capabilities = 'server-time',
): Promise<readonly string[]> {
  return textsOf(await (await irc.connect(2)).logIn(identity, capabilities));
}

/** ann, on node 1, has confirmed one message and was sent another. */
async function startReader(t: Test) {
  const irc = await startIrc(t);
  const [ann, bob] = [await irc.member('ann'), await irc.member('bob', '', 2)];
  let notes = 0;
  irc.node(2).engine.bus.onMessage((_node, payload) => {
    if (Buffer.from(payload).includes('"leases"')) notes += 1;
  });
  /** Waits until node 2 has heard of the action's effect on ann's lease. */
  const announced = async (action: () => Promise<unknown>): Promise<void> => {
    const before = notes;
    await action();
    await until(() => notes > before);
  };
  await bob.ask('PRIVMSG #team :confirmed');
  await irc.clock.advance(firstPingMs);
  await announced(async () => untilStored(irc, 'irc', await pong(ann)));
  await announced(() => bob.ask('PRIVMSG #team :unconfirmed'));
  return { ...irc, ann, bob, announced, fail: () => irc.node(2).engine.bus.link(1, false) };
}

t.test('irc: another node replays to a device what it has not confirmed', async (t) => {
  const irc = await startIrc(t);
  const [ann, bob] = [await irc.member('ann@Desk'), await irc.member('bob')];
  await bob.ask('PRIVMSG #team :confirmed');
  await irc.clock.advance(firstPingMs);
  await bob.ask('PRIVMSG #team :behind the PING');
  const index = await pong(ann);
  await ann.ask('PONG :999999', 'QUIT');
  await untilStored(irc, 'desk', index);
  await bob.ask('PRIVMSG ann :missed');
  t.strictSame(await replayOf(irc, 'ann@new'), [], 'a new device gets nothing');
  t.strictSame(await replayOf(irc, 'ann@desk', 'draft/chathistory'), [], 'nor does a client that fetches');
  t.strictSame(await replayOf(irc, 'ann@desk'), ['behind the PING', 'missed']);
  t.strictSame(await replayOf(irc, 'ann@desk', ''), ['[22:13] behind the PING', '[22:13] missed']);
});

t.test(
  'irc: a replay has the newest messages of all conversations, and says that there were more',
  async (t) => {
    const irc = await startIrc(t);
    await (await irc.member('ann')).ask('QUIT');
    const texts = numbers(replayMessages + 100);
    await (await irc.member('bob')).ask(
      ...texts.map((text, at) => `PRIVMSG ${at % 3 === 0 ? 'ann' : '#team'} :${text}`),
    );
    const lines = await (await irc.connect(2)).logIn('ann', 'server-time');
    t.strictSame(textsOf(lines), texts.slice(100));
    t.match(lines.at(-replayMessages - 1), 'You missed more than 1000 messages');
  },
);

t.test('irc: a replay shows edited messages once and deleted ones never', async (t) => {
  const irc = await startIrc(t);
  await (await irc.member('ann')).ask('QUIT');
  const web = await NativeClient.join(irc.node().httpPort, 'web');
  for (const text of ['tpyo', 'secret']) await web.change({ op: 'send', to: '#lobby', text });
  await web.change({ op: 'edit', conversation: 'lobby', sequence: 1, text: 'typo' });
  await web.change({ op: 'delete-message', conversation: 'lobby', sequence: 2 });
  const ann = await irc.connect();
  t.strictSame(textsOf(await ann.logIn('ann', 'server-time')), ['typo']);
  await irc.clock.advance(20_000);
  t.strictSame(
    (await ann.ask()).filter((line) => !isPing(line)),
    [],
  );
});

t.test('irc: a client and the browser agree on what was read', async (t) => {
  const { connect, member, node } = await startIrc(t);
  const web = await NativeClient.join(node(2).httpPort, 'web');
  const client = await connect();
  await client.logIn('web', 'draft/read-marker server-time');
  await (await member('bob')).ask('PRIVMSG #lobby :1', 'PRIVMSG #lobby :2');
  const [first, second] = (await client.ask()).map(
    (line) => `MARKREAD #lobby timestamp=${/=(\S+)/.exec(line)?.[1]}`,
  );
  await client.ask(first ?? '');
  t.match(await web.next(({ what }) => what === 'read'), { conversation: 'lobby', sequence: 1 });
  web.send({ op: 'read', conversation: 'lobby', sequence: 2 });
  t.match(await client.until(/MARKREAD/), [second]);
  t.equal((await (await connect(2)).logIn('web@phone', 'draft/read-marker'))[1], second, 'also at a login');
});

t.test('irc: a stopping node stores what its clients have', async (t) => {
  const irc = await startIrc(t);
  const [ann, bob] = [await irc.member('ann'), await irc.member('bob', '', 2)];
  await bob.ask('PRIVMSG #team :before');
  const stopped = irc.node().gateway.stop();
  ann.lines.send((await ann.until(/^PING/)).at(-1)?.replace('PING', 'PONG') ?? '');
  t.match(await ann.until(/^ERROR/), [/^ERROR :Closing Link: This node is stopping/]);
  await stopped;
  await bob.ask('PRIVMSG #team :after');
  t.strictSame(await replayOf(irc, 'ann'), ['after']);
});

for (const [what, capabilities, other, answers, expected] of [
  ['is not replayed to it', '', 'bob', true, ['other']],
  ['is replayed if it awaits the echo', 'echo-message', 'bob', true, ['one', 'other', 'two']],
  ['hides no message of another device', '', 'ann@phone', true, ['other', 'two']],
  ['hides nothing unconfirmed', '', 'ann@phone', false, ['before', 'one', 'other', 'two']],
] as const) {
  t.test(`irc: what a client writes while its node stops ${what}`, async (t) => {
    const irc = await startIrc(t);
    const [ann, writer] = [await irc.member('ann', capabilities), await irc.member(other, '', 2)];
    await writer.ask('PRIVMSG #team :before');
    const stopped = irc.node().gateway.stop();
    const ping = (await ann.until(/^PING/)).at(-1) ?? '';
    await ann.ask('PRIVMSG #team :one');
    await writer.ask('PRIVMSG #team :other');
    t.strictSame(textsOf(await ann.ask('PRIVMSG #team :two')), []);
    if (answers) ann.lines.send(ping.replace('PING', 'PONG'));
    else await irc.clock.advance(answerMs);
    await stopped;
    t.strictSame(await replayOf(irc, 'ann'), expected);
  });
}

t.test('irc: what a client writes after its last confirmation is not replayed to it', async (t) => {
  const irc = await startIrc(t);
  const [ann, slow] = [await irc.member('ann'), await irc.member('bob')];
  await ann.ask('PRIVMSG #team :before');
  const stopped = irc.node().gateway.stop();
  await pong(ann);
  await ann.ask('PRIVMSG #team :late');
  await pong(slow);
  await stopped;
  t.strictSame([await replayOf(irc, 'ann'), await replayOf(irc, 'bob')], [[], ['late']]);
});

t.test('irc: PINGs leave a flood protection time to send what is typed', async (t) => {
  const { ann, clock } = await startReader(t);
  await clock.advance(pingPauseMs - 1);
  t.notOk((await ann.ask()).some(isPing));
  await clock.advance(1);
  t.ok((await ann.ask()).some(isPing));
});

t.test('irc: queries about channels postpone the PING for a bounded time, and keep the lease', async (t) => {
  const irc = await startReader(t);
  const stepMs = pingPauseMs - 1_000;
  for (let elapsedMs = 0; elapsedMs < postponeMs; elapsedMs += stepMs) {
    await irc.announced(async () => t.notOk((await irc.ann.ask('MODE #team')).some(isPing)));
    await irc.clock.advance(stepMs);
  }
  await irc.ann.ask('MODE #team');
  await irc.clock.advance(stepMs);
  t.ok((await irc.ann.ask()).some(isPing));
  irc.fail();
  t.strictSame(await replayOf(irc, 'ann'), []);
});

t.test('irc: what a failed node has sent to a reading client is not repeated', async (t) => {
  const irc = await startReader(t);
  irc.fail();
  await irc.bob.ask('PRIVMSG #team :missed');
  const lines = await (await irc.connect(2)).logIn('ann', 'server-time');
  t.strictSame(textsOf(lines), ['missed']);
  t.match(lines.at(-2), 'NOTICE ann :Your previous node failed.');
});

t.test('irc: what is unconfirmed is repeated while the node holds the old connection', async (t) => {
  t.strictSame(await replayOf(await startReader(t), 'ann'), ['unconfirmed']);
});

t.test('irc: what is unconfirmed is repeated if the client ended before its node', async (t) => {
  const irc = await startReader(t);
  await irc.announced(async () => irc.ann.lines.close());
  irc.fail();
  t.strictSame(await replayOf(irc, 'ann'), ['unconfirmed']);
});

t.test('irc: what is unconfirmed is repeated if the client fell silent before its node failed', async (t) => {
  const irc = await startReader(t);
  await irc.clock.advance(leaseMs - 1);
  await irc.announced(() => irc.bob.ask('PRIVMSG #team :asleep'));
  await irc.clock.advance(1);
  irc.fail();
  t.strictSame(await replayOf(irc, 'ann'), ['unconfirmed', 'asleep']);
});

t.test('irc: an edit that still waited is shown on the next connection, once', async (t) => {
  const irc = await startIrc(t);
  const ann = await irc.member('ann');
  const web = await NativeClient.join(irc.node().httpPort, 'web');
  await web.change({ op: 'send', to: '#lobby', text: 'tpyo' });
  await web.change({ op: 'edit', conversation: 'lobby', sequence: 1, text: 'typo' });
  await irc.clock.advance(firstPingMs);
  await pong(ann);
  ann.lines.close();
  const second = await irc.member('ann');
  await irc.clock.advance(editDelayMs);
  const lines = await second.ask();
  t.strictSame(
    lines.filter((line) => !isPing(line)),
    [':web NOTICE #lobby :(edited) typo'],
  );
  await second.ask(...lines.filter(isPing).map((line) => line.replace('PING', 'PONG')));
  await irc.clock.advance(pingPauseMs);
  await pong(second);
  const third = await irc.member('ann');
  await irc.clock.advance(editDelayMs);
  t.strictSame(await third.ask(), []);
});

t.test('irc: a message with a lost result takes effect once, and its echo stands in log order', async (t) => {
  const irc = await startIrc(t);
  const ann = await irc.member('ann', 'echo-message labeled-response');
  const phone = await irc.member('ann@phone', '', 2);
  irc.node().engine.losesResults = true;
  const answer = ann.ask('@label=1 PRIVMSG #team :same');
  await phone.until(/:same$/);
  await phone.ask('PRIVMSG #team :same');
  irc.node().engine.losesResults = false;
  t.strictSame(await answer, ['@label=1 :ann PRIVMSG #team :same', ':ann PRIVMSG #team :same']);
  t.equal(irc.node().engine.machine.groupByName('team')?.lastSequence, 2);
});

t.test('irc: an unknown outcome stays unknown when the retries are refused', async (t) => {
  const irc = await startIrc(t);
  const [bob, ann] = [await irc.member('bob', '', 2), await irc.member('ann', 'standard-replies')];
  irc.node().engine.losesResults = true;
  const answer = ann.ask('PRIVMSG #team :maybe');
  await bob.until(/:maybe$/);
  irc.cluster.hasMajority = false;
  await irc.clock.advance(retryMs);
  t.match((await answer).at(-1), /^FAIL PRIVMSG UNKNOWN_OUTCOME /);
});

t.test('irc: a node announces a lost majority once, and an election never', async (t) => {
  const { member, connect, clock, node } = await startIrc(t);
  const ann = await member('ann', 'standard-replies');
  const { engine } = node();
  engine.setLeader(null);
  await clock.advance(outageMs - 1);
  engine.setLeader(2);
  engine.setLeader(null);
  t.strictSame(await ann.ask(), []);
  await clock.advance(3 * outageMs);
  t.match(await ann.ask('PRIVMSG #team :x'), [
    /^NOTICE ann :This node cannot reach/,
    /^FAIL PRIVMSG UNAVAILABLE /,
  ]);
  t.match(
    await (await connect()).ask('PASS pw', 'NICK bob', 'USER b 0 * :b'),
    [/^ERROR .*unavailable/],
    'a login is not told that its password is wrong',
  );
  engine.setLeader(1);
  t.match(await ann.ask(), [/^NOTICE ann :The cluster has a majority again/]);
});

t.test(
  'irc: a reader that stalls delays nobody, and then gets all messages and its changed channels',
  async (t) => {
    const irc = await startIrc(t);
    const [bob, ann] = [await irc.member('bob'), await irc.member('ann')];
    const web = await NativeClient.join(irc.node(2).httpPort, 'web');
    ann.lines.stall();
    // More than the buffers of a loopback connection hold.
    const texts = numbers(1_500);
    for (const text of texts)
      await web.change({ op: 'send', to: 'ann', text: `${'x'.repeat(8_000)}\n${text}` });
    await web.change({ op: 'join-group', group: 'team' });
    t.equal((await bob.ask('TOPIC #team :new', 'PRIVMSG #team :end')).at(-1), ':bob TOPIC #team :new');
    await irc.clock.advance(30_000);
    ann.lines.resume();
    const lines = [...(await ann.until(/:end$/)), ...(await ann.ask())];
    t.strictSame(
      textsOf(lines).filter((text) => !text.startsWith('x')),
      [...texts, 'end'],
    );
    t.match(
      lines.filter((line) => !/PRIVMSG|PING/.test(line)),
      ['TOPIC #team :new', '353 ann = #team :ann @bob web', '366 '],
    );
  },
);

t.test('irc: a lost away text is repeated, and that of an unreachable node expires', async (t) => {
  const { member, node, clock } = await startIrc(t);
  const [bob, ann] = [await member('bob', '', 2), await member('ann', 'away-notify')];
  const { bus } = node(2).engine;
  const withoutNotes = (_to: number, payload: Uint8Array): boolean =>
    !Buffer.from(payload).includes('"note"');
  bus.filter = withoutNotes;
  await bob.ask('AWAY :lunch');
  t.strictSame(await ann.ask(), []);
  bus.filter = () => true;
  await clock.advance(repeatMs);
  t.strictSame(await ann.ask(), [':bob AWAY :lunch']);
  bus.filter = withoutNotes;
  await clock.advance(3 * repeatMs);
  t.strictSame(
    (await ann.ask()).filter((line) => !isPing(line)),
    [':bob AWAY'],
  );
});
