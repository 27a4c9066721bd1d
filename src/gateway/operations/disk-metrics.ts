/** Disk latency and volume for Prometheus. The log and the state store report to it before the gateway exists. */
import { Counter, Histogram } from '@prometheus-io/client';

/** In seconds: from a fast NVMe disk to delays that cause elections. */
const buckets = [0.000_25, 0.000_5, 0.001, 0.002_5, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5];

/** Counting a log write at once would delay its commit. So they are counted in groups of this size, and when the metrics are read. */
const groupWrites = 256;

interface Written {
  readonly durationMs: number;
  readonly bytes: number;
}

export class DiskMetrics {
  readonly #uncounted: Written[] = [];
  readonly #sync = new Histogram({
    name: 'conclave_log_sync_seconds',
    help: 'Duration of a log write with its fsync, shared by all waiting appends.',
    buckets,
    registers: [],
    collect: () => this.#countLogWrites(),
  });
  readonly #logBytes = new Counter({
    name: 'conclave_log_written_bytes_total',
    help: 'Bytes written to the log.',
    registers: [],
    collect: () => this.#countLogWrites(),
  });
  readonly #flush = new Histogram({
    name: 'conclave_state_flush_seconds',
    help: 'Duration of a synced write of the applied state.',
    buckets,
    registers: [],
  });
  readonly #stateBytes = new Counter({
    name: 'conclave_state_written_bytes_total',
    help: 'Bytes of the applied state written.',
    registers: [],
  });
  readonly all = [this.#sync, this.#logBytes, this.#flush, this.#stateBytes] as const;

  readonly onLogWrite = (written: Written): void => {
    if (this.#uncounted.push(written) >= groupWrites) this.#countLogWrites();
  };

  readonly onBatch = ({ durationMs, bytes }: Written): void => {
    this.#flush.observe(durationMs / 1_000);
    this.#stateBytes.inc(bytes);
  };

  #countLogWrites(): void {
    for (const { durationMs, bytes } of this.#uncounted.splice(0)) {
      this.#sync.observe(durationMs / 1_000);
      this.#logBytes.inc(bytes);
    }
  }
}
