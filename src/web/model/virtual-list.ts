/**
 * Virtual list: which rows to render, and where to scroll. The position is anchored to a row, not to a number of pixels, so that nothing
 * jumps when rows above it are added, removed or measured.
 */
import { RowHeights } from './row-heights.ts';

export interface Viewport {
  readonly scrollTop: number;
  readonly height: number;
}

export interface Range {
  readonly start: number;
  readonly end: number;
}

interface Anchor {
  readonly key: string;
  /** Pixels from the top of the viewport to the top of the row. */
  readonly offset: number;
}

/** Pixels rendered above and below the viewport. */
const overscan = 400;
/** Distance in pixels that still counts as the end. */
const endTolerance = 32;

export class VirtualList {
  readonly heights: RowHeights;
  /** Null: anchored to the end. */
  #anchor: Anchor | null = null;

  constructor(estimate: (key: string) => number) {
    this.heights = new RowHeights(estimate);
  }

  isAtEnd(height: number): boolean {
    return this.#anchor === null || this.scrollTop(height) > this.heights.total - height - endTolerance;
  }

  anchorToEnd(): void {
    this.#anchor = null;
  }

  /** `offset`: pixels from the top of the viewport to the top of the row. */
  anchorTo(key: string, offset: number): void {
    this.#anchor = { key, offset };
  }

  /** The user scrolled. `isAnchor`: whether a row can serve as an anchor. */
  scrolled({ scrollTop, height }: Viewport, isAnchor: (key: string) => boolean, hasMore: boolean): void {
    const { heights } = this;
    if (!hasMore && heights.total - scrollTop - height < endTolerance) {
      this.#anchor = null;
      return;
    }
    let row = heights.rowAt(scrollTop);
    while (row < heights.count - 1 && !isAnchor(heights.keyAt(row) ?? '')) row += 1;
    const key = heights.keyAt(row);
    if (key !== null) this.#anchor = { key, offset: heights.offsetOf(row) - scrollTop };
  }

  scrollTop(height: number): number {
    const { heights } = this;
    const last = Math.max(0, heights.total - height);
    if (this.#anchor === null) return last;
    const row = heights.indexOf(this.#anchor.key);
    return row < 0 ? last : Math.max(0, Math.min(last, heights.offsetOf(row) - this.#anchor.offset));
  }

  range(height: number): Range {
    const { heights } = this;
    if (heights.count === 0) return { start: 0, end: 0 };
    const top = this.scrollTop(height);
    const start = heights.rowAt(Math.max(0, top - overscan));
    const end = heights.rowAt(top + height + overscan) + 1;
    return { start, end };
  }

  /** The rows of the range and the row `keptKey`, in order. */
  positions({ start, end }: Range, keptKey: string | null): readonly number[] {
    const inRange = Array.from({ length: end - start }, (_, at) => start + at);
    const kept = keptKey === null ? -1 : this.heights.indexOf(keptKey);
    if (kept < 0 || inRange.includes(kept)) return inRange;
    return kept < start ? [kept, ...inRange] : [...inRange, kept];
  }
}
