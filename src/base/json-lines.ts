import { KIB } from './limits.ts';

const pieceChars = 32 * KIB;

/** JSON Lines in large pieces, since a write costs more than encoding a line. The first line comes at once, and begins a response. */
export async function* encodeJsonLines(
  lines: AsyncIterable<object> | Iterable<object>,
): AsyncGenerator<string, void, void> {
  let piece = '';
  let minChars = 0;
  for await (const line of lines) {
    piece += `${JSON.stringify(line)}\n`;
    if (piece.length < minChars) continue;
    yield piece;
    piece = '';
    minChars = pieceChars;
  }
  if (piece !== '') yield piece;
}
