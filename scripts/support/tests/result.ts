/** Reads what a test file printed, in the Test Anything Protocol. */
export interface TestResult {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  /** Titles of what failed, each with what differed or was waited for. */
  readonly failures: readonly string[];
  /** Titles of what was skipped, each with its reason. */
  readonly skips: readonly string[];
}

/** Printed after a file that has passed. */
export const endOfFile = '# end of the test file';

const linesOfFailure = 16;
const longestLine = 240;

/** `exit` describes how the process ended, or is null for exit code 0. A file that fails without a failed test counts as one. */
export function readResult(output: string, exit: string | null): TestResult {
  // Tests print what they send, NUL included.
  const lines = output.replaceAll('\0', '').split('\n');
  const totals = lines.findLast((line) => line.startsWith('# { pass:')) ?? '';
  const count = (name: string): number => Number(new RegExp(`\\b${name}: (\\d+)`).exec(totals)?.[1] ?? 0);
  const failed = count('fail');
  const failures = failuresIn(lines);
  const isBroken = failed === 0 && (exit !== null || totals === '');
  return {
    passed: count('pass'),
    failed: isBroken ? 1 : failed,
    skipped: count('skip'),
    failures: isBroken
      ? [...failures, exit ?? 'printed no result', ...lines.slice(-linesOfFailure)]
      : failures,
    skips: lines.filter((line) => /^ *ok .*# SKIP/.test(line)).map((line) => line.trim()),
  };
}

/** The whole YAML block of a failure is long. Its telling fields are printed with the lines below them. */
function failuresIn(lines: readonly string[]): readonly string[] {
  const found: string[] = [];
  let isInside = false;
  let isTelling = false;
  let column = 0;
  let printed = 0;
  for (const line of lines) {
    if (/^ *not ok /.test(line)) {
      found.push(line);
      isInside = true;
      isTelling = false;
      printed = 0;
      continue;
    }
    if (/^ *\.\.\.$/.test(line)) isInside = false;
    const indent = line.search(/\S/);
    if (!isInside || indent < 0) continue;
    if (!isTelling || indent <= column) {
      column = indent;
      isTelling = /^ *(diff|log|found|wanted|error|message|expired|fileName|lineNumber):/.test(line);
    }
    if (isTelling && printed++ < linesOfFailure) found.push(line.slice(0, longestLine));
  }
  return found;
}
