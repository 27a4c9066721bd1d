/** Status of a failover: which node failed, who leads now, how long it took, and whether anything was lost. */
import { limits } from '../../base/limits.ts';
import type { Status } from '../../client/status.ts';

export type FailoverStatus =
  /** `node`: the one that failed; null if unknown. */
  | { readonly kind: 'connecting'; readonly node: number | null; readonly sinceMs: number }
  /** No node answers, or there has been no leader for longer than an election takes. */
  | { readonly kind: 'unreachable'; readonly node: number | null; readonly sinceMs: number }
  /** Connected, but the cluster has no leader. */
  | { readonly kind: 'electing'; readonly sinceMs: number }
  | {
      readonly kind: 'recovered';
      /** The node that failed; null if only the leader changed. */
      readonly node: number | null;
      /** That node answers again, so perhaps only the page's own network failed. */
      readonly isNodeUp: boolean;
      readonly leader: number;
      readonly retried: number;
      /** Messages that may be lost; null until all requests are answered. */
      readonly unknownOutcomes: number | null;
      readonly outageMs: number;
    }
  | { readonly kind: 'session-lost' };

interface Outage {
  /** The node that failed; null if only the leader changed. */
  readonly node: number | null;
  readonly sinceMs: number;
  readonly retried: number;
}

export class FailoverMonitor {
  readonly #nowMs: () => number;
  readonly #pending: () => number;
  readonly #onChange: (status: FailoverStatus | null) => void;
  #outage: Outage | null = null;
  #node: number | null = null;
  #leader: number | null = null;
  #status: FailoverStatus | null = null;
  #unknownOutcomes = 0;

  /** `pending`: returns the number of unanswered requests. */
  constructor(nowMs: () => number, pending: () => number, onChange: (status: FailoverStatus | null) => void) {
    this.#nowMs = nowMs;
    this.#pending = pending;
    this.#onChange = onChange;
  }

  get status(): FailoverStatus | null {
    return this.#status;
  }

  update(status: Status): void {
    switch (status.kind) {
      case 'down': {
        this.#node = null;
        const sinceMs = this.#extendOutage(status.node, status.silentMs);
        this.#set({ kind: 'connecting', node: status.node, sinceMs });
        return;
      }
      case 'unreachable': {
        this.#outage ??= { node: null, sinceMs: this.#nowMs(), retried: 0 };
        const { node, sinceMs } = this.#outage;
        this.#set({ kind: 'unreachable', node, sinceMs });
        return;
      }
      case 'connected':
        this.#node = status.node;
        this.#leader = status.leader;
        this.#checkRecovery();
        return;
      case 'leader':
        this.#leader = status.leader;
        this.#checkRecovery();
        return;
      case 'electing':
        this.#leader = null;
        this.#set({ kind: 'electing', sinceMs: this.#extendOutage(null) });
        return;
      case 'session-lost':
        this.#outage = null;
        this.#set({ kind: 'session-lost' });
        return;
      case 'connecting':
      case 'resumed':
      case 'closed':
        return;
    }
  }

  addUnknownOutcome(): void {
    this.#unknownOutcomes += 1;
  }

  /** Every request that was pending at the failure is answered. */
  settled(): void {
    if (this.#status?.kind === 'recovered' && this.#status.unknownOutcomes === null) {
      this.#set({ ...this.#status, unknownOutcomes: this.#unknownOutcomes });
    }
  }

  /** Call when an election should be over: without a leader, the cluster counts as unreachable. */
  checkElection(): void {
    if (this.#status?.kind !== 'electing') return;
    const { sinceMs } = this.#status;
    if (this.#nowMs() - sinceMs < limits.operationMs) return;
    this.#set({ kind: 'unreachable', node: this.#outage?.node ?? null, sinceMs });
  }

  /** Hides the result. */
  clear(): void {
    if (this.#status?.kind === 'recovered' || this.#status?.kind === 'session-lost') this.#set(null);
  }

  /** Starts an outage, or extends the current one. Returns when it began. */
  #extendOutage(node: number | null, silentMs = 0): number {
    if (this.#outage === null) this.#unknownOutcomes = 0;
    const sinceMs = this.#outage?.sinceMs ?? this.#nowMs() - silentMs;
    this.#outage = {
      node: node ?? this.#outage?.node ?? null,
      sinceMs,
      retried: Math.max(this.#outage?.retried ?? 0, this.#pending()),
    };
    return sinceMs;
  }

  #checkRecovery(): void {
    const outage = this.#outage;
    if (outage === null || this.#node === null) return;
    const { node, sinceMs, retried } = outage;
    if (this.#leader === null) {
      this.#set({ kind: 'electing', sinceMs });
      return;
    }
    this.#outage = null;
    const outageMs = this.#nowMs() - sinceMs;
    const isNodeUp = node === this.#node || node === this.#leader;
    this.#set({
      kind: 'recovered',
      node,
      isNodeUp,
      leader: this.#leader,
      retried,
      unknownOutcomes: null,
      outageMs,
    });
  }

  #set(status: FailoverStatus | null): void {
    this.#status = status;
    this.#onChange(status);
  }
}
