import type { Session } from './session.ts';

/** Sessions by a key that several can share. Most keys have one session, for which a `Set` would take 200 bytes. */
export class SessionIndex<Key> {
  readonly #byKey = new Map<Key, Session | Set<Session>>();

  count(key: Key): number {
    const own = this.#byKey.get(key);
    if (own === undefined) return 0;
    return own instanceof Set ? own.size : 1;
  }

  /** A copy, in no fixed order. */
  of(key: Key): Session[] {
    const own = this.#byKey.get(key);
    if (own === undefined) return [];
    return own instanceof Set ? [...own] : [own];
  }

  add(key: Key, session: Session): void {
    const own = this.#byKey.get(key);
    if (own instanceof Set) own.add(session);
    else this.#byKey.set(key, own === undefined ? session : new Set([own, session]));
  }

  remove(key: Key, session: Session): void {
    const own = this.#byKey.get(key);
    if (own === session || (own instanceof Set && own.delete(session) && own.size === 0))
      this.#byKey.delete(key);
  }

  clear(): void {
    this.#byKey.clear();
  }
}
