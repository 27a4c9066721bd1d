import type { Entry, HardState } from '../raft/types.ts';
import type { LogDamage } from './damage.ts';
import type { LogStart } from './log-store.ts';
import { getEntry, getHardState } from './payload.ts';
import { plausibleLength, RECORD_VERSION, readRecord, recordTypes } from './record.ts';
import type { LogLocation, Recovery, SegmentInfo } from './recovery.ts';
import { readSeal, type Seal } from './seal.ts';
import { segmentName, segmentNumber } from './segment.ts';

/** Limits the checksummed bytes, and thus the time, of a search. */
const SEARCH_BYTES = 256 * 1024 * 1024;

/**
 * Recovers a damaged log if the applied state on the same disk contains the lost entries. The newest hard state and
 * the entries after the state are still needed. They are at the end of the log: if the records from some point on form
 * a chain that ends at the seal, the log can restart after the state, as after a compaction. Returns null if this is
 * not possible.
 *
 * `applied` is the last entry of an intact state. It is committed, so every future leader has the discarded entries.
 */
export async function salvageLog(
  location: LogLocation,
  identity: number | null,
  applied: LogStart,
  damage: LogDamage,
): Promise<Recovery | null> {
  const seal =
    damage.kind === 'version' ? null : await readSeal(location.disk, location.directory).catch(() => null);
  if (seal === null || (identity !== null && seal.identity !== identity)) return null;
  const segments = await allSegments(location, applied.index + 1);
  // The seal of an earlier stop does not cover later votes.
  if (segments.at(-1)?.number !== seal.segment) return null;
  const bytes = await location.disk.read(`${location.directory}/${segmentName(seal.segment)}`);
  const end = bytes === null ? null : readEnd(bytes, seal);
  if (end === null || end.hardState === null || belongsToAnotherLog(applied, end.entries)) return null;
  const entries = end.entries.filter(({ index }) => index > applied.index);
  if (!isContiguous(entries, applied, seal)) return null;
  return {
    recovered: {
      start: applied,
      hardState: end.hardState,
      entries,
      sealed: true,
      tornBytes: 0,
      repaired: damage.message,
    },
    tail: {
      segments,
      end: seal.end,
      chain: seal.chain,
      lastIndex: seal.lastIndex,
      lastTerm: seal.lastTerm,
      identity: seal.identity,
      sealPresent: true,
    },
  };
}

/** Whether the log has a different entry at the end of the state. */
function belongsToAnotherLog(applied: LogStart, entries: readonly Entry[]): boolean {
  return entries.some(({ index, term }) => index === applied.index && term !== applied.term);
}

/** Whether the entries cover everything from the end of the state to the end of the log. */
function isContiguous(entries: readonly Entry[], applied: LogStart, seal: Seal): boolean {
  const last = entries.at(-1) ?? applied;
  const isGapless = entries.every(({ index }, i) => index === applied.index + 1 + i);
  return isGapless && last.index === seal.lastIndex && last.term === seal.lastTerm;
}

/** Returns all existing segments, ascending, so that they can be removed. */
async function allSegments(
  { disk, directory }: LogLocation,
  nextIndex: number,
): Promise<readonly SegmentInfo[]> {
  const names = await disk.list(directory);
  const numbers = names.map(segmentNumber).filter((number) => number !== null);
  return numbers.map((number) => ({ number, nextIndex, bytes: 0 }));
}

/** The records of an unbroken chain up to the end described by the seal. */
interface LogEnd {
  /** The newest hard state in the chain. */
  readonly hardState: HardState | null;
  readonly entries: readonly Entry[];
}

function readEnd(bytes: Uint8Array, seal: Seal): LogEnd | null {
  if (bytes.length < seal.end) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let budget = SEARCH_BYTES;
  for (let at = 0; at < seal.end;) {
    const run = readChain(view, bytes, at);
    if (run.end === seal.end && run.chain === seal.chain) return run;
    // Skip the damaged part and continue at the next valid record.
    for (at = Math.max(at + 1, run.end); at < seal.end; at++) {
      const length = plausibleLength(view, at);
      if (length === null) continue;
      budget -= length;
      if (budget < 0) return null;
      if (readRecord(view, at) !== null) break;
    }
  }
  return null;
}

function readChain(
  view: DataView,
  bytes: Uint8Array,
  from: number,
): LogEnd & { readonly end: number; readonly chain: number } {
  let end = from;
  let chain = 0;
  let hardState: HardState | null = null;
  const entries: Entry[] = [];
  for (;;) {
    const record = readRecord(view, end);
    const isNext = record !== null && (end === from || record.chain === chain);
    if (!isNext || record.version > RECORD_VERSION) return { end, chain, hardState, entries };
    const { type, payloadStart } = record;
    if (type === recordTypes.hardState) hardState = getHardState(view, payloadStart);
    if (type === recordTypes.entry) replaceEntry(entries, getEntry(view, bytes, payloadStart, record.end));
    end = record.end;
    chain = record.crc;
  }
}

/** Adds an entry; it replaces all from its index on. */
function replaceEntry(entries: Entry[], entry: Entry | null): void {
  if (entry === null) return;
  const first = entries[0]?.index ?? entry.index;
  entries.length = Math.max(0, Math.min(entries.length, entry.index - first));
  entries.push(entry);
}
