/**
 * Which messages are too old to keep. Messages carry wall clock times, which can jump. So the state records checkpoints: up to which sequence
 * a conversation had come at which cluster time. A message is too old when its checkpoint is older than the retention period. `apply` thus
 * decides without reading messages.
 */
import type { ChangeSet } from '../rows/changes.ts';
import { retentionRow } from '../rows/conversation-rows.ts';
import { PackedTable } from '../rows/packed-table.ts';
import type { Checkpoint, RetentionData } from '../vocabulary/retention-types.ts';
import type { ConversationId } from '../vocabulary/types.ts';

/** Checkpoints within one retention period: messages are deleted at most a sixteenth of it late. */
const checkpointsPerPeriod = 16;
/** A period that was changed can leave more than `checkpointsPerPeriod`. */
const maxCheckpoints = 64;

/** Last sequence and last revision of a conversation. */
export type Position = Omit<Checkpoint, 'clusterMs'>;

export class Retention extends PackedTable<RetentionData> {
  constructor(changes: ChangeSet) {
    super(changes, retentionRow);
  }

  setAge(conversation: ConversationId, ageMs: number | null): void {
    this.put({ ...this.#dataOf(conversation), ageMs });
  }

  /** Whether `check` would change anything. */
  isDue(
    conversation: ConversationId,
    position: Position,
    defaultMs: number | null,
    clusterMs: number,
  ): boolean {
    const data = this.#dataOf(conversation);
    const ageMs = effectiveAgeMs(data, defaultMs);
    if (ageMs === null) return false;
    return needsCheckpoint(data, position, ageMs, clusterMs) || lastExpired(data, ageMs, clusterMs) !== null;
  }

  /** Records a checkpoint if one is due. Returns the position up to which messages are too old, or null. */
  check(
    conversation: ConversationId,
    position: Position,
    defaultMs: number | null,
    clusterMs: number,
  ): Position | null {
    let data = this.#dataOf(conversation);
    const ageMs = effectiveAgeMs(data, defaultMs);
    if (ageMs === null) return null;
    if (needsCheckpoint(data, position, ageMs, clusterMs)) {
      data = { ...data, checkpoints: [...data.checkpoints, { ...position, clusterMs }] };
      this.put(data);
    }
    return lastExpired(data, ageMs, clusterMs);
  }

  /** Records that messages and amendments below these were deleted, and drops the checkpoints below them. */
  cut(conversation: ConversationId, firstSequence: number, firstRevision: number): void {
    const data = this.#dataOf(conversation);
    const checkpoints = data.checkpoints.filter(
      ({ sequence, revision }) => sequence >= firstSequence || revision >= firstRevision,
    );
    this.put({ ...data, firstSequence, firstRevision, checkpoints });
  }

  #dataOf(conversation: ConversationId): RetentionData {
    const none = { conversation, ageMs: null, firstSequence: 1, firstRevision: 1, checkpoints: [] };
    return this.get(conversation) ?? none;
  }
}

/** Null: messages are kept forever. */
function effectiveAgeMs({ ageMs }: RetentionData, defaultMs: number | null): number | null {
  return (ageMs ?? defaultMs) || null;
}

function needsCheckpoint(
  { firstSequence, firstRevision, checkpoints }: RetentionData,
  { sequence, revision }: Position,
  ageMs: number,
  clusterMs: number,
): boolean {
  const last = checkpoints.at(-1);
  const hasMoved =
    sequence > (last?.sequence ?? firstSequence - 1) || revision > (last?.revision ?? firstRevision - 1);
  const isTime = last === undefined || clusterMs - last.clusterMs >= ageMs / checkpointsPerPeriod;
  return hasMoved && isTime && checkpoints.length < maxCheckpoints;
}

/** The newest checkpoint that is older than `ageMs`; null when nothing up to it is left. */
function lastExpired(data: RetentionData, ageMs: number, clusterMs: number): Position | null {
  const old = data.checkpoints.findLast((checkpoint) => clusterMs - checkpoint.clusterMs >= ageMs);
  if (old === undefined) return null;
  return old.sequence >= data.firstSequence || old.revision >= data.firstRevision ? old : null;
}
