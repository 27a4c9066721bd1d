import type { Timer } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import { Listeners } from '../../client/listeners.ts';
import type { ClientEvent } from '../../client/types.ts';
import type { AppState } from '../model/app-state.ts';
import type { SessionPorts } from './ports.ts';
import type { Store } from './store.ts';

export const smallGroupMembers = 100;
/** On average, so that a group causes about 200 reloads a second at most, whatever its size. */
export const delayPerMemberMs = 5;

type Ports = Pick<SessionPorts, 'clock' | 'random'>;

/**
 * The client's events, for listeners that reload what an event concerns. When others join or leave a large group, one delayed event stands
 * for several: otherwise every member's page would ask its node about each of them.
 */
export class ReloadEvents {
  readonly #store: Store<AppState>;
  readonly #ports: Ports;
  readonly #listeners = new Listeners<ClientEvent>();
  /** By conversation. */
  readonly #delayed = new Map<string, Timer>();

  constructor(client: Pick<Client, 'onEvent'>, store: Store<AppState>, ports: Ports) {
    this.#store = store;
    this.#ports = ports;
    client.onEvent((event) => {
      if (!this.#delay(event)) this.#listeners.emit(event);
    });
  }

  onEvent(listener: (event: ClientEvent) => void): () => void {
    return this.#listeners.add(listener);
  }

  stop(): void {
    for (const timer of this.#delayed.values()) timer.cancel();
  }

  /** False if the event is due now. */
  #delay(event: ClientEvent): boolean {
    const { me, groups } = this.#store.state;
    if (event.ev !== 'group' || !('user' in event) || event.kind === 'owner' || event.user === me)
      return false;
    const { conversation } = event;
    const members = groups.get(conversation)?.members ?? 0;
    if (members <= smallGroupMembers) return false;
    if (this.#delayed.has(conversation)) return true;
    const { clock, random } = this.#ports;
    const timer = clock.after(members * delayPerMemberMs * (0.5 + random.fraction()), () => {
      this.#delayed.delete(conversation);
      this.#listeners.emit(event);
    });
    this.#delayed.set(conversation, timer);
    return true;
  }
}
