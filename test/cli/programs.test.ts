/** The programs as child processes, against a gateway on real sockets. Few tests, since starting a process is slow. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import t from 'tap';
import type { ProgramName } from '../../src/base/package-files.ts';
import { programArguments } from '../harness/built-programs.ts';
import { startNodes } from '../harness/gateway.ts';
import { LineClient } from '../harness/line-client.ts';

interface Run {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

class Program {
  readonly child: ChildProcessWithoutNullStreams;
  readonly ended: Promise<Run>;
  stdout = '';
  #stderr = '';
  #waiters: (() => void)[] = [];

  constructor(program: ProgramName, flags: readonly string[]) {
    this.child = spawn(process.execPath, [...programArguments(program), ...flags]);
    this.child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
      this.stdout += chunk;
      for (const wake of this.#waiters.splice(0)) wake();
    });
    this.child.stderr.setEncoding('utf8').on('data', (chunk: string) => {
      this.#stderr += chunk;
    });
    // A program may exit before it has read all of its input.
    this.child.stdin.on('error', () => this.child.stdin.destroy());
    this.ended = new Promise((resolve) =>
      this.child.once('close', (code) => resolve({ code, stdout: this.stdout, stderr: this.#stderr })),
    );
  }

  /** Waits until stdout contains the text. Only the timeout of the test limits the wait. */
  async waitFor(text: string): Promise<void> {
    while (!this.stdout.includes(text)) {
      await new Promise((resolve) => this.#waiters.push(() => resolve(undefined)));
    }
  }
}

function run(program: ProgramName, flags: readonly string[], input: string | Buffer = ''): Promise<Run> {
  const started = new Program(program, flags);
  started.child.stdin.end(input);
  return started.ended;
}

const { nodes, stop } = await startNodes(1);
t.teardown(stop);
const connect = ['--connect', `127.0.0.1:${nodes[0]?.httpPort}`];
const chatPort = nodes[0]?.chatPort ?? 0;
const client = (input: string | Buffer): Promise<Run> => run('client', connect, input);

t.test(
  'client program: answers each input line with the reply of the dialect and exits with 0',
  async (t) => {
    t.strictSame(await client('1|bob|pw\n1|ann|pw\n2|ann|pw\nd|bob|hi\n'), {
      code: 0,
      stdout: [
        'New account created! User ID: bob. Please log in.',
        'New account created! User ID: ann. Please log in.',
        'Login successful - welcome back ann!',
        'Message will be delivered to bob after the account is online.',
        '',
      ].join('\n'),
      stderr: '',
    });
  },
);

t.test(
  'client program: prints pending messages directly after the login, and ignores lines after q',
  async (t) => {
    t.strictSame(await client('2|bob|pw\n4\n5|zz\n6|ann\nq\n1|never|read\n'), {
      code: 0,
      stdout: [
        'Login successful - welcome back bob!',
        '[ann] hi',
        'ann',
        'bob ✅',
        '',
        'No usernames starting with zz',
        '',
        '[ann] hi',
        '',
        'Goodbye!',
        '',
      ].join('\n'),
      stderr: '',
    });
  },
);

t.test(
  'client program: exchanges live messages with a raw connection and escapes control characters',
  async (t) => {
    const bob = new Program('client', connect);
    bob.child.stdin.write('2|bob|pw\n');
    await bob.waitFor('welcome back bob');
    t.notMatch(bob.stdout, 'hi', 'a delivered message is not delivered again');
    const ann = await LineClient.open(chatPort);
    await ann.exchange('2|ann|pw');
    t.strictSame(await ann.exchange('d|bob|live \u001b[31mred'), ['Message sent to bob.']);
    await bob.waitFor('[ann] live \\x1b[31mred\n');
    bob.child.stdin.write('d|ann|back\n');
    t.strictSame(await ann.take(), ['[bob] back']);
    bob.child.stdin.end();
    t.equal((await bob.ended).code, 0);
    ann.close();
  },
);

t.test('programs: the exit code distinguishes rejections, unreachable nodes and wrong usage', async (t) => {
  const unread = new Program('client', connect);
  unread.child.stdout.destroy();
  unread.child.stdin.write('4\n4\n4\n');
  const [rejected, unreached, unreadOutput, wrongFlag] = await Promise.all([
    client('2|ann|wrong\n4\n'),
    run('client', ['--connect', '127.0.0.1:1', '--timeout', '0.5'], '4\n1|x|y\n'),
    unread.ended,
    run('start', ['--wat']),
  ]);
  t.strictSame(rejected, {
    code: 1,
    stdout: 'Incorrect username or password. Please try again.\nann\nbob\n\n',
    stderr: '',
  });
  t.match(unreached, {
    code: 2,
    stdout: 'Error UNAVAILABLE: Service unavailable: no leader, try again.\n',
    stderr: /^No server can be reached/,
  });
  t.match(unreadOutput, { code: 0, stderr: '' }, 'exits without a stack trace when stdout is closed');
  t.match(wrongFlag, { code: 64, stdout: '', stderr: /^[^\n]+'--wat' \(see --help\)\n$/ });
});

t.test(
  'client program: sends a file to the downloads folder of the receiver, and reports a missing file',
  async (t) => {
    const directory = t.testdir({ 'note.txt': 'hello', downloads: {} });
    const path = join(directory, 'note.txt');
    const sent = await client(`1|fay|pw\n1|gil|pw\n2|fay|pw\nf|gil|${path}\nf|gil|${path}x\n`);
    t.equal(sent.code, 1);
    t.match(
      sent.stdout,
      /\nFile note\.txt sent to gil successfully\.\nFile '.*note\.txtx' does not exist\.\n$/,
    );
    const downloads = join(directory, 'downloads');
    const got = await run('client', [...connect, '--downloads', downloads], '2|gil|pw\n');
    t.equal(got.code, 0);
    t.match(got.stdout, /\[fay\] sent a file: note\.txt \(5 B\)\nYou received file 'note\.txt' from fay\.\n/);
    t.equal(await readFile(join(downloads, 'note.txt'), 'utf8'), 'hello');
  },
);

t.test(
  'client program: reads other dialects and menus from a pipe, and writes only replies to stdout',
  async (t) => {
    const [words, menu, wrong] = await Promise.all([
      run(
        'client',
        [...connect, '--dialect', 'words'],
        'register wim wim@example.org longenough\nlogin wim longenough\nhm\nexit server!\nnever read\n',
      ),
      run('client', [...connect, '--menu'], '2\n2\nmia\npw\nMia\n2\n1\nmia\npw\n4\n5\n'),
      run('client', [...connect, '--dialect', 'klingon']),
    ]);
    t.strictSame(words, {
      code: 1,
      stdout: 'signed up successfully.\nlog in successfully.\nWrong input\nexit server!\n',
      stderr: '',
    });
    t.match(menu, { code: 0, stdout: '0|OK\n0|OK\nNo new messages.\nDisconnected.\n' });
    t.match(wrong, { code: 64, stdout: '', stderr: /^[^\n]+pipe, slash, words[^\n]+\n$/ });
  },
);

t.test('client program: a message that could not be written comes again', async (t) => {
  await client('1|hal|pw\n1|ida|pw\n2|hal|pw\nd|ida|first\nd|ida|second\n');
  const closed = new Program('client', connect);
  closed.child.stdout.destroy();
  closed.child.stdin.write('2|ida|pw\n');
  t.match(await closed.ended, { code: 0 });
  t.match((await client('2|ida|pw\n')).stdout, /first\n.*second\n/s);
});
