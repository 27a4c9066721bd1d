import * as fc from 'fast-check';
import t from 'tap';
import { escapeLine } from '../../src/protocol/escape.ts';
import { formatMsgid, sequenceOfMsgid } from '../../src/protocol/irc/identifiers.ts';
import { formatLine, packItems, parseLine } from '../../src/protocol/irc/message.ts';
import { byteLength, parseText, splitText } from '../../src/protocol/irc/text.ts';
import { anyText } from '../harness/any-text.ts';

const runs = { seed: 18, numRuns: 500 };
const printable = fc.constantFrom(...'ab1 :;=@\\,é€😀');
const anyChar = fc.oneof(
  printable,
  fc.constantFrom(...'\r\n\0\x01\x03\x1b\u202e'),
  anyText({ maxLength: 1 }),
);
const longText = fc.string({ unit: anyChar, maxLength: 400, size: 'max' });

t.test('irc codec: reads the forms that clients send', async (t) => {
  for (const [line, ...wanted] of [
    ['privmsg  #a   :  two :words ', 'PRIVMSG', '#a', '  two :words '],
    ['@a=b :ann!a@h TOPIC #a :', 'TOPIC', '#a', ''],
    ['\ufeffPASS ann:pw ', 'PASS', 'ann:pw'],
    ['QUIT ::)', 'QUIT', ':)'],
    ['@only=tags', ''],
  ] as const) {
    const { command, params } = parseLine(line);
    t.strictSame([command, ...params], wanted, line);
  }
  t.strictSame(Object.fromEntries(parseLine('@a=1;b;c=x=\\s\\:\\q\\;a=2 X').tags), {
    a: '2',
    b: '',
    c: 'x= ;q',
  });
  const isTooLong = (tagBytes: number, bytes: number): boolean =>
    parseLine(`@${'t'.repeat(tagBytes)} ${'x'.repeat(bytes)}`).isTooLong;
  t.strictSame([isTooLong(4_094, 510), isTooLong(4_095, 510), isTooLong(4_094, 511)], [false, true, true]);
});

t.test('irc codec: reads back what it writes', async (t) => {
  const text = fc.string({ unit: printable, maxLength: 100 });
  const property = fc.property(text, text, (tag, last) => {
    const { tags, params } = parseLine(
      formatLine({ tags: { tag }, source: 's', command: 'X', params: ['#a'], text: last }).slice(0, -2),
    );
    return tags.get('tag') === tag && params.length === 2 && params[1] === last;
  });
  await t.resolves(fc.assert(property, runs));
});

t.test('irc codec: no content adds a line, a tag, a parameter or a control character', async (t) => {
  const property = fc.property(longText, longText, longText, (tag, word, text) => {
    const line = formatLine({ tags: { tag }, command: 'X', params: [word], text }).slice(0, -2);
    const { tags, params, isTooLong } = parseLine(line);
    return !/\p{Cc}|\p{Cs}/u.test(line) && tags.size === 1 && params.length === 2 && !isTooLong;
  });
  await t.resolves(fc.assert(property, runs));
});

t.test('irc codec: splitting loses nothing but blank lines', async (t) => {
  const property = fc.property(longText, fc.integer({ min: 4, max: 60 }), (text, maxBytes) => {
    fc.pre(text.trim() !== '' && !text.includes('\t'));
    const parts = splitText(text, maxBytes);
    const joined = parts.map((part) => (part.isContinuation ? '' : '\n') + part.text).join('');
    const lines = text.split(/[\r\n]/).filter((line) => line.trim() !== '');
    const fits = parts.every(
      (part) => Buffer.byteLength(part.text) <= maxBytes && !/\p{Cs}/u.test(part.text),
    );
    return (
      fits &&
      joined === `\n${lines.map(escapeLine).join('\n')}` &&
      byteLength(text) === Buffer.byteLength(text)
    );
  });
  await t.resolves(fc.assert(property, runs));
  t.strictSame(
    splitText('one two three', 9).map(({ text }) => text),
    ['one two ', 'three'],
  );
  const many = splitText('x\n'.repeat(4_096), 400);
  t.ok(many.length < 300, 'many short lines are joined');
  t.equal(many.flatMap(({ text }) => text.match(/x/g) ?? []).length, 4_096);
});

t.test('irc codec: a long list takes several lines', async (t) => {
  const names = Array.from({ length: 500 }, (_, at) => `né${at}`);
  const lines = packItems({ command: '353', params: ['ann'] }, names).map((line) => formatLine(line));
  t.equal(lines.length, 7);
  t.strictSame(
    lines.flatMap((line) => parseLine(line.trimEnd()).params[1]?.split(' ')),
    names,
  );
});

t.test('irc codec: removes formatting, and keeps actions of all CTCP', async (t) => {
  t.strictSame(parseText('\x0304,123\x03,4 \x02b\x04ff0000c\x0f'), { text: '3,4 bc', isAction: false });
  t.strictSame(parseText('\x01ACTION waves'), { text: 'waves', isAction: true });
  t.equal(parseText('\x01ACTIONS\x01'), null);
});

t.test('irc codec: a msgid belongs to one conversation', async (t) => {
  t.equal(formatMsgid('d:3:7', 12), 'd-3-7.12');
  t.strictSame(
    ['g-12.7', 'g-1.7', 'g-12.0', 'g-12.07', 'g-12.'].map((id) => sequenceOfMsgid(id, 'g:12')),
    [7, null, null, null, null],
  );
});
