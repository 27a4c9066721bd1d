/** Limits the deliveries that one account causes. Otherwise a bot commits thousands of messages before another node can report a flood. */
import type { Clock } from '../../base/clock.ts';
import type { Command } from '../../chat/commands/registry.ts';
import type { AccountId, ConversationId } from '../../chat/vocabulary/types.ts';
import type { ChatView } from '../../chat/vocabulary/view.ts';
import type { Presence } from '../../delivery/presence.ts';
import { weightOfCommand } from '../../delivery/weight.ts';

/** By weight; about 10 Gbit/s. */
export const deliveriesPerMs = 4_000;
/** An account may be this far ahead of the rate before its receipts wait. */
export const burstMs = 50;
/** This far beyond its burst, an account is refused: late receipts do not slow down a program with many messages in flight. */
export const maxAheadMs = 2_000;
/** Bounds the time for which it is refused, since the readers are only estimated. */
const maxCountedMs = 2 * maxAheadMs;
/** Smaller conversations are not counted, which keeps the usual path fast. */
export const minReaders = 256;

export interface FanOutLimitPorts {
  readonly view: Pick<ChatView, 'conversation'>;
  readonly presence: Pick<Presence, 'onlineAtMost'>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
}

export class FanOutLimit {
  readonly #ports: FanOutLimitPorts;
  /** Account → when its deliveries would be done at the limit's rate. */
  readonly #doneAtMs = new Map<AccountId, number>();
  #allDoneAtMs = 0;

  constructor(ports: FanOutLimitPorts) {
    this.#ports = ports;
  }

  /** Counts one message or amendment, and returns how long its receipt should wait. */
  charge(account: AccountId, conversation: ConversationId, command: Command): number {
    const readers = this.#readersAtMost(conversation);
    if (readers < minReaders) return 0;
    const nowMs = this.#ports.clock.monotonicMs();
    if (nowMs >= this.#allDoneAtMs) this.#doneAtMs.clear();
    const costMs = (readers * weightOfCommand(command)) / deliveriesPerMs;
    const startMs = Math.max(nowMs, this.#doneAtMs.get(account) ?? 0);
    const doneAtMs = Math.min(startMs + costMs, nowMs + maxCountedMs);
    this.#doneAtMs.set(account, doneAtMs);
    this.#allDoneAtMs = Math.max(this.#allDoneAtMs, doneAtMs);
    return Math.max(0, doneAtMs - nowMs - burstMs);
  }

  isFarAhead(account: AccountId): boolean {
    const doneAtMs = this.#doneAtMs.get(account);
    return doneAtMs !== undefined && doneAtMs - this.#ports.clock.monotonicMs() > burstMs + maxAheadMs;
  }

  #readersAtMost(id: ConversationId): number {
    const online = this.#ports.presence.onlineAtMost;
    if (online < minReaders) return online;
    const conversation = this.#ports.view.conversation(id);
    if (conversation?.kind === 'group') return Math.min(online, conversation.memberCount);
    return conversation?.kind === 'lobby' ? online : 2;
  }
}
