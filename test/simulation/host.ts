/** One run of one process. Its timers end with it and wait while it is paused. Its clocks may be wrong. */
import type { Clock, Timer } from '../../src/base/clock.ts';
import { type EventHost, QUANTUM_MS, type World, type WorldEvent } from './world.ts';

/** Correct wall time at the start of a run. */
export const EPOCH_MS = 1_700_000_000_000;

/** Clock faults of a machine; they outlive its processes. */
export interface ClockFaults {
  /** Offset of the wall clock. */
  wallSkewMs: number;
  /** Speed of both clocks; 1 is correct. */
  rate: number;
}

export class Host implements EventHost {
  readonly world: World;
  /** For the trace: the node's number, or a higher one for a client. */
  readonly number: number;
  readonly name: string;
  /** In world time. */
  readonly startedMs: number;
  readonly clock: Clock;
  readonly backlog: WorldEvent[] = [];
  #isAlive = true;
  #isPaused = false;

  constructor(world: World, number: number, name: string, faults: ClockFaults) {
    this.world = world;
    this.number = number;
    this.name = name;
    this.startedMs = world.nowMs;
    this.clock = new HostClock(this, faults);
  }

  get isAlive(): boolean {
    return this.#isAlive;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  kill(): void {
    this.#isAlive = false;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.world.resume(this.backlog.splice(0));
  }
}

/** Monotonic time starts with the process and continues across rate changes, so it never runs backwards. */
class HostClock implements Clock {
  readonly #host: Host;
  readonly #faults: ClockFaults;
  /** Start of the current rate: in world time, and in the time of this clock. */
  #sinceMs: number;
  #baseMs = 0;
  #rate: number;

  constructor(host: Host, faults: ClockFaults) {
    this.#host = host;
    this.#faults = faults;
    this.#sinceMs = host.world.nowMs;
    this.#rate = faults.rate;
  }

  monotonicMs(): number {
    const { nowMs } = this.#host.world;
    const elapsedMs = this.#baseMs + (nowMs - this.#sinceMs) * this.#rate;
    if (this.#rate !== this.#faults.rate) {
      this.#baseMs = elapsedMs;
      this.#sinceMs = nowMs;
      this.#rate = this.#faults.rate;
    }
    return Math.floor(elapsedMs / QUANTUM_MS) * QUANTUM_MS;
  }

  wallMs(): number {
    return EPOCH_MS + this.#host.world.nowMs + this.#faults.wallSkewMs;
  }

  after(delayMs: number, action: () => void): Timer {
    const { rate } = this.#faults;
    // Rounds up: a timer that fired early would find nothing due and rearm itself forever.
    const realMs = rate === 1 ? delayMs : delayMs / rate + 2 * QUANTUM_MS;
    return this.#host.world.after(realMs, 'timer', this.#host, action);
  }
}
