import type { Disk, DiskFile } from './disk.ts';
import { CodedError } from './errors.ts';
import { errorCodeOf } from './system-error.ts';

/**
 * Converts the disk's errors: DISK_FAILED for errors of the platform, DATA_DAMAGED where a file is in the place of a directory or the reverse,
 * which no retry can fix.
 */
export function codedDisk(disk: Disk): Disk {
  return {
    list: (directory) => coded(directory, disk.list(directory)),
    read: (path) => coded(path, disk.read(path)),
    replace: (path, content) => coded(path, disk.replace(path, content)),
    remove: (path) => coded(path, disk.remove(path)),
    makeDirectory: (path) => coded(path, disk.makeDirectory(path)),
    syncDirectory: (directory) => coded(directory, disk.syncDirectory(directory)),
    space: () => coded('.', disk.space()),
    open: async (path, mode) => codedFile(path, await coded(path, disk.open(path, mode))),
  };
}

function codedFile(path: string, file: DiskFile): DiskFile {
  return {
    write: (bytes, offset, mayBlock) => coded(path, file.write(bytes, offset, mayBlock)),
    sync: () => coded(path, file.sync()),
    truncate: (bytes) => coded(path, file.truncate(bytes)),
    close: () => coded(path, file.close()),
  };
}

const misplaced: Readonly<Record<string, string>> = {
  EISDIR: 'is a directory, but must be a file.',
  ENOTDIR: 'is missing: its directory is a file.',
  EEXIST: 'is a file, but must be a directory.',
};

async function coded<Value>(path: string, work: Promise<Value>): Promise<Value> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof CodedError) throw error;
    const text = error instanceof Error ? error.message : String(error);
    const place = misplaced[errorCodeOf(error) ?? ''];
    const name = path === '.' ? 'The data directory' : path;
    if (place !== undefined) throw new CodedError('DATA_DAMAGED', `${name} ${place}`, { cause: error });
    const what = errorCodeOf(error) === 'EACCES' ? 'This user has no access' : `The disk failed: ${path}`;
    throw new CodedError('DISK_FAILED', `${what}: ${text}`, { cause: error });
  }
}
