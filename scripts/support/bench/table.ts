/** Right-aligned columns, titled by the keys of the rows. Null is a figure that the platform does not report. */
export function formatTable(rows: readonly Readonly<Record<string, string | number | null>>[]): string {
  const titles = Object.keys(rows[0] ?? {});
  const lines = [titles, ...rows.map((row) => titles.map((title) => `${row[title] ?? '?'}`))];
  const widths = titles.map((_, at) => 2 + Math.max(...lines.map((cells) => cells[at]?.length ?? 0)));
  return lines.map((cells) => cells.map((cell, at) => cell.padStart(widths[at] ?? 0)).join('')).join('\n');
}

/** One name and value on each line. */
export function formatFacts(facts: object): string {
  const width = Math.max(...Object.keys(facts).map(({ length }) => length));
  return Object.entries(facts)
    .map(([name, value]) => `  ${name.padEnd(width)}  ${value ?? '?'}`)
    .join('\n');
}
