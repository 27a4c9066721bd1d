import { foldName } from '../../chat/names/names.ts';
import type { NamedAccount } from '../../chat/vocabulary/types.ts';
import { ircLimits } from '../../protocol/irc/features.ts';
import { preparedName } from '../requests/name-preparation.ts';
import type { Output } from './output.ts';

/** A logged-in connection. */
export interface Monitor {
  readonly account: NamedAccount;
  readonly output: Output;
}

/** Which connections follow which nicks with MONITOR. */
export class Monitors {
  /** The nicks as typed, by key. */
  readonly #lists = new Map<Monitor, Map<string, string>>();
  readonly #byKey = new Map<string, Set<Monitor>>();

  of(name: string): readonly Monitor[] {
    return [...(this.#byKey.get(foldName(name)) ?? [])];
  }

  nicksOf(monitor: Monitor): readonly string[] {
    return [...(this.#lists.get(monitor)?.values() ?? [])];
  }

  /** False: the connection's list is full. */
  add(monitor: Monitor, nick: string): boolean {
    const key = keyOf(nick);
    const list = this.#lists.get(monitor) ?? new Map<string, string>();
    if (list.size >= ircLimits.monitoredNicks && !list.has(key)) return false;
    this.#lists.set(monitor, list.set(key, nick));
    this.#byKey.set(key, (this.#byKey.get(key) ?? new Set<Monitor>()).add(monitor));
    return true;
  }

  remove(monitor: Monitor, nick: string): void {
    const key = keyOf(nick);
    this.#lists.get(monitor)?.delete(key);
    const monitors = this.#byKey.get(key);
    monitors?.delete(monitor);
    if (monitors?.size === 0) this.#byKey.delete(key);
  }

  clear(monitor: Monitor): void {
    for (const nick of this.nicksOf(monitor)) this.remove(monitor, nick);
    this.#lists.delete(monitor);
  }
}

function keyOf(nick: string): string {
  return foldName(preparedName(nick));
}
