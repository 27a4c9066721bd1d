import type { HookId, HookView } from '../../chat/vocabulary/hook-types.ts';

/** Webhooks that are served at once. The limit for an origin keeps a receiver that hangs from holding up the others. */
export const concurrency = { all: 32, origin: 8 };

/** Outgoing webhooks that wait to be served. Origins take turns, and so do the webhooks of one origin. */
export class HookQueue {
  readonly #waiting = new Map<string, Set<HookId>>();
  /** With their origins. */
  readonly #running = new Map<HookId, string>();

  add({ id, url }: HookView): void {
    const origin = url !== null && URL.canParse(url) ? new URL(url).origin : '';
    this.#waiting.set(origin, (this.#waiting.get(origin) ?? new Set<HookId>()).add(id));
  }

  /** The next webhook that may run, if any. It runs until `finish`. */
  take(): HookId | undefined {
    if (this.#running.size >= concurrency.all) return undefined;
    for (const [origin, ids] of this.#waiting) {
      const id = this.#nextOf(origin, ids);
      if (id === undefined) continue;
      ids.delete(id);
      this.#waiting.delete(origin);
      if (ids.size > 0) this.#waiting.set(origin, ids);
      this.#running.set(id, origin);
      return id;
    }
    return undefined;
  }

  finish(id: HookId): void {
    this.#running.delete(id);
  }

  /** Those that run still count until they finish. */
  clear(): void {
    this.#waiting.clear();
  }

  #nextOf(origin: string, ids: ReadonlySet<HookId>): HookId | undefined {
    const busy = [...this.#running.values()].filter((other) => other === origin).length;
    if (busy < concurrency.origin) for (const id of ids) if (!this.#running.has(id)) return id;
    return undefined;
  }
}
