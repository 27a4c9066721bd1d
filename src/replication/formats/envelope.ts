/**
 * Format of a log entry with a command. (The first entry of each term has no data.)
 *
 * | bytes | field |
 * |---|---|
 * | 1 | version |
 * | 8, 4, 8 | tag: member, boot id, counter |
 * | 8 | wall clock, ms |
 * | 8 | cluster time, ms |
 * | rest | command |
 */
import { assert } from '../../base/assert.ts';
import { CodedError } from '../../base/errors.ts';
import type { EntryTime } from '../ports/state-machine.ts';
import { getU32, getU64, putU32, putU64 } from './bytes.ts';

const VERSION = 1;
const ENVELOPE_BYTES = 37;
const offsetOf = { member: 1, bootId: 9, counter: 13, wallMs: 21, clusterMs: 29 } as const;

/** Identifies a proposal. */
export interface ProposalTag {
  readonly member: number;
  /** Random number of the process that proposed it: counters restart with the process. */
  readonly bootId: number;
  readonly counter: number;
}

export interface Envelope {
  readonly tag: ProposalTag;
  readonly time: EntryTime;
  readonly command: Uint8Array;
}

export function encodeEnvelope(tag: ProposalTag, time: EntryTime, command: Uint8Array): Uint8Array {
  const data = Buffer.allocUnsafe(ENVELOPE_BYTES + command.length);
  data[0] = VERSION;
  putU64(data, offsetOf.member, tag.member);
  putU32(data, offsetOf.bootId, tag.bootId);
  putU64(data, offsetOf.counter, tag.counter);
  putU64(data, offsetOf.wallMs, time.wallMs);
  putU64(data, offsetOf.clusterMs, time.clusterMs);
  data.set(command, ENVELOPE_BYTES);
  return data;
}

/** Decodes data from the log, whose checksums were verified. */
export function decodeEnvelope(data: Uint8Array): Envelope {
  const time = decodeTime(data);
  const tag = {
    member: getU64(data, offsetOf.member),
    bootId: getU32(data, offsetOf.bootId),
    counter: getU64(data, offsetOf.counter),
  };
  return { tag, time, command: data.subarray(ENVELOPE_BYTES) };
}

export function decodeTime(data: Uint8Array): EntryTime {
  assert(data.length >= ENVELOPE_BYTES, 'an entry with data has a whole envelope');
  const version = data[0];
  if (version !== VERSION) {
    throw new CodedError(
      'DATA_NEWER',
      `The log holds an entry of version ${version}, which this program does not know: run the newer version.`,
    );
  }
  return { wallMs: getU64(data, offsetOf.wallMs), clusterMs: getU64(data, offsetOf.clusterMs) };
}
