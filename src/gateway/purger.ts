/** On the leader, proposes the entries that finish the deletion of large accounts and groups, one after the other. */

import type { Clock, Timer } from '../base/clock.ts';
import type { PurgesView } from '../chat/vocabulary/view.ts';
import type { ProposeOwn } from './requests/replies.ts';

/** Pause after a failed proposal, for example while the disks are full. */
export const retryMs = 1_000;

export interface PurgerOptions {
  readonly clock: Pick<Clock, 'after'>;
  readonly purges: PurgesView;
  readonly leads: () => boolean;
  readonly proposeOwn: ProposeOwn;
}

export class Purger {
  readonly #options: PurgerOptions;
  /** Stays set until the proposal that it starts has an outcome. */
  #timer: Timer | null = null;
  #isStopped = false;

  constructor(options: PurgerOptions) {
    this.#options = options;
  }

  /** Call it when the state or the leader has changed. */
  check(delayMs = 0): void {
    const { clock, purges, leads } = this.#options;
    if (this.#timer !== null || this.#isStopped || purges.next() === undefined || !leads()) return;
    this.#timer = clock.after(delayMs, () => void this.#propose());
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #propose(): Promise<void> {
    const { purges, proposeOwn } = this.#options;
    const next = purges.next();
    const outcome =
      next &&
      (await proposeOwn(
        'group' in next ? { kind: 'purge-group', ...next } : { kind: 'purge-account', ...next },
      ));
    this.#timer = null;
    this.check(outcome?.kind === 'applied' ? 0 : retryMs);
  }
}
