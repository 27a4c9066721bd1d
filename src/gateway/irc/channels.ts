/**
 * The channels that one client has been told of. Events, receipts and missed events all lead to `reconcile`, which writes the difference
 * to the view: it does not matter which of them comes first.
 */
import type { Attribution, GroupEvent } from '../../chat/vocabulary/group-types.ts';
import type { Account, AccountId, ConversationId, NamedAccount } from '../../chat/vocabulary/types.ts';
import { nameOf } from '../../delivery/present-form.ts';
import { nickOf } from '../../protocol/irc/identifiers.ts';
import type { Outgoing } from '../../protocol/irc/message.ts';
import { deletedAccountName } from '../../protocol/requests.ts';
import { isWithDeleted } from '../reads/conversation-reads.ts';
import {
  awayLine,
  type Channel,
  channelOf,
  joinLine,
  lobby,
  markerLine,
  namesLines,
  topicLines,
} from './channel-lines.ts';
import { timeOf } from './history.ts';
import type { Network } from './network.ts';
import type { Output } from './output.ts';

export class Channels {
  /** Of this connection only. Follow a change with `reconcile`. */
  isInLobby: boolean;
  readonly #network: Network;
  readonly #output: Output;
  readonly #account: Account;
  readonly #joined = new Map<ConversationId, Channel>();
  /** The same channels, by lower-case name. */
  readonly #byName = new Map<string, Channel>();
  /** The view's list of members at the last NAMES. The view replaces it when members change. */
  readonly #listed = new WeakSet<readonly NamedAccount[]>();
  /** Lower-case name of the channel that the running command changes. */
  #commandTarget: string | null = null;
  /** A deleted account leaves all its groups in a row, and quits once. */
  #lastQuit: AccountId | null = null;

  constructor(network: Network, output: Output, account: Account) {
    this.#network = network;
    this.#output = output;
    this.#account = account;
    this.isInLobby = account.kind !== 'guest';
  }

  has(id: ConversationId): boolean {
    return this.#joined.has(id);
  }

  /** The channel, or the other user of a direct conversation. Null if the client takes no part. Announces a channel that is new to it. */
  targetOf(id: ConversationId): string | null {
    const { view } = this.#network;
    const { id: self } = this.#account;
    const conversation = view.conversation(id);
    if (conversation?.kind === 'direct') {
      const other = conversation.members.find((member) => member !== self) ?? self;
      return nickOf(isWithDeleted(conversation, self) ? deletedAccountName : nameOf(view, other));
    }
    if (!this.has(id)) this.reconcile(id);
    return this.#joined.get(id)?.name ?? null;
  }

  /** The target of a line that `sender` addresses to the conversation. */
  recipientOf(id: ConversationId, sender: string): string | null {
    const target = this.targetOf(id);
    return target === nickOf(sender) ? this.#account.name : target;
  }

  /** Runs a command that changes the channel: lines about it count as the command's response. */
  async respondWith(channel: string, command: () => Promise<void> | void): Promise<void> {
    this.#commandTarget = channel.toLowerCase();
    try {
      await command();
    } finally {
      this.#commandTarget = null;
    }
  }

  /** Brings every channel and its names up to date, as fast as the client reads. */
  async reconcileAll(): Promise<void> {
    const { view, budgets } = this.#network;
    const groups = view.groupsOf(this.#account.id).toSorted((a, b) => (a.name < b.name ? -1 : 1));
    for (const id of new Set([...this.#joined.keys(), lobby.id, ...groups.map((group) => group.id)])) {
      if (!(await this.#output.transport.drained())) return;
      const readMs = this.has(id) ? null : await this.#readTime(id);
      await budgets.logins.run(this, () => this.#reconcileWithNames(id, readMs));
    }
  }

  #reconcileWithNames(id: ConversationId, readMs: number | null): void {
    this.reconcile(id, {}, readMs);
    const channel = this.#joined.get(id);
    if (channel === undefined || channel === lobby) return;
    if (!this.#listed.has(this.#network.view.membersInOrder(id))) this.#write(channel, this.#names(channel));
  }

  /** `readMs`: the read marker, should the channel be new to the client. */
  reconcile(id: ConversationId, cause: Attribution = {}, readMs: number | null = null): void {
    let displaced = this.#update(id, cause, readMs);
    while (displaced !== undefined) displaced = this.#update(displaced.id, {}, null);
  }

  observe(event: GroupEvent): void {
    const channel = this.#joined.get(event.group);
    if (channel !== undefined && event.kind === 'member-left') {
      if (event.account === this.#account.id) this.#forget(channel);
      this.#write(channel, this.#departureLines(channel, event));
    } else if (channel !== undefined && event.kind === 'member-joined') {
      this.#write(channel, this.#arrivalLines(channel, event.account));
    } else {
      this.reconcile(
        event.group,
        event.kind === 'group-deleted' ? { comment: 'The group was deleted' } : event,
      );
    }
  }

  /** Returns the channel that the client had to leave, because it still knew that one under this one's name. */
  #update(id: ConversationId, cause: Attribution, readMs: number | null): Channel | undefined {
    const known = this.#joined.get(id);
    const current = this.#current(id);
    if (current === undefined) {
      if (known !== undefined) this.#part(known, cause.comment);
      return undefined;
    }
    if (known !== undefined) this.#forget(known);
    const displaced = this.#byName.get(current.name.toLowerCase());
    if (displaced !== undefined) this.#part(displaced, 'Another group has this name now');
    this.#joined.set(id, current);
    this.#byName.set(current.name.toLowerCase(), current);
    this.#write(
      known ?? current,
      known === undefined ? this.#joinLines(current, readMs) : this.#changeLines(known, current, cause),
    );
    return displaced;
  }

  #part(channel: Channel, comment: string | undefined): void {
    this.#forget(channel);
    this.#write(channel, [this.#partLine(channel, this.#account.name, comment)]);
  }

  #forget({ id, name }: Channel): void {
    this.#joined.delete(id);
    this.#byName.delete(name.toLowerCase());
  }

  #current(id: ConversationId): Channel | undefined {
    if (id === lobby.id) return this.isInLobby ? lobby : undefined;
    const group = this.#network.view.conversation(id);
    return group?.kind === 'group' && group.includes(this.#account.id)
      ? channelOf(this.#network, group)
      : undefined;
  }

  async #readTime(id: ConversationId): Promise<number | null> {
    const conversation = this.#network.view.conversation(id);
    if (conversation === undefined || !this.#output.has('draft/read-marker')) return null;
    return timeOf(this.#network, conversation, conversation.read(this.#account.id));
  }

  #joinLines(channel: Channel, readMs: number | null): readonly Outgoing[] {
    const [network, output] = [this.#network, this.#output];
    return [
      joinLine(network, output, channel, network.view.accountById(this.#account.id) ?? this.#account),
      ...topicLines(network, output, channel),
      ...(output.has('draft/read-marker') ? [markerLine(output, channel.name, readMs)] : []),
      ...this.#names(channel),
    ];
  }

  #names(channel: Channel): readonly Outgoing[] {
    if (this.#output.has('no-implicit-names')) return [];
    if (channel !== lobby) this.#listed.add(this.#network.view.membersInOrder(channel.id));
    return namesLines(this.#network, this.#output, channel);
  }

  #changeLines(known: Channel, current: Channel, cause: Attribution): readonly Outgoing[] {
    const { name, topic, hasKey } = current;
    const sender = this.#senderOf(cause);
    const lines: Outgoing[] = [];
    if (known.name !== name) {
      if (!this.#output.has('draft/channel-rename')) {
        return [
          this.#partLine(known, this.#account.name, `Renamed to ${name}`),
          ...this.#joinLines(current, null),
        ];
      }
      lines.push({ ...sender, command: 'RENAME', params: [known.name, name], text: cause.comment ?? '' });
    }
    if (known.topic !== topic) lines.push({ ...sender, command: 'TOPIC', params: [name], text: topic });
    if (known.hasKey !== hasKey)
      lines.push({ ...sender, command: 'MODE', params: [name, hasKey ? '+k' : '-k', '*'] });
    if (known.owner !== current.owner && current.owner !== null) {
      const { view } = this.#network;
      const owner = nameOf(view, current.owner);
      const isMember = known.owner !== null && view.conversation(current.id)?.includes(known.owner) === true;
      const modes = isMember ? ['+o-o', owner, nameOf(view, known.owner)] : ['+o', owner];
      lines.push({ ...sender, command: 'MODE', params: [name, ...modes] });
    }
    return lines;
  }

  #arrivalLines(channel: Channel, id: AccountId): readonly Outgoing[] {
    const account = this.#network.view.accountById(id);
    if (account === undefined || id === this.#account.id) return [];
    const lines = [joinLine(this.#network, this.#output, channel, account)];
    const away = awayLine(this.#network, account);
    if (away.text !== undefined && this.#output.has('away-notify')) lines.push(away);
    // The view was ahead of this event when the client learned of the owner.
    if (channel.owner === id) lines.push(this.#output.fromServer('MODE', [channel.name, '+o', account.name]));
    return lines;
  }

  #departureLines(
    channel: Channel,
    event: Extract<GroupEvent, { kind: 'member-left' }>,
  ): readonly Outgoing[] {
    const { account: id, accountName: name, comment } = event;
    switch (event.reason) {
      case 'left':
        return [this.#partLine(channel, name, comment)];
      case 'removed':
        return [
          {
            ...this.#senderOf(event),
            command: 'KICK',
            params: [channel.name, name],
            text: comment ?? event.byName ?? name,
          },
        ];
      case 'deleted': {
        if (this.#lastQuit === id) return [];
        this.#lastQuit = id;
        const { directory } = this.#network;
        return [
          {
            source: directory.mask({ id, name }),
            command: 'QUIT',
            text: directory.notes.of(id).quitReason || 'Account deleted',
          },
        ];
      }
    }
  }

  #partLine(channel: Channel, name: string, text: string | undefined): Outgoing {
    return { ...this.#network.directory.sender(name), command: 'PART', params: [channel.name], text };
  }

  #senderOf({ byName }: Attribution): Pick<Outgoing, 'source' | 'tags'> {
    return byName === undefined
      ? { source: this.#network.serverName }
      : this.#network.directory.sender(byName);
  }

  #write({ name }: Channel, lines: readonly Outgoing[]): void {
    if (name.toLowerCase() === this.#commandTarget) this.#output.reply(...lines);
    else this.#output.push(...lines);
  }
}
