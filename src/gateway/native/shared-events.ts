import type { AccountId } from '../../chat/vocabulary/types.ts';
import type { Hub } from '../../delivery/hub.ts';
import type { NativeEvent } from '../../protocol/native.ts';

/** The machine's event, or the account that an event describes. */
export type EventKey = object | AccountId;

const maxTexts = 1_024;

/** Encodes an event once for all connections. It may show the current state, so its text is used only until the next entry is applied. */
export class SharedEvents {
  readonly #hub: Pick<Hub, 'index'>;
  readonly #texts = new Map<EventKey, string>();
  #index = 0;

  constructor(hub: Pick<Hub, 'index'>) {
    this.#hub = hub;
  }

  textOf(key: EventKey, build: () => NativeEvent): string {
    if (this.#index !== this.#hub.index || this.#texts.size > maxTexts) this.#texts.clear();
    this.#index = this.#hub.index;
    let text = this.#texts.get(key);
    if (text === undefined) {
      text = JSON.stringify(build());
      this.#texts.set(key, text);
    }
    return text;
  }
}
