import type { SystemFigures } from './comparison.ts';

/** In pixels. */
const size = { width: 800, top: 64, left: 330, bar: 400, line: 20, gap: 14 };

/** A bar chart as SVG, with the first system highlighted. Each level of load has its own scale, which starts at 0. */
export function comparisonPicture(systems: readonly SystemFigures[], caption: string): string {
  const shapes = [label(16, 26, 'Acknowledged writes a second, three nodes', 'bold'), label(16, 46, caption)];
  let y = size.top;
  for (const [level, { inFlight }] of (systems[0]?.rows ?? []).entries()) {
    const bars = systems.map(({ name, rows }) => ({ name, rate: rows[level]?.perSecond ?? 0 }));
    const highest = Math.max(1, ...bars.map(({ rate }) => rate));
    shapes.push(label(16, y + 13, `${inFlight} in flight`, 'bold'));
    for (const [at, { name, rate }] of bars.entries()) {
      const width = Math.round((size.bar * rate) / highest);
      shapes.push(
        label(124, y + 13, name),
        `<rect x="${size.left}" y="${y}" width="${width}" height="16" fill="${at === 0 ? '#2457c5' : '#a3abb8'}"/>`,
        label(size.left + width + 6, y + 13, rate.toLocaleString('en-US')),
      );
      y += size.line;
    }
    y += size.gap;
  }
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${size.width}" height="${y}" font-family="sans-serif" font-size="12">`,
    '<title>Acknowledged writes a second</title>',
    '<rect width="100%" height="100%" fill="#fff"/>',
    ...shapes,
    '</svg>\n',
  ].join('\n');
}

function label(x: number, y: number, text: string, weight = 'normal'): string {
  const escaped = text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
  return `<text x="${x}" y="${y}" font-weight="${weight}">${escaped}</text>`;
}
