/**
 * Knows which sessions the tabs of this browser use. A closed tab cannot end its own, since it cannot tell closing from reloading, so a later
 * tab does. Otherwise every node would keep each of them in memory for a month.
 */
import type { KeyValueStore } from '../session/ports.ts';

/** During a reload, the old page releases its lock a little later. */
const claimMs = 1_500;
/** Followed by the id of a session. Its secret is not stored here. */
const tabKeyPrefix = 'tab.';

export class TabSessions {
  readonly #store: KeyValueStore;

  /** `store` is shared by all tabs. */
  constructor(store: KeyValueStore) {
    this.#store = store;
  }

  /** Locks the session for this tab until the page closes. Without HTTPS, browsers have no locks, and the claim succeeds. */
  claim(session: string): Promise<boolean> {
    if (!('locks' in navigator)) return Promise.resolve(true);
    return new Promise((resolve) => {
      navigator.locks
        .request(lockOf(session), { signal: AbortSignal.timeout(claimMs) }, () => {
          this.#store.set(tabKeyPrefix + session, 'claimed');
          resolve(true);
          return new Promise<void>(() => undefined);
        })
        .catch(() => resolve(false));
    });
  }

  /** For a logout, which ends all of them. */
  forgetAll(): void {
    for (const key of this.#store.names(tabKeyPrefix)) this.#store.set(key, null);
  }

  /** Ends the sessions that no tab holds. When `end` resolves with false, the rest is left for the next call. */
  async endAbandoned(end: (session: string) => Promise<boolean>): Promise<void> {
    for (const key of this.#store.names(tabKeyPrefix)) {
      const session = key.slice(tabKeyPrefix.length);
      const { held = [], pending = [] } = await navigator.locks.query();
      if ([...held, ...pending].some(({ name }) => name === lockOf(session))) continue;
      if (!(await end(session))) return;
      this.#store.set(key, null);
    }
  }
}

function lockOf(session: string): string {
  return `conclave.${session}`;
}
