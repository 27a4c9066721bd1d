import type { BenchRow } from './run.ts';

/** Right-aligned columns, titled by the keys of the rows. Null is a figure that the platform does not report. */
export function formatTable(rows: readonly Readonly<Record<string, string | number | null>>[]): string {
  const titles = Object.keys(rows[0] ?? {});
  const lines = [titles, ...rows.map((row) => titles.map((title) => `${row[title] ?? '?'}`))];
  const widths = titles.map((_, at) => 2 + Math.max(...lines.map((cells) => cells[at]?.length ?? 0)));
  return lines.map((cells) => cells.map((cell, at) => cell.padStart(widths[at] ?? 0)).join('')).join('\n');
}

/** One name and value on each line. Like JSON, it omits undefined ones. */
export function formatFacts(facts: object): string {
  const width = Math.max(...Object.keys(facts).map(({ length }) => length));
  return Object.entries(facts)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `  ${name.padEnd(width)}  ${value ?? '?'}`)
    .join('\n');
}

/** The titles of `formatRow`. Its columns have a fixed width, since each row is printed as soon as it is measured. */
export function formatRowTitles(readers: number): string {
  const titles = [
    'in flight',
    'msg/s',
    'p50 ms',
    'p99 ms',
    'max ms',
    'load cpu %',
    'node cpu %',
    'cpu s/10k',
  ];
  return inRow(readers > 0 ? [...titles, 'deliveries/s'] : titles);
}

export function formatRow(row: BenchRow, readers: number): string {
  return inRow([
    row.inFlight,
    row.perSecond,
    row.p50Ms,
    row.p99Ms,
    row.largestMs,
    row.loadCpuPercent,
    row.serverCpuPercent.map((share) => share ?? '?').join('/'),
    row.serverCpuSecondsPer10k ?? '?',
    ...(readers > 0 ? [row.perSecond * readers] : []),
  ]);
}

function inRow(cells: readonly (string | number)[]): string {
  return cells.map((cell) => String(cell).padStart(12)).join(' ');
}
