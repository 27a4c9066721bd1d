import { atMost, type Clock } from '../../base/clock.ts';
import type { Command } from '../../chat/commands/registry.ts';
import type { AccountId, ConversationId, Result } from '../../chat/vocabulary/types.ts';
import { weightOfCommand } from '../../delivery/weight.ts';
import type { Reply } from '../../protocol/requests.ts';
import type { FanOutLimit } from './fan-out-limit.ts';
import type { SharedFloods } from './shared-floods.ts';

/** The library waits this long, beyond the limit of an operation, before it repeats a request. */
export const maxReceiptDelayMs = 2_000;
/** By weight. More than a person writes or pastes during a flood. */
export const maxOverdue = 256;

const refusedKinds = new Set<Command['kind']>(['send', 'edit-message', 'delete-message', 'react']);

/** Slows down writers who are faster than the delivery to their readers: by late receipts, which keep the order, and then by refusals. */
export class WriterPacer {
  readonly #floods: Pick<SharedFloods, 'endOf'>;
  readonly #limit: FanOutLimit;
  readonly #clock: Clock;
  /** For each account, the weight of the messages whose receipts were delayed by the full `maxReceiptDelayMs` in floods that still last. */
  readonly #overdue = new Map<AccountId, number>();

  constructor(floods: Pick<SharedFloods, 'endOf'>, limit: FanOutLimit, clock: Clock) {
    this.#floods = floods;
    this.#limit = limit;
    this.#clock = clock;
  }

  refuses(account: AccountId, command: Command): boolean {
    const isOverdue = (this.#overdue.get(account) ?? 0) >= maxOverdue;
    return (isOverdue || this.#limit.isFarAhead(account)) && refusedKinds.has(command.kind);
  }

  delay(
    account: AccountId | undefined,
    command: Command,
    result: Result,
    reply: Reply,
  ): Reply | Promise<Reply> {
    const receipt = result.ok ? result.receipt : null;
    if (receipt?.kind !== 'sent' && receipt?.kind !== 'amended') return reply;
    const { conversation } = receipt;
    const limitMs = account === undefined ? 0 : this.#limit.charge(account, conversation, command);
    if (limitMs === 0 && this.#floods.endOf(conversation) === null) return reply;
    const weight = weightOfCommand(command);
    return this.#wait(account, conversation, weight, Math.min(limitMs, maxReceiptDelayMs)).then(() => reply);
  }

  async #wait(
    account: AccountId | undefined,
    conversation: ConversationId,
    weight: number,
    limitMs: number,
  ): Promise<void> {
    if (limitMs > 0) await new Promise<void>((resolve) => this.#clock.after(limitMs, resolve));
    const end = this.#floods.endOf(conversation);
    if (end === null) return;
    await atMost(this.#clock, maxReceiptDelayMs - limitMs, end);
    if (this.#floods.endOf(conversation) !== end || account === undefined) return;
    this.#count(account, weight);
    void end.then(() => this.#count(account, -weight));
  }

  #count(account: AccountId, change: number): void {
    const count = (this.#overdue.get(account) ?? 0) + change;
    if (count === 0) this.#overdue.delete(account);
    else this.#overdue.set(account, count);
  }
}
