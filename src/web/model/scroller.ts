/**
 * Moves a scrolling element to the position of a `VirtualList`. In WebKit, setting `scrollTop` ends a smooth scroll. So while the user
 * scrolls, corrections for measured or added rows go into the space above the rows, and into `scrollTop` afterwards.
 */
import type { Clock, Timer } from '../../base/clock.ts';

interface Scrollable {
  scrollTop: number;
}

export interface Placement {
  /** The position in the list. */
  readonly top: number;
  /** Height of the rows before the rendered ones. */
  readonly above: number;
  readonly isAtEnd: boolean;
}

/** A scroll has ended after this time without a movement. */
const restMs = 200;

export class Scroller {
  readonly #clock: Clock;
  readonly #onRest: () => void;
  #lastScrollTop = 0;
  /** How much higher the space above the rows is than the list says. */
  #shift = 0;
  #moving: Timer | null = null;

  /** `onRest`: `place` should be called again. */
  constructor(clock: Clock, onRest: () => void) {
    this.#clock = clock;
    this.#onRest = onRest;
  }

  /** The position in the list if the element has moved since the last `read` or `place`, else null. */
  read({ scrollTop }: Scrollable): number | null {
    if (Math.abs(scrollTop - this.#lastScrollTop) < 1) return null;
    this.#lastScrollTop = scrollTop;
    this.stop();
    this.#moving = this.#clock.after(restMs, () => {
      this.#moving = null;
      if (this.#shift !== 0) this.#onRest();
    });
    return scrollTop - this.#shift;
  }

  /** At both ends of the list, the position is corrected at once: there is no space to take from or to add to. */
  place(box: Scrollable, { top, above, isAtEnd }: Placement, setSpace: (height: number) => void): void {
    const shift = this.#lastScrollTop - top;
    this.#shift = this.#moving !== null && !isAtEnd && above > Math.max(0, -shift) ? shift : 0;
    setSpace(above + this.#shift);
    if (Math.abs(box.scrollTop - top - this.#shift) >= 1) box.scrollTop = top + this.#shift;
    this.#lastScrollTop = box.scrollTop;
  }

  stop(): void {
    this.#moving?.cancel();
    this.#moving = null;
  }
}
