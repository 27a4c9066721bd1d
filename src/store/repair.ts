import { StateDamage } from './damage.ts';
import { notedDamage } from './damage-note.ts';
import { openDatabase, openLevelOnDisk } from './database.ts';
import { stateDirectory, stateNumbers } from './pointer.ts';
import type { StateOptions } from './state.ts';
import { isSealed } from './state-seal.ts';

/** Whether an empty state may replace the damaged one. Data of a newer version is not damage. */
export function isReplaceable(error: unknown): error is StateDamage {
  return error instanceof StateDamage && error.kind !== 'version';
}

/**
 * Rejects with DATA_LOCKED if another process has a state open. States with a seal or a note of damage are skipped: no process writes them,
 * and opening damaged files could make `level` abort this process.
 */
export async function checkUnlocked({
  root,
  disk,
  openLevel = openLevelOnDisk,
}: StateOptions): Promise<void> {
  for (const number of await stateNumbers(disk)) {
    const directory = stateDirectory(number);
    if ((await isSealed(disk, directory)) || (await notedDamage(disk, directory)) !== null) continue;
    try {
      const database = await openDatabase(openLevel, `${root}/${directory}`, false);
      await database.close();
    } catch (error) {
      // Damage is expected here.
      if (!(error instanceof StateDamage)) throw error;
    }
  }
}
