import { constants, PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Clock, Timer } from './clock.ts';
import { MIB } from './limits.ts';

const softLimitBytes = 128 * MIB;
const growthPercent = { min: 30, max: 300 } as const;
/** Short, because an import can double the heap in seconds, and a larger heap needs a lower percentage. */
const checkMs = 1_000;
const surgeMs = 10_000;
/** Full collections between two checks. */
const frequentCollections = 3;
/**
 * V8 frees short-lived buffers in a young collection once they take 32 MiB. With less headroom, a full collection comes first, again and again
 * while a backup or the like passes through.
 */
const bufferRoomBytes = 48 * MIB;
const largeHeapBytes = 80 * MIB;
/** A semi-space that holds more has reached 16 MiB, since it grows by doubling. */
const fullSemiSpaceBytes = 12 * MIB;

/**
 * Lets heap and buffers together grow to `softLimitBytes` between full garbage collections, within `growthPercent`. V8's own headroom is a
 * multiple of the heap, and new buffers count towards it: a small heap is collected often under load, and a large one grows to four times its
 * size. Frequent collections get `bufferRoomBytes` instead if that is more. V8 reads the flag anew after each collection.
 */
export class HeapGrowth {
  readonly #clock: Clock;
  readonly #setFlag: (flag: string) => void;
  #timer: Timer | null = null;
  #collections = 0;

  constructor(clock: Clock, setFlag = setFlagsFromString) {
    this.#clock = clock;
    this.#setFlag = setFlag;
    onFullCollection(() => this.#collections++);
    this.#steer();
  }

  /** Many long-lived objects are about to be created, so full collections would free little. Allows the most growth for a while. */
  expectSurge(): void {
    this.#allow(growthPercent.max, surgeMs);
  }

  #steer(): void {
    const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics();
    const leastBytes = this.#collections >= frequentCollections ? bufferRoomBytes : 0;
    this.#collections = 0;
    const roomBytes = Math.max(leastBytes, softLimitBytes - bufferBytes - heapBytes);
    const percent = Math.round((100 * roomBytes) / heapBytes);
    this.#allow(Math.min(growthPercent.max, Math.max(growthPercent.min, percent)), checkMs);
  }

  #allow(percent: number, forMs: number): void {
    this.#setFlag(`--heap-growing-percent=${percent}`);
    this.#timer?.cancel();
    this.#timer = this.#clock.after(forMs, () => this.#steer(), forMs);
  }
}

function onFullCollection(listener: () => void): void {
  new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) {
      const { detail } = entry as { readonly detail?: { readonly kind: number } };
      if (detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR) listener();
    }
  }).observe({ type: 'gc' });
}

/** V8 would discard code that has not run for a few collections, such as that of an election. */
export function keepCompiledCode(): void {
  setFlagsFromString('--no-flush-bytecode');
}

/**
 * Turns off pretenuring: V8 creates objects in the old generation if most earlier ones from the same place in the code survived a collection.
 * It sometimes decides so for short-lived objects, whose buffers then stay until a full collection.
 */
export function keepNewObjectsYoung(): void {
  setFlagsFromString('--no-allocation-site-pretenuring');
}

/**
 * For whatever starts a node: allows a young generation of 32 MiB. V8's own limit follows the memory of the machine or container, and is 2 MiB
 * with 512 MiB. Many objects of a message then survive into the old generation. The limit cannot be changed after the start.
 */
export const youngGenerationFlag = '--max-semi-space-size=16';

/**
 * Stops the growth of the young generation at 32 MiB in a node that was started without that flag; V8 allows up to 128 MiB.
 * A generation that has shrunk may grow again.
 */
export function limitYoungGeneration(): void {
  let wasFull = false;
  new PerformanceObserver(() => {
    const young = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space');
    const isFull =
      young !== undefined && young.space_used_size + young.space_available_size > fullSemiSpaceBytes;
    if (isFull !== wasFull) setFlagsFromString(`--semi-space-growth-factor=${isFull ? 1 : 2}`);
    wasFull = isFull;
  }).observe({ type: 'gc' });
}

/** Loading a large state leaves almost as much garbage, which a busy node would keep for minutes. Blocks the thread. */
export function collectStartupGarbage(): void {
  if (getHeapStatistics().used_heap_size < largeHeapBytes) return;
  // This collection sets the limit for the next one.
  setFlagsFromString(`--heap-growing-percent=${growthPercent.min}`);
  setFlagsFromString('--expose-gc');
  runInNewContext('gc()');
}
