import t from 'tap';
import {
  isInCodeBlock,
  makeLink,
  markOf,
  toggleCode,
  toggleMark,
  togglePrefix,
} from '../../../src/web/model/emphasis.ts';

/** `[` and `]` show the selection. */
function press(shown: string, mark: string): string {
  const start = shown.indexOf('[');
  const end = shown.indexOf(']') - 1;
  const text = shown.replace(/[[\]]/g, '');
  const next = toggleMark({ text, start, end }, mark);
  const all = text.slice(0, next.from) + next.text + text.slice(next.to);
  return `${all.slice(0, next.start)}[${all.slice(next.start, next.end)}]${all.slice(next.end)}`;
}

t.test('emphasis: a key marks the selected text, and unmarks it again', async (t) => {
  t.equal(press('a [b c] d', '**'), 'a **[b c]** d');
  t.equal(press('a **[b c]** d', '**'), 'a [b c] d');
  t.equal(press('a []', '`'), 'a `[]`');
  t.equal(press('**[b]**', '*'), '***[b]***', 'bold and italic');
  t.equal(press('***[b]***', '*'), '**[b]**');
  t.equal(press('[b]', '*'), '*[b]*');
});

t.test('emphasis: only with Ctrl or Cmd alone', async (t) => {
  const key = { key: 'b', code: 'KeyB', ctrlKey: false, metaKey: false, altKey: false, shiftKey: false };
  t.equal(markOf({ ...key, ctrlKey: true }), '**');
  t.equal(markOf({ ...key, key: 'I', metaKey: true }), '*');
  t.equal(markOf({ ...key, key: 'и', ctrlKey: true }), '**');
  t.equal(markOf(key), null);
  t.equal(markOf({ ...key, ctrlKey: true, shiftKey: true }), null);
  t.equal(markOf({ ...key, ctrlKey: true, key: 'k' }), null);
});

t.test(
  'emphasis: lists take whole lines, several lines of code become a block, a link selects its address',
  async (t) => {
    t.has(togglePrefix({ text: 'a\nbb\ncc\nd', start: 3, end: 6 }, '- '), {
      from: 2,
      to: 7,
      text: '- bb\n- cc',
    });
    t.equal(togglePrefix({ text: '> a', start: 3, end: 3 }, '> ').text, 'a');
    t.equal(toggleCode({ text: 'a\nb', start: 0, end: 3 }).text, '\n```\na\nb\n```\n');
    t.has(makeLink({ text: 'see it', start: 4, end: 6 }), { text: '[it](https://)', start: 9, end: 17 });
    t.same(
      [5, 11].map((start) => isInCodeBlock({ text: '```sh\na\n```', start, end: start })),
      [true, false],
    );
  },
);
