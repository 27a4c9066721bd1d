/** Tracks the owners of the user's groups, including changes that happened while no page was open. */
import type { Client } from '../../client/client.ts';
import type { ClientEvent } from '../../client/types.ts';
import type { AppState } from '../model/app-state.ts';
import { applyOwner, decodeOwnership, setWebhooks } from '../model/ownership.ts';
import { askOwnGroups } from './groups.ts';
import type { KeyValueStore } from './ports.ts';
import type { Store } from './store.ts';

export interface OwnershipOptions {
  readonly client: Pick<Client, 'onEvent' | 'ask' | 'request'>;
  readonly store: Store<AppState>;
  readonly storage: KeyValueStore;
}

export function ownershipKey(user: string): string {
  return `owners.${user}`;
}

export class OwnershipTracker {
  readonly #options: OwnershipOptions;
  /** Counts ownership events, to discard a list that was requested before the latest one. */
  #ownerEvents = 0;

  constructor(options: OwnershipOptions) {
    this.#options = options;
    options.client.onEvent((event) => this.#received(event));
  }

  /** Call after the conversations are loaded. */
  async start(user: string): Promise<void> {
    const { store, storage } = this.#options;
    store.set({ ownership: decodeOwnership(storage.get(ownershipKey(user))) });
    await this.#loadOwners();
  }

  #received(event: ClientEvent): void {
    if (event.ev !== 'group') return;
    const isNew = event.kind === 'created' || (event.kind === 'joined' && event.user === this.#me);
    if (isNew) void this.#loadOwners();
    if (event.kind !== 'owner') return;
    this.#ownerEvents += 1;
    this.#setOwner(event.conversation, event.user);
  }

  async #loadOwners(): Promise<void> {
    const ownerEvents = this.#ownerEvents;
    const outcome = await askOwnGroups(this.#options.client);
    if (outcome.kind !== 'receipt') return;
    if (ownerEvents !== this.#ownerEvents) {
      await this.#loadOwners();
      return;
    }
    for (const { conversation, joined, owner } of outcome.value.groups) {
      if (joined && owner !== null) this.#setOwner(conversation, owner);
    }
  }

  #setOwner(conversation: string, owner: string): void {
    const { store } = this.#options;
    const { ownership, conversations } = store.state;
    const last = conversations.get(conversation)?.lastSequence ?? 0;
    const next = applyOwner(ownership, conversation, owner, last);
    if (next === ownership) return;
    store.set({ ownership: next });
    this.#save();
    if (owner === this.#me && next.changes !== ownership.changes) void this.#findWebhooks(conversation);
  }

  /** The new owner takes over the webhooks of a member who left. */
  async #findWebhooks(conversation: string): Promise<void> {
    const { client, store } = this.#options;
    const reply = await client.request({ op: 'hooks' });
    const address = store.state.conversations.get(conversation)?.name;
    if (reply.kind !== 'receipt' || reply.value.op !== 'hooks' || address === undefined) return;
    const names = reply.value.hooks
      .filter(({ to, by }) => to.toLowerCase() === address.toLowerCase() && by === this.#me)
      .map(({ name }) => name);
    store.update((state) => ({ ...state, ownership: setWebhooks(state.ownership, conversation, names) }));
    this.#save();
  }

  #save(): void {
    const { store, storage } = this.#options;
    storage.set(ownershipKey(this.#me), JSON.stringify(store.state.ownership));
  }

  get #me(): string {
    return this.#options.store.state.me;
  }
}
