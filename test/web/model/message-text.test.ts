import t from 'tap';
import { findMention, insertMention } from '../../../src/web/model/mentions.ts';
import { mentionsUser, parseText } from '../../../src/web/model/message-text.ts';

function told(text: string): string[] {
  return parseText(text).map((part) => `${part.kind}:${part.text}`);
}

t.test('text: whatever looks like markup stays text (SECURITY 24)', async (t) => {
  const hostile = '<img src=x onerror=alert(1)> <b>&amp;</b>';
  t.same(told(hostile), [`text:${hostile}`]);
  t.same(told('javascript:alert(1) data:text/html,x'), ['text:javascript:alert(1) data:text/html,x']);
});

t.test('text: a link ends before the punctuation of the sentence', async (t) => {
  t.same(told('see https://a.example/b(c), and (http://d.example).'), [
    'text:see ',
    'link:https://a.example/b(c)',
    'text:, and (',
    'link:http://d.example',
    'text:).',
  ]);
  t.same(
    told('https://user@evil.example/'),
    ['text:https://user@evil.example/'],
    'a URL with a user name could hide its host',
  );
  t.same(told('https://'), ['text:https://']);
});

t.test('text: detects mentions, inline code and code blocks', async (t) => {
  t.same(told('@bob, `a @c` and x@bob.de'), ['mention:@bob', 'text:, ', 'code:a @c', 'text: and x@bob.de']);
  t.same(told('so:\n```\nif (a) {\n  b\n}\n```\nyes'), ['text:so:\n', 'code:if (a) {\n  b\n}', 'text:\nyes']);
  t.ok(mentionsUser('hallo @Ann!', 'ann'));
  t.ok(mentionsUser('@all: lunch', 'ann'));
  t.notOk(mentionsUser('`@ann` @anna', 'ann'));
});

t.test('text: detects mentions in every script, and does not mistake email addresses for them', async (t) => {
  const calling: readonly (readonly [me: string, ...texts: string[]])[] = [
    [
      'ann',
      '＠ann お願いします',
      '＠ａｎｎ',
      '交给@ann处理',
      '@annさん',
      '안녕@ann',
      '@ann님 확인 부탁',
      '@Ann',
    ],
    ['ann', '.@ann', '@ann_', '_@ann_', '(@ann)', "@ann's", '@ann.', 'hi,@ann', '请@ann。', '@all님'],
    ['小明', '交给@小明处理', '@小明 看一下', '@小明ok'],
    ['김철수', '@김철수님 확인 부탁'],
    ['zoe.mueller', '@zoe.mueller.', '交给@Zoe.Mueller处理', 'zoe.mueller: hi', 'Zoe.Mueller, hi'],
    ['田中', '@田中さん'],
    ['müller', '@Müller: ja', '@mu\u0308ller', 'Müller: ja'],
    ['anna.öztürk', '@anna.öztürk?'],
    ['иван.петров', '@Иван.Петров, да'],
    ['ann', '@bob/@ann', 'https://example.org，@ann看一下'],
    ['अमित', '@अमित जी'],
  ];
  for (const [me, ...texts] of calling)
    for (const text of texts) t.ok(mentionsUser(text, me), `${text} mentionsUser ${me}`);
  const silent: readonly (readonly [me: string, ...texts: string[]])[] = [
    [
      'ann',
      'see@ann.org',
      'joe@ann',
      'joe_@ann',
      '山田@ann.org',
      'иван@ann',
      '@anna',
      '@ann2',
      '@ann_smith',
      '@@ann',
      '@ann.lee',
      '@ann-kathrin',
      'ann://x',
      'says ann: hi',
    ],
    ['анн', '@анна'],
    ['anna', '@anna.öztürk', '```\n@anna'],
    ['小明', '@小明2号', '@大小明'],
  ];
  for (const [me, ...texts] of silent)
    for (const text of texts) t.notOk(mentionsUser(text, me), `${text}, ${me}`);
  t.same(told('@anna.öztürk. @... @x'), ['mention:@anna.öztürk', 'text:. @... @x']);
  t.same(told('交给@ann处理'), ['text:交给', 'mention:@ann', 'text:处理']);
  t.same(told('@田中さん、'), ['mention:@田中さん', 'text:、']);
});

t.test('text: shows control characters as escape sequences', async (t) => {
  t.same(told('a\u001b[31m\u0007b\n\tc\u009b'), ['text:a\\x1b[31m\\x07b\n\tc\\x9b']);
});

t.test('text: parses long repetitive texts before the test times out', async (t) => {
  for (const piece of [
    '`',
    '```',
    '@',
    'https://',
    '(',
    'https://a)',
    '```\n`',
    '.,;',
    '@a_',
    '_',
    '@小',
    'a_@',
  ]) {
    const text = piece.repeat(Math.floor(8_192 / piece.length));
    const whole = parseText(text)
      .map((part) => part.text)
      .join('');
    t.ok(whole.length > 0 && whole.length <= text.length, piece);
  }
});

t.test('mentions: finds and completes the name at the caret', async (t) => {
  t.same(findMention('hi @bo', 6), { start: 3, beginning: 'bo' });
  t.same(findMention('@', 1), { start: 0, beginning: '' });
  t.same(findMention('＠bo', 3), { start: 0, beginning: 'bo' });
  t.same(findMention('交给@bo处理', 5), { start: 2, beginning: 'bo' });
  t.equal(findMention('a@bo', 4), null);
  t.equal(findMention('hi @bo there', 12), null);
  t.same(insertMention('hi @bo, yes', { start: 3, beginning: 'bo' }, 'bob'), {
    text: 'hi @bob , yes',
    caret: 8,
  });
});
