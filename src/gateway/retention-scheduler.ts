/**
 * Removes expired messages: the leader checks every minute which conversations have any, and proposes a `retain` command for each. `apply`
 * alone decides what a command removes, so duplicate or late commands do no harm.
 */

import type { Clock, Timer } from '../base/clock.ts';
import { inSlices } from '../base/slices.ts';
import type { ConversationId } from '../chat/vocabulary/types.ts';
import type { ChatView } from '../chat/vocabulary/view.ts';
import type { ProposeOwn } from './requests/replies.ts';

export const checkMs = 60_000;

export interface RetentionSchedulerOptions {
  readonly clock: Clock;
  readonly view: Pick<ChatView, 'conversationIds' | 'isRetentionDue'>;
  readonly clusterClock: { nowMs(): number };
  readonly leads: () => boolean;
  /** Default retention; null: messages are kept forever unless a group sets its own. */
  readonly defaultMs: number | null;
  readonly proposeOwn: ProposeOwn;
}

export class RetentionScheduler {
  readonly #options: RetentionSchedulerOptions;
  #timer: Timer | null = null;
  #stopped = false;

  constructor(options: RetentionSchedulerOptions) {
    this.#options = options;
    this.#schedule();
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  #schedule(): void {
    if (this.#stopped) return;
    this.#timer = this.#options.clock.after(checkMs, () => {
      void this.#removeExpired().then(() => this.#schedule());
    });
  }

  /** Never rejects: a conversation whose command is refused stays due. */
  async #removeExpired(): Promise<void> {
    const { view, clock, clusterClock, leads, defaultMs } = this.#options;
    for await (const conversations of inSlices(view.conversationIds(), clock)) {
      if (this.#stopped || !leads()) return;
      const nowMs = Math.floor(clusterClock.nowMs());
      for (const id of conversations) {
        while (view.isRetentionDue(id, defaultMs, nowMs)) if (!(await this.#retain(id))) return;
      }
    }
  }

  /** False to stop until the next check: without a leader, or without disk space. */
  async #retain(conversation: ConversationId): Promise<boolean> {
    const { defaultMs, leads, proposeOwn } = this.#options;
    const outcome = await proposeOwn({ kind: 'retain', conversation, defaultMs });
    return outcome.kind === 'applied' && !this.#stopped && leads();
  }
}
