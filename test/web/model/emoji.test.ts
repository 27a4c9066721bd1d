import { gemoji } from 'gemoji';
import t from 'tap';
import { findEmojiName, splitAtEmojiNames, suggestEmoji } from '../../../src/web/model/emoji.ts';

t.test('emoji: a name begins with a colon after a space', async (t) => {
  const typed = (text: string): string | null => findEmojiName(text, text.length)?.beginning ?? null;
  t.same([':ta', 'so :Tada', '(:+1', ':-1:', ':e-mail'].map(typed), ['ta', 'tada', '+1', '-1', 'e-mail']);
  t.same(['12:30', 'https://a', ':-)', ':D', 'a:tada', ':', ': ta'].map(typed), Array(7).fill(null));
  t.match(findEmojiName('a :tada: b', 8), { start: 2, beginning: 'tada', isComplete: true });
});

t.test('emoji: suggestions begin with what was typed, then contain it', async (t) => {
  const shown = (beginning: string): string =>
    suggestEmoji(gemoji, beginning, 3)
      .map(({ emoji }) => emoji)
      .join('');
  t.match(shown('tada'), /^🎉/);
  t.match(shown('party'), /🎉|🥳/, 'by what it means');
  t.equal(shown('nosuchthing'), '');
});

t.test('emoji: finds names in received text, but not in times or paths', async (t) => {
  t.same(splitAtEmojiNames('so :+1::tada: at 1:100:2 a:b:c std::x::y'), [
    'so ',
    '+1',
    '',
    'tada',
    ' at 1:100:2 a:b:c std::x::y',
  ]);
});
