/**
 * Keeps members, pinned messages and commands of the open conversation up to date. All pages that show it get its events at once, so each
 * event loads only what it changes.
 */

import type { Client } from '../../client/client.ts';
import type { ClientEvent } from '../../client/types.ts';
import type { AppState, Details } from '../model/app-state.ts';
import { noDetails, selectOpen } from '../model/app-state.ts';
import { type Conversation, isStored } from '../model/conversations.ts';
import type { ReloadEvents } from './reload-events.ts';
import { Reloader } from './reloader.ts';
import type { Store } from './store.ts';
import { isUnsupported } from './unsupported.ts';

/** Of a larger group, the other members are loaded on demand. */
export const firstMembers = 100;

type DetailsClient = Pick<Client, 'ask'>;
/** Null if the node did not answer. */
type Loaded = Promise<Partial<Details> | null>;

export class DetailsLoader {
  readonly #client: DetailsClient;
  readonly #store: Store<AppState>;
  readonly #members = this.#reloaderOf((open) => this.#askMembers(open));
  readonly #pins = this.#reloaderOf((open) => this.#askPins(open));
  readonly #commands = this.#reloaderOf((open) => this.#askCommands(open));
  readonly stop: () => void;
  #openId: string | null = null;
  #openName: string | undefined;
  /** The conversation whose members are all wanted. */
  #listedId: string | null = null;

  constructor(client: DetailsClient, events: Pick<ReloadEvents, 'onEvent'>, store: Store<AppState>) {
    this.#client = client;
    this.#store = store;
    this.stop = store.subscribe(() => {
      const name = selectOpen(store.state)?.name;
      const isRenamed = name !== this.#openName;
      this.#openName = name;
      if (store.state.openId === this.#openId) {
        // Members are requested by the group's name, which may have changed while the page was offline.
        if (isRenamed) void this.#members.run();
        return;
      }
      this.#openId = store.state.openId;
      if (this.#listedId !== this.#openId) this.#listedId = null;
      store.set({ details: noDetails });
      void this.reload();
    });
    events.onEvent((event) => this.#received(event));
  }

  async reload(): Promise<void> {
    await Promise.all([this.#members.run(), this.#pins.run(), this.#commands.run()]);
  }

  reloadCommands(): Promise<void> {
    return this.#commands.run();
  }

  /** Completes the list of members, and keeps it complete while the conversation is open. */
  async listAllMembers(): Promise<void> {
    const { openId, details } = this.#store.state;
    this.#listedId = openId;
    const isComplete = details.members.length > 0 && details.members.length >= details.memberCount;
    if (!isComplete) await this.#members.run();
  }

  #received(event: ClientEvent): void {
    if (!('conversation' in event) || event.conversation !== this.#openId) return;
    if (event.ev === 'group') void this.#members.run();
    if (event.ev === 'changed' && event.what === 'group' && event.field === 'moderators')
      void this.#members.run();
    if (event.ev === 'skipped' || (event.ev === 'changed' && event.what === 'pin')) void this.#pins.run();
    // The list of pins shows no reactions.
    if (event.ev !== 'amended' || 'reactions' in event) return;
    if (this.#store.state.details.pins.some(({ sequence }) => sequence === event.sequence))
      void this.#pins.run();
  }

  #reloaderOf(ask: (open: Conversation) => Loaded): Reloader {
    return new Reloader(async () => {
      const open = selectOpen(this.#store.state);
      if (open === null || !isStored(open)) return;
      const loaded = await ask(open);
      const { openId, details } = this.#store.state;
      if (loaded !== null && openId === open.id) this.#store.set({ details: { ...details, ...loaded } });
    });
  }

  async #askPins({ id: conversation }: Conversation): Loaded {
    const outcome = await this.#client.ask({ op: 'pins', conversation });
    return outcome.kind === 'receipt' ? { pins: outcome.value.messages } : null;
  }

  async #askCommands({ id: conversation }: Conversation): Loaded {
    const outcome = await this.#client.ask({ op: 'commands', conversation });
    return outcome.kind === 'receipt' ? { commands: outcome.value.commands } : null;
  }

  async #askMembers({ id, kind, name }: Conversation): Loaded {
    if (kind !== 'group') return null;
    const group = name.slice(1);
    if (id !== this.#listedId) {
      const first = await this.#askFirstMembers(group);
      if (first !== 'unsupported') return first;
    }
    const outcome = await this.#client.ask({ op: 'members', group });
    if (outcome.kind !== 'receipt') return null;
    const { members } = outcome.value;
    return { members, memberCount: members.length };
  }

  /** Includes the user, whose role the page needs. A node of an earlier version knows only the whole list. */
  async #askFirstMembers(group: string): Promise<Awaited<Loaded> | 'unsupported'> {
    const client = this.#client;
    const first = await client.ask({ op: 'members', group, limit: firstMembers + 1 });
    if (first.kind !== 'receipt') return isUnsupported(first) ? 'unsupported' : null;
    const { members } = first.value;
    if (members.length <= firstMembers) return { members, memberCount: members.length };
    const user = this.#store.state.me;
    const [own, listed] = await Promise.all([
      client.ask({ op: 'members', group, user }),
      client.ask({ op: 'groups', group }),
    ]);
    if (own.kind !== 'receipt' || listed.kind !== 'receipt') return isUnsupported(own) ? 'unsupported' : null;
    return {
      members: members.some(({ name }) => name === user) ? members : [...members, ...own.value.members],
      memberCount: listed.value.groups[0]?.members ?? members.length,
    };
  }
}
