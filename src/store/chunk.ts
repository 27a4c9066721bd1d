import { KIB } from '../base/limits.ts';
import { StateDamage } from './damage.ts';
import type { StreamRecord } from './state-store.ts';
import { toUint8Array } from './value.ts';

export const CHUNK_RECORDS = 256;
export const CHUNK_BYTES = 64 * KIB;

/** A chunk is the count of its records, then each record after its length. */
export const COUNT_BYTES = 4;
export const LENGTH_BYTES = 4;

/** Decodes an unwrapped value. The records share its memory. */
export function decodeChunk(content: Buffer, firstSequence: number): StreamRecord[] {
  const records: StreamRecord[] = [];
  const bytes = toUint8Array(content);
  const count = content.length < COUNT_BYTES ? -1 : content.readUInt32LE(0);
  let at = COUNT_BYTES;
  while (records.length < count && at + LENGTH_BYTES <= content.length) {
    const end = at + LENGTH_BYTES + content.readUInt32LE(at);
    if (end > content.length) break;
    records.push({
      sequence: firstSequence + records.length,
      record: bytes.subarray(at + LENGTH_BYTES, end),
    });
    at = end;
  }
  if (records.length !== count) throw new StateDamage('value', 'A chunk of records is shorter than it says.');
  return records;
}
