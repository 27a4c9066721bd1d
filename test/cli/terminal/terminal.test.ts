/** The interactive mode on a simulated terminal: checks the visible text after each input. */
import { PassThrough, Writable } from 'node:stream';
import t from 'tap';
import { holdsPassword } from '../../../src/cli/dialogues/account-lines.ts';
import { pipeDialogueHelp } from '../../../src/cli/dialogues/pipe-dialogue.ts';
import { Terminal } from '../../../src/cli/terminal/terminal.ts';
import type { Verdict } from '../../../src/dialects/port.ts';
import { settle } from '../../harness/virtual-clock.ts';

const columns = 40;

/** Simulates what the line editor uses of a terminal: text, line ends, cursor moves and erasure. */
class FakeScreen extends Writable {
  readonly isTTY = true;
  readonly columns = columns;
  readonly rows = 24;
  #lines: string[] = [''];
  #row = 0;
  #column = 0;
  raw = '';

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    const text = chunk.toString();
    this.raw += text;
    for (const [at, part] of text.split('\u001b[').entries()) {
      const sequence = at === 0 ? null : /^([0-9;]*)([A-Za-z])/.exec(part);
      if (sequence !== null) this.#control(sequence[1] ?? '', sequence[2] ?? '');
      for (const character of part.slice(sequence?.[0].length ?? 0)) this.#put(character);
    }
    done();
  }

  /** The visible text, without trailing empty lines. */
  get text(): string {
    return this.#lines
      .map((line) => line.trimEnd())
      .join('\n')
      .trimEnd();
  }

  get cursor(): [row: number, column: number] {
    return [this.#row, this.#column];
  }

  #put(character: string): void {
    if (character === '\r') this.#column = 0;
    else if (character === '\n') this.#down();
    else {
      if (this.#column === columns) this.#down();
      const line = (this.#lines[this.#row] ?? '').padEnd(this.#column);
      this.#lines[this.#row] = line.slice(0, this.#column) + character + line.slice(this.#column + 1);
      this.#column += 1;
    }
  }

  /** Like a terminal by default, a line feed also returns to the first column. */
  #down(): void {
    this.#row += 1;
    this.#column = 0;
    while (this.#lines.length <= this.#row) this.#lines.push('');
  }

  #control(count: string, command: string): void {
    const by = Number(count || 1);
    if (command === 'A') this.#row = Math.max(0, this.#row - by);
    else if (command === 'B') this.#row += by;
    else if (command === 'C') this.#column = Math.min(columns, this.#column + by);
    else if (command === 'D') this.#column = Math.max(0, this.#column - by);
    else if (command === 'G') this.#column = by - 1;
    else if (command === 'J') {
      this.#lines = this.#lines.slice(0, this.#row + 1);
      this.#lines[this.#row] = (this.#lines[this.#row] ?? '').slice(0, this.#column);
    } else if (command === 'K')
      this.#lines[this.#row] = (this.#lines[this.#row] ?? '').slice(0, this.#column);
  }
}

interface TestTerminal {
  /** The next input is a password. */
  secret: boolean;
  readonly terminal: Terminal;
  readonly screen: FakeScreen;
  /** Completions offered for every argument. */
  candidates: readonly string[];
  /** Number of calls of `onSeen`. */
  seen: number;
  /** Lines that reached the dialogue. */
  readonly executed: string[];
  /** Executes a line. By default it replies at once. */
  answer(line: string): Promise<Verdict>;
  press(keys: string): Promise<void>;
}

const up = '\u001b[A';
const left = '\u001b[D';

async function startTerminal(colour = false): Promise<TestTerminal> {
  const input = new PassThrough();
  const screen = new FakeScreen();
  const onSeen = (): void => {
    fixture.seen += 1;
  };
  const terminal = new Terminal({ input, output: screen, colour, onSeen });
  const fixture: TestTerminal = {
    candidates: [],
    secret: false,
    seen: 0,
    terminal,
    screen,
    executed: [],
    answer: async (line) => {
      terminal.show([`done: ${line}`], 'reply');
      return 'accepted';
    },
    press: async (keys) => {
      input.write(keys);
      for (let turn = 0; turn < 4; turn++) await settle();
    },
  };
  terminal.start({
    opening: pipeDialogueHelp(true),
    get prompt() {
      return fixture.secret ? 'Password: ' : '> ';
    },
    get isSecret() {
      return fixture.secret;
    },
    execute: (line) => {
      fixture.executed.push(line);
      return line === 'q' && !fixture.secret ? Promise.resolve('quit') : fixture.answer(line);
    },
    isImmediate: (line) => line === 'h' || line === 'q',
    holdsPassword: (line) => fixture.secret || holdsPassword(line),
    refusal: (code) => `Error ${code}: …`,
    question: (line) => (line.startsWith('3|') ? 'Are you sure? (y/n) ' : null),
    answerTo: (address, text) => `d|${address}|${text}`,
    complete: async (line) => ({ fragment: line.slice(2), candidates: fixture.candidates }),
  });
  await settle();
  return fixture;
}

t.test('terminal: shows the options at launch, then a prompt', async (t) => {
  const { screen, terminal } = await startTerminal();
  t.match(screen.text, /1\|user\|password - register[\s\S]*h - show this help[\s\S]*\n>$/);
  terminal.quit();
});

t.test('terminal: prints an incoming message above the line being typed, which stays intact', async (t) => {
  const { screen, terminal, press, executed } = await startTerminal();
  await press(`d|bob|hello${left}${left}`);
  const [, column] = screen.cursor;
  terminal.show(['[ann] hi there'], 'message');
  t.ok(screen.text.endsWith('[ann] hi there\n> d|bob|hello'), screen.text);
  t.equal(screen.cursor[1], column, 'the cursor keeps its column');
  await press('X');
  await press('\r');
  t.strictSame(executed, ['d|bob|helXlo']);
  terminal.quit();
});

t.test('terminal: prints incoming messages above a typed line that spans several rows', async (t) => {
  const { screen, terminal, press, executed } = await startTerminal();
  const long = `d|bob|${'abcdefghij'.repeat(9)}`;
  await press(long);
  await press(left.repeat(30));
  const before = screen.text;
  const [row, column] = screen.cursor;
  terminal.show(['[ann] one'], 'message');
  terminal.show(['[ann] two'], 'message');
  const typedRows = Math.ceil((long.length + 2) / columns);
  const lines = screen.text.split('\n');
  t.strictSame(lines.slice(-typedRows).join(''), `> ${long}`);
  t.strictSame(lines.slice(-typedRows - 2, -typedRows), ['[ann] one', '[ann] two']);
  t.equal(lines.length, before.split('\n').length + 2, 'no row is lost or duplicated');
  t.strictSame(screen.cursor, [row + 2, column]);
  await press('!');
  await press('\r');
  t.equal(executed[0], `${long.slice(0, -30)}!${long.slice(-30)}`);
  terminal.quit();
});

t.test('terminal: queues lines typed during a request, and executes them in order', async (t) => {
  const fixture = await startTerminal();
  const { terminal, press, executed } = fixture;
  const releases: (() => void)[] = [];
  fixture.answer = () => new Promise((resolve) => releases.push(() => resolve('accepted')));
  await press('d|bob|1\rd|bob|2\rd|bob|3\r');
  t.strictSame(executed, ['d|bob|1']);
  for (let i = 0; i < 3; i++) {
    releases.shift()?.();
    await settle();
  }
  t.strictSame(executed, ['d|bob|1', 'd|bob|2', 'd|bob|3']);
  terminal.quit();
});

t.test('terminal: offers a reply once per sender, and r replies to the last message', async (t) => {
  const { screen, terminal, press, executed } = await startTerminal();
  await press('r hello\r');
  t.match(screen.text, /You have no messages to reply to/);
  const from = (name: string, to = 'me'): void => terminal.received({ from: name, to });
  from('ann');
  from('ann');
  from('deleted account');
  from('bob');
  t.equal(screen.text.split('(reply to').length - 1, 2);
  await press('r hello | you\r');
  t.strictSame(executed, ['d|bob|hello | you']);
  from('ann', '#team');
  from('bob', '#team');
  await press('r hello\r');
  t.strictSame(
    executed,
    ['d|bob|hello | you', 'd|#team|hello'],
    'a reply to a group message goes to the group',
  );
  terminal.quit();
});

t.test('terminal: deletes an account only after confirmation', async (t) => {
  const { screen, terminal, press, executed } = await startTerminal();
  await press('3|ann\r');
  t.match(screen.text, /Are you sure\? \(y\/n\)$/);
  await press('n\r');
  t.match(screen.text, /Nothing was deleted/);
  await press('3|ann\r\r');
  t.strictSame(executed, [], 'an empty answer means no');
  await press('3|ann\ry\r');
  t.strictSame(executed, ['3|ann']);
  terminal.quit();
});

t.test('terminal: recalls earlier lines, but never one that contains a password', async (t) => {
  const { terminal, press, executed } = await startTerminal();
  await press('4\r2|ann|secret\r1|eve|secret\r');
  executed.length = 0;
  await press(`${up}\r`);
  t.strictSame(executed, ['4']);
  terminal.quit();
});

t.test(
  'terminal: help and q work during a pending request, and q reports lines without a reply',
  async (t) => {
    const fixture = await startTerminal();
    const { screen, terminal, press, executed } = fixture;
    fixture.answer = (line) => (line === 'h' ? Promise.resolve('accepted') : new Promise(() => undefined));
    await press('4\rd|bob|x\rh\r');
    t.strictSame(executed, ['4', 'h']);
    await press('q\r');
    await terminal.ended;
    t.match(screen.text, /2 of your lines had no reply yet[^>]*unknown\.$/, 'no prompt follows');
  },
);

t.test('terminal: Ctrl-C and the end of input quit like q', async (t) => {
  for (const key of ['\u0003', '\u0004']) {
    const { terminal, press } = await startTerminal();
    await press(key);
    await terminal.ended;
  }
  t.pass('both ended');
});

t.test('terminal: uses colours only when enabled', async (t) => {
  const [plain, coloured] = [await startTerminal(false), await startTerminal(true)];
  for (const { terminal } of [plain, coloured]) terminal.show(['[ann] hi'], 'message');
  t.notMatch(plain.screen.raw, '\u001b[36m');
  t.match(coloured.screen.raw, '\u001b[36m[ann] hi\u001b[0m\n');
  for (const { terminal } of [plain, coloured]) terminal.quit();
});

t.test('terminal: rejects an over-long line without executing it', async (t) => {
  const { screen, terminal, press, executed } = await startTerminal();
  await press(`d|bob|${'x'.repeat(9_000)}\r`);
  t.match(screen.text, /Error LINE_TOO_LONG/);
  t.strictSame(executed, []);
  terminal.quit();
});

t.test('terminal: status lines stay directly above the prompt and leave no copies behind', async (t) => {
  const { screen, terminal, press, executed } = await startTerminal();
  await press('d|bob|hel');
  terminal.status('marks', 'to bob: hi (sent)');
  t.ok(screen.text.endsWith('\nto bob: hi (sent)\n> d|bob|hel'), screen.text);
  terminal.show(['[ann] hi'], 'message');
  terminal.status('file', 'a.bin [###---] 50%');
  t.ok(screen.text.endsWith('\n[ann] hi\nto bob: hi (sent)\na.bin [###---] 50%\n> d|bob|hel'), screen.text);
  await press('lo\r');
  t.strictSame(executed, ['d|bob|hello']);
  t.ok(
    screen.text.endsWith(
      '\n[ann] hi\n> d|bob|hello\ndone: d|bob|hello\nto bob: hi (sent)\na.bin [###---] 50%\n>',
    ),
    screen.text,
  );
  terminal.status('file', null);
  terminal.status('marks', null);
  t.ok(screen.text.endsWith('> d|bob|hello\ndone: d|bob|hello\n>'), screen.text);
  terminal.quit();
});

t.test('terminal: Tab inserts the completion that the dialogue offers', async (t) => {
  const fixture = await startTerminal();
  fixture.candidates = ['bobby'];
  await fixture.press('d|bo');
  await fixture.press('\t');
  await fixture.press('|hi\r');
  t.strictSame(fixture.executed, ['d|bobby|hi']);
  fixture.terminal.quit();
});

t.test('terminal: entering a line marks the screen as read', async (t) => {
  const fixture = await startTerminal();
  t.equal(fixture.seen, 0);
  await fixture.press('4\r');
  t.equal(fixture.seen, 1);
  fixture.terminal.quit();
});

t.test('terminal: reports as unanswered the lines after the one that quits, but not that line', async (t) => {
  for (const [typed, said] of [
    ['bye\r', /done: bye$/],
    ['bye\r4\r', /1 of your lines had no reply yet[^>]*unknown\.$/],
  ] as const) {
    const fixture = await startTerminal();
    const { screen, terminal, press } = fixture;
    let release: () => void = () => undefined;
    fixture.answer = async (line) => {
      await new Promise<void>((resolve) => {
        release = resolve;
      });
      terminal.show([`done: ${line}`], 'reply');
      return 'quit';
    };
    await press(typed);
    release();
    await terminal.ended;
    t.match(screen.text, said);
  }
});

t.test('terminal: never shows input at a password prompt, also when messages arrive meanwhile', async (t) => {
  const fixture = await startTerminal();
  const { screen, terminal, press } = fixture;
  await press('before');
  fixture.secret = true;
  fixture.answer = async () => {
    fixture.secret = false;
    return 'accepted';
  };
  terminal.status('marks', 'to bob: hi (held by the cluster)');
  await press('\u0015');
  terminal.refresh();
  t.match(screen.text, /\nto bob: hi \(held by the cluster\)\nPassword:$/);
  const drawn = screen.raw.length;
  await press('hunt');
  await press('\t');
  await press('er2 ');
  t.equal(screen.raw.slice(drawn), '', 'shows neither the characters nor their number');
  terminal.show(['[bob] are you there?'], 'message');
  terminal.status('marks', 'to bob: hi (read)');
  t.match(screen.text, /\n\[bob\] are you there\?\nto bob: hi \(read\)\nPassword:$/);
  terminal.status('marks', null);
  t.match(screen.text, /\n\[bob\] are you there\?\nPassword:$/);
  await press('\r');
  t.same(fixture.executed, ['hunter2 '], 'passed on unchanged');
  t.match(screen.text, /\nPassword:\n>$/);
  await press('after');
  t.match(screen.text, /\nPassword:\n> after$/, 'later input is visible again');
  t.notMatch(screen.raw, /hunt|er2/);
  await press('\u001b[A');
  t.match(screen.text, /> after$/, 'the password is not in the history');
  terminal.quit();
});

t.test('terminal: takes all input at a password prompt as the password, never as a command', async (t) => {
  const fixture = await startTerminal();
  for (const password of ['q', '3|ann', 'r text', '']) {
    fixture.secret = true;
    fixture.terminal.refresh();
    fixture.answer = async () => {
      fixture.secret = false;
      return 'accepted';
    };
    await fixture.press(`${password}\r`);
  }
  t.same(fixture.executed, ['q', '3|ann', 'r text', '']);
  fixture.terminal.quit();
});

t.test('terminal: a message that arrives while a reply is typed does not redirect it', async (t) => {
  const { screen, terminal, press, executed } = await startTerminal();
  terminal.received({ from: 'ann', to: 'me' });
  for (const keys of ['r', ' between us']) {
    await press(keys);
    terminal.received({ from: 'bob', to: '#lobby' });
  }
  await press('\r');
  t.strictSame(executed, ['d|ann|between us']);
  t.notMatch(screen.text, 'reply to #lobby');
  terminal.quit();
});
