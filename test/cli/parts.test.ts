/** Components of the command-line programs, tested without a process. */
import t from 'tap';
import { parseConfig } from '../../src/base/config.ts';
import { seededRandom } from '../../src/base/prng.ts';
import { findNodes, httpAddress, readConfig } from '../../src/cli/cluster/nodes.ts';
import {
  type Answer,
  assess,
  exitCodes,
  formatReport,
  readStatus,
} from '../../src/cli/cluster/status-table.ts';
import { ClientPort } from '../../src/cli/dialogues/client-port.ts';
import { pipeFileTexts } from '../../src/cli/dialogues/file-texts.ts';
import { FileTransfers } from '../../src/cli/dialogues/file-transfers.ts';
import { PipeDialogue } from '../../src/cli/dialogues/pipe-dialogue.ts';
import { type Arguments, type Program, readArguments } from '../../src/cli/program/arguments.ts';
import { decideAfter } from '../../src/cli/program/restart-policy.ts';
import { FailoverNotices } from '../../src/cli/terminal/failover-notices.ts';
import { runPipeMode } from '../../src/cli/terminal/pipe-mode.ts';
import { wantsColour } from '../../src/cli/terminal/screen.ts';
import { FakeCluster } from '../client/fake-cluster.ts';
import { clientOf } from '../client/world.ts';
import { VirtualClock } from '../harness/virtual-clock.ts';

const program: Program = {
  command: 'npm run thing --',
  summary: 'Does a thing.',
  flags: [
    { name: 'data-root', value: 'DIR', help: 'where' },
    { name: 'count', value: 'N', help: 'how many' },
    { name: 'json', help: 'as JSON' },
  ],
};

function read(argv: readonly string[], environment: Record<string, string> = {}): Arguments {
  const args = readArguments(program, argv, environment);
  if (typeof args === 'string') throw new Error('an answer, not arguments');
  return args;
}

t.test(
  'arguments: a flag overrides its environment variable, and an empty variable counts as unset',
  async (t) => {
    const environment = { CONCLAVE_DATA_ROOT: 'from-environment', CONCLAVE_JSON: '1' };
    t.equal(read(['--data-root', 'from-flag'], environment).text('data-root'), 'from-flag');
    t.equal(read([], environment).text('data-root'), 'from-environment');
    t.equal(read([], { CONCLAVE_DATA_ROOT: '' }).text('data-root'), undefined);
    t.equal(read([], environment).has('json'), false, 'switches are read from the command line only');
    t.equal(read(['--json']).has('json'), true);
  },
);

t.test(
  'arguments: an unknown, incomplete or out-of-range argument is a usage error that names it',
  async (t) => {
    t.throws(() => read(['--nope']), { code: 'USAGE', message: /--nope/ });
    t.throws(() => read(['stray']), { code: 'USAGE', message: /stray/ });
    t.throws(() => read(['--data-root']), { code: 'USAGE', message: /data-root/ });
    t.throws(() => read(['--count', 'many']).number('count', 1, 9), {
      code: 'USAGE',
      message: /from 1 to 9/,
    });
    t.throws(() => read(['--count', '10']).number('count', 1, 9), { code: 'USAGE' });
    t.equal(read(['--count', '9']).number('count', 1, 9), 9);
  },
);

t.test(
  'arguments: --help lists every flag and its environment variable, and --version the version',
  async (t) => {
    const help = readArguments(program, ['--help', '--json'], {});
    t.match(help, /--data-root DIR +where[\s\S]*--json +as JSON[\s\S]*--version[\s\S]*CONCLAVE_DATA_ROOT/);
    t.match(readArguments(program, ['--version'], {}), /^conclave \d+\.\d+/);
  },
);

const config = parseConfig(
  JSON.stringify({
    profile: 'loopback-demo',
    nodes: [{ id: 1, host: '127.0.0.1', peerPort: 7101, chatPort: 7201, httpPort: 7301 }],
  }),
);

t.test(
  'nodes: the configured chat port of a node is translated to its HTTP port, other ports are kept',
  async (t) => {
    for (const host of ['127.0.0.1', 'localhost']) {
      t.strictSame(httpAddress({ host, port: 7201 }, config), { host: '127.0.0.1', port: 7301 });
    }
    t.strictSame(httpAddress({ host: '127.0.0.1', port: 7301 }, config), { host: '127.0.0.1', port: 7301 });
    t.strictSame(httpAddress({ host: '10.0.0.9', port: 7201 }, config), { host: '10.0.0.9', port: 7201 });
    t.strictSame(httpAddress({ host: 'h', port: 1 }, null), { host: 'h', port: 1 });
  },
);

t.test('nodes: a missing or invalid configuration file is an error that names the cause', async (t) => {
  const dir = t.testdir({ 'bad.json': '{"profile":"loopback-demo","nodez":1}' });
  t.throws(() => readConfig(`${dir}/none.json`), { code: 'CONFIG_INVALID', message: /no such file/ });
  t.throws(() => readConfig(`${dir}/bad.json`), { code: 'CONFIG_INVALID', message: /^configuration: / });
  const named = (name: string): string | undefined => (name === 'config' ? `${dir}/none.json` : 'h:1');
  t.throws(
    () => findNodes({ text: named }),
    { code: 'CONFIG_INVALID' },
    'a file given by --config must exist',
  );
});

interface Piped {
  readonly code: number;
  readonly lines: readonly string[];
}

/** Runs pipe mode against an in-memory cluster, and advances the virtual clock until it ends. */
async function pipe(
  chunks: readonly (string | Uint8Array)[],
  prepare: (cluster: FakeCluster) => void = () => undefined,
): Promise<Piped> {
  const clock = new VirtualClock();
  const cluster = new FakeCluster(clock);
  cluster.accounts.set('ann', 'pw').set('bob', 'pw');
  prepare(cluster);
  const client = clientOf(clock, cluster, { random: seededRandom(3), giveUpMs: 1_000, readGiveUpMs: 1_000 });
  const lines: string[] = [];
  const show = (more: readonly string[]): void => {
    lines.push(...more);
  };
  const files = new FileTransfers({ client, show, texts: pipeFileTexts, downloads: null });
  async function* input(): AsyncGenerator<Uint8Array> {
    for (const chunk of chunks) yield typeof chunk === 'string' ? Buffer.from(chunk) : chunk;
  }
  let code: number | null = null;
  void runPipeMode({
    input: input(),
    dialogue: new PipeDialogue(
      new ClientPort({ client, show, files, afterLogin: () => client.caughtUp() }),
      {},
    ),
    show,
    isOutputGone: () => false,
  }).then((result) => {
    code = result;
  });
  for (let passed = 0; code === null && passed < 20_000; passed += 5) await clock.advance(5);
  await client.close();
  if (code === null) throw new Error('pipe mode did not end');
  return { code, lines };
}

t.test(
  'pipe mode: exits with 0 when all lines are accepted, and awaits each reply before the next line',
  async (t) => {
    const { code, lines } = await pipe(['2|ann|pw\r\nd|bo', 'b|one\nd|bob|two\n6|bob\n', 'h']);
    t.equal(code, 0);
    t.strictSame(lines.slice(0, 6), [
      'Login successful - welcome back ann!',
      'Message will be delivered to bob after the account is online.',
      'Message will be delivered to bob after the account is online.',
      '[ann] one',
      '[ann] two',
      '',
    ]);
    t.ok(lines.includes('q - log out'), 'the last line needs no line break');
  },
);

t.test(
  'pipe mode: prints waiting messages directly after the login, without those sent to others',
  async (t) => {
    const { lines } = await pipe(['2|ann|pw\n4\n'], (cluster) => {
      cluster.post('bob', 'ann', 'one');
      cluster.post('ann', 'bob', 'mine');
      cluster.post('bob', 'ann', 'two');
      cluster.post('ann', 'ann', 'note to self');
    });
    t.strictSame(lines, [
      'Login successful - welcome back ann!',
      '[bob] one',
      '[bob] two',
      '[ann] note to self',
      'ann ✅',
      'bob',
      '',
    ]);
  },
);

t.test(
  'pipe mode: exits with 1 after any rejection, and continues unless the line was too long',
  async (t) => {
    const { code, lines } = await pipe(['nonsense\nd|bob|x\n', Buffer.from([0xff, 10]), '4\n']);
    t.equal(code, 1);
    t.match(lines, [
      /^Invalid request/,
      'Please log in to send a message!',
      /^Error BAD_ENCODING/,
      'ann',
      'bob',
      '',
    ]);
    t.match(await pipe([`d|bob|${'x'.repeat(9_000)}\n4\n`]), { code: 1, lines: [/^Error LINE_TOO_LONG/] });
  },
);

t.test('pipe mode: exits with 2 when an outcome is unknown, even if other lines are rejected', async (t) => {
  const { code, lines } = await pipe(['2|ann|pw\nd|bob|lost\nnonsense\n'], (cluster) => {
    cluster.losesRepliesTo = 'send';
  });
  t.equal(code, 2);
  t.match(lines, [/^Login/, /^Error UNKNOWN_OUTCOME/, /^Invalid request/]);
});

t.test('pipe mode: exits with 2 when no node is reachable, and skips the remaining lines', async (t) => {
  const { code, lines } = await pipe(['4\n4\n4\n'], (cluster) => {
    for (const { id } of cluster.nodes) cluster.kill(id);
  });
  t.equal(code, 2);
  t.strictSame(lines, ['Error UNAVAILABLE: Service unavailable: no leader, try again.']);
});

t.test('pipe mode: q quits and skips the remaining lines', async (t) => {
  t.strictSame(await pipe(['q\n4\n']), { code: 0, lines: ['Goodbye!'] });
});

t.test(
  'failover notices: name the server that is down, then the new one, and omit planned moves',
  async (t) => {
    const clock = new VirtualClock();
    const shown: string[] = [];
    const notices = new FailoverNotices(clock, true, (text) => shown.push(text));
    notices.take({ kind: 'connected', node: 2, leader: 1, planned: true });
    notices.take({ kind: 'connected', node: 1, leader: 1, planned: true });
    t.strictSame(shown.splice(0), ['Connected to Server 1']);
    notices.take({ kind: 'connected', node: 3, leader: 3, planned: true });
    t.strictSame(shown, [], 'a planned move is not shown');
    notices.take({ kind: 'down', node: 3, reason: 'x' });
    notices.take({ kind: 'connected', node: 2, leader: null, planned: false });
    notices.take({ kind: 'down', node: 2, reason: 'x' });
    notices.take({ kind: 'connected', node: 1, leader: null, planned: false });
    notices.take({ kind: 'leader', leader: 1 });
    t.strictSame(shown.splice(0), ['Server 3 is down. Initiating leader election.', 'Connected to Server 1']);
    notices.take({ kind: 'down', node: 1, reason: 'x' });
    notices.take({ kind: 'connected', node: 2, leader: 3, planned: false });
    await clock.advance(2_000);
    t.strictSame(shown.splice(0), ['Server 1 is down. Initiating leader election.', 'Connected to Server 2']);
    notices.take({ kind: 'closed' });
    t.equal(clock.timers, 0);
  },
);

t.test(
  'restart policy: restarts failed nodes with growing delays, and gives up after a refused start',
  async (t) => {
    const end = { code: null, signal: 'SIGKILL', wasReady: true, ranMs: 90_000, earlyExits: 5 };
    t.strictSame(decideAfter(end), { kind: 'restart', afterMs: 1_000, earlyExits: 1 });
    t.match(decideAfter({ ...end, ranMs: 10, earlyExits: 3 }), { afterMs: 8_000, earlyExits: 4 });
    t.match(decideAfter({ ...end, ranMs: 10, earlyExits: 40 }), { afterMs: 60_000 });
    const failed = { ...end, code: 74, signal: null, wasReady: false, earlyExits: 0 };
    t.match(decideAfter(failed), { kind: 'restart', afterMs: 2_000 });
    t.match(decideAfter({ ...failed, ranMs: 1, earlyExits: 1 }), { afterMs: 4_000 });
    for (const code of [1, 64, 69, 70, 75, 77, 78]) {
      t.strictSame(decideAfter({ ...failed, code }), { kind: 'give-up', code }, 'refused to start');
      t.match(decideAfter({ ...failed, code, wasReady: true }), { kind: 'restart' }, 'crashed later');
    }
    t.strictSame(decideAfter({ ...end, code: 0, signal: null }), { kind: 'leave' });
    for (const wasReady of [true, false]) {
      t.strictSame(decideAfter({ ...failed, code: 65, wasReady }), { kind: 'damaged', code: 65 });
    }
    t.strictSame(decideAfter({ ...end, code: 79, signal: null }), { kind: 'removed' });
  },
);

t.test('colour: is used only on a capable terminal without NO_COLOR', async (t) => {
  t.equal(wantsColour(true, {}), true);
  t.equal(wantsColour(false, {}), false);
  t.equal(wantsColour(true, { NO_COLOR: '1' }), false);
  t.equal(wantsColour(true, { NO_COLOR: '' }), true);
  t.equal(wantsColour(true, { TERM: 'dumb' }), false);
});

const leader = {
  id: 1,
  role: 'leader',
  term: 4,
  leader: 1,
  commitIndex: 90,
  appliedIndex: 90,
  members: [
    { id: 1, match: 90, lag: 0 },
    { id: 2, match: 80, lag: 10 },
    { id: 3, match: null, lag: null },
  ],
  alarms: ['low space'],
};

function answer(port: number, body: unknown): Answer {
  return { address: `h:${port}`, id: port, status: readStatus(body), reason: null };
}

t.test('status: the table shows every node, and the exit code whether the cluster can serve', async (t) => {
  const follower = { ...leader, id: 2, role: 'follower', appliedIndex: 80, alarms: [] };
  const gone: Answer = { address: 'h:3', id: 3, status: null, reason: 'ECONNREFUSED' };
  const report = assess([answer(1, leader), answer(2, follower), gone]);
  const table = formatReport(report);
  t.match(table, /^1 +h:1 +leader +4 +1 +90 +90 +0 +low space$/m);
  t.match(table, /^2 +h:2 +follower +4 +1 +90 +80 +10 +-$/m);
  t.match(table, /^3 +h:3 +unreachable.*ECONNREFUSED$/m);
  t.match(table, /Node 1 leads in term 4\.$/);
  t.equal(exitCodes[report.verdict], 0);
  t.equal(
    exitCodes[assess([answer(2, { ...follower, leader: null }), answer(3, { ...follower, id: 3 })]).verdict],
    1,
  );
  t.equal(assess([answer(1, leader), gone]).verdict, 'no-majority');
  const twoLeaders = (alarms: string[]) => [1, 2].map((id) => answer(id, { ...leader, id, alarms }));
  t.equal(assess(twoLeaders([])).verdict, 'healthy');
  t.equal(assess(twoLeaders(['cluster: node 3 has the data directory of another cluster'])).verdict, 'split');
  t.equal(assess([answer(1, leader), answer(443, leader)]).reachableVoters, 1, 'one node at two addresses');
  t.equal(exitCodes[assess([gone]).verdict], 2);
});

t.test(
  'status: trusts the leader with the highest term, counts only voters, and ignores malformed replies',
  async (t) => {
    const old = { ...leader, id: 3, term: 3 };
    t.equal(assess([answer(3, old), answer(1, leader)]).leader, 1);
    const members = [
      { id: 1, lag: 0 },
      { id: 2, lag: 0, voter: false },
    ];
    t.equal(assess([answer(1, { ...leader, members })]).voters, 1);
    for (const body of [null, 7, {}, { ...leader, members: 'x' }, { ...leader, term: '4' }]) {
      t.equal(readStatus(body), null);
    }
  },
);
