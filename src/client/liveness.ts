/** When to ping a silent connection, and when to give it up. Pure. */
import { limits } from '../base/limits.ts';
import type { NativeEvent } from '../protocol/native.ts';
import { timings } from './timings.ts';

export interface LinkActivity {
  /** Monotonic time of the last frame received. */
  readonly receivedMs: number;
  /** When the unanswered ping was sent; null when there is none. */
  readonly pingedMs: number | null;
  /** `NetworkDelay.expectedMs` at the time of that ping. */
  readonly expectedMs: number;
  /** Lengthens the timeouts; only a little while the client waits for an answer. */
  readonly slackMs: number;
  /** Nothing was received since a report that `suggestsHang`. */
  readonly isSuspected: boolean;
  readonly unansweredPings: number;
}

/** `probe`: look for another connection and keep this one meanwhile. */
export type Liveness = 'alive' | 'ping' | 'probe' | 'dead';

/**
 * `waitingSinceMs`: when the oldest unanswered request was sent; null when there is none. `isProbing`: another connection is already
 * sought. `isLate`: this process was held up, so the answer may be here, unread.
 */
export function checkLiveness(
  signs: LinkActivity,
  waitingSinceMs: number | null,
  isProbing: boolean,
  isLate: boolean,
  nowMs: number,
): Liveness {
  if (nowMs < nextCheckMs(signs, waitingSinceMs, isProbing)) return 'alive';
  if (signs.pingedMs === null) return 'ping';
  if (isProbing) return 'dead';
  // In a hidden tab every check can be late, so lateness excuses only a limited silence, and a suspect only once.
  if (signs.isSuspected && signs.unansweredPings > 1) return 'probe';
  const excusedMs = timings.silentMs + signs.slackMs * timings.silentSlackFactor;
  return isLate && signs.pingedMs - signs.receivedMs < excusedMs ? 'ping' : 'probe';
}

/** Until then, `checkLiveness` returns `alive`. */
export function nextCheckMs(
  { receivedMs, pingedMs, expectedMs, slackMs, isSuspected }: LinkActivity,
  waitingSinceMs: number | null,
  isProbing: boolean,
): number {
  const isBusy = waitingSinceMs !== null;
  const delayMs = expectedMs * timings.delayFactor.pong;
  if (pingedMs !== null && isProbing)
    return pingedMs + timings.silentMs + Math.max(slackMs * timings.silentSlackFactor, delayMs);
  if (pingedMs !== null) {
    const shortMs = isSuspected ? timings.suspectPongMs : timings.busyPongMs;
    const pongMs =
      isBusy || isSuspected ? shortMs + slackMs * timings.busySlackShare : timings.idlePongMs + slackMs;
    return pingedMs + Math.max(pongMs, delayMs);
  }
  return isBusy
    ? Math.max(receivedMs, waitingSinceMs) + timings.busySilenceMs
    : receivedMs + timings.idleSilenceMs + slackMs;
}

/** What a node tells its standby connections. */
export type FaultReport = Extract<NativeEvent, { readonly ev: 'leader' | 'silent' }>;

/** A leader that the node in use has not announced may have replaced it. Under a large crowd, overload alone can cause an election. */
export function suggestsHang(
  report: FaultReport,
  inUse: { readonly node: number | null; readonly leader: number | null; readonly crowd: number },
): boolean {
  if (report.ev === 'silent') return report.node === inUse.node;
  return report.leader !== inUse.leader && inUse.crowd < limits.largeCrowdConnections;
}
