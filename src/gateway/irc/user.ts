import type { Account, ConversationId } from '../../chat/vocabulary/types.ts';
import type { Hints } from '../../delivery/outbox.ts';
import { nameOf } from '../../delivery/present-form.ts';
import type { TypingNotice } from '../../delivery/watchers.ts';
import { type Outgoing, withTags } from '../../protocol/irc/message.ts';
import { Channels } from './channels.ts';
import type { Client, Login } from './client.ts';
import { DeliveryProbe } from './delivery-probe.ts';
import type { Device } from './device-cursors.ts';
import { Feed } from './feed.ts';
import { findReplayStart, replayMessages } from './history.ts';
import type { MultilineBatch } from './multiline-batch.ts';
import type { Network } from './network.ts';
import type { Output } from './output.ts';
import { ReadMarkers } from './read-markers.ts';
import type { Requests } from './requests.ts';

/** A connection from its 001 on. */
export class User {
  readonly network: Network;
  readonly output: Output;
  /** As of the login; id, kind and name never change. */
  readonly account: Account;
  readonly requests: Requests;
  readonly channels: Channels;
  readonly markers: ReadMarkers;
  readonly feed: Feed;
  /** Null for clients without a replay: guests, and those that fetch the history. */
  readonly probe: DeliveryProbe | null;
  multiline: MultilineBatch | null = null;
  /** The text of this connection's last AWAY. */
  away = '';
  /** A SETNAME is running, which announces the change to this connection itself. */
  isRenaming = false;
  readonly #client: Client;
  readonly #device: Device;
  readonly #ends: (() => void)[];
  #isStale = false;
  #isRefreshing = false;

  constructor(client: Client, account: Account, { requests, device }: Login) {
    const { network, output } = client;
    this.#client = client;
    this.network = network;
    this.output = output;
    this.account = account;
    this.requests = requests;
    this.#device = { account: account.id, device };
    const hasReplay = account.kind !== 'guest' && !output.has('draft/chathistory');
    this.probe = hasReplay ? new DeliveryProbe(network, output, this.#device) : null;
    this.channels = new Channels(network, output, account);
    this.markers = new ReadMarkers(network, output, account.id);
    this.feed = new Feed(client, account, this.channels, this.probe);
    this.#ends = [
      network.delivery.presence.connect(account.id),
      () => this.probe?.close(),
      () => this.feed.stop(),
    ];
  }

  /** Writes the greeting, the channels and the missed messages, and starts live delivery. */
  async start(greeting: readonly Outgoing[]): Promise<void> {
    const { network, output, account } = this;
    const confirmed = await this.#loadCursor();
    const presumed = Math.min(network.devices.presumed(this.#device), network.delivery.hub.index);
    const cursor = Math.max(confirmed, presumed);
    const after = await findReplayStart(network, account.id, cursor);
    output.push(...greeting);
    await this.channels.reconcileAll();
    if (this.#client.isClosed) return;
    // The subscription reports only a later end of the session.
    if (network.view.session(this.requests.session)?.account !== account.id) {
      this.#client.disconnect('The session has ended');
      return;
    }
    if (after > cursor) {
      output.push(
        output.notice(
          `You missed more than ${replayMessages} messages. The older ones are at ${network.origin}`,
        ),
      );
    } else if (cursor > confirmed) {
      output.push(
        output.notice(
          `Your previous node failed. If messages of its last seconds are missing, they are at ${network.origin}`,
        ),
      );
    }
    this.feed.start(
      { after, authored: network.devices.authored(this.#device) },
      this.requests.session,
      this.#hints(),
    );
    const typing = (notice: TypingNotice): void => this.#showTyping(notice);
    this.#ends.push(
      network.delivery.watchers.watch({
        account: account.id,
        typing,
        scope: 'everybody',
        presence: () => undefined,
      }),
    );
    // Groups may have changed before the subscription began.
    await this.channels.reconcileAll();
    await this.feed.replayed();
  }

  /** Idempotent. */
  stop(): void {
    for (const end of this.#ends.splice(0)) end();
    const { notes } = this.network.directory;
    if (this.away !== '' && notes.of(this.account.id).away === this.away)
      notes.update(this.account.id, { away: '' });
    this.away = '';
  }

  /** A new device starts at the present, so that bots do not answer old messages. */
  async #loadCursor(): Promise<number> {
    const { devices, delivery } = this.network;
    const { index } = delivery.hub;
    if (this.probe === null) return index;
    const cursor = devices.of(this.#device);
    if (cursor !== undefined) return Math.min(cursor, index);
    devices.advance(this.#device, index);
    await devices.flush();
    return index;
  }

  #hints(): Hints {
    const abort = (error: unknown): void => this.#client.abort(error);
    return {
      group: (event) => this.channels.observe(event),
      changed: (change) => {
        if (change.what === 'read') this.#showMarker(change.conversation).catch(abort);
        if (change.what === 'group')
          this.channels.reconcile(change.conversation, { byName: nameOf(this.network.view, change.by) });
      },
      missed: () => {
        this.#isStale = true;
        if (!this.#isRefreshing) this.#refresh().catch(abort);
      },
    };
  }

  /** Replaces the events that a slow reader has missed. */
  async #refresh(): Promise<void> {
    this.#isRefreshing = true;
    while (this.#isStale && (await this.output.transport.drained())) {
      this.#isStale = false;
      await this.channels.reconcileAll();
      for (const { id } of this.network.view.conversationsOf(this.account.id)) await this.#showMarker(id);
    }
    this.#isRefreshing = false;
  }

  async #showMarker(conversation: ConversationId): Promise<void> {
    const target = this.channels.targetOf(conversation);
    if (target !== null) await this.markers.announce(conversation, target);
  }

  #showTyping({ conversation, user }: TypingNotice): void {
    const target = this.output.has('message-tags') ? this.channels.recipientOf(conversation, user) : null;
    if (target === null) return;
    const line = { ...this.network.directory.sender(user), command: 'TAGMSG', params: [target] };
    this.output.hint(withTags(line, { '+typing': 'active' }));
  }
}
