/** A selection of text exists only in rendered rows, so they stay while it is scrolled out of view. */
import type { RowHeights } from '../../model/row-heights.ts';
import type { Range } from '../../model/virtual-list.ts';
import { rowKeyAt } from './row-keys.ts';

/** Rendered rows, from the selection to the viewport. */
const maxRows = 1_000;
/** Every click leaves an empty selection, which is seldom extended with Shift. */
const maxRowsAfterClick = 200;

/** Extends `visible` to the selection in `list`. Ends a selection that is too far away, since only a part of it would be copied. */
export function withSelection(visible: Range, heights: RowHeights, list: Element | null): Range {
  const selection = getSelection();
  if (selection === null || list === null) return visible;
  const rows = [selection.anchorNode, selection.focusNode]
    .filter((node) => list.contains(node))
    .flatMap((node) => rowKeyAt(node instanceof Text ? node.parentElement : node) ?? [])
    .map((key) => heights.indexOf(key))
    .filter((row) => row >= 0);
  if (rows.length === 0) return visible;
  const start = Math.min(visible.start, ...rows);
  const end = Math.max(visible.end, ...rows.map((row) => row + 1));
  if (end - start <= (selection.isCollapsed ? maxRowsAfterClick : maxRows)) return { start, end };
  selection.removeAllRanges();
  return visible;
}
