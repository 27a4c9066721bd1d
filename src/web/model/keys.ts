/** Classifies keyboard events. Pure. */

interface Key {
  readonly key: string;
  readonly keyCode: number;
  readonly isComposing: boolean;
  readonly ctrlKey: boolean;
  readonly altKey: boolean;
  readonly metaKey: boolean;
  getModifierState(modifier: string): boolean;
}

/** `keyCode` of keys that an input method handles. */
const inputMethodKeyCode = 229;

/** The key belongs to an input method, such as Enter to confirm a word. Safari reports that Enter after the composition, marked only by `keyCode`. */
export function isComposing({ isComposing, keyCode }: Pick<Key, 'isComposing' | 'keyCode'>): boolean {
  return isComposing || keyCode === inputMethodKeyCode;
}

/** The key types a character. Excludes the space, which presses buttons and scrolls. */
export function isCharacter(event: Key): boolean {
  const { key, ctrlKey, altKey, metaKey } = event;
  if ([...key].length !== 1 || key === ' ' || isComposing(event)) return false;
  // On Windows, AltGr reports Ctrl and Alt. On a Mac, Option types special characters.
  if (event.getModifierState('AltGraph')) return true;
  return !ctrlKey && !metaKey && !(altKey && /[a-z0-9]/i.test(key));
}

/** The key in lower case. On a layout of another script, such as Cyrillic, shortcuts go by the Latin letter in the same place. */
export function shortcutKey({
  key,
  code,
  altKey,
}: Pick<Key, 'key' | 'altKey'> & { readonly code: string }): string {
  // With Alt it may be AltGr, which types a letter.
  const isOtherScript = !altKey && /^(?!\p{Script=Latin})[\p{L}\p{M}]+$/u.test(key);
  return (isOtherScript && code.startsWith('Key') ? code.slice(3) : key).toLowerCase();
}
