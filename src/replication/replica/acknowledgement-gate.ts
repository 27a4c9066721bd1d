import { MIB } from '../../base/limits.ts';
import type { Message } from '../../raft/index.ts';

const MAX_UNAPPLIED_BYTES = 8 * MIB;

/**
 * Delays the acknowledgements of a follower that appends faster than it applies. Its log stays in memory until it is applied, and the
 * leader sends only a limited amount without an acknowledgement.
 */
export class AcknowledgementGate {
  readonly #unappliedBytes: () => number;
  /** Only the newest: Raft tolerates lost messages. */
  #held: Message | null = null;

  /** `unappliedBytes`: of committed entries only, since the others may wait for an acknowledgement. */
  constructor(unappliedBytes: () => number) {
    this.#unappliedBytes = unappliedBytes;
  }

  /** Returns the messages that may be sent now. */
  pass(messages: readonly Message[]): readonly Message[] {
    const newest = messages.findLast(isAcknowledgement);
    if (newest === undefined || this.#unappliedBytes() <= MAX_UNAPPLIED_BYTES) return messages;
    this.#held = newest;
    return messages.filter((message) => !isAcknowledgement(message));
  }

  /** Returns the delayed acknowledgement once it may be sent. */
  takeDue(): Message | null {
    const held = this.#held;
    if (held === null || this.#unappliedBytes() > MAX_UNAPPLIED_BYTES) return null;
    this.#held = null;
    return held;
  }
}

function isAcknowledgement({ type, reject }: Message): boolean {
  return type === 'MsgAppResp' && !reject;
}
