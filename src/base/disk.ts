/**
 * Port for the files of a node. Simulations distinguish written from synced data. Paths are relative to the data directory and use `/`.
 * Methods reject with the platform's error and do not retry.
 */
export interface Disk {
  /** Names in a directory, sorted; an absent directory is empty. */
  list(directory: string): Promise<readonly string[]>;
  /** The whole file, or null if it does not exist. */
  read(path: string): Promise<Uint8Array | null>;
  /** Replaces a file atomically and durably: writes a temporary file, syncs, renames it and syncs the directory. */
  replace(path: string, content: Uint8Array): Promise<void>;
  remove(path: string): Promise<void>;
  makeDirectory(path: string): Promise<void>;
  /** Makes creations, renames and removals in `directory` durable. */
  syncDirectory(directory: string): Promise<void>;
  /** Space of the file system with the data directory. */
  space(): Promise<DiskSpace>;
  /** The path of a file that is open in mode `through` and that another program has deleted or emptied, or null. Writes to it succeed, and are lost. */
  findDeleted?(): Promise<string | null>;
  /** Opens a file for writing, and creates it if absent. */
  open(path: string, mode?: WriteMode): Promise<DiskFile>;
}

export interface DiskSpace {
  /** Available to this process. */
  readonly freeBytes: number;
  readonly totalBytes: number;
  /** Absent if the file system has no fixed number. */
  readonly inodes?: { readonly free: number; readonly total: number };
}

/** `through`: make each write durable at once. Only a hint: still call `sync`, which is then free. */
export type WriteMode = 'buffered' | 'through';

export interface DiskFile {
  /** Writes all bytes at the offset. `mayBlock`: the thread has nothing else to do, so it may wait for the disk itself. */
  write(bytes: Uint8Array, offset: number, mayBlock?: boolean): Promise<void>;
  /** fdatasync: everything written so far is durable once this resolves. */
  sync(): Promise<void>;
  truncate(bytes: number): Promise<void>;
  close(): Promise<void>;
}
