/** Keeps members, pinned messages and commands of the open conversation up to date. */

import type { Client } from '../../client/client.ts';
import type { ClientEvent } from '../../client/types.ts';
import type { AppState } from '../model/app-state.ts';
import { noDetails, selectOpen } from '../model/app-state.ts';
import { isStored } from '../model/conversations.ts';
import { Reloader } from './reloader.ts';
import type { Store } from './store.ts';

export class DetailsLoader {
  readonly #client: Client;
  readonly #store: Store<AppState>;
  readonly #reloader = new Reloader(() => this.#load());
  readonly stop: () => void;
  #openId: string | null = null;

  constructor(client: Client, store: Store<AppState>) {
    this.#client = client;
    this.#store = store;
    this.stop = store.subscribe(() => {
      if (store.state.openId === this.#openId) return;
      this.#openId = store.state.openId;
      store.set({ details: noDetails });
      void this.reload();
    });
    client.onEvent((event) => {
      if (this.#changesDetails(event)) void this.reload();
    });
  }

  reload(): Promise<void> {
    return this.#reloader.run();
  }

  #changesDetails(event: ClientEvent): boolean {
    if (!('conversation' in event) || event.conversation !== this.#openId) return false;
    if (event.ev === 'amended')
      return this.#store.state.details.pins.some(({ sequence }) => sequence === event.sequence);
    return (
      event.ev === 'group' || (event.ev === 'changed' && (event.what === 'group' || event.what === 'pin'))
    );
  }

  async #load(): Promise<void> {
    const open = selectOpen(this.#store.state);
    if (open === null || !isStored(open)) return;
    const conversation = open.id;
    const [members, pins, commands] = await Promise.all([
      open.kind === 'group' ? this.#client.members(open.name.slice(1)) : null,
      this.#client.ask({ op: 'pins', conversation }),
      this.#client.ask({ op: 'commands', conversation }),
    ]);
    const { openId, details } = this.#store.state;
    if (openId !== conversation) return;
    this.#store.set({
      details: {
        members: members?.kind === 'receipt' ? members.value.members : details.members,
        pins: pins.kind === 'receipt' ? pins.value.messages : details.pins,
        commands: commands.kind === 'receipt' ? commands.value.commands : details.commands,
      },
    });
  }
}
