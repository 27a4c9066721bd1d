/** Kinds of faults, as plain data: plans list them, reports count them, and shrinking removes them. */
export type Fault =
  /** kill -9: written data is kept. */
  | { readonly kind: 'kill'; readonly node: number; readonly forMs: number }
  /** Power loss: unsynced data is kept or lost at random, and peers are not notified. `keptBytes`: of each write, exactly the first ones are kept. */
  | { readonly kind: 'power'; readonly node: number; readonly keptBytes?: number; readonly forMs: number }
  | { readonly kind: 'power-all'; readonly forMs: number }
  /** The next machine that begins a log write of this kind loses its power `afterMs` later. */
  | {
      readonly kind: 'power-in-write';
      readonly write: RareWrite;
      readonly keptBytes: number;
      readonly afterMs: number;
      readonly forMs: number;
    }
  /** SIGTERM: a clean stop that seals the log. */
  | { readonly kind: 'stop'; readonly node: number; readonly forMs: number }
  /** SIGSTOP, later SIGCONT. */
  | { readonly kind: 'pause'; readonly node: number; readonly forMs: number }
  /** Closes the connections between two nodes and prevents new ones. */
  | { readonly kind: 'cut'; readonly node: number; readonly other: number; readonly forMs: number }
  /** Drops all frames in one direction, without notice. */
  | { readonly kind: 'silence'; readonly node: number; readonly other: number; readonly forMs: number }
  | {
      readonly kind: 'isolate';
      readonly node: number;
      readonly how: 'cut' | 'silence';
      readonly forMs: number;
    }
  | { readonly kind: 'reset'; readonly node: number; readonly other: number }
  /** Probabilities for each frame between nodes. */
  | {
      readonly kind: 'bad-network';
      readonly loss: number;
      readonly repeat: number;
      readonly reorder: number;
      readonly forMs: number;
    }
  | {
      readonly kind: 'slow-network';
      readonly leastMs: number;
      readonly spreadMs: number;
      readonly forMs: number;
    }
  | { readonly kind: 'slow-disk'; readonly node: number; readonly spreadMs: number; readonly forMs: number }
  /** Each write that begins within `forMs` takes that long. */
  | { readonly kind: 'stalled-disk'; readonly node: number; readonly forMs: number }
  | { readonly kind: 'failing-disk'; readonly node: number; readonly count: number }
  | { readonly kind: 'full-disk'; readonly node: number; readonly freeBytes: number; readonly forMs: number }
  /** Flips a bit in the log or the state of a stopped node. */
  | { readonly kind: 'flip'; readonly node: number; readonly fraction: number; readonly forMs: number }
  /** Removes a batch from the middle of the state's journal. */
  | { readonly kind: 'hole'; readonly node: number; readonly batch: number; readonly forMs: number }
  /** Flips a bit in the stored state of a running node. */
  | { readonly kind: 'rot'; readonly node: number; readonly fraction: number }
  | { readonly kind: 'wall-jump'; readonly node: number; readonly byMs: number }
  | { readonly kind: 'drift'; readonly node: number; readonly rate: number }
  /** Replaces the disk by an empty one. */
  | { readonly kind: 'wipe'; readonly node: number; readonly forMs: number }
  /** The operator removes the node, which comes back with an empty disk as a new member. */
  | { readonly kind: 'retire'; readonly node: number }
  | { readonly kind: 'hand-over' }
  /** Isolates each of the next `times` elected leaders soon after its election. */
  | { readonly kind: 'depose'; readonly times: number; readonly afterMs: number; readonly forMs: number }
  /** Faults between clients and one node. */
  | { readonly kind: 'client-silence'; readonly node: number; readonly forMs: number }
  | {
      readonly kind: 'client-slow';
      readonly node: number;
      readonly leastMs: number;
      readonly spreadMs: number;
      readonly forMs: number;
    }
  | { readonly kind: 'client-reset'; readonly node: number }
  /** Kills a client and starts it again with its session. */
  | { readonly kind: 'client-restart'; readonly client: number }
  /** Kills a client and starts it again without its session. */
  | { readonly kind: 'client-anew'; readonly client: number };

/** Log writes that a power loss at a random time almost never meets. `restart` is a compaction or follows a snapshot. */
export const rareWrites = ['vote', 'replacement', 'member change', 'restart'] as const;
export type RareWrite = (typeof rareWrites)[number];

export type FaultKind = Fault['kind'];

export interface PlannedFault {
  readonly atMs: number;
  readonly fault: Fault;
}
