/** Messages between the processes of a simulation. Plain data. */
import type { ProfileName } from '../../../test/simulation/profiles.ts';
import type { RunReport } from '../../../test/simulation/run.ts';

/** Runs in one process, in order; until the first failure if `untilFailure`. */
export interface Job {
  readonly firstSeed: number;
  /** Distance between two seeds of this process: the number of processes. */
  readonly step: number;
  readonly runs: number;
  readonly seconds: number;
  readonly nodes: number | null;
  /** Null: the mutant's own profile, or `everything`. */
  readonly profile: ProfileName | null;
  readonly mutant: string | null;
  readonly smallBounds: boolean;
  readonly untilFailure: boolean;
}

export type WorkerMessage =
  /** `last`: the last events of a failed run. */
  | { readonly kind: 'report'; readonly report: RunReport; readonly last: readonly string[] }
  | { readonly kind: 'done' };
