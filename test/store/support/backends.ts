import { rm } from 'node:fs/promises';
import { MemoryLevel } from 'memory-level';
import type { Test } from 'tap';
import type { Changes, StreamAppend } from '../../../src/base/changes.ts';
import type { Disk } from '../../../src/base/disk.ts';
import { type Database, openLevelOnDisk } from '../../../src/store/database.ts';
import { openState, type StateOptions } from '../../../src/store/state.ts';
import type { AppliedMark, StateStore } from '../../../src/store/state-store.ts';
import { nodeDisk } from '../../../src/wal/node-disk.ts';
import { MemoryDisk } from '../../harness/memory-disk.ts';
import { settle, VirtualClock } from '../../harness/virtual-clock.ts';

/** A data directory that can be reopened, inspected and damaged while it is closed. */
export interface Backend {
  readonly disk: Disk;
  readonly clock: VirtualClock;
  open(options?: Pick<StateOptions, 'mayCompress' | 'defer'>): Promise<StateStore>;
  /** Opens the database of a state directory without the store. */
  raw(directory: string): Promise<Database>;
  /** Called with every database before a store opens it. */
  onOpen: (database: Database) => void;
}

export interface BackendKind {
  readonly name: string;
  make(t: Test): Backend;
}

let directories = 0;
const mayCompress = () => true;

export const levelOnDisk: BackendKind = {
  name: 'level',
  make(t) {
    const root = `${t.testdirName}-${directories++}`;
    t.teardown(() => rm(root, { recursive: true, force: true }));
    const disk = nodeDisk(root);
    const clock = new VirtualClock();
    const backend: Backend = {
      disk,
      clock,
      onOpen: () => undefined,
      open: (options) => {
        const openLevel = (path: string): Database => {
          const database = openLevelOnDisk(path);
          backend.onOpen(database);
          return database;
        };
        return openState({ root, disk, clock, openLevel, mayCompress, ...options });
      },
      async raw(directory) {
        // Removes the seal, as if the process had been killed, so that only the database's own checks apply.
        await disk.remove(`${directory}/SEAL`);
        const database = openLevelOnDisk(`${root}/${directory}`);
        await database.open();
        return database;
      },
    };
    return backend;
  },
};

/** In-memory databases survive closing and are removed with their directory. */
export const memoryLevel: BackendKind = {
  name: 'memory-level',
  make() {
    const databases = new Map<string, Database>();
    const disk = new MemoryDisk();
    const clock = new VirtualClock();
    const databaseOf = (directory: string): Database => {
      const known = databases.get(directory);
      if (known !== undefined) return known;
      const made: Database = new MemoryLevel<string, Buffer>({
        keyEncoding: 'utf8',
        valueEncoding: 'buffer',
      });
      databases.set(directory, made);
      disk.plant(`${directory}/database`, new Uint8Array(0));
      return made;
    };
    disk.before = ({ kind, path }) => {
      if (kind === 'remove') databases.delete(path);
    };
    const backend: Backend = {
      disk,
      clock,
      onOpen: () => undefined,
      open: (options) => {
        const openLevel = (path: string): Database => {
          const database = databaseOf(path.slice('memory/'.length));
          backend.onOpen(database);
          return database;
        };
        return openState({ root: 'memory', disk, clock, openLevel, mayCompress, ...options });
      },
      async raw(directory) {
        const database = databaseOf(directory);
        await database.open();
        return database;
      },
    };
    return backend;
  },
};

const text = new TextEncoder();

export function mark(index: number, term = 1): AppliedMark {
  return {
    index,
    term,
    wallMs: 1_700_000_000_000 + index / 2,
    clusterMs: index * 10,
    engine: text.encode(`members ${index}`),
  };
}

/**
 * Creates changes from text: rows (null deletes), records as `[stream, sequence, text]`, and streams to drop or trim.
 */
export function changes(
  rows: Readonly<Record<string, string | null>>,
  records: readonly (readonly [stream: string, sequence: number, text: string])[] = [],
  dropStreams: readonly string[] = [],
  trims: Changes['trims'] = [],
): Changes {
  const puts = new Map<string, Uint8Array>();
  const deletes = new Set<string>();
  for (const [key, value] of Object.entries(rows)) {
    if (value === null) deletes.add(key);
    else puts.set(key, text.encode(value));
  }
  const appends: StreamAppend[] = records.map(([stream, sequence, record]) => ({
    stream,
    sequence,
    record: text.encode(record),
  }));
  return { puts, deletes, dropRows: [], appends, dropStreams, trims };
}

export async function rowsOf(store: StateStore): Promise<readonly string[]> {
  const rows: string[] = [];
  for await (const page of store.rows())
    for (const [key, value] of page) rows.push(`${key}=${new TextDecoder().decode(value)}`);
  return rows;
}

export async function streamOf(
  store: StateStore,
  stream: string,
  range: { from?: number; to?: number; limit?: number; fromEnd?: boolean } = {},
): Promise<readonly string[]> {
  const whole = { from: 1, to: Number.MAX_SAFE_INTEGER, limit: 100_000 };
  const records = await store.readStream(stream, { ...whole, ...range });
  return records.map(({ sequence, record }) => `${sequence}:${new TextDecoder().decode(record)}`);
}

/** A new store with a copy of the state. */
export async function copyOf(t: Test, store: StateStore, kind = memoryLevel): Promise<StateStore> {
  const copy = await kind.make(t).open();
  const install = await copy.beginInstall();
  for await (const frame of (await store.exportSnapshot()).chunks) await install.write(frame);
  await install.commit();
  return copy;
}

export async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await settle();
}
