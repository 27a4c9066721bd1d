import { fingerprintTexts } from '../../../chat/codecs/fingerprint.ts';
import type { Message } from '../model.ts';

/** Keeps the messages of one text log in the order of its lines, and gives them ids that are the same in an overlapping log. */
export class LogOrder {
  #latestMs = 0;
  /** How often each message has occurred since the clock last advanced. */
  readonly #counts = new Map<number, number>();

  place(message: Message): Message {
    const { sentMs, author, text } = message;
    if (sentMs > this.#latestMs) {
      this.#latestMs = sentMs;
      this.#counts.clear();
    }
    const fingerprint = fingerprintTexts(author, text, String(sentMs));
    const count = (this.#counts.get(fingerprint) ?? 0) + 1;
    this.#counts.set(fingerprint, count);
    return { ...message, id: `${this.#latestMs} ${fingerprint} ${count}`, notBeforeMs: this.#latestMs };
  }
}
