/** Writes the messages and amendments of one connection in log order, its own echoes included. */
import { atMost } from '../../base/clock.ts';
import { type ErrorCode, errorTable } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { Account } from '../../chat/vocabulary/types.ts';
import type { Hints } from '../../delivery/outbox.ts';
import type { AmendmentPush, Push, Sink } from '../../delivery/ports.ts';
import { formatMsgid } from '../../protocol/irc/identifiers.ts';
import type { Outgoing } from '../../protocol/irc/message.ts';
import type { Success } from '../../protocol/requests.ts';
import { Subscription } from '../connections/subscription.ts';
import { entryOf } from '../reads/entries.ts';
import type { Channels } from './channels.ts';
import type { Client } from './client.ts';
import type { DeliveryProbe } from './delivery-probe.ts';
import { commitMs } from './device-cursors.ts';
import { amendmentLines, messageLines } from './message-lines.ts';
import { PendingEdits } from './pending-edits.ts';

type Event = Push | AmendmentPush;

/** The capabilities that the lines of a message depend on. */
const formCapabilities = ['server-time', 'message-tags', 'account-tag', 'batch', 'draft/multiline'] as const;

export class Feed implements Sink {
  readonly wantsEveryReaction = true;
  /** Long, because a client that is cut has confirmed nothing: on a slow link it would start the same replay forever. */
  readonly stallMs = 60_000;
  readonly #client: Client;
  readonly #account: Account;
  readonly #channels: Channels;
  readonly #probe: DeliveryProbe | null;
  readonly #edits: PendingEdits;
  #subscription: Subscription | null = null;
  /** Messages up to this log index are replayed. */
  #replayEnd = 0;
  /** The client has its account's messages up to this log index. */
  #authored = 0;
  #isMuted = false;
  /** Log index of the last event. */
  #written = 0;
  /** Revisions of messages that were read from the store with their edits applied, by msgid. */
  readonly #shownRevisions = new Map<string, number>();
  /** While a request runs: the account's first event and all after it, with their bytes in the outbox's window. */
  #held: { readonly event: Event; readonly bytes: number }[] | null = null;
  /** Events that this connection has caused and not yet received: their labels, by log index. */
  readonly #echoes = new Map<number, string | undefined>();
  #onCaughtUp: (() => void) | null = null;
  #replay = Promise.resolve();

  constructor(client: Client, account: Account, channels: Channels, probe: DeliveryProbe | null) {
    this.#client = client;
    this.#account = account;
    this.#channels = channels;
    this.#probe = probe;
    this.#edits = new PendingEdits(client.network.clock, (edit) => {
      if (!this.lags) client.output.push(...this.#linesOf(edit));
      this.#reportProgress();
    });
  }

  get lags(): boolean {
    return this.#client.output.transport.lags;
  }

  /** Delivers what follows the log index `after`, without the account's own messages up to `authored`. */
  start({ after, authored }: { after: number; authored: number }, session: string, hints: Hints): void {
    const { delivery } = this.#client.network;
    this.#replayEnd = delivery.hub.index;
    this.#authored = Math.min(authored, this.#replayEnd);
    this.#replay = new Promise((resolve) => {
      this.#onCaughtUp = resolve;
    });
    const ended = (): void => this.#client.disconnect('The session has ended');
    this.#subscription = new Subscription(delivery, {
      account: this.#account.id,
      session,
      after,
      sink: this,
      hints,
      ended,
    });
  }

  /** Resolves when the missed messages have been written, or the client has had its time to read them. */
  replayed(): Promise<void> {
    return atMost(this.#client.network.clock, limits.operationMs, this.#replay);
  }

  stop(): void {
    this.#subscription?.close();
    this.#subscription = null;
    this.#edits.flush();
    this.#onCaughtUp?.();
  }

  /** For a node that stops: leaves further events to the client's next node, but notes which of them the client writes itself. */
  mute(): void {
    this.#isMuted = true;
    this.#edits.flush();
    this.#onCaughtUp?.();
  }

  /**
   * Runs a request whose event is the response to the running command. Only the receipt tells that event from those of the account's other
   * connections, so they wait for it.
   */
  async echo(request: () => Promise<Success>): Promise<void> {
    this.#held = [];
    try {
      const receipt = await request();
      if ('index' in receipt) this.#echoes.set(receipt.index, this.#client.output.deferResponse());
    } finally {
      const held = this.#held;
      this.#held = null;
      // The window opens once all are written, so that no later event overtakes them.
      for (const { event } of held) this.#write(event, this.#textOf(event), 0);
      const bytes = held.reduce((sum, one) => sum + one.bytes, 0);
      this.#client.output.transport.write('', () => this.#subscription?.outbox.taken(bytes));
      this.#acknowledgeUpTo(this.#subscription?.outbox.position ?? Number.POSITIVE_INFINITY);
    }
    // The connection may close after this command.
    if (this.#isMuted) await this.#client.network.devices.flushWithin(commitMs);
  }

  push(push: Push): number {
    const { message, state } = push;
    if (state.editedMs !== undefined) {
      this.#shownRevisions.set(formatMsgid(message.conversation, message.sequence), state.revision ?? 0);
    }
    return this.#accept(push, push.fromName);
  }

  amended(push: AmendmentPush): number {
    if (this.#isMuted) return 0;
    const { conversation, sequence, revision, by } = push.entry;
    const isShown = revision <= (this.#shownRevisions.get(formatMsgid(conversation, sequence)) ?? 0);
    if (push.change.kind === 'text' && !isShown) this.#edits.add(push);
    if (push.change.kind === 'deleted') this.#edits.cancel(push);
    return this.#accept(push, by);
  }

  caughtUp(index: number): void {
    this.#shownRevisions.clear();
    if (this.#held === null) this.#acknowledgeUpTo(index);
    this.#onCaughtUp?.();
  }

  cut(code: ErrorCode, cause?: unknown): void {
    if (code === 'INTERNAL') {
      this.#client.abort(cause);
      return;
    }
    if (code === 'SLOW_READER') this.#client.network.counters.slowReaders += 1;
    this.#client.disconnect(errorTable[code].text);
  }

  #accept(event: Event, sender: string): number {
    const text = this.#textOf(event);
    const bytes = Buffer.byteLength(text);
    const held = this.#held;
    if (held !== null && (held.length > 0 || sender === this.#account.name)) held.push({ event, bytes });
    else this.#write(event, text, bytes);
    return bytes;
  }

  #write(event: Event, text: string, windowBytes: number): void {
    if (this.#isMuted) {
      this.#withhold(event);
      this.#subscription?.outbox.taken(windowBytes);
      return;
    }
    const { output, network } = this.#client;
    const index = indexOf(event);
    this.#acknowledgeUpTo(index - 1);
    this.#echoes.delete(index);
    if (text !== '') network.counters.pushes += 1;
    output.transport.write(text, () => {
      if (event.kind === 'message') {
        network.delivery.cursors.advance(
          this.#account.id,
          event.message.conversation,
          event.message.sequence,
        );
      }
      this.#subscription?.outbox.taken(windowBytes);
    });
    this.#written = index;
    this.#reportProgress();
  }

  #withhold(event: Event): void {
    if (event.kind !== 'message' || event.message.from !== this.#account.id) return;
    const { index, from, to } = event.message;
    const awaitsEcho = this.#client.output.has('echo-message') || to === from;
    this.#probe?.withheld(index, this.#echoes.has(index) && !awaitsEcho);
  }

  /** The device's cursor stays before an edit that waits, so that the next connection gets it. */
  #reportProgress(): void {
    this.#probe?.wrote(Math.min(this.#written, this.#edits.oldestIndex - 1));
  }

  /** Responds to commands that had no event, such as a repeated reaction. */
  #acknowledgeUpTo(position: number): void {
    const { output } = this.#client;
    for (const [index, label] of this.#echoes) {
      if (index > position) continue;
      this.#echoes.delete(index);
      output.push(...output.labelled(label, []));
    }
  }

  #textOf(event: Event): string {
    const { output } = this.#client;
    if (event.kind === 'amendment' && event.change.kind === 'text') return '';
    if (this.#echoes.has(indexOf(event))) return output.format(this.#echoOf(event));
    if (event.kind === 'amendment' || event.message.to !== null || event.message.index <= this.#replayEnd) {
      return output.format(this.#linesOf(event));
    }
    // Readers with the same capabilities share the text of a channel's message.
    const capabilities = formCapabilities.reduce((bits, name) => 2 * bits + Number(output.has(name)), 0);
    const form = `irc ${this.#channels.targetOf(event.message.conversation)} ${capabilities}`;
    event.forms[form] ??= output.format(this.#linesOf(event));
    return event.forms[form];
  }

  #echoOf(event: Event): readonly Outgoing[] {
    const { output } = this.#client;
    const lines = this.#linesOf(event);
    const isEchoed =
      output.has('echo-message') || (event.kind === 'amendment' && event.change.kind === 'deleted');
    const isToSelf = event.kind === 'message' && event.message.to === this.#account.id;
    return [
      ...output.labelled(this.#echoes.get(indexOf(event)), isEchoed ? lines : []),
      ...(isToSelf ? lines : []),
    ];
  }

  #linesOf(event: Event): readonly Outgoing[] {
    const { network, output } = this.#client;
    if (event.kind === 'amendment') {
      const { entry, change, comment } = event;
      const target = this.#channels.recipientOf(entry.conversation, entry.by);
      return target === null ? [] : amendmentLines(network, output, { ...entry, target, change, comment });
    }
    const { message, fromName, toName, state } = event;
    const target = message.to === null ? this.#channels.targetOf(message.conversation) : toName;
    if (target === null || state.deleted === true) return [];
    if (message.from === this.#account.id && message.index <= this.#authored && state.editedMs === undefined)
      return [];
    return messageLines(
      network,
      output,
      entryOf(message, fromName, target),
      message.index <= this.#replayEnd,
    );
  }
}

function indexOf(event: Event): number {
  return event.kind === 'message' ? event.message.index : event.entry.index;
}
