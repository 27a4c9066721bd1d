import { atMost, type Clock } from '../../base/clock.ts';
import type { Command } from '../../chat/commands/registry.ts';
import type { AccountId, Result } from '../../chat/vocabulary/types.ts';
import type { Reply } from '../../protocol/requests.ts';
import type { SharedFloods } from './shared-floods.ts';

/** The library waits this long, beyond the limit of an operation, before it repeats a request. */
export const maxReceiptDelayMs = 2_000;
/** More than a person writes or pastes during a flood. */
export const maxOverdue = 256;

const refusedKinds = new Set<Command['kind']>(['send', 'edit-message', 'delete-message', 'react']);

/** Slows down writers who are faster than the delivery to their readers: by late receipts, which keep the order, and then by refusals. */
export class WriterPacer {
  readonly #floods: Pick<SharedFloods, 'endOf'>;
  readonly #clock: Clock;
  /** For each account, the receipts that were delayed by the full `maxReceiptDelayMs` in floods that still last. */
  readonly #overdue = new Map<AccountId, number>();

  constructor(floods: Pick<SharedFloods, 'endOf'>, clock: Clock) {
    this.#floods = floods;
    this.#clock = clock;
  }

  refuses(account: AccountId, command: Command): boolean {
    return (this.#overdue.get(account) ?? 0) >= maxOverdue && refusedKinds.has(command.kind);
  }

  delay(account: AccountId | undefined, result: Result, reply: Reply): Reply | Promise<Reply> {
    const receipt = result.ok ? result.receipt : null;
    if (receipt?.kind !== 'sent' && receipt?.kind !== 'amended') return reply;
    const end = this.#floods.endOf(receipt.conversation);
    if (end === null) return reply;
    return atMost(this.#clock, maxReceiptDelayMs, end).then(() => {
      const isOverdue = this.#floods.endOf(receipt.conversation) === end;
      if (isOverdue && account !== undefined) {
        this.#count(account, 1);
        void end.then(() => this.#count(account, -1));
      }
      return reply;
    });
  }

  #count(account: AccountId, change: number): void {
    const count = (this.#overdue.get(account) ?? 0) + change;
    if (count === 0) this.#overdue.delete(account);
    else this.#overdue.set(account, count);
  }
}
