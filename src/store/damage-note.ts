/** Damage that makes a write fail may not show when the state is opened. A note makes every start report it, and the files stay as they are. */
import type { Disk } from '../base/disk.ts';
import { StateDamage } from './damage.ts';

const NOTE = 'DAMAGED';

export function noteDamage(disk: Disk, directory: string, reason: string): Promise<void> {
  return disk.replace(`${directory}/${NOTE}`, Buffer.from(`${reason}\n`));
}

export async function notedDamage(disk: Disk, directory: string): Promise<StateDamage | null> {
  const path = `${directory}/${NOTE}`;
  const note = await disk.read(path);
  if (note === null) return null;
  return new StateDamage(
    'database',
    `${path} records a failed write (${Buffer.from(note).toString().trim()}).`,
  );
}
