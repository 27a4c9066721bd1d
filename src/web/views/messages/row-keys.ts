/** The first letter of a row's key gives its kind: see `buildRows`. */

/** A message counts as one line: too few rendered rows would take another round. */
const estimates: Readonly<Record<string, number>> = { s: 240, d: 44, u: 36, m: 30, o: 60 };

export function estimateHeight(key: string): number {
  return estimates[key.charAt(0)] ?? 52;
}

/** Key of the message that contains the element. */
export function rowKeyAt(target: EventTarget | null): string | null {
  const row = target instanceof Element ? target.closest('[data-sequence]') : null;
  return row?.getAttribute('data-key') ?? null;
}

export function isMessage(key: string): boolean {
  return key.startsWith('m') || key.startsWith('o');
}
