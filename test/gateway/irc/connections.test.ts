/** Ports, access, limits and bad input. */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import * as fc from 'fast-check';
import t from 'tap';
import { WebSocket } from 'ws';
import { parseConfig } from '../../../src/base/config.ts';
import { TurnQueue } from '../../../src/base/turn-queue.ts';
import { encodeProposal } from '../../../src/chat/commands/proposal-codec.ts';
import { commands } from '../../../src/gateway/irc/commands/table.ts';
import { floodLines, LinePacer } from '../../../src/gateway/irc/line-pacer.ts';
import { pingAfterMs, pingTimeoutMs } from '../../../src/gateway/irc/session.ts';
import { hashSecret } from '../../../src/gateway/secrets/identifiers.ts';
import { anyText } from '../../harness/any-text.ts';
import { startNodes, until } from '../../harness/gateway.ts';
import { testKeys } from '../../harness/keys.ts';
import { NativeClient } from '../../harness/native-client.ts';
import { VirtualClock } from '../../harness/virtual-clock.ts';
import { IrcClient, saslPlain, textsOf } from './support/irc-client.ts';
import { ircListener, startIrc } from './support/irc-cluster.ts';

const handshake = (nick: string): string[] => [`NICK ${nick}`, `USER ${nick} 0 * :${nick}`];

t.test('irc: the chat port detects it, and a broken connection deletes its guest', async (t) => {
  const { node } = await startIrc(t);
  const guest = await IrcClient.open(node().chatPort);
  t.match(await guest.ask(...handshake('gil')), [/^001 gil /]);
  guest.lines.close();
  await until(() => node(2).engine.machine.accountByName('gil') === undefined);
});

t.test('irc: a login that completes after its connection has ended leaves no guest', async (t) => {
  const { node, connect } = await startIrc(t);
  const guest = await connect();
  const hasGuest = (): boolean => node(2).engine.machine.accountByName('gil') !== undefined;
  node().engine.losesResults = true;
  guest.lines.send(...handshake('gil'));
  await until(hasGuest);
  guest.lines.close();
  node().engine.losesResults = false;
  await t.resolves(until(() => !hasGuest()));
});

t.test('irc: a listener has TLS unless it turns it off', async (t) => {
  const { config, securityOf, directory } = await testKeys(t, { ids: [1] });
  const security = await securityOf(1);
  const plainListener = { ...ircListener, plainText: true };
  const { nodes, stop } = await startNodes(
    1,
    { plainText: [], irc: { name: 'chat.example.org' } },
    { security },
    [ircListener, plainListener],
  );
  t.teardown(() => stop().then(() => security.stop()));
  const [port = 0, plainPort = 0] = nodes[0]?.listenerPorts ?? [];
  const secure = connectTls({ host: '127.0.0.1', port, ca: await readFile(join(directory, 'ca.pem')) });
  secure.write('PING x\r\n');
  t.equal(String(await once(secure, 'data')), ':chat.example.org PONG chat.example.org :x\r\n');
  t.match(await (await IrcClient.open(plainPort)).ask('PING y'), [/ PONG .* :y$/]);
  t.throws(
    () => parseConfig(JSON.stringify({ ...config, irc: { name: 'chat' } })),
    /irc\.name: .*a name with a dot/,
  );
});

t.test('irc: WebSockets carry one line a frame, for permitted origins', async (t) => {
  const { node } = await startIrc(t, { origins: ['https://irc.example.org'] });
  const url = `ws://127.0.0.1:${node().listenerPorts[0]}`;
  for (const binary of [false, true]) {
    const protocol = binary ? 'binary.ircv3.net' : 'text.ircv3.net';
    const socket = new WebSocket(url, ['other', protocol], { origin: 'https://irc.example.org' });
    await once(socket, 'open');
    socket.send('PING é', { binary });
    const [data, isBinary] = await once(socket, 'message');
    t.strictSame(
      [socket.protocol, String(data), isBinary],
      [protocol, ':irc.conclave PONG irc.conclave :é', binary],
    );
    socket.send(Buffer.from('PING é', 'latin1'));
    t.match(String(await once(socket, 'message')), 'FAIL * INVALID_UTF8');
    socket.close();
  }
  await t.rejects(once(new WebSocket(url, { origin: 'https://other.example.org' }), 'open'), /403/);
});

t.test('irc: a closed cluster needs an account, and an account needs an invitation', async (t) => {
  const { connect, node } = await startIrc(t, {
    guests: false,
    registration: 'invitation',
    sessions: 'single',
  });
  t.match(await (await connect()).ask(...handshake('dee')), [/^FAIL \* ACCOUNT_REQUIRED /, /^ERROR /]);
  const command = {
    kind: 'create-invitation',
    codeHash: hashSecret('code'),
    uses: 1,
    lifetimeMs: 60_000,
  } as const;
  await node().engine.propose(encodeProposal({ numbering: null, actor: null, command }));
  const dee = await connect();
  await dee.ask('CAP LS 302', ...handshake('dee'));
  t.match(await dee.ask('REGISTER * * pw', 'VERIFY dee wrong', 'VERIFY dee code', 'CAP END'), [
    /^REGISTER VERIFICATION_REQUIRED dee /,
    /^FAIL VERIFY INVALID_CODE dee /,
    /^VERIFY SUCCESS dee /,
    /^900 /,
    /^001 dee /,
  ]);
  t.match((await (await connect()).ask('AUTHENTICATE PLAIN', saslPlain('dee'))).at(-1), /^904 .*elsewhere/);
});

t.test('irc: guessing is blocked, and no password enters the log', async (t) => {
  const { connect, member, cluster } = await startIrc(t, {
    limits: { guessing: true, halfLineMs: 10_000, silentMs: 300_000 },
  });
  const guesses = Array.from({ length: 7 }, () => ['AUTHENTICATE PLAIN', saslPlain('bob', 'hunter2')]).flat();
  t.match((await (await connect()).ask(...guesses)).at(-1), /^904 .*try again in \d+ s/);
  await (await connect()).ask(...handshake('NickServ'));
  t.match(
    await (await member('ann')).ask('PRIVMSG NickServ :IDENTIFY hunter2', 'PRIVMSG AuthServ :AUTH hunter2'),
    [/^401 /, /^401 /],
  );
  t.notOk(cluster.log.some(({ command }) => Buffer.from(command).includes('hunter2')));
});

t.test('irc: an access token is limited to its scopes and its life', async (t) => {
  const { connect, node } = await startIrc(t);
  const web = await NativeClient.join(node().httpPort, 'web');
  for (const scopes of ['read', 'send'])
    await web.change({ op: 'create-token', name: scopes, hash: hashSecret(`cvt_${scopes}`), scopes });
  t.match(await (await connect()).ask('PASS web:cvt_send', ...handshake('x')), [
    /^464 .*scope read/,
    /^ERROR /,
  ]);
  const bot = await connect(2);
  t.match(await bot.ask('PASS cvt_read', ...handshake('x')), [/^001 web /]);
  t.match(await bot.ask('PRIVMSG ann :x', 'JOIN #new', 'AWAY :x'), [
    /^NOTICE .*scope send/,
    /^NOTICE .*scope manage-groups/,
    /^NOTICE .*scope send/,
  ]);
  await web.change({ op: 'revoke-token', id: node().engine.machine.tokenByHash(hashSecret('cvt_read'))?.id });
  t.strictSame(await bot.ask(), ['ERROR :Closing Link: The session has ended']);
});

t.test('irc: a message arrives whole or is refused', async (t) => {
  const { member } = await startIrc(t);
  const [bob, ann] = [await member('bob'), await member('ann')];
  const longest = 'x'.repeat(512 - ':ann!ann@conclave PRIVMSG #team :\r\n'.length);
  t.match(await ann.ask(`PRIVMSG #team :${longest}`, `PRIVMSG #team :${longest}x`), [/^417 /]);
  const batch = (count: number, text: string): string[] => [
    'BATCH +x draft/multiline #team',
    ...Array(count).fill(`@batch=x PRIVMSG #team :${text}`),
  ];
  t.match(await ann.ask(...batch(101, 'x'), 'BATCH -x'), [/^FAIL BATCH MULTILINE_MAX_LINES 100 /]);
  t.match(await ann.ask(...batch(20, longest), 'BATCH -x'), [/^FAIL BATCH MULTILINE_MAX_BYTES 8192 /]);
  ann.lines.send(...batch(1, 'half'));
  ann.lines.write(Buffer.from('@batch=x PRIVMSG #team :é\r\n', 'latin1'));
  t.match(await ann.ask('BATCH -x'), [/^FAIL \* INVALID_UTF8 /, /^FAIL BATCH MULTILINE_INVALID /]);
  t.match(await ann.ask(`PRIVMSG #team :${'x'.repeat(9_000)}`), [/^417 /, /^ERROR /]);
  t.strictSame(textsOf(await bob.ask()), [longest]);
});

t.test('irc: a silent client is asked, then disconnected', async (t) => {
  const { member, clock } = await startIrc(t);
  const ann = await member('ann');
  await clock.advance(pingAfterMs + pingTimeoutMs - 1);
  t.strictSame(await ann.ask('PONG :irc.conclave'), ['PING :irc.conclave']);
  await clock.advance(pingAfterMs + pingTimeoutMs);
  t.strictSame(await ann.ask(), ['PING :irc.conclave', 'ERROR :Closing Link: Ping timeout']);
});

t.test('irc: a flood gets its burst and then the allowed rate', async (t) => {
  const clock = new VirtualClock();
  const pacer = new LinePacer(clock, 10, new TurnQueue(clock));
  let admitted = 0;
  const flood = (async () => {
    for (; admitted < 100; admitted++) await pacer.admit();
  })();
  await clock.advance(0);
  t.equal(admitted, 40);
  await clock.advance(3_000);
  t.equal(admitted, 70);
  pacer.charge(250);
  await clock.advance(3_000);
  t.equal(admitted, 90, 'a long reply counts');
  await clock.advance(1_000);
  await flood;
});

t.test('irc: floods without a limit share one line a turn, and others do not wait for them', async (t) => {
  const turns: (() => void)[] = [];
  const clock = new VirtualClock();
  clock.after = (_delayMs, action) => {
    turns.push(action);
    return { cancel: () => undefined };
  };
  const floods = new TurnQueue(clock);
  const admitted: string[] = [];
  const send = async (name: string, lines: number): Promise<void> => {
    const pacer = new LinePacer(clock, 0, floods);
    for (let line = 0; line < lines; line++) await pacer.admit().then(() => admitted.push(name));
  };
  for (const name of ['a', 'b']) void send(name, floodLines + 2);
  await send('calm', floodLines);
  await clock.advance(0);
  t.equal(admitted.splice(0).length, 3 * floodLines);
  for (const name of 'abab') {
    for (const run of turns.splice(0)) run();
    await clock.advance(0);
    t.strictSame(admitted.splice(0), [name]);
  }
});

t.test('irc: every labelled command gets one response, whatever its parameters', async (t) => {
  const { member } = await startIrc(t);
  await member('bob');
  const ann = await member('ann', 'batch labeled-response echo-message message-tags standard-replies');
  const target = fc.constantFrom(
    '#team',
    '#own',
    '#lobby',
    'ann',
    'bob',
    '#own,#team',
    'LATEST #lobby',
    'AROUND bob',
    'BETWEEN #team',
    '+',
  );
  const word = fc.oneof(
    target,
    fc.constantFrom(
      '*',
      ':',
      '#',
      '0',
      '5',
      '+k',
      '-o',
      '+o-o',
      '%tn,:',
      'g:1',
      '__proto__',
      'lobby.1',
      'msgid=lobby.999999999999',
      'timestamp=0000-01-01T00:00:00Z',
      'é'.repeat(200),
    ),
    anyText({ maxLength: 5 }).filter((text) => !/[\n\0]/.test(text)),
  );
  const command = fc.constantFrom(...[...commands.keys()].filter((name) => name !== 'QUIT'));
  const tags = fc.constantFrom(
    '',
    ';+reply=lobby.1;+draft/react=x',
    ';+reply=lobby.1;+draft/react',
    ';+typing=active',
  );
  const faults: string[] = [];
  for (const [tag, name, first, words] of await fc.sample(
    fc.tuple(tags, command, fc.oneof(target, word), fc.array(word, { maxLength: 3 })),
    { seed: 18, numRuns: 1_500 },
  )) {
    const line = `@label=L${tag} ${name} ${[first, ...words].join(' ')}`;
    const lines = await ann.ask(line);
    const responses = lines.filter((reply) => reply.startsWith('@label=L'));
    if (responses.length !== 1 || /INTERNAL|ERROR/.test(lines.join())) faults.push(`${line} → ${lines}`);
  }
  t.strictSame(faults, []);
});
