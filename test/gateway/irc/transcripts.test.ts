/**
 * Plays the files in transcripts/. After each step, every client must have read exactly the lines listed for it.
 *
 *     a@2                     a connects to node 2
 *     a@2 ann batch setname   and logs in with these capabilities; its welcome is skipped
 *     a> line                 a sends the line; with `a~` all that it causes is skipped
 *     a< line                 a reads the line; with `a?` it comes later than the answer to the step
 *     web! {"op":…}           the user web makes a request in the native protocol
 *     clock+ 10000            milliseconds pass
 *
 * `…` matches anything. `{word}` does so the first time, and then stands for what it matched. `^A` is a control character.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import t from 'tap';
import { NativeClient } from '../../harness/native-client.ts';
import type { IrcClient } from './support/irc-client.ts';
import { type IrcCluster, startIrc } from './support/irc-cluster.ts';

interface Row {
  readonly name: string;
  readonly sign: string;
  readonly text: string;
}

class Player {
  readonly #irc: IrcCluster;
  readonly #clients = new Map<string, IrcClient>();
  readonly #words = new Map<string, string>();
  #web: NativeClient | null = null;

  constructor(irc: IrcCluster) {
    this.#irc = irc;
  }

  /** Returns the lines read and the lines expected, by client. */
  async play(step: Row, expected: readonly Row[]): Promise<{ found: string[]; wanted: string[] }> {
    await this.#act(step);
    const result = { found: [] as string[], wanted: [] as string[] };
    for (const name of new Set([step.name, ...this.#clients.keys(), ...expected.map((row) => row.name)])) {
      const own = expected.filter((row) => row.name === name);
      const lines = await this.#read(
        name,
        own.some(({ sign }) => sign === '?'),
      );
      result.found.push(...lines.map((line) => `${name}< ${line}`));
      result.wanted.push(...own.map(({ text }, at) => `${name}< ${this.#match(text, lines[at] ?? '')}`));
    }
    return result;
  }

  async #act({ name, sign, text }: Row): Promise<void> {
    if (sign === '+') {
      await this.#irc.clock.advance(Number(text));
    } else if (sign === '!') {
      this.#web ??= await NativeClient.join(this.#irc.node(2).httpPort, name);
      const answer = await this.#web.change(JSON.parse(this.#substitute(text)));
      assert.equal(answer.ok, true, JSON.stringify(answer));
    } else if (sign === '@') {
      const [node, identity, ...capabilities] = text.split(' ');
      const client = await this.#irc.connect(Number(node));
      this.#clients.set(name, client);
      if (identity !== undefined) await client.logIn(identity, capabilities.join(' '));
    } else {
      (this.#clients.get(name) ?? assert.fail(`${name} is not connected`)).lines.send(this.#substitute(text));
    }
  }

  async #read(name: string, isLate: boolean): Promise<readonly string[]> {
    const client = this.#clients.get(name);
    if (client === undefined) return [];
    const lines = [...(isLate ? await client.until(/^(?!PING)/) : []), ...(await client.ask())];
    if (lines.at(-1)?.startsWith('ERROR')) this.#clients.delete(name);
    return lines.filter((line) => !line.startsWith('PING'));
  }

  /** The line if it matches, else the pattern. */
  #match(pattern: string, line: string): string {
    const source = this.#substitute(pattern)
      .replace(/[.*+?^$()|[\]\\]/g, '\\$&')
      .replaceAll('…', '.*')
      .replace(/\{(\w+)\}/g, '(?<$1>[^ ;]+)');
    const match = new RegExp(`^${source}$`).exec(line);
    for (const [word, value] of Object.entries(match?.groups ?? {})) this.#words.set(word, value);
    return match === null ? pattern : line;
  }

  #substitute(text: string): string {
    return text
      .replace(/\{(\w+)\}/g, (all, word: string) => this.#words.get(word) ?? all)
      .replace(/\^([A-Z])/g, (_, letter: string) => String.fromCharCode(letter.charCodeAt(0) - 64));
  }
}

function stepsOf(script: string): readonly [Row, ...Row[]][] {
  const steps: [Row, ...Row[]][] = [];
  for (const line of script.split('\n').filter((row) => !/^(#|$)/.test(row))) {
    const [, name = '', sign = '', text = ''] = /^(\w+)([<?>~@!+]) ?(.*)$/.exec(line) ?? assert.fail(line);
    if (sign === '<' || sign === '?') steps.at(-1)?.push({ name, sign, text });
    else steps.push([{ name, sign, text }]);
  }
  return steps;
}

const directory = new URL('transcripts/', import.meta.url);
for (const file of readdirSync(directory)) {
  t.test(`irc: the transcript ${file}`, async (t) => {
    const player = new Player(await startIrc(t));
    for (const [step, ...expected] of stepsOf(readFileSync(new URL(file, directory), 'utf8'))) {
      const { found, wanted } = await player.play(step, expected);
      if (step.sign !== '~') t.strictSame(found, wanted, `${step.name}${step.sign} ${step.text}`);
    }
  });
}
