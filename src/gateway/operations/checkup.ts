/**
 * `/admin/checkup`, for operators: facts about its health that only the node itself knows. `npm run admin -- doctor` queries every node.
 */
import type { FastifyInstance } from 'fastify';
import type { Clock } from '../../base/clock.ts';
import { codedDisk } from '../../base/coded-disk.ts';
import type { Disk, DiskSpace } from '../../base/disk.ts';
import type { EngineStatus } from '../../replication/ports/engine.ts';
import type { Expiry } from '../../tls/material.ts';
import type { NodeStorage } from './node-storage.ts';

export interface CheckupOptions {
  readonly node: number;
  readonly version: string;
  readonly clock: Clock;
  readonly status: () => EngineStatus;
  readonly storage: Pick<NodeStorage, 'log' | 'backups' | 'disk'>;
  readonly chunks: () => { readonly missing: number; readonly gone: number; readonly unchecked: number };
  readonly certificates: () => readonly Expiry[];
}

export interface Checkup {
  readonly node: number;
  readonly version: string;
  readonly platform: string;
  /** The wall clock. */
  readonly timeMs: number;
  readonly format: number | null;
  readonly disk: DiskSpace & { readonly lowBytes: number | null };
  /** Time to write and sync 4 KiB, of seven attempts. */
  readonly syncMs: { readonly median: number; readonly slowest: number };
  readonly logBytes: number;
  readonly memoryBytes: number;
  readonly missingChunks: number;
  /** Those that no voter has. Older versions omit it. */
  readonly goneChunks?: number;
  /** Files that those counts do not cover yet. Older versions omit it. */
  readonly uncheckedFiles?: number;
  readonly backupFinishedMs: number | null;
  readonly certificates: readonly Expiry[];
}

const probeFile = 'checkup.probe';
const probeBytes = 4_096;
const probes = 7;

export function addCheckupRoute(scope: FastifyInstance, options: CheckupOptions): void {
  let running: Promise<Checkup> | null = null;
  scope.get('/admin/checkup', async () => {
    // Concurrent requests share one checkup, to spare the disk.
    running ??= checkUp(options).finally(() => {
      running = null;
    });
    return running;
  });
}

async function checkUp(options: CheckupOptions): Promise<Checkup> {
  const { node, version, clock, status, storage, chunks, certificates } = options;
  const { log, backups, disk } = storage;
  const { format, storage: figures } = status();
  return {
    node,
    version,
    platform: `Node ${process.versions.node}, ${process.platform} ${process.arch}`,
    timeMs: clock.wallMs(),
    format: format ?? null,
    disk: { ...(await disk.space()), lowBytes: figures?.freeSpace?.lowBytes ?? null },
    syncMs: await probe(codedDisk(disk), clock),
    logBytes: log.bytes,
    memoryBytes: process.memoryUsage.rss(),
    missingChunks: chunks().missing,
    goneChunks: chunks().gone,
    uncheckedFiles: chunks().unchecked,
    backupFinishedMs: backups.finishedMs,
    certificates: certificates(),
  };
}

async function probe(disk: Disk, clock: Clock): Promise<Checkup['syncMs']> {
  const file = await disk.open(probeFile);
  const took: number[] = [];
  try {
    for (let n = 0; n < probes; n++) {
      const startMs = clock.monotonicMs();
      await file.write(new Uint8Array(probeBytes).fill(n), 0);
      await file.sync();
      took.push(clock.monotonicMs() - startMs);
    }
  } finally {
    await file.close();
    await disk.remove(probeFile);
  }
  took.sort((a, b) => a - b);
  return { median: took[Math.floor(probes / 2)] ?? 0, slowest: took.at(-1) ?? 0 };
}
