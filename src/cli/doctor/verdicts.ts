export type Verdict = 'good' | 'look' | 'wrong';

export interface Finding {
  /** `look`: no effect yet. `wrong`: something fails, or would with one more failure. */
  readonly verdict: Verdict;
  readonly check: string;
  /** A node, a file or the cluster. */
  readonly about: string;
  readonly found: string;
  /** Null for good findings. */
  readonly remedy: string | null;
}

export function good(check: string, about: string, found: string): Finding {
  return { verdict: 'good', check, about, found, remedy: null };
}

export function look(check: string, about: string, found: string, remedy: string): Finding {
  return { verdict: 'look', check, about, found, remedy };
}

export function wrong(check: string, about: string, found: string, remedy: string): Finding {
  return { verdict: 'wrong', check, about, found, remedy };
}
