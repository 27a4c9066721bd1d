/** The groups that the user can see, and changes to them. The dialogs show the outcomes. */

import type { Client } from '../../client/client.ts';
import type { ChangeRequest } from '../../protocol/operations.ts';
import type { Reply } from '../../protocol/requests.ts';
import type { AppState } from '../model/app-state.ts';
import type { DetailsLoader } from './details-loader.ts';
import type { Reader } from './reader.ts';
import { Reloader } from './reloader.ts';
import type { Store } from './store.ts';

export interface GroupsOptions {
  readonly client: Client;
  readonly store: Store<AppState>;
  readonly reader: Reader;
  readonly details: DetailsLoader;
}

export class Groups {
  readonly #options: GroupsOptions;
  readonly #list = new Reloader(() => this.#load());

  constructor(options: GroupsOptions) {
    this.#options = options;
    options.client.onEvent((event) => {
      if (event.ev === 'group' || (event.ev === 'changed' && event.what === 'group')) void this.list();
    });
  }

  list(): Promise<void> {
    return this.#list.run();
  }

  /** Resolves when the state shows the change. */
  async change(request: ChangeRequest): Promise<Reply> {
    const { client, reader, details } = this.#options;
    const reply = await client.request(request);
    if (reply.kind === 'receipt') await Promise.all([reader.list(), this.list(), details.reload()]);
    return reply;
  }

  async #load(): Promise<void> {
    const { client, store } = this.#options;
    const outcome = await client.groups();
    if (outcome.kind !== 'receipt') return;
    store.set({ groups: new Map(outcome.value.groups.map((group) => [group.conversation, group])) });
  }
}
