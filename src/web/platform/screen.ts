/** What kind of device shows the page. */

/** As in the style sheets: the list or the conversation, not both. */
export function isNarrow(): boolean {
  return matchMedia('(max-width: 45rem)').matches;
}

/** Elsewhere the focus in a text field covers half of the page with a keyboard. */
export function hasKeyboard(): boolean {
  return !matchMedia('(pointer: coarse)').matches;
}
