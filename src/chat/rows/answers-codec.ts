/** Encodes a session's answers: in its row, and in memory while nobody needs them. */

import { SequenceMap } from '../../base/sequence-map.ts';
import { ByteReader, ByteWriter } from '../codecs/bytes.ts';
import { readResult, writeResult } from '../codecs/receipt-codec.ts';
import type { Result } from '../vocabulary/types.ts';

export interface RecordedAnswer {
  readonly fingerprint: number;
  readonly result: Result;
}

/** By sequence. */
export type Answers = SequenceMap<RecordedAnswer>;
/** The encoding with a character for each byte: a byte array of its own would take about 200 bytes more. */
export type PackedAnswers = string;

/** Bounds the arguments of one call. */
const pieceBytes = 4_096;
// Scratch space of `packAnswers`.
const packer = new ByteWriter();

export function writeAnswers(writer: ByteWriter, answers: Answers | PackedAnswers): void {
  if (typeof answers === 'string') {
    for (let at = 0; at < answers.length; at++) writer.byte(answers.charCodeAt(at));
    return;
  }
  writer.integer(answers.size);
  answers.forEach((answer, sequence) => {
    writer.integer(sequence);
    writer.integer(answer.fingerprint);
    writeResult(writer, answer.result);
  });
}

export function readAnswers(reader: ByteReader): Answers {
  const answers: Answers = new SequenceMap();
  for (let left = reader.count(); left > 0; left--) {
    const sequence = reader.integer();
    answers.set(sequence, { fingerprint: reader.integer(), result: readResult(reader) });
  }
  return answers;
}

export function packAnswers(answers: Answers): PackedAnswers {
  packer.begin(0);
  writeAnswers(packer, answers);
  const bytes = packer.take();
  let packed = '';
  for (let at = 1; at < bytes.length; at += pieceBytes)
    packed += Reflect.apply(String.fromCharCode, null, bytes.subarray(at, at + pieceBytes));
  return packed;
}

export function unpackAnswers(packed: PackedAnswers): Answers {
  const bytes = new Uint8Array(packed.length);
  for (let at = 0; at < bytes.length; at++) bytes[at] = packed.charCodeAt(at);
  return readAnswers(new ByteReader(bytes));
}
