import type { Disk } from '../base/disk.ts';
import { LogDamage } from './damage.ts';
import type { RecoveredLog } from './log-store.ts';
import { plausibleLength, type RawRecord, readBatchOffset, readRecord, recordTypes } from './record.ts';
import { Replay, type SegmentFile } from './replay.ts';
import { readSeal, SEAL_NAME, type Seal } from './seal.ts';
import { segmentName, segmentNumber } from './segment.ts';

/** A segment file. */
export interface SegmentInfo {
  readonly number: number;
  readonly nextIndex: number;
  bytes: number;
}

/** The end of the log, where writing continues. */
export interface LogTail {
  readonly segments: readonly SegmentInfo[];
  /** Offset after the last record of the last segment. */
  readonly end: number;
  readonly chain: number;
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly identity: number;
  readonly sealPresent: boolean;
}

export interface Recovery {
  readonly recovered: RecoveredLog;
  readonly tail: LogTail;
}

export interface LogLocation {
  readonly disk: Disk;
  readonly directory: string;
}

/** Result of reading one segment. */
interface SegmentScan {
  readonly file: SegmentFile;
  readonly info: SegmentInfo;
  readonly identity: number;
  readonly end: number;
  readonly chain: number;
  /** Offset at which the batch of the last valid record starts. */
  readonly lastBatch: number;
}

/**
 * Reads the whole log, removes a torn write at its end, and makes the rest durable. Rejects with `LogDamage` if the
 * log is damaged or does not belong to `identity`. The README explains how a torn write differs from damage.
 */
export async function recover(location: LogLocation, identity: number | null): Promise<Recovery> {
  const seal = await readSeal(location.disk, location.directory);
  const numbers = await listSegments(location);
  if (numbers.length === 0) {
    if (seal !== null)
      throw damage(location, SEAL_NAME, 0, 'segment', 'all segments of the sealed log are missing');
    return emptyLog(identity ?? 0, 0);
  }
  const replay = new Replay();
  const scans: SegmentScan[] = [];
  let tornBytes = 0;
  for (const number of numbers) {
    const last = number === numbers.at(-1);
    const scan = await readSegment(location, number, scans.at(-1) ?? null, replay);
    if (scan.kind === 'segment') scans.push(scan.scan);
    else if (!last || seal !== null)
      throw damage(location, segmentName(number), 0, 'record', 'the segment has no valid header');
    else tornBytes += await removeSegmentWithoutHeader(location, scan.file, scans.at(-1) ?? null);
  }
  const end = scans.at(-1);
  if (end === undefined) return emptyLog(identity ?? 0, tornBytes);
  if (identity !== null && end.identity !== identity) {
    throw new LogDamage(
      'segment',
      end.file.path,
      0,
      'this log belongs to another data directory than identity.json',
    );
  }
  if (seal !== null) checkSeal(location, seal, end, replay);
  else tornBytes += await repairTail(location, end);
  return describe(replay, scans, end, { sealed: seal !== null, tornBytes });
}

async function listSegments({ disk, directory }: LogLocation): Promise<readonly number[]> {
  const numbers: number[] = [];
  for (const name of await disk.list(directory)) {
    const number = segmentNumber(name);
    if (number === null) continue;
    const before = numbers.at(-1);
    if (before !== undefined && number !== before + 1) {
      throw damage({ directory }, segmentName(before + 1), 0, 'segment', 'this segment is missing');
    }
    numbers.push(number);
  }
  return numbers;
}

type ScanResult =
  | { readonly kind: 'segment'; readonly scan: SegmentScan }
  | { readonly kind: 'no-header'; readonly file: SegmentFile };

async function readSegment(
  location: LogLocation,
  number: number,
  before: SegmentScan | null,
  replay: Replay,
): Promise<ScanResult> {
  const path = `${location.directory}/${segmentName(number)}`;
  const bytes = await location.disk.read(path);
  if (bytes === null) throw new LogDamage('segment', path, 0, 'this segment is missing');
  const file: SegmentFile = {
    path,
    bytes,
    view: new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength),
  };
  const first = readRecord(file.view, 0);
  if (first === null || first.type !== recordTypes.segment) return { kind: 'no-header', file };
  const head = replay.readSegment(file, first);
  if (head.number !== number)
    throw new LogDamage('segment', path, 0, `this file contains segment ${head.number}`);
  if (before !== null && first.chain !== before.chain) {
    const text = `segment ${number} does not continue this one: one of the files is stale, truncated or swapped`;
    throw new LogDamage('segment', before.file.path, before.end, text);
  }
  if (before !== null && head.identity !== before.identity) {
    throw new LogDamage('segment', path, 0, 'this segment belongs to another log');
  }
  const { end, chain, lastBatch } = readRecords(file, first, replay);
  const info = { number, nextIndex: head.nextIndex, bytes: bytes.length };
  return { kind: 'segment', scan: { file, info, identity: head.identity, end, chain, lastBatch } };
}

function readRecords(
  file: SegmentFile,
  first: RawRecord,
  replay: Replay,
): { readonly end: number; readonly chain: number; readonly lastBatch: number } {
  let last = first;
  for (;;) {
    const record = readRecord(file.view, last.end);
    if (record === null || record.chain !== last.crc) break;
    replay.read(file, record);
    last = record;
  }
  return { end: last.end, chain: last.crc, lastBatch: last.batch };
}

function checkSeal(location: LogLocation, seal: Seal, end: SegmentScan, replay: Replay): void {
  const isAsSealed =
    seal.segment === end.info.number &&
    seal.end === end.end &&
    seal.chain === end.chain &&
    seal.lastIndex === replay.lastIndex &&
    seal.lastTerm === replay.lastTerm &&
    seal.identity === end.identity;
  if (isAsSealed) return;
  const text = `the log ends with entry ${replay.lastIndex} of term ${replay.lastTerm}, but ${location.directory}/${SEAL_NAME} describes entry ${seal.lastIndex} of term ${seal.lastTerm} at offset ${seal.end} of segment ${seal.segment}`;
  throw new LogDamage('seal', end.file.path, end.end, text);
}

/**
 * Removes a torn write, then writes and syncs the last batch again. The process may have stopped between write and
 * fsync, or after a failed fsync that the operating system does not report again.
 */
async function repairTail(
  { disk, directory }: LogLocation,
  { file, end, lastBatch }: SegmentScan,
): Promise<number> {
  const torn = tornBytes(file, end);
  const handle = await disk.open(file.path);
  try {
    if (file.bytes.length > end) await handle.truncate(end);
    await handle.write(file.bytes.subarray(lastBatch, end), lastBatch);
    await handle.sync();
  } finally {
    await handle.close();
  }
  await disk.syncDirectory(directory);
  return torn;
}

/**
 * Removes a last segment without a valid header: nothing in it was acknowledged. Throws if the files show damage
 * instead.
 */
async function removeSegmentWithoutHeader(
  { disk, directory }: LogLocation,
  file: SegmentFile,
  before: SegmentScan | null,
): Promise<number> {
  const torn = tornBytes(file, 0);
  if (before !== null && usedBytes(before.file.bytes) > before.end) {
    throw new LogDamage(
      'record',
      before.file.path,
      before.end,
      'invalid record before the start of another segment',
    );
  }
  await disk.remove(file.path);
  await disk.syncDirectory(directory);
  return torn;
}

/** Returns the size of the torn write at `from`. Throws if it is damage. */
function tornBytes(file: SegmentFile, from: number): number {
  const used = usedBytes(file.bytes);
  if (used <= from) return 0;
  const later = findLaterBatch(file, from);
  if (later === null) return used - from;
  const text = `invalid record before a later batch (at ${later})`;
  throw new LogDamage('record', file.path, from, text);
}

/** Returns the size without the preallocated zeros at the end. */
function usedBytes(bytes: Uint8Array): number {
  let used = bytes.length;
  while (used > 0 && bytes[used - 1] === 0) used--;
  return used;
}

/** Limits the checksummed bytes, and thus the time, of a search. Beyond it, a plausible record counts as valid. */
const SEARCH_BYTES = 1024 * 1024 * 1024;

/** Returns the offset of a valid record whose batch starts after `from`, or null. */
function findLaterBatch({ view, bytes }: SegmentFile, from: number): number | null {
  let budget = SEARCH_BYTES;
  for (let at = from; at < bytes.length; at++) {
    const length = plausibleLength(view, at);
    if (length === null || readBatchOffset(view, at) <= from) continue;
    budget -= length;
    if (budget < 0 || readRecord(view, at) !== null) return at;
  }
  return null;
}

function describe(
  replay: Replay,
  scans: readonly SegmentScan[],
  end: SegmentScan,
  found: { readonly sealed: boolean; readonly tornBytes: number },
): Recovery {
  const first = scans[0] ?? end;
  const entries = replay.entries(first.file.path);
  const segments = scans.map((scan) => scan.info);
  end.info.bytes = end.end;
  return {
    recovered: { start: replay.start, hardState: replay.hardState, entries, repaired: null, ...found },
    tail: {
      segments,
      end: end.end,
      chain: end.chain,
      lastIndex: replay.lastIndex,
      lastTerm: replay.lastTerm,
      identity: end.identity,
      sealPresent: found.sealed,
    },
  };
}

function emptyLog(identity: number, tornBytes: number): Recovery {
  const hardState = { term: 0, vote: 0, commit: 0 };
  return {
    recovered: { start: null, hardState, entries: [], sealed: false, tornBytes, repaired: null },
    tail: { segments: [], end: 0, chain: 0, lastIndex: 0, lastTerm: 0, identity, sealPresent: false },
  };
}

function damage(
  { directory }: { readonly directory: string },
  name: string,
  offset: number,
  kind: LogDamage['kind'],
  text: string,
): LogDamage {
  return new LogDamage(kind, `${directory}/${name}`, offset, text);
}
