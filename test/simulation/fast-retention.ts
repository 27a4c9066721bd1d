/** Retention within seconds: the program's scheduler with a faster clock. */
import type { Clock } from '../../src/base/clock.ts';
import {
  checkMs,
  RetentionScheduler,
  type RetentionSchedulerOptions,
} from '../../src/gateway/retention-scheduler.ts';

const fastCheckMs = 500;

export function startFastRetention(options: RetentionSchedulerOptions): RetentionScheduler {
  const { clock } = options;
  const fastClock: Clock = {
    monotonicMs: () => clock.monotonicMs(),
    wallMs: () => clock.wallMs(),
    after: (delayMs, action) => clock.after(delayMs === checkMs ? fastCheckMs : delayMs, action),
  };
  return new RetentionScheduler({ ...options, clock: fastClock });
}
