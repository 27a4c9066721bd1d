/**
 * Moves the clients of a crowded node that stops, a few at a time. Each is served here until another node has welcomed it. All at once, they
 * would wait for each other's welcomes, as after a crash.
 */
import type { Clock } from '../../base/clock.ts';

export const drainTimings = {
  stepMs: 50,
  /** Clients are asked this far apart, but all within `maxSpreadMs`. */
  perClientMs: 4,
  maxSpreadMs: 16_000,
  /** The drain ends when no client has left for this long. */
  stalledMs: 4_000,
  /** Below the 30 s after which systemd or the container runtime kills a stopping node. */
  maxMs: 20_000,
} as const;

export interface MovableSession {
  /** From its welcome until it closes. */
  readonly isOpen: boolean;
  askToMove(): void;
  close(code: 'GOING_AWAY'): void;
}

/** Resolves with the number of sessions that are still open. */
export async function drainCrowd(clock: Clock, sessions: readonly MovableSession[]): Promise<number> {
  const { stepMs, perClientMs, maxSpreadMs, stalledMs, maxMs } = drainTimings;
  // No client may move here by its standby connection.
  for (const session of sessions) if (!session.isOpen) session.close('GOING_AWAY');
  const open = sessions.filter(({ isOpen }) => isOpen);
  const intervalMs = Math.min(perClientMs, maxSpreadMs / open.length);
  const startMs = clock.monotonicMs();
  let moving: MovableSession[] = [];
  let asked = 0;
  let elapsedMs = 0;
  let endMs: number = stalledMs;
  while ((asked < open.length || moving.length > 0) && elapsedMs < endMs) {
    // Paced by elapsed time instead of by steps, because a busy node's timers fire late.
    for (const session of open.slice(asked, Math.ceil((elapsedMs + stepMs) / intervalMs))) {
      session.askToMove();
      moving.push(session);
      asked++;
    }
    await new Promise<void>((resolve) => clock.after(stepMs, resolve));
    elapsedMs = clock.monotonicMs() - startMs;
    const staying = moving.filter(({ isOpen }) => isOpen);
    if (staying.length < moving.length) endMs = Math.min(maxMs, elapsedMs + stalledMs);
    moving = staying;
  }
  return open.filter(({ isOpen }) => isOpen).length;
}
