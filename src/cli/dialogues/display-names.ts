/** Adds display names to what a person reads. The user name stays in front: it is unique, and commands take it. */
import type { Client } from '../../client/index.ts';
import type { MessageEntry, PersonEntry, Reply, Success } from '../../protocol/requests.ts';

/** The clients of a larger team would overload a node if they all asked again after a failover. They miss what changed during it. */
const reloadedPeople = 1_000;

export class DisplayNames {
  readonly #client: Client;
  readonly #names = new Map<string, string>();

  constructor(client: Client) {
    this.#client = client;
  }

  /** Keeps the names current. Without this call and `load`, nothing is added. */
  follow(): void {
    this.#client.onEvent((event) => {
      if (event.ev === 'changed' && event.what === 'person') this.#set(event.person);
      if (event.ev === 'changed' && event.what === 'deleted-account') this.#names.delete(event.user);
    });
    this.#client.onStatus(({ kind }) => {
      if (kind === 'resumed' && this.#names.size <= reloadedPeople) void this.load();
    });
  }

  /** After a failure, user names stand alone. */
  async load(): Promise<void> {
    const outcome = await this.#client.ask({ op: 'people' });
    if (outcome.kind !== 'receipt') return;
    this.#names.clear();
    for (const person of outcome.value.people) this.#set(person);
  }

  inMessage(message: MessageEntry): MessageEntry {
    return { ...message, from: this.#label(message.from) };
  }

  inReply(reply: Reply): Reply {
    return reply.kind === 'receipt' ? { ...reply, value: this.#inAnswer(reply.value) } : reply;
  }

  #inAnswer(value: Success): Success {
    const labelled = <Entry extends { readonly name: string }>(entry: Entry): Entry => ({
      ...entry,
      name: this.#label(entry.name),
    });
    switch (value.op) {
      case 'users':
      case 'search':
        return { ...value, users: value.users.map(labelled) };
      case 'members':
        return { ...value, members: value.members.map(labelled) };
      case 'conversations':
        return { ...value, conversations: value.conversations.map(labelled) };
      case 'history':
      case 'find':
        return { ...value, messages: value.messages.map((message) => this.inMessage(message)) };
      default:
        return value;
    }
  }

  #label(user: string): string {
    const shown = this.#names.get(user) ?? user;
    return shown === user ? user : `${user} (${shown})`;
  }

  #set({ name, displayName = name }: PersonEntry): void {
    this.#names.set(name, displayName);
  }
}
