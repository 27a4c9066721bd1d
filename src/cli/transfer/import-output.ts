/** What `import` prints. Progress goes to standard error; with `--json`, standard output has only the report. */
import { systemClock } from '../../base/system-clock.ts';
import { inColumns } from '../program/columns.ts';
import { formatRemaining } from '../program/progress.ts';
import type { ImportObserver } from './import.ts';
import type { TimeReader } from './input/times.ts';
import type { Report } from './report.ts';

const drawEveryMs = 200;
/** Without a terminal. */
const printEveryMs = 5_000;
const nouns = new Map<string, readonly [one: string, many: string]>([
  ['person', ['person', 'people']],
  ['direct', ['direct conversation', 'direct conversations']],
  ['amended', ['amended message', 'amended messages']],
  ['kept', ['retention setting', 'retention settings']],
  ['details', ['group description', 'group descriptions']],
  ['preferences', ['preference', 'preferences']],
]);

export class ImportOutput implements ImportObserver {
  readonly #report: Report;
  readonly #times: TimeReader;
  readonly #isJson: boolean;
  readonly #shownCauses = new Set<string>();
  #shownMs = systemClock.monotonicMs();

  constructor(report: Report, times: TimeReader, isJson: boolean) {
    this.#report = report;
    this.#times = times;
    this.#isJson = isJson;
  }

  found(title: string, counts: Readonly<Record<string, number>>): void {
    this.say(`Found ${title}: ${listOf(counts)}.`);
    if (this.#times.hasAssumedUtc)
      this.say('Times without a zone are read as UTC; --time-zone names another.');
  }

  planned(): void {
    const rows = this.#report.names.map(({ from, to, why }) => [oneLine(from).slice(0, 80), to, why]);
    if (rows.length > 0 && !this.#isJson)
      this.say(`\n${inColumns(['IN THE EXPORT', 'HERE', 'WHY (--names FILE changes it)'], rows)}\n`);
  }

  progress(done: number, total: number | null): void {
    const { stderr } = process;
    const nowMs = systemClock.monotonicMs();
    if (nowMs - this.#shownMs < (stderr.isTTY ? drawEveryMs : printEveryMs)) return;
    this.#shownMs = nowMs;
    const text =
      total === null
        ? `read ${listOf({ message: done })}`
        : `${done.toLocaleString('en')} of ${listOf({ message: total })}`;
    if (!stderr.isTTY) stderr.write(`${text}\n`);
    else
      stderr.write(
        `\r\x1b[K${total === null ? text : formatRemaining(text, total - done, total, (stderr.columns || 80) - 1)}`,
      );
  }

  /** Shows each cause once. */
  slowedDown(cause: string): void {
    if (this.#shownCauses.has(cause)) return;
    this.#shownCauses.add(cause);
    this.clear();
    console.error(`The import continues more slowly. The node says: ${cause}`);
  }

  say(text: string): void {
    this.clear();
    if (this.#isJson) console.error(text);
    else console.log(text);
  }

  clear(): void {
    if (process.stderr.isTTY) process.stderr.write('\r\x1b[K');
  }

  /** `invitations`: the file that has them. */
  summarize(isDry: boolean, invitations: string | null): void {
    const { accepted, present, notes, problems, refused } = this.#report;
    this.clear();
    if (this.#isJson) {
      console.log(JSON.stringify({ ...this.#report, dryRun: isDry, invitations }));
      return;
    }
    for (const [what, { count, first }] of Object.entries(notes))
      this.say(oneLine(`${what}: ${count.toLocaleString('en')} (${count > 1 ? 'first: ' : ''}${first})`));
    for (const problem of problems) this.say(`refused: ${oneLine(problem)}`);
    if (refused > problems.length) this.say(`refused: ${refused - problems.length} more`);
    if (invitations !== null)
      this.say(`Send each person their link from ${invitations}: it sets their password.`);
    if (listOf(present) !== '') this.say(`Here already: ${listOf(present)}.`);
    const news = listOf(accepted) || (this.#report.isEmpty ? 'nothing' : 'no changes');
    this.say(`${isDry ? 'Would import' : 'Imported'}: ${news}; refused: ${refused}.`);
  }
}

function listOf(counts: Readonly<Record<string, number>>): string {
  const items = Object.entries(counts).map(([kind, count]) => {
    const noun = kind.replace('-', ' ');
    return `${count.toLocaleString('en')} ${(nouns.get(kind) ?? [noun, `${noun}s`])[count === 1 ? 0 : 1]}`;
  });
  return items.join(', ');
}

/** Names and paths of an export must not control the terminal. */
export function oneLine(text: string): string {
  return text.replace(/[\p{Cc}\p{Bidi_Control}]/gu, '\ufffd');
}
