/**
 * The interface between the benchmark and the measured system: a target runs servers and names the driver that the load child uses. Other
 * systems can be compared by adding a target.
 */
export interface BenchTarget {
  readonly name: string;
  readonly driver: DriverName;
  /** Settings with which the driver finds the servers. Plain data, because they are sent to another process. */
  readonly settings: DriverSettings;
  /** A program that follows the orders in place of the load child. */
  readonly loadCommand?: readonly [program: string, ...args: string[]];
  /** Processes of the servers, for their CPU time. */
  pids(): readonly number[];
  /** Processes that go on working after the load has ended. A comparison stops them while it measures other systems. */
  backgroundPids?(): readonly number[];
  /** Puts on the disk what the servers have not synced. Otherwise the kernel does that later, and stalls the syncs of another system. */
  flush?(): Promise<unknown>;
  /** Describes what makes an acknowledged write durable. */
  readonly durability: string;
}

export interface DriverSettings extends LoadSettings {
  readonly nodes: readonly { readonly host: string; readonly port: number }[];
}

export interface LoadSettings {
  readonly connections: number;
  readonly valueBytes: number;
  /** Only the driver `conclave` sends words: the other systems compress nothing, and a fan-out stores little. */
  readonly text: 'words' | 'one letter';
  /** Groups among which the driver `conclave` spreads its messages. Without them, each connection writes to one direct conversation. */
  readonly conversations?: number | undefined;
  /** Connections that receive each message; 0 without this measurement. */
  readonly readers: number;
}

/** A driver of the load child, which lists them. */
export type DriverName = 'conclave' | 'fan-out' | 'bare-fan-out' | 'etcd' | 'jetstream' | 'nats-library';

export type OpenDriver = (settings: DriverSettings) => Promise<LoadDriver>;

export interface LoadDriver {
  /** Makes one durable write over connection `slot % connections`. Rejects unless the servers acknowledge it. */
  send(slot: number): Promise<void>;
  close(): void;
}

/** Parent → load child, which ends with its input. Orders and answers are lines of JSON. */
export type Order =
  | { readonly kind: 'open'; readonly driver: DriverName; readonly settings: DriverSettings }
  | {
      readonly kind: 'measure';
      readonly inFlight: number;
      readonly warmUpMs: number;
      readonly measureMs: number;
    };

/** Load child → parent. */
export type Answer =
  | { readonly kind: 'opened' }
  /** The warm-up has ended and the measurement begins. */
  | { readonly kind: 'begun' }
  | ({ readonly kind: 'measured' } & Measured)
  | { readonly kind: 'failed'; readonly text: string };

export interface Measured {
  readonly done: number;
  readonly elapsedMs: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly largestMs: number;
  /** CPU time of the load child during the measurement. */
  readonly cpuMs: number;
}
