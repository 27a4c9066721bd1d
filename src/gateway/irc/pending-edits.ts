import type { Clock, Timer } from '../../base/clock.ts';
import type { AmendmentPush } from '../../delivery/ports.ts';
import { formatMsgid } from '../../protocol/irc/identifiers.ts';

export const editDelayMs = 10_000;
/** Beyond it, the oldest edit is shown early. */
const pendingEdits = 64;

/** IRC can show an edit only as a new line. Waiting makes one line of several corrections. */
export class PendingEdits {
  readonly #clock: Clock;
  readonly #show: (edit: AmendmentPush) => void;
  readonly #pending = new Map<string, { readonly edit: AmendmentPush; readonly timer: Timer }>();

  constructor(clock: Clock, show: (edit: AmendmentPush) => void) {
    this.#clock = clock;
    this.#show = show;
  }

  /** Log index of the first edit that waits; infinite if none does. */
  get oldestIndex(): number {
    const [oldest] = this.#pending.values();
    return oldest?.edit.entry.index ?? Number.POSITIVE_INFINITY;
  }

  add(edit: AmendmentPush): void {
    this.cancel(edit);
    this.#pending.set(keyOf(edit), {
      edit,
      timer: this.#clock.after(editDelayMs, () => this.#release(edit)),
    });
    const [oldest] = this.#pending.values();
    if (oldest !== undefined && this.#pending.size > pendingEdits) this.#release(oldest.edit);
  }

  /** Drops the pending edit of the same message. */
  cancel(amendment: AmendmentPush): void {
    this.#pending.get(keyOf(amendment))?.timer.cancel();
    this.#pending.delete(keyOf(amendment));
  }

  flush(): void {
    for (const { edit } of this.#pending.values()) this.#release(edit);
  }

  #release(edit: AmendmentPush): void {
    this.cancel(edit);
    this.#show(edit);
  }
}

function keyOf({ entry }: AmendmentPush): string {
  return formatMsgid(entry.conversation, entry.sequence);
}
