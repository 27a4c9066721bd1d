import { atMost } from '../../base/clock.ts';
import { limits } from '../../base/limits.ts';
import { TurnBudget } from '../../base/turn-budget.ts';
import { TurnQueue } from '../../base/turn-queue.ts';
import type { Account, AccountId, ChatEvent } from '../../chat/vocabulary/types.ts';
import { addTo, type Lists, removeFrom } from '../../delivery/listener-lists.ts';
import { MemberSelection } from '../../delivery/member-selection.ts';
import type { Capability } from '../../protocol/irc/features.ts';
import type { Outgoing } from '../../protocol/irc/message.ts';
import type { Engine, PeerBus } from '../../replication/ports/engine.ts';
import { OutageDetector } from '../connections/outage-detector.ts';
import type { LineConnection, LineSession } from '../lines/line-connection.ts';
import { awayLine } from './channel-lines.ts';
import { DeliveryLeases } from './delivery-leases.ts';
import { answerMs } from './delivery-probe.ts';
import { commitMs, DeviceCursors } from './device-cursors.ts';
import { Directory } from './directory.ts';
import { type Monitor, Monitors } from './monitors.ts';
import type { Network } from './network.ts';
import { Output } from './output.ts';
import { IrcSession } from './session.ts';
import type { User } from './user.ts';
import { type Invitation, UserNotes } from './user-notes.ts';

export interface IrcServerOptions
  extends Omit<Network, 'directory' | 'monitors' | 'devices' | 'leases' | 'floods' | 'budgets' | 'outage'> {
  readonly node: number;
  readonly engine: Pick<Engine<unknown, ChatEvent>, 'onApplied' | 'onLeader'>;
  readonly bus: Pick<PeerBus, 'onPeer'>;
}

const turnBudgetMs = 4;

/** The IRC connections of one node. Tells them what concerns people and the cluster; conversations reach them through their feeds. */
export class IrcServer {
  readonly #network: Network;
  readonly #sessions = new Set<IrcSession>();
  readonly #byAccount: Lists<AccountId, User> = new Map();
  readonly #users = new MemberSelection(this.#byAccount);
  /** Display names of those who are online, to tell a new name from other changes of a profile. */
  readonly #displayNames = new Map<AccountId, string | null>();
  readonly #unsubscribe: readonly (() => void)[];

  constructor({ node, engine, bus, ...options }: IrcServerOptions) {
    const { clock, view, service } = options;
    const { presence } = options.delivery;
    const notes = new UserNotes(clock, presence, () => this.#byAccount.keys());
    const budgets = {
      logins: new TurnBudget(clock, turnBudgetMs),
      replies: new TurnBudget(clock, turnBudgetMs),
    };
    const directory = new Directory({
      clock,
      view,
      presence,
      notes,
      budget: budgets.logins,
      host: options.name,
    });
    const outage = new OutageDetector(clock);
    this.#network = {
      ...options,
      directory,
      outage,
      budgets,
      monitors: new Monitors(),
      devices: new DeviceCursors(clock, view, service.proposeOwn),
      leases: new DeliveryLeases(clock, presence, node),
      floods: new TurnQueue(clock),
    };
    directory.presenceChanges.add((account) => this.#announcePresence(account));
    notes.awayChanges.add((account) => this.#announceAway(account));
    notes.invitations.add((invitation) => this.#invite(invitation));
    outage.changes.add((isDown) => this.#announceOutage(isDown));
    this.#unsubscribe = [
      engine.onLeader((leader) => outage.observe(leader)),
      engine.onApplied(({ events }) => {
        for (const event of events) this.#observe(event);
      }),
      bus.onPeer((peer, isUp) => {
        const { leases, devices } = this.#network;
        if (isUp) notes.repeat();
        else for (const cursor of leases.takeOver(peer)) devices.presume(cursor);
      }),
    ];
  }

  open(connection: LineConnection): LineSession {
    const session: IrcSession = new IrcSession(this.#network, connection, {
      entered: (user) => addTo(this.#byAccount, user.account.id, user),
      ended: () => {
        this.#sessions.delete(session);
        const { user } = session;
        if (user === null) return;
        removeFrom(this.#byAccount, user.account.id, user);
        this.#network.monitors.clear(user);
      },
    });
    this.#sessions.add(session);
    return session;
  }

  /** Before the connections close: ends delivery and stores what each client has, so that its next node repeats nothing. */
  async leave(): Promise<void> {
    const { clock, devices } = this.#network;
    const confirmations = this.#users.all().flatMap(({ feed, probe }) => {
      if (probe === null) return [];
      feed.mute();
      return probe.confirm();
    });
    await atMost(clock, answerMs, Promise.all(confirmations));
    await devices.flushWithin(commitMs);
  }

  /** After the connections have closed: waits for their logouts, cursors and revoked leases. */
  async flush(): Promise<void> {
    await Promise.all([
      this.#network.devices.flush(),
      this.#network.leases.flush(),
      ...Array.from(this.#sessions, (session) => session.ended()),
    ]);
  }

  stop(): void {
    const { directory, devices, leases, outage } = this.#network;
    for (const unsubscribe of this.#unsubscribe) unsubscribe();
    for (const part of [directory, devices, leases, outage]) part.stop();
  }

  #observe(event: ChatEvent): void {
    const { directory, view } = this.#network;
    if (event.kind === 'account-deleted') {
      this.#displayNames.delete(event.account);
      if (directory.remove(event.account)) this.#tellMonitors(event.name, null);
    } else if (event.kind === 'account-registered') {
      // Presence from another node may arrive before the account does.
      const account = view.accountById(event.account);
      if (account !== undefined && directory.isOnline(account)) this.#announcePresence(account.id);
    } else if (event.kind === 'changed' && event.change.what === 'person') {
      this.#announceName(event.change.account);
    }
  }

  #announcePresence(id: AccountId): void {
    const { directory, view } = this.#network;
    const account = view.accountById(id);
    if (account === undefined) return;
    const isOnline = directory.isOnline(account);
    if (isOnline) this.#displayNames.set(id, account.displayName);
    else this.#displayNames.delete(id);
    if (this.#byAccount.size === 0) return;
    this.#tellMonitors(account.name, isOnline ? directory.mask(account) : null);
    this.#tell(this.#neighboursOf(account), 'away-notify', awayLine(this.#network, account));
  }

  #announceAway(id: AccountId): void {
    const account = this.#network.view.accountById(id);
    if (account === undefined || !this.#network.directory.isOnline(account)) return;
    this.#tell(this.#followersOf(account), 'away-notify', awayLine(this.#network, account));
  }

  #announceName(id: AccountId): void {
    const { directory, view } = this.#network;
    const account = view.accountById(id);
    if (account === undefined || this.#displayNames.get(id) === account.displayName) return;
    if (directory.isOnline(account)) this.#displayNames.set(id, account.displayName);
    const own = this.#users.among([id]).filter((user) => !user.isRenaming);
    const line = { ...directory.sender(account.name), command: 'SETNAME', text: directory.realName(account) };
    this.#tell([...own, ...this.#followersOf(account)], 'setname', line);
  }

  #announceOutage(isDown: boolean): void {
    const text = isDown
      ? 'This node cannot reach a majority of the cluster. Messages are refused until it can.'
      : 'The cluster has a majority again. Messages are accepted.';
    for (const { output } of this.#users.all()) output.push(output.notice(text));
  }

  #invite({ from, to, channel }: Invitation): void {
    const sender = this.#network.directory.sender(from);
    for (const { account, output } of this.#users.among([to])) {
      output.hint({ ...sender, command: 'INVITE', params: [account.name, channel] });
    }
  }

  /** `mask` null: offline. */
  #tellMonitors(name: string, mask: string | null): void {
    for (const { output } of this.#network.monitors.of(name)) {
      output.hint(output.numeric(mask === null ? 'monitorOffline' : 'monitorOnline', [], mask ?? name));
    }
  }

  #tell(users: Iterable<Pick<User, 'output'>>, capability: Capability, line: Outgoing): void {
    const outputs = Array.from(users, ({ output }) => output).filter((output) => output.has(capability));
    Output.hintAll(outputs, line);
  }

  /** Others who share a group with the account. Large groups do not count, as for joins and departures. */
  #neighboursOf({ id }: Account): ReadonlySet<User> {
    const neighbours = new Set<User>();
    for (const group of this.#network.view.groupsOf(id)) {
      if (group.memberCount > limits.noticeMembers) continue;
      for (const user of this.#users.ofGroup(group, (account) => account !== id))
        if (user.channels.has(group.id)) neighbours.add(user);
    }
    return neighbours;
  }

  #followersOf(account: Account): ReadonlySet<Monitor> {
    const monitors = this.#network.monitors
      .of(account.name)
      .filter((user) => user.account.id !== account.id && user.output.has('extended-monitor'));
    return new Set([...this.#neighboursOf(account), ...monitors]);
  }
}
