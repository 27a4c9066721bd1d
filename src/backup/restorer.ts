/**
 * Restores a backup into the data directory of one node, which becomes the only member of a new cluster. The other
 * configured nodes start with empty directories, copy the state and become voters, so the cluster can have any size.
 *
 * The directory is built beside its final path and renamed at the end, so a restore is complete or has no effect.
 */
import { constants, lchown, lstat, open, readdir, rename, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { Clock } from '../base/clock.ts';
import { CodedError } from '../base/errors.ts';
import { silentLogger } from '../base/logger.ts';
import { keepAtExit, removeAtExit } from '../base/temporary-paths.ts';
import { ChatMachine } from '../chat/machine.ts';
import { survivesRestore } from '../chat/rows/row-codec.ts';
import { ChunkStore } from '../files/chunk-store.ts';
import {
  type Directory,
  decodeDirectory,
  encodeDirectory,
  foundedBy,
  memberOf,
  type NodeAddress,
  requireKnownFormat,
} from '../replication/formats/members.ts';
import { formats } from '../replication/formats/versions.ts';
import { joinCopy } from '../replication/replica/recovery.ts';
import { type DataDirectory, openDataDirectory } from '../replication/storage/data-directory.ts';
import { decodeMark, encodeMark } from '../store/head.ts';
import { ROW_RANGE, withoutPrefix } from '../store/keys.ts';
import type { SnapshotInstall } from '../store/state-store.ts';
import { FrameWriter, type Item } from '../store/transfer.ts';
import { nodeDisk } from '../wal/node-disk.ts';
import type { BackupSink } from './reader.ts';
import { invalidBackup } from './records.ts';

/**
 * Added to the log index of the backup. Ids and cursors are log indexes, so those created after the backup, and lost,
 * are not reused.
 */
export const RESTORE_GAP = 1_000_000_000;

export interface RestoreTarget {
  /** Data directory to create; must be empty or absent. */
  readonly root: string;
  readonly cluster: string;
  readonly node: number;
  /** All configured nodes, including this one. */
  readonly nodes: readonly NodeAddress[];
  readonly random53: () => number;
  readonly clock: Clock;
}

export class Restorer implements BackupSink {
  readonly #target: RestoreTarget;
  readonly #staging: string;
  readonly #data: DataDirectory;
  readonly #install: SnapshotInstall;
  readonly #chunks: ChunkStore;
  readonly #frames = new FrameWriter();

  private constructor(
    target: RestoreTarget,
    data: DataDirectory,
    install: SnapshotInstall,
    chunks: ChunkStore,
  ) {
    this.#target = target;
    this.#staging = stagingOf(target.root);
    this.#data = data;
    this.#install = install;
    this.#chunks = chunks;
  }

  /**
   * Rejects with CodedError DATA_FOREIGN if the directory is not empty, or a link or mount point. Removes the remains of an interrupted restore.
   */
  static async begin(target: RestoreTarget): Promise<Restorer> {
    const { root, cluster, node, random53, clock } = target;
    await checkReplaceable(root);
    if ((await nodeDisk(root).list('.')).length > 0) {
      throw new CodedError(
        'DATA_FOREIGN',
        `${root} is not empty. Stop node ${node} and move its directory away: a backup can only be restored into a new cluster.`,
      );
    }
    const parent = nodeDisk(dirname(root));
    await parent.remove(basename(stagingOf(root)));
    removeAtExit(stagingOf(root));
    const disk = nodeDisk(stagingOf(root));
    const data = await openDataDirectory({ root: stagingOf(root), disk, clock, cluster, node, random53 });
    const chunks = await ChunkStore.open({ disk, hasFreeSpace: async () => true, onLost: () => undefined });
    return new Restorer(target, data, await data.store.beginInstall(), chunks);
  }

  async items(items: readonly Item[]): Promise<void> {
    for (const item of items) {
      const kept = this.#convert(item);
      if (kept === null) continue;
      for (const frame of this.#frames.add(kept)) await this.#install.write(frame);
    }
  }

  async piece(address: string, content: Uint8Array): Promise<void> {
    await this.#chunks.put(address, content);
  }

  /** Completes the restore after the whole backup was read. Resolves when the directory is durable and in place. */
  async commit(): Promise<void> {
    const { root } = this.#target;
    const { store, log, identity } = this.#data;
    for (const frame of this.#frames.end()) await this.#install.write(frame);
    const mark = await this.#install.commit();
    // Check that a node can load this state.
    await new ChatMachine().load(store.rows());
    const start = { index: 0, term: 0, data: mark.engine };
    const kept = { start, hardState: { term: 0, vote: 0, commit: 0 }, entries: [] };
    await joinCopy({ log, store, identity, logger: silentLogger }, kept);
    await log.seal();
    await store.close();
    await copyOwner(this.#staging);
    // Otherwise a directory that is being removed could get the final name.
    keepAtExit(this.#staging);
    await rename(this.#staging, root).catch((error: unknown) => {
      throw new CodedError('DATA_FOREIGN', `${root} is no longer empty, or is a mount point.`, {
        cause: error,
      });
    });
    await nodeDisk(dirname(root)).syncDirectory('.');
  }

  /** Removes everything that was written. */
  async abort(): Promise<void> {
    await this.#install.abort();
    await this.#data.log.close();
    await this.#data.store.close();
    await nodeDisk(dirname(this.#staging)).remove(basename(this.#staging));
    keepAtExit(this.#staging);
  }

  #convert(item: Item): Item | null {
    if (item.kind === 'mark') {
      const mark = decodeMark(item.content);
      const index = mark.index + RESTORE_GAP;
      return { kind: 'mark', content: encodeMark({ ...mark, index, engine: this.#engineData(mark.engine) }) };
    }
    const isRow = item.key.startsWith(ROW_RANGE.gte);
    return isRow && !survivesRestore(withoutPrefix(item.key)) ? null : item;
  }

  /** Replaces the members: disks of the old cluster must not join the new one. */
  #engineData(before: Uint8Array): Uint8Array {
    const { node, nodes } = this.#target;
    const { format } = decodeDirectory(before);
    requireKnownFormat({ format }, formats.newest);
    const self = nodes.find(({ id }) => id === node);
    if (self === undefined) throw invalidBackup(`there is no node ${node} in the configuration`);
    const expected = nodes
      .filter(({ id }) => id !== node)
      .map((other) => ({ ...pickAddress(other), promote: true }));
    const founded: Directory = foundedBy([memberOf(self, this.#data.identity.incarnation)]);
    return encodeDirectory({ ...founded, expected, format });
  }
}

/** Fails before the work instead of at the final rename. A bind mount within one file system shows only then. */
async function checkReplaceable(root: string): Promise<void> {
  // The caller's next step reports other errors than a missing directory.
  const own = await lstat(root).catch(() => null);
  if (own === null) return;
  if (own.isSymbolicLink())
    throw new CodedError('DATA_FOREIGN', `${root} is a symbolic link. Name its target with --data.`);
  if (own.dev !== (await stat(dirname(root))).dev)
    throw new CodedError(
      'DATA_FOREIGN',
      `${root} is a mount point, which a restore cannot replace. Name a directory in it with --data, also for the node.`,
    );
}

/**
 * When root restores a backup, the files get the owner of the parent directory, so that the node's user can read them.
 */
async function copyOwner(directory: string): Promise<void> {
  const { uid, gid } = await stat(dirname(directory));
  if (process.getuid?.() !== 0 || uid === 0) return;
  const paths = ['.', ...(await readdir(directory, { recursive: true }))].map((name) =>
    join(directory, name),
  );
  for (const path of paths) await lchown(path, uid, gid);
  // On btrfs, a sync of the parent does not include the owners of its files.
  for (const path of paths) {
    const handle = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW);
    await handle.sync().finally(() => handle.close());
  }
}

function pickAddress({ id, host, peerPort, chatPort, httpPort }: NodeAddress): NodeAddress {
  return { id, host, peerPort, chatPort, httpPort };
}

function stagingOf(root: string): string {
  return `${root}.restoring`;
}
