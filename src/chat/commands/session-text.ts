/**
 * The short form of the most frequent proposal: a plain text from a logged-in session. It names the session by the log index of its login
 * instead of by id and secret (98 bytes), and carries the fingerprint, which every node would otherwise compute from the text.
 */
import { type ByteReader, ByteWriter, decodeText, readAll } from '../codecs/bytes.ts';
import type { Numbering } from '../vocabulary/types.ts';
import type { ChatView } from '../vocabulary/view.ts';
import { isPlainText } from './messages/send.ts';
import { type Command, fingerprintCommand } from './registry.ts';

export const sessionTextFormat = 6;
/** The first byte; other proposals begin with 1. */
const version = 2;
// Scratch space: `begin` starts every encoding afresh.
const writer = new ByteWriter();

export interface SessionText extends Pick<Numbering, 'sequence' | 'lowest'> {
  readonly boundIndex: number;
  /** The same as in the long form, so that a retry may use either. */
  readonly fingerprint: number;
  readonly command: Command;
}

/** Null if the proposal needs the long form. Checks the secret in place of `apply`: a session never changes it. */
export function encodeSessionText(
  view: Pick<ChatView, 'format' | 'session'>,
  numbering: Numbering | null,
  command: Command,
): Uint8Array | null {
  if (numbering === null || command.kind !== 'send' || view.format < sessionTextFormat) return null;
  const { to, body } = command;
  if (body.kind !== 'text' || !isPlainText(command)) return null;
  const session = view.session(numbering.session);
  if (session?.secretHash !== numbering.secretHash || session.boundIndex === 0) return null;
  writer.begin(version);
  writer.integer(session.boundIndex);
  writer.integer(numbering.sequence);
  writer.integer(numbering.lowest);
  writer.integer(fingerprintCommand(command));
  writer.text(to);
  writer.text(body.text);
  return writer.take();
}

/** Null for other proposals, and for malformed bytes. */
export function decodeSessionText(bytes: Uint8Array): SessionText | null {
  return bytes[0] === version ? readAll(bytes, readSessionText) : null;
}

function readSessionText(reader: ByteReader): SessionText {
  reader.byte();
  return {
    boundIndex: reader.integer(),
    sequence: reader.integer(),
    lowest: reader.integer(),
    fingerprint: reader.integer(),
    command: readCommand(reader),
  };
}

function readCommand(reader: ByteReader): Command {
  const to = reader.text();
  const utf8 = reader.utf8();
  return {
    kind: 'send',
    to,
    body: { kind: 'text', text: decodeText(utf8) },
    replyTo: null,
    wantsReceipt: false,
    utf8,
  };
}
