/** Creates a backup on a node: the state at one log index, and all files that it references. */
import { DigestTable } from '../base/digest-table.ts';
import { CodedError } from '../base/errors.ts';
import { decodeManifest } from '../protocol/manifest.ts';
import type { StateStore } from '../store/state-store.ts';
import { FrameReader } from '../store/transfer.ts';
import { findManifest } from './reader.ts';
import { type BackupRecord, encodeRecord, type SourceDamage } from './records.ts';

export interface BackupSourceOptions {
  readonly store: Pick<StateStore, 'exportSnapshot'>;
  readonly files: BackupFiles;
  readonly cluster: string;
  readonly node: number;
  readonly nowMs: number;
  /** Approximate size of all files. */
  readonly fileBytes: number;
  readonly damage?: SourceDamage | undefined;
}

export interface BackupFiles {
  /** Prevents the removal of chunks until the returned function is called. */
  hold(): () => void;
  /** Returns a verified chunk. Rejects with CodedError UNAVAILABLE if no reachable node has it. */
  readonly reader: { read(address: string): Promise<Uint8Array> };
}

/**
 * Creates a backup without blocking the node: it reads a database snapshot, and files like a download. Memory is
 * bounded except for the addresses of chunks.
 */
export async function* backupRecords(
  options: BackupSourceOptions,
): AsyncGenerator<Uint8Array, void, undefined> {
  const release = options.files.hold();
  try {
    for await (const record of recordsOf(options)) yield encodeRecord(record);
  } finally {
    release();
  }
}

async function* recordsOf(options: BackupSourceOptions): AsyncGenerator<BackupRecord, void, undefined> {
  const { store, cluster, node, nowMs: madeMs, fileBytes, damage } = options;
  const { mark, chunks } = await store.exportSnapshot();
  const copy = chunks[Symbol.asyncIterator]();
  const manifests = new DigestTable();
  let frames = 0;
  try {
    const { index, term } = mark;
    const head = { version: 1, cluster, node, madeMs, index, term, fileBytes } as const;
    yield { kind: 'head', head: damage === undefined ? head : { ...head, damage } };
    const reader = new FrameReader();
    for (let next = await copy.next(); next.done !== true; next = await copy.next()) {
      const frame = next.value;
      for (const item of reader.read(frame)) {
        const manifest = findManifest(item);
        if (manifest !== null) manifests.set(manifest);
      }
      frames++;
      yield { kind: 'frame', frame };
    }
  } finally {
    await copy.return?.();
  }
  const counts = yield* pieces(options.files, manifests.digests());
  yield { kind: 'end', end: { frames, ...counts } };
}

async function* pieces(
  files: BackupFiles,
  manifests: Iterable<string>,
): AsyncGenerator<BackupRecord, { readonly pieces: number; readonly missing: number }, undefined> {
  const written = new DigestTable();
  const missing = new DigestTable();
  for (const manifest of manifests) {
    const record = await pieceAt(files, manifest);
    (record.kind === 'piece' ? written : missing).set(manifest);
    yield record;
    const chunks = record.kind === 'piece' ? (decodeManifest(record.content)?.chunks ?? []) : [];
    for (const chunk of chunks) {
      if (written.has(chunk) || missing.has(chunk)) continue;
      const piece = await pieceAt(files, chunk);
      (piece.kind === 'piece' ? written : missing).set(chunk);
      yield piece;
    }
  }
  return { pieces: written.size, missing: missing.size };
}

async function pieceAt(
  { reader }: BackupFiles,
  address: string,
): Promise<BackupRecord & { readonly kind: 'piece' | 'missing' }> {
  try {
    return { kind: 'piece', address, content: await reader.read(address) };
  } catch (error) {
    if (error instanceof CodedError && error.code === 'UNAVAILABLE') return { kind: 'missing', address };
    throw error;
  }
}
