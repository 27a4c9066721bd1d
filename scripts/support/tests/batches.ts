/** Groups test files into processes. Files of one folder load and optimize mostly the same code, which is half of the CPU time of a short one. */

/** A batch's largest share of the time of all files. Small enough that the last processes end together. */
const batchShare = 1 / 7;
const minBatchSeconds = 40;

export interface BatchFile {
  /** E.g. `chat/machine`. */
  readonly name: string;
  readonly seconds: number;
  readonly needsOwnProcess: boolean;
}

/** The longest first. The same files always give the same batches. */
export function batchesOf<File extends BatchFile>(files: readonly File[]): readonly (readonly File[])[] {
  const batchSeconds = Math.max(minBatchSeconds, batchShare * secondsOf(files));
  const batches: File[][] = [];
  const open = new Map<string | undefined, File[]>();
  for (const file of files.toSorted((a, b) => a.name.localeCompare(b.name, 'en'))) {
    const key = file.needsOwnProcess ? file.name : file.name.split('/')[0];
    let batch = open.get(key);
    if (batch === undefined || secondsOf(batch) + file.seconds > batchSeconds) {
      batch = [];
      batches.push(batch);
      open.set(key, batch);
    }
    batch.push(file);
  }
  return batches.sort((a, b) => secondsOf(b) - secondsOf(a));
}

function secondsOf(files: readonly BatchFile[]): number {
  return files.reduce((sum, { seconds }) => sum + seconds, 0);
}
