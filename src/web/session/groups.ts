/** The user's groups, on demand all visible ones, and changes to them. The dialogs show the outcomes. */

import type { Client } from '../../client/client.ts';
import type { Outcome } from '../../client/types.ts';
import type { ChangeRequest } from '../../protocol/operations.ts';
import type { Reply } from '../../protocol/requests.ts';
import type { AppState } from '../model/app-state.ts';
import type { DetailsLoader } from './details-loader.ts';
import type { Reader } from './reader.ts';
import type { ReloadEvents } from './reload-events.ts';
import { Reloader } from './reloader.ts';
import type { Store } from './store.ts';
import { isUnsupported } from './unsupported.ts';

export interface GroupsOptions {
  readonly client: Client;
  readonly events: Pick<ReloadEvents, 'onEvent'>;
  readonly store: Store<AppState>;
  readonly reader: Reader;
  readonly details: DetailsLoader;
}

const maxSingleLoads = 20;

/** A node of an earlier version lists all visible groups instead. */
export async function askOwnGroups(client: Pick<Client, 'ask'>): Promise<Outcome<'groups'>> {
  const outcome = await client.ask({ op: 'groups', joined: true });
  return isUnsupported(outcome) ? client.ask({ op: 'groups' }) : outcome;
}

export class Groups {
  readonly #options: GroupsOptions;
  readonly #list = new Reloader(() => this.#load());
  /** Names of the groups that the next load is for; null: all of the user's. */
  #outdated: Set<string> | null = new Set();
  /** Number of calls of `listAll`, and how many of them have got their list. */
  #askedAll = 0;
  #loadedAll = 0;

  constructor(options: GroupsOptions) {
    this.#options = options;
    options.events.onEvent((event) => {
      if (event.ev !== 'group' && (event.ev !== 'changed' || event.what !== 'group')) return;
      // All members get the event at once: too many to send each its list.
      this.#outdated?.add(event.group);
      if ('kind' in event && event.kind === 'deleted') this.#outdated = null;
      void this.#list.run();
    });
  }

  list(): Promise<void> {
    this.#outdated = null;
    return this.#list.run();
  }

  /** Includes the groups that the user could join. False if the list did not arrive. */
  async listAll(): Promise<boolean> {
    this.#askedAll += 1;
    const asked = this.#askedAll;
    await this.list();
    return this.#loadedAll >= asked;
  }

  /** Resolves when the state shows the change. */
  async change(request: ChangeRequest): Promise<Reply> {
    const { client, reader, details } = this.#options;
    const reply = await client.request(request);
    if (reply.kind === 'receipt') await Promise.all([reader.list(), this.list(), details.reload()]);
    return reply;
  }

  async #load(): Promise<void> {
    const names = this.#outdated;
    this.#outdated = new Set();
    if (names !== null && names.size <= maxSingleLoads && (await this.#loadSome(names))) return;
    const { client, store } = this.#options;
    const asked = this.#askedAll;
    const wantsAll = asked > this.#loadedAll;
    const outcome = await (wantsAll ? client.ask({ op: 'groups' }) : askOwnGroups(client));
    if (outcome.kind !== 'receipt') {
      this.#outdated = null;
      return;
    }
    this.#loadedAll = asked;
    // Keep the groups that the user is not in: an open dialog may show them.
    const others = wantsAll ? [] : [...store.state.groups.values()].filter(({ joined }) => !joined);
    const groups = [...others, ...outcome.value.groups];
    store.set({ groups: new Map(groups.map((group) => [group.conversation, group])) });
  }

  /** False if the list is needed: a group is new or gone, or the node is too old to answer for one group. */
  async #loadSome(names: ReadonlySet<string>): Promise<boolean> {
    const { client, store } = this.#options;
    const outcomes = await Promise.all(Array.from(names, (group) => client.ask({ op: 'groups', group })));
    const groups = new Map(store.state.groups);
    for (const outcome of outcomes) {
      const [group] = outcome.kind === 'receipt' ? outcome.value.groups : [];
      if (group === undefined || !groups.has(group.conversation)) return false;
      groups.set(group.conversation, group);
    }
    store.set({ groups });
    return true;
  }
}
