import type { Clock } from '../base/clock.ts';
import { MIB } from '../base/limits.ts';
import { decodeMessage } from '../chat/codecs/message-codec.ts';
import type { ConversationId, Message } from '../chat/vocabulary/types.ts';
import type { StreamRecord } from '../store/state-store.ts';
import type { Push } from './ports.ts';
import { sizeOf } from './recent-messages.ts';
import { keptMs } from './shared-reads.ts';

/** The cache is cleared at this size. */
export const maxSharedBytes = 4 * MIB;

/** Decodes and encodes a missed message once for all readers who got the same record or message object. */
export class SharedPushes {
  readonly #clock: Pick<Clock, 'after'>;
  #messages = new WeakMap<Uint8Array, Message>();
  #pushes = new WeakMap<Message, Push>();
  #bytes = 0;
  #isExpiring = false;

  constructor(clock: Pick<Clock, 'after'>) {
    this.#clock = clock;
  }

  decode(conversation: ConversationId, { sequence, record }: StreamRecord): Message {
    const known = this.#messages.get(record);
    if (known !== undefined) return known;
    const message = decodeMessage(conversation, sequence, record);
    this.#reserve(message);
    this.#messages.set(record, message);
    return message;
  }

  /** Returns an equal push that has its encoded forms already, or else this one. */
  share(push: Push): Push {
    const { message, state, fromName, toName } = push;
    if (Object.keys(state).length > 0) return push;
    const known = this.#pushes.get(message);
    if (known?.fromName === fromName && known.toName === toName) return known;
    this.#reserve(message);
    this.#pushes.set(message, push);
    return push;
  }

  #reserve(message: Message): void {
    if (this.#bytes >= maxSharedBytes) this.#clear();
    this.#bytes += sizeOf(message);
    if (this.#isExpiring) return;
    this.#isExpiring = true;
    this.#clock.after(keptMs, () => {
      this.#isExpiring = false;
      this.#clear();
    });
  }

  #clear(): void {
    this.#messages = new WeakMap();
    this.#pushes = new WeakMap();
    this.#bytes = 0;
  }
}
