/**
 * Keeps clients from taking the last file descriptors of the process, on Linux. A node that cannot open a file of its log exits, and its
 * clients would then do the same to the next one.
 */
import { existsSync, readFileSync } from 'node:fs';
import type { Server, Socket } from 'node:net';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Counters } from './counters.ts';

const limitsPath = '/proc/self/limits';
/** For the stores, files and peers; at most a quarter of the limit. */
const reservedDescriptors = 256;
const alarmMs = 10 * 60_000;

export class DescriptorReserve {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #counters: Counters;
  readonly #limit = openFilesLimit();
  #refusedMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, logger: Logger, counters: Counters) {
    this.#clock = clock;
    this.#logger = logger;
    this.#counters = counters;
  }

  /** The kernel hands out the lowest free descriptor, so one in the reserve shows that all others are in use. */
  guard(server: Server): void {
    const firstReserved = this.#limit - Math.min(reservedDescriptors, this.#limit / 4);
    server.on('connection', (socket) => {
      if (descriptorOf(socket) >= firstReserved) this.#refuse(socket);
    });
  }

  alarms(): readonly string[] {
    return this.#hasRefusedRecently ? [this.#alarm] : [];
  }

  get #hasRefusedRecently(): boolean {
    return this.#clock.monotonicMs() - this.#refusedMs < alarmMs;
  }

  get #alarm(): string {
    return `open files: connections were refused near the limit of ${this.#limit}; raise it (ulimit -Hn, LimitNOFILE) and restart this node`;
  }

  #refuse(socket: Socket): void {
    if (!this.#hasRefusedRecently) this.#logger.warn({}, this.#alarm);
    this.#refusedMs = this.#clock.monotonicMs();
    this.#counters.connectionsRefused += 1;
    socket.destroy();
  }
}

function openFilesLimit(): number {
  const limits = existsSync(limitsPath) ? readFileSync(limitsPath, 'utf8') : '';
  return Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? Number.POSITIVE_INFINITY);
}

/** Node.js has no public API for a socket's descriptor. -1 if the socket is closed. */
function descriptorOf(socket: Socket & { readonly _handle?: { readonly fd?: number } | null }): number {
  return socket._handle?.fd ?? -1;
}
