import t from 'tap';
import { matchInScopes, matchOf } from '../../src/search/match.ts';
import { indexed, maxWords, readWords, type Word } from '../../src/search/words.ts';

function shownWord({ text, marked, isPrefix }: Word): string {
  return [text, ...marked].join(' ').trim() + (isPrefix ? '…' : '');
}

function shown(typed: string): readonly string[] {
  const { wanted, unwanted, exact } = readWords(typed);
  const rest = [...unwanted.map((word) => `not ${shownWord(word)}`)];
  return [...wanted.map(shownWord), ...rest, ...(exact === null ? [] : [`or ${shownWord(exact)}`])];
}

t.test('words: splits a query into words, phrases and exclusions', async (t) => {
  t.same(shown('one two '), ['one', 'two']);
  t.same(shown('one two'), ['one', 'two…'], 'the last word is a prefix');
  t.same(shown('tw'), ['tw'], 'a word of two letters is not a prefix');
  t.same(shown('"one two" three '), ['one two', 'three']);
  t.same(shown('"never closed'), ['never', 'closed…']);
  t.same(shown('27" monitor lg'), ['27', 'monitor', 'lg']);
  t.same(shown('one -"never closed'), ['one', 'not never closed', 'or one never closed -never']);
  t.same(shown('one -two "three" '), ['one', 'three', 'not two', 'or one two three -two']);
  t.same(shown('one -"three four"'), ['one', 'not three four', 'or one three four -three']);
  t.same(shown('-one'), ['one -one…'], 'a single exclusion is searched as a word');
  t.same(shown('one --two - three '), ['one', 'two --two', 'three']);
  t.same(shown('one-two '), ['one two']);
  t.same(shown(' \u200b "" '), ['""'], 'symbols are searched if there are no words');
  t.same(shown(' \u200b '), []);
  t.same(shown('😀 '), ['😀']);
  t.equal(readWords('x '.repeat(1_000)).wanted.length, maxWords);
});

t.test('words: splits texts into tokens and normalizes equivalent forms', async (t) => {
  t.equal(indexed('日本 서울에서'), '日 本 서 울 에 서');
  t.equal(indexed('ﬁle Straße Łódź sma\u00adll'), 'file strasse lódź small');
  t.equal(indexed('plain text, no more!'), 'plain text no more');
  t.equal(indexed('C++ --force t-shirt a#1 :) '), 'c++ --force a# #1 :) c force t shirt a 1');
});

t.test('match: quotes all words of a query, so that operators are not interpreted', async (t) => {
  t.equal(
    matchOf({ words: readWords('a"b OR* NEAR(c) d:e ^f {g}" OR*'), scopes: ['a1', 'g2'], also: ['f3'] }),
    '(((text : "a") AND (text : "b or near c d e f g") AND (text : "or")) AND scope : ("f3"))',
  );
  t.equal(
    matchOf({ words: readWords('one -two '), scopes: ['a1'], also: [] }),
    '(((((text : "one")) NOT ((text : "two") NOT (text : "two" AND text : "-two"))) OR (text : "one two" AND text : "-two")))',
  );
  t.equal(matchOf({ words: readWords(''), scopes: ['a1'], also: [] }), null, 'a query without words');
  t.equal(matchOf({ words: readWords('word '), scopes: [], also: [] }), null, 'a query without scopes');
  t.equal(matchOf({ words: readWords(''), scopes: ['a1'], also: ['f3'] }), '(scope : ("f3"))');
  t.equal(matchInScopes('(text : "a")', ['a1', 'g2']), '((text : "a") AND scope : ("a1" OR "g2"))');
  t.equal(matchInScopes('', ['a1']), '(scope : ("a1"))');
});
