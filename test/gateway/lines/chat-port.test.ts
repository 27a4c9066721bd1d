/** The chat port over real sockets: exact replies of the pipe dialect, and behaviour common to all line dialects. */
import { createServer } from 'node:net';
import t from 'tap';
import { limits } from '../../../src/base/limits.ts';
import { metric, noAddressBounds, startNodes, until } from '../../harness/gateway.ts';
import { LineClient } from '../../harness/line-client.ts';

const timeouts = { halfLineMs: 10_000, silentMs: 300_000 };
const { cluster, nodes, stop } = await startNodes(2);
t.teardown(stop);
const [one, two] = nodes;
if (one === undefined || two === undefined) throw new Error('expected two nodes');

const badLogin = 'Incorrect username or password. Please try again.';
const unavailable = 'Error UNAVAILABLE: Service unavailable: no leader, try again.';

async function loggedIn(port: number, user: string): Promise<LineClient> {
  const client = await LineClient.open(port);
  client.write(`1|${user}|pw\n2|${user}|pw\n`);
  await client.take(2);
  return client;
}

t.test('pipe: an empty cluster has no users', async (t) => {
  const client = await LineClient.open(one.chatPort);
  t.same(await client.exchange('4', 2), ['No existing users!', '']);
  t.same(await client.exchange('5|a', 2), ['No usernames starting with a', '']);
  client.close();
});

t.test('pipe: answers registration with the exact reply lines', async (t) => {
  const client = await LineClient.open(one.chatPort);
  const badName = 'Username must be 2 to 32 letters, digits, dots, hyphens or underscores!';
  t.same(await client.exchange('1|bob|pw'), ['New account created! User ID: bob. Please log in.']);
  t.same(await client.exchange('1|bob|other'), ['Account bob already exists!']);
  t.same(await client.exchange('1|BOB|other'), ['Account BOB already exists!']);
  t.same(await client.exchange('1|b|pw'), [badName]);
  t.same(await client.exchange('1|aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa|pw'), [badName]);
  t.same(await client.exchange('1|bö|pw'), [badName]);
  t.same(await client.exchange('1|bob-|pw'), [badName]);
  t.match(await client.exchange('1|bob2|'), [/^Error WEAK_PASSWORD: /]);
  t.match(await client.exchange(`1|bob2|${'p'.repeat(limits.passwordBytes + 1)}`), [/^Error TOO_LONG: /]);
  t.same(await client.exchange('1|bars|p|w|'), ['New account created! User ID: bars. Please log in.']);
  t.same(await client.exchange('2|bars|p'), [badLogin]);
  t.same(await client.exchange('2|bars|p|w|'), ['Login successful - welcome back bars!']);
  t.same(await client.exchange('1|carl|pw'), ['Please disconnect first!']);
  t.same(await client.exchange('3|bars'), ['Account bars has been deleted.']);
  client.close();
});

t.test('pipe: login answers an unknown user like a wrong password, at the same cost', async (t) => {
  const client = await LineClient.open(one.chatPort);
  const before = one.hasher.verifications;
  t.same(await client.exchange('2|bob|wrong'), [badLogin]);
  t.same(await client.exchange('2|nobody|pw'), [badLogin]);
  t.equal(one.hasher.verifications - before, 2, 'each attempt costs one hash verification');
  t.same(await client.exchange('2|bob|pw'), ['Login successful - welcome back bob!']);
  t.same(await client.exchange('2|bob|pw'), ['Please log out first!']);
  t.same(await client.exchange('q'), ['Goodbye!']);
  t.same(await client.exchange('2|BOB|pw'), ['Login successful - welcome back bob!']);
  client.close();
});

t.test('pipe: refuses commands that need a login', async (t) => {
  const client = await LineClient.open(one.chatPort);
  t.same(await client.exchange('3|bob'), ['Please log in first!']);
  t.same(await client.exchange('d|bob|hi'), ['Please log in to send a message!']);
  t.same(await client.exchange('6|bob'), ['Please log in first!']);
  t.same(await client.exchange('q'), ['Goodbye!']);
  client.close();
});

t.test('pipe: answers unknown commands and wrong field counts with the exact error lines', async (t) => {
  const client = await LineClient.open(one.chatPort);
  const invalid = 'Invalid request, use "h" for usage help!';
  for (const line of ['7', 'hello there', ' 4', '11|a|b']) t.same(await client.exchange(line), [invalid]);
  for (const [line, usage] of [
    ['1|bob', '1|user|password'],
    ['2', '2|user|password'],
    ['3', '3|user'],
    ['4|x', '4'],
    ['5', '5|pattern'],
    ['d|bob', 'd|to|message'],
    ['6', '6|user or 6|user|N'],
    ['6|bob|many', '6|user or 6|user|N'],
  ]) {
    t.same(await client.exchange(line ?? ''), [`Invalid arguments! Usage: ${usage}`]);
  }
  const help = await client.exchange('h', 12);
  t.equal(help.at(-1), '');
  client.close();
});

t.test(
  'pipe: delivers messages at once to online users and at login to offline users, across nodes',
  async (t) => {
    const ann = await loggedIn(one.chatPort, 'ann');
    t.same(await ann.exchange('d|eve|x'), ['Message failed to send! Verify recipient username.']);
    t.same(await ann.exchange('d|bob|first'), [
      'Message will be delivered to bob after the account is online.',
    ]);
    t.same(await ann.exchange('d|BOB|a|b | c'), [
      'Message will be delivered to bob after the account is online.',
    ]);
    t.same(await ann.exchange('4', 3), ['ann ✅', 'bob', '']);
    const bob = await LineClient.open(two.chatPort);
    bob.write('2|bob|pw\n');
    t.same(await bob.take(3), ['Login successful - welcome back bob!', '[ann] first', '[ann] a|b | c']);
    t.same(await ann.exchange('d|bob|live'), ['Message sent to bob.']);
    t.same(await bob.take(), ['[ann] live']);
    t.same(
      await ann.exchange('d|ann|note'),
      ['[ann] note', 'Message sent to ann.'].slice(0, 1),
      'a message to oneself arrives before its confirmation',
    );
    await ann.take();
    t.same(await ann.exchange('4', 3), ['ann ✅', 'bob ✅', '']);
    t.same(await ann.exchange('5|b', 2), ['bob (live)', '']);
    t.same(await ann.exchange('5|?o*', 2), ['bob (live)', '']);
    t.same(await ann.exchange('5|zz', 2), ['No usernames starting with zz', '']);
    t.same(await bob.exchange('6|ann', 4), ['[ann] first', '[ann] a|b | c', '[ann] live', '']);
    t.same(await bob.exchange('6|ann|1', 2), ['[ann] live', '']);
    t.same(await bob.exchange('q'), ['Goodbye!']);
    const again = await LineClient.open(one.chatPort);
    t.same(await again.exchange('2|bob|pw'), ['Login successful - welcome back bob!']);
    t.same(await again.exchange('6|bob', 1), [''], 'delivered messages are not pushed again');
    for (const client of [ann, bob, again]) client.close();
  },
);

t.test('pipe: escapes control characters in message texts', async (t) => {
  const client = await loggedIn(one.chatPort, 'ctrl');
  client.write('d|ctrl|a\x1b[31m\tb\n');
  t.match(await client.take(2), ['[ctrl] a\\x1b[31m\\x09b']);
  client.close();
});

t.test('pipe: deleting an account closes its connections on other nodes and frees its name', async (t) => {
  const dan = await loggedIn(one.chatPort, 'dan');
  const elsewhere = await LineClient.open(two.chatPort);
  await elsewhere.exchange('2|dan|pw');
  const eli = await loggedIn(two.chatPort, 'eli');
  await dan.exchange('d|eli|bye');
  t.same(await eli.take(), ['[dan] bye']);
  t.same(await dan.exchange('3|eli'), ['You can only delete your own account.']);
  t.same(await dan.exchange('3|dan'), ['Account dan has been deleted.']);
  t.equal(await elsewhere.rest(), '', 'the other connection is closed');
  t.same(await dan.exchange('2|dan|pw'), [badLogin]);
  t.same(await eli.exchange('d|dan|hello?'), ['Message failed to send! Verify recipient username.']);
  t.same(await dan.exchange('1|dan|new'), ['New account created! User ID: dan. Please log in.']);
  for (const client of [dan, eli]) client.close();
});

t.test('chat port: accepts a line of the maximum length; a longer one closes the connection', async (t) => {
  const client = await LineClient.open(one.chatPort);
  t.match(await client.exchange('x'.repeat(limits.lineBytes)), [/^Invalid request/]);
  client.write(`${'x'.repeat(limits.lineBytes + 1)}\n4\n`);
  t.equal(await client.rest(), 'Error LINE_TOO_LONG: The line is longer than 8192 bytes.\n');
  const endless = await LineClient.open(one.chatPort);
  endless.write('y'.repeat(10 * limits.lineBytes));
  t.match(await endless.rest(), /^Error LINE_TOO_LONG: /);
});

t.test('chat port: refuses invalid UTF-8 and NUL, and keeps the connection open', async (t) => {
  const client = await LineClient.open(one.chatPort);
  const refused = 'Error BAD_ENCODING: The line is not valid UTF-8 or holds a NUL.';
  client.write(Buffer.from([0x34, 0xff, 0x0a]));
  t.same(await client.take(), [refused]);
  client.write('d|bob|a\0b\n');
  t.same(await client.take(), [refused]);
  t.same((await client.exchange('h', 12)).at(-1), '');
  client.close();
});

t.test(
  'chat port: answers lines in order, whether they share a chunk, are split or end with CRLF',
  async (t) => {
    const client = await LineClient.open(one.chatPort);
    client.write('1|ord|pw\r\n2|ord|pw\nd|ord|one\nd|or');
    const first = await client.take(4);
    client.write('d|two\r\n');
    const all = [...first, ...(await client.take(2))];
    t.same(
      all.filter((line) => !line.startsWith('[')),
      [
        'New account created! User ID: ord. Please log in.',
        'Login successful - welcome back ord!',
        'Message sent to ord.',
        'Message sent to ord.',
      ],
    );
    t.same(
      all.filter((line) => line.startsWith('[')),
      ['[ord] one', '[ord] two'],
    );
    client.close();
  },
);

t.test(
  'chat port: answers all complete lines of a half-closed connection and drops an incomplete one',
  async (t) => {
    const sender = await loggedIn(two.chatPort, 'sent');
    const client = await LineClient.open(one.chatPort);
    await client.exchange('1|half|pw');
    for (let at = 0; at < 50; at++) await sender.exchange(`d|half|${at}`);
    client.write('2|half|pw\nd|half|whole\nd|half|cut off he');
    client.finish();
    const text = await client.rest();
    t.match(text, /^Login successful - welcome back half!\n/);
    t.match(text, /Message sent to half\.\n/);
    t.equal(
      text.match(/^\[sent\] /gm)?.length,
      50,
      'all pending messages arrive before the connection closes',
    );
    t.notMatch(text, /cut off/);
    t.same(await sender.exchange('6|half|1', 2), ['[sent] 49', '']);
    sender.close();
  },
);

t.test('chat port: closes the connection after q if no command follows', async (t) => {
  const client = await LineClient.open(one.chatPort);
  await client.exchange('q');
  t.equal(await client.rest(), '');
});

t.test(
  'chat port: without a quorum refuses reads and writes, answers h and q, and keeps the connection open',
  async (t) => {
    const client = await loggedIn(one.chatPort, 'maj');
    const stranger = await LineClient.open(two.chatPort);
    cluster.hasMajority = false;
    for (const line of ['d|bob|x', '4', '5|b', '6|bob', '3|maj'])
      t.same(await client.exchange(line), [unavailable]);
    for (const line of ['1|newone|pw', '2|bob|pw', '4']) t.same(await stranger.exchange(line), [unavailable]);
    t.equal((await stranger.exchange('h', 10)).length, 10);
    t.same(await client.exchange('q'), ['Goodbye!']);
    cluster.hasMajority = true;
    t.same(await client.exchange('2|maj|pw'), ['Login successful - welcome back maj!']);
    one.engine.losesResults = true;
    t.match(await client.exchange('d|bob|x'), [/^Error UNKNOWN_OUTCOME: /]);
    one.engine.losesResults = false;
    client.close();
    stranger.close();
  },
);

t.test(
  'chat port: disconnects a client that stops reading and delivers the rest at its next login',
  async (t) => {
    const reader = await loggedIn(two.chatPort, 'slow');
    const writer = await loggedIn(one.chatPort, 'fast');
    reader.stall();
    // More than the socket buffers of both sides hold.
    const count = 1_500;
    const text = 'z'.repeat(8_000);
    for (let from = 0; from < count; from += 100) {
      for (let at = 0; at < 100; at++) writer.write(`d|slow|${text}\n`);
      await writer.take(100);
    }
    while ((await metric(two, 'conclave_slow_readers_total')) === 0) await until(() => true);
    reader.resume();
    const seen = (await reader.rest()).match(/^\[fast\] z+$/gm)?.length ?? 0;
    t.ok(seen < count, 'the stalled client received only a part');
    const again = await LineClient.open(one.chatPort);
    again.write('2|slow|pw\n');
    const pending = await again.take(1 + count - seen);
    t.ok(
      pending.slice(1).every((line) => line.length === text.length + 7),
      'the remaining messages are pushed after the login',
    );
    writer.write('6|slow|1500\n');
    const history = await writer.take(count + 1);
    t.equal(history.at(-1), '', 'a list of many pages has one end marker');
    for (const client of [writer, again]) client.close();
  },
);

t.test('chat port: names the address in the error when the port is in use', async (t) => {
  const taken = createServer();
  await new Promise<void>((resolve) => taken.listen(0, '127.0.0.1', resolve));
  const address = taken.address();
  const port = typeof address === 'object' && address !== null ? address.port : 0;
  const { ChatPort } = await import('../../../src/gateway/lines/chat-port.ts');
  const { AddressLimits } = await import('../../../src/gateway/connections/address-limits.ts');
  const { Counters } = await import('../../../src/gateway/connections/counters.ts');
  const { silentLogger } = await import('../../../src/base/logger.ts');
  const { systemClock } = await import('../../../src/base/system-clock.ts');
  const server = new ChatPort({
    upgrades: null,
    clock: systemClock,
    logger: silentLogger,
    counters: new Counters(),
    timeouts,
    open: () => {
      throw new Error('unexpected connection');
    },
    addresses: new AddressLimits(systemClock, noAddressBounds),
    dialect: null,
    tls: null,
  });
  await t.rejects(server.listen('127.0.0.1', port), {
    code: 'PORT_IN_USE',
    message: `chat port: 127.0.0.1:${port} is in use by another process`,
  });
  await server.stop();
  taken.close();
});

t.test(
  'chat port: times out incomplete lines and silence before login; logged-in connections may idle',
  async (t) => {
    const quick = await startNodes(1, { limits: { halfLineMs: 300, silentMs: 600 } });
    const port = quick.nodes[0]?.chatPort ?? 0;
    const member = await loggedIn(port, 'idle');
    const half = await LineClient.open(port);
    half.write('2|idle');
    const silent = await LineClient.open(port);
    const idle = 'Error IDLE: Nothing complete was received in time.\n';
    t.equal(await half.rest(), idle);
    t.equal(await silent.rest(), idle);
    t.same(await member.exchange('d|idle|still here', 2), ['[idle] still here', 'Message sent to idle.']);
    member.close();
    await quick.stop();
  },
);

t.test(
  'chat port: applies the configured policies for single sessions and for revealing unknown users',
  async (t) => {
    const strict = await startNodes(2, { sessions: 'single', revealUnknownUser: true });
    const [first, second] = strict.nodes.map((node) => node.chatPort);
    const ann = await loggedIn(first ?? 0, 'ann');
    const again = await LineClient.open(second ?? 0);
    t.same(await again.exchange('2|ann|pw'), ['User ann already logged in. Please try again.']);
    t.same(await again.exchange('2|zoe|pw'), ['User zoe does not exist. Please create an account.']);
    t.same(await again.exchange('2|ann|no'), ['Incorrect password. Please try again.']);
    await ann.exchange('q');
    t.same(await again.exchange('2|ann|pw'), ['Login successful - welcome back ann!']);
    ann.close();
    again.close();
    await strict.stop();
  },
);

t.test('chat port: with single sessions, accepts exactly one of two simultaneous logins', async (t) => {
  const strict = await startNodes(2, { sessions: 'single' });
  t.teardown(strict.stop);
  const ports = strict.nodes.map((node) => node.chatPort);
  for (const name of ['ann', 'bob']) {
    const clients = await Promise.all(ports.map((port) => LineClient.open(port)));
    await clients[0]?.exchange(`1|${name}|pw`);
    const answers = await Promise.all(clients.map((client) => client.exchange(`2|${name}|pw`)));
    t.same(answers.flat().sort(), [
      `Login successful - welcome back ${name}!`,
      `User ${name} already logged in. Please try again.`,
    ]);
    for (const client of clients) client.close();
    const back = await LineClient.open(ports[1] ?? 0);
    let answer: readonly string[] = [];
    // The sessions of closed connections end after a short delay.
    while (answer[0]?.startsWith('Login successful') !== true) answer = await back.exchange(`2|${name}|pw`);
    back.close();
  }
});

t.test(
  'chat port: the production profile requires login for the user list, invitations and longer passwords',
  async (t) => {
    const safe = await startNodes(1, { profile: 'production' });
    const client = await LineClient.open(safe.nodes[0]?.chatPort ?? 0);
    t.same(await client.exchange('4'), ['Please log in first!']);
    t.same(await client.exchange('1|ann|short'), ['Error DENIED: Registration is by invitation.']);
    t.same(await client.exchange('invite CODE'), ['OK']);
    t.match(await client.exchange('1|ann|short'), [/^Error WEAK_PASSWORD: /]);
    client.close();
    await safe.stop();
  },
);

t.test(
  'chat port: a stopping node answers the line in progress before it closes the connection',
  async (t) => {
    const going = await startNodes(1);
    const client = await loggedIn(going.nodes[0]?.chatPort ?? 0, 'last');
    client.write('d|last|words\n');
    await until(() => (going.nodes[0]?.engine.proposals ?? 0) >= 2);
    await going.stop();
    t.match(await client.rest(), /Message sent to last\.\n/);
  },
);
