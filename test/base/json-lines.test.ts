import t from 'tap';
import { encodeJsonLines } from '../../src/base/json-lines.ts';

t.test('JSON Lines: the first line comes alone, and the rest in a few bounded pieces', async (t) => {
  const lines = Array.from({ length: 5_000 }, (_, at) => ({ at, text: 'a\n👍' }));
  const pieces: string[] = [];
  for await (const piece of encodeJsonLines(lines)) pieces.push(piece);
  t.equal(pieces[0], '{"at":0,"text":"a\\n👍"}\n');
  t.equal(pieces.join(''), lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  t.ok(pieces.length < 10 && pieces.every(({ length }) => length < 33_000));
});
