/**
 * Number of messages that each account has sent, and its delivery receipts. A receipt is created with its message, becomes due when the
 * receiver acknowledges that, and is deleted when the sender confirms it.
 */
import { limits } from '../../base/limits.ts';
import { NumberTable } from '../../base/number-table.ts';
import type { ChangeSet, Row } from '../rows/changes.ts';
import { encodeCounter, encodeReceipt, rowPrefix } from '../rows/row-codec.ts';
import type { FrozenState } from '../vocabulary/frozen-state.ts';
import type { AccountId, ConversationId, DeliveryReceipt, ReceiptData } from '../vocabulary/types.ts';

class Counter implements Row {
  readonly account: AccountId;
  noted = false;
  sent: number;

  constructor(account: AccountId, sent: number) {
    this.account = account;
    this.sent = sent;
  }

  get key(): string {
    return rowPrefix.counter + this.account;
  }

  encode(): Uint8Array {
    return encodeCounter(this.sent);
  }
}

class Receipt implements ReceiptData, Row {
  readonly key: string;
  readonly from: AccountId;
  readonly number: number;
  readonly to: AccountId;
  readonly conversation: ConversationId;
  readonly sequence: number;
  noted = false;
  due: boolean;

  constructor(data: ReceiptData) {
    this.key = `${rowPrefix.receipt}${data.from}/${data.number}`;
    this.from = data.from;
    this.number = data.number;
    this.to = data.to;
    this.conversation = data.conversation;
    this.sequence = data.sequence;
    this.due = data.due;
  }

  encode(): Uint8Array {
    return encodeReceipt(this);
  }
}

export class Senders {
  readonly #changes: ChangeSet;
  #sent = new NumberTable(1);
  /** The row that was written last. A sender's messages come in runs, so this saves a row and its key for each. */
  #lastCounter: Counter | null = null;
  /** By sender, then by number. */
  readonly #receipts = new Map<AccountId, Map<number, Receipt>>();
  /** Receipts that are not due yet, by conversation, then by sequence. */
  readonly #waiting = new Map<ConversationId, Map<number, Receipt>>();

  constructor(changes: ChangeSet) {
    this.#changes = changes;
  }

  /** Increments the counter and returns the new message's number. */
  count(account: AccountId): number {
    const sent = this.sentBy(account) + 1;
    this.#setSent(account, sent);
    return sent;
  }

  /** Imports the counter of an account. */
  startAt(account: AccountId, sent: number): void {
    if (sent > 0) this.#setSent(account, sent);
  }

  sentBy(account: AccountId): number {
    return countIn(this.#sent, account);
  }

  /** Later changes do not affect it. */
  frozen(): Pick<FrozenState, 'sentBy' | 'receiptsOf'> {
    const sent = this.#sent.copy();
    const receipts = new Map<AccountId, readonly ReceiptData[]>();
    for (const [account, own] of this.#receipts)
      receipts.set(
        account,
        Array.from(own.values(), (receipt) => ({ ...receipt })),
      );
    return {
      sentBy: (account) => countIn(sent, account),
      receiptsOf: (account) => receipts.get(account)?.toSorted((a, b) => a.number - b.number) ?? [],
    };
  }

  isWaitedFor(conversation: ConversationId, sequence: number): boolean {
    return this.#waiting.get(conversation)?.has(sequence) ?? false;
  }

  hasReceipt(account: AccountId, number: number): boolean {
    return this.#receipts.get(account)?.has(number) ?? false;
  }

  /** Whether the account has the maximum number of receipts. */
  isFull(account: AccountId): boolean {
    return (this.#receipts.get(account)?.size ?? 0) >= limits.receiptsPerAccount;
  }

  expect(receipt: DeliveryReceipt, due = false): void {
    const row = new Receipt({ ...receipt, due });
    this.#insert(row);
    this.#changes.put(row);
  }

  /** Makes the receipt of a delivered message due. Null if there is none. */
  settle(conversation: ConversationId, receiver: AccountId, sequence: number): DeliveryReceipt | null {
    const receipt = this.#waiting.get(conversation)?.get(sequence);
    return receipt?.to === receiver ? this.#makeDue(receipt) : null;
  }

  /** Does the same for all messages up to `sequence`, ascending. */
  settleUpTo(
    conversation: ConversationId,
    receiver: AccountId,
    sequence: number,
  ): readonly DeliveryReceipt[] {
    const waiting = this.#waiting.get(conversation);
    if (waiting === undefined) return none;
    const reached = [...waiting.values()].filter(
      (receipt) => receipt.sequence <= sequence && receipt.to === receiver,
    );
    reached.sort((a, b) => a.sequence - b.sequence);
    return reached.map((receipt) => this.#makeDue(receipt));
  }

  /** Deletes a due receipt that its sender has seen. */
  confirm(account: AccountId, number: number): void {
    const receipt = this.#receipts.get(account)?.get(number);
    if (receipt?.due === true) this.#remove(receipt);
  }

  dueOf(account: AccountId): readonly DeliveryReceipt[] {
    const due = [...(this.#receipts.get(account)?.values() ?? [])].filter((receipt) => receipt.due);
    return due.sort((a, b) => a.number - b.number);
  }

  /** Deletes the receipt of a deleted message. */
  forgetMessage(conversation: ConversationId, sequence: number): void {
    const receipt = this.#waiting.get(conversation)?.get(sequence);
    if (receipt !== undefined) this.#remove(receipt);
  }

  /** Deletes receipts that can no longer become due. */
  forgetConversation(conversation: ConversationId): void {
    for (const receipt of [...(this.#waiting.get(conversation)?.values() ?? [])]) this.#remove(receipt);
  }

  remove(account: AccountId): void {
    for (const receipt of [...(this.#receipts.get(account)?.values() ?? [])]) this.#remove(receipt);
    this.#lastCounter = null;
    if (this.#sent.delete(account)) this.#changes.delete(new Counter(account, 0));
  }

  restore(counters: readonly (readonly [AccountId, number])[], receipts: readonly ReceiptData[]): void {
    this.#sent = new NumberTable(1, counters.length);
    for (const [account, sent] of counters) this.#sent.set(this.#sent.add(account), 0, sent);
    for (const data of receipts) this.#insert(new Receipt(data));
  }

  *rows(): Iterable<Row> {
    for (const account of this.#sent.keys()) yield new Counter(account, this.sentBy(account));
    for (const receipts of this.#receipts.values()) yield* receipts.values();
  }

  clear(): void {
    this.#sent = new NumberTable(1);
    this.#lastCounter = null;
    this.#receipts.clear();
    this.#waiting.clear();
  }

  #setSent(account: AccountId, sent: number): void {
    const known = this.#sent.positionOf(account);
    this.#sent.set(known < 0 ? this.#sent.add(account) : known, 0, sent);
    if (this.#lastCounter?.account === account) this.#lastCounter.sent = sent;
    else this.#lastCounter = new Counter(account, sent);
    this.#changes.put(this.#lastCounter);
  }

  #insert(receipt: Receipt): void {
    const own = this.#receipts.get(receipt.from);
    if (own === undefined) this.#receipts.set(receipt.from, new Map([[receipt.number, receipt]]));
    else own.set(receipt.number, receipt);
    if (receipt.due) return;
    const waiting = this.#waiting.get(receipt.conversation);
    if (waiting === undefined) {
      this.#waiting.set(receipt.conversation, new Map([[receipt.sequence, receipt]]));
    } else waiting.set(receipt.sequence, receipt);
  }

  #makeDue(receipt: Receipt): Receipt {
    receipt.due = true;
    this.#stopWaiting(receipt);
    this.#changes.put(receipt);
    return receipt;
  }

  #remove(receipt: Receipt): void {
    this.#stopWaiting(receipt);
    const own = this.#receipts.get(receipt.from);
    own?.delete(receipt.number);
    if (own?.size === 0) this.#receipts.delete(receipt.from);
    this.#changes.delete(receipt);
  }

  #stopWaiting(receipt: Receipt): void {
    const waiting = this.#waiting.get(receipt.conversation);
    if (waiting?.get(receipt.sequence) === receipt) waiting.delete(receipt.sequence);
    if (waiting?.size === 0) this.#waiting.delete(receipt.conversation);
  }
}

function countIn(sent: NumberTable, account: AccountId): number {
  const position = sent.positionOf(account);
  return position < 0 ? 0 : sent.get(position, 0);
}

const none: readonly DeliveryReceipt[] = [];
