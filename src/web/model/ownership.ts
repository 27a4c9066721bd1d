/** Owners of the user's groups, by conversation id, and the latest change of each. */
export interface OwnerChange {
  readonly owner: string;
  /** Sequence of the last message before the change. */
  readonly after: number;
  /** Names of the webhooks that the user took over. */
  readonly webhooks: readonly string[];
}

export interface Ownership {
  readonly owners: Readonly<Record<string, string>>;
  readonly changes: Readonly<Record<string, OwnerChange>>;
}

export const noOwnership: Ownership = { owners: {}, changes: {} };

/** The first known owner does not count as a change. */
export function applyOwner(
  known: Ownership,
  conversation: string,
  owner: string,
  lastSequence: number,
): Ownership {
  const before = known.owners[conversation];
  if (before === owner) return known;
  const owners = { ...known.owners, [conversation]: owner };
  if (before === undefined) return { ...known, owners };
  const change = { owner, after: lastSequence, webhooks: [] };
  return { owners, changes: { ...known.changes, [conversation]: change } };
}

export function setWebhooks(known: Ownership, conversation: string, webhooks: readonly string[]): Ownership {
  const change = known.changes[conversation];
  if (change === undefined) return known;
  return { ...known, changes: { ...known.changes, [conversation]: { ...change, webhooks } } };
}

export function decodeOwnership(text: string | null): Ownership {
  try {
    const { owners, changes } = JSON.parse(text ?? '{}') as Partial<Ownership>;
    return { owners: { ...owners }, changes: { ...changes } };
  } catch {
    return noOwnership;
  }
}
