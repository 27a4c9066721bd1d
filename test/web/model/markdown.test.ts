import * as fc from 'fast-check';
import t from 'tap';
import { type Block, type Inline, parseMarkdown, plainText } from '../../../src/web/model/markdown.ts';

/** Short notation: `strong(a) b`. */
function told(parts: readonly Inline[]): string {
  return parts
    .map((part) => ('parts' in part ? `${part.kind}(${told(part.parts)})` : toldLeaf(part)))
    .join('');
}

function toldLeaf(part: Exclude<Inline, { parts: unknown }>): string {
  return part.kind === 'text' ? part.text : `${part.kind}(${part.text})`;
}

function outline(blocks: readonly Block[]): unknown[] {
  return blocks.map((block) => {
    switch (block.kind) {
      case 'quote':
        return { quote: outline(block.blocks) };
      case 'list':
        return { list: block.items.map((item) => outline(item.blocks)), first: block.first };
      case 'code':
        return { code: block.text, language: block.language };
      case 'table':
        return block.rows.map((row) => row.map(told));
      case 'rule':
        return '—';
      default:
        return block.kind === 'paragraph' ? told(block.parts) : { heading: told(block.parts) };
    }
  });
}

const read = (text: string, me?: string): unknown[] => outline(parseMarkdown(text, me));

t.test('markdown: emphasis, code, links and mentions stand in each other', async (t) => {
  t.same(read('**bold @ann** and *it* ~~no~~ `**x**`'), [
    'strong(bold mention(@ann)) and emphasis(it) struck(no) code(**x**)',
  ]);
  t.same(read('see **https://a.example/b_c_d**.'), ['see strong(link(https://a.example/b_c_d)).']);
  t.same(read('[the plan](https://a.example/plan) snake_case_name 2 * 3 * 4'), [
    'link(the plan) snake_case_name 2 * 3 * 4',
  ]);
});

t.test('markdown: lists, quotes, code, tables and headings', async (t) => {
  t.same(read('todo:\n- [x] one\n- **two**\n  - three'), [
    'todo:',
    { list: [['one'], ['strong(two)', { list: [['three']], first: null }]], first: null },
  ]);
  t.same(read('3. c\n4. d'), [{ list: [['c'], ['d']], first: 3 }]);
  t.same(read(' 12) c'), [{ list: [['c']], first: 12 }]);
  t.same(read('1.5 times'), ['1.5 times']);
  t.same(read('> said\n> so\n\nyes'), [{ quote: ['said\nso'] }, 'yes']);
  t.same(read('```ts\nif (a) {\n  b\n}\n```'), [{ code: 'if (a) {\n  b\n}', language: 'ts' }]);
  t.same(read('|a|b|\n|-|-|\n|1|`2`|'), [
    [
      ['a', 'b'],
      ['1', 'code(2)'],
    ],
  ]);
  t.same(read('# Plan'), [{ heading: 'Plan' }]);
});

t.test('markdown: text without markup keeps its spaces and lines', async (t) => {
  const table = '    total   12\n  used       3\n\n\nleft 9';
  t.same(read(table), [table]);
  t.same(read('a\n---\nb'), ['a', '—', 'b']);
  t.same(read('#team +1 - yes'), ['#team +1 - yes']);
});

t.test('markdown: HTML, scripts and misleading links stay as written (SECURITY 24)', async (t) => {
  const texts = [
    '<img src=x onerror=alert(1)> <b>&amp;</b>',
    '[x](javascript:alert(1))',
    '[https://bank.example](https://thief.example)',
    '[www.bank.example](https://thief.example/www.bank.example)',
    '[x](https://bank.example@thief.example/)',
    '[a]: https://a.example',
  ];
  for (const text of texts) t.match(plainText(text), text);
  t.same(read('![a cat](https://a.example/cat.png)'), ['link(a cat)'], 'an image is not loaded');
});

t.test('markdown: plain text for places with a single line', async (t) => {
  t.equal(plainText('**Now**: `x`\n1. a\n2. *b*\n\n> c'), 'Now: x\n1. a\n2. b\nc');
});

t.test('markdown: whatever people write can be shown', async (t) => {
  const pieces = fc.constantFrom(
    '*',
    '_',
    '**',
    '`',
    '```',
    '> ',
    '- ',
    '1. ',
    '|',
    '[',
    '](',
    '!',
    '\n',
    '~~',
    'a',
    ' ',
    '<',
    '\\',
    '@',
  );
  await fc.assert(
    fc.property(fc.array(pieces, { maxLength: 60 }), (parts) => {
      parseMarkdown(parts.join(''), 'ann');
    }),
    { seed: 16, numRuns: 500 },
  );
  for (const piece of ['> ', '- ', '*a ', '[', '**_']) {
    const text = piece.repeat(8_192 / piece.length);
    t.ok(depthOf(parseMarkdown(text)) < 80, `${piece} again and again`);
  }
});

function depthOf(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0;
  return 1 + Object.values(value).reduce<number>((most, each) => Math.max(most, depthOf(each)), 0);
}
