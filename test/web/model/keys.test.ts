import t from 'tap';
import { isCharacter, isComposing, shortcutKey } from '../../../src/web/model/keys.ts';

function pressed(
  key: string,
  held: readonly string[] = [],
  more: { isComposing?: boolean; keyCode?: number } = {},
) {
  return {
    key,
    keyCode: 0,
    isComposing: false,
    ctrlKey: held.includes('Control'),
    altKey: held.includes('Alt'),
    metaKey: held.includes('Meta'),
    getModifierState: (modifier: string) => held.includes(modifier),
    ...more,
  };
}

t.test('keys: detects key presses that belong to an input method, in every browser', (t) => {
  t.ok(isComposing(pressed('Enter', [], { isComposing: true, keyCode: 229 })), 'before the composition ends');
  t.ok(isComposing(pressed('Enter', [], { keyCode: 229 })), 'after the composition ended, in Safari');
  t.notOk(isComposing(pressed('Enter', [], { keyCode: 13 })));
  t.end();
});

t.test('keys: detects key presses that type a character, on any keyboard layout', (t) => {
  const writing = [pressed('a'), pressed('Ä', ['Shift']), pressed('字'), pressed('😀')];
  const withModifiers = [
    pressed('@', ['Control', 'Alt', 'AltGraph']),
    pressed('@', ['Alt']),
    pressed('ø', ['Alt']),
  ];
  for (const event of [...writing, ...withModifiers]) t.ok(isCharacter(event), event.key);
  const others = [
    pressed(' '),
    pressed('Enter'),
    pressed('F5'),
    pressed('c', ['Control']),
    pressed('v', ['Meta']),
  ];
  for (const event of [...others, pressed('f', ['Alt'])]) t.notOk(isCharacter(event), event.key);
  t.notOk(isCharacter(pressed('a', [], { isComposing: true })), 'during a composition');
  t.end();
});

t.test('keys: shortcuts go by the letter on Latin layouts, and by the place on others', async (t) => {
  const inPlaceOfK = (key: string, altKey = false) => shortcutKey({ key, code: 'KeyK', altKey });
  for (const key of ['k', 'K', 'л', 'Л', 'κ', 'ל', 'ن']) t.equal(inPlaceOfK(key), 'k', key);
  for (const key of ['t', 'ł', '+', 'delete']) t.equal(inPlaceOfK(key), key);
  t.equal(inPlaceOfK('ґ', true), 'ґ', 'typed with AltGr');
  t.equal(shortcutKey({ key: 'х', code: 'BracketLeft', altKey: false }), 'х');
});
