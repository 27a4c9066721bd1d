import type { AccountId, ConversationId } from '../../chat/vocabulary/types.ts';
import type { ConversationView } from '../../chat/vocabulary/view.ts';
import { markerLine } from './channel-lines.ts';
import { lastSentBy, timeOf } from './history.ts';
import type { Network } from './network.ts';
import type { Output } from './output.ts';

/** Translates between the account's read cursors, which are sequences, and the read markers of one client, which are times. */
export class ReadMarkers {
  readonly #network: Network;
  readonly #output: Output;
  readonly #account: AccountId;
  /** The highest sequence that the client knows as read. */
  readonly #known = new Map<ConversationId, number>();

  constructor(network: Network, output: Output, account: AccountId) {
    this.#network = network;
    this.#output = output;
    this.#account = account;
  }

  /** Marks the messages sent by that time as read. */
  async advance(conversation: ConversationView, wallMs: number): Promise<void> {
    const { cursors } = this.#network.delivery;
    const sequence = await lastSentBy(this.#network, this.#account, conversation, wallMs);
    if (sequence <= conversation.read(this.#account)) return;
    this.#raise(conversation.id, sequence);
    cursors.markRead(this.#account, conversation.id, sequence);
    await cursors.flush();
  }

  /** Tells the client of a cursor that another connection has moved. */
  async announce(id: ConversationId, target: string): Promise<void> {
    const conversation = this.#network.view.conversation(id);
    if (conversation === undefined || !this.#output.has('draft/read-marker')) return;
    const sequence = conversation.read(this.#account);
    if (!this.#raise(id, sequence)) return;
    const readMs = await timeOf(this.#network, conversation, sequence);
    // A later marker may have overtaken this one.
    if (readMs !== null && this.#known.get(id) === sequence)
      this.#output.push(markerLine(this.#output, target, readMs));
  }

  #raise(id: ConversationId, sequence: number): boolean {
    if (sequence <= (this.#known.get(id) ?? 0)) return false;
    this.#known.set(id, sequence);
    return true;
  }
}
