/** Encodes messages as records of their conversation's stream. Conversation and sequence are the record's key in the store. */
import { unreachable } from '../../base/assert.ts';
import { CodedError } from '../../base/errors.ts';
import type { FileDescription } from '../vocabulary/file-types.ts';
import type { Button } from '../vocabulary/message-types.ts';
import type { ConversationId, Message, MessageBody } from '../vocabulary/types.ts';
import { type ByteReader, ByteWriter, MalformedBytes, readAll } from './bytes.ts';
import { type Field, integer, list, oneOf, optional, record, text } from './fields.ts';

/** Version 1 had a text and no number. */
const version = 2;

/** Numbers in records and in the log: never changed, never reused. */
const bodyTag = { text: 1, file: 2, textVia: 3, notice: 4, action: 5, buttons: 8 } as const;

// Scratch space: `begin` starts every encoding afresh.
const writer = new ByteWriter();

export const fileDescription: Field<FileDescription> = record({
  name: text,
  type: text,
  bytes: integer,
  manifest: text,
});

export const buttons: Field<readonly Button[]> = list(
  record({
    id: text,
    label: text,
    style: optional('style', oneOf('primary', 'danger')),
    action: text,
    value: text,
  }),
);

const textWithButtons = record({ via: text, text, buttons });

/** `plainText`: the body in UTF-8, if it is a plain text and the caller has its bytes. */
export function encodeMessage(message: Message, plainText?: Uint8Array): Uint8Array {
  writer.begin(version);
  writer.integer(message.index);
  writer.integer(message.from);
  // No account has the id 0, no message the sequence 0.
  writer.integer(message.to ?? 0);
  writer.integer(message.sentMs);
  writer.integer(message.number);
  writer.integer(message.replyTo ?? 0);
  if (plainText === undefined) writeBody(writer, message.body);
  else {
    writer.byte(bodyTag.text);
    writer.utf8(plainText);
  }
  return writer.take();
}

/** Throws `CodedError` DATA_DAMAGED when the record cannot be decoded. */
export function decodeMessage(conversation: ConversationId, sequence: number, record: Uint8Array): Message {
  const message = readAll(record, (reader) => readMessage(reader, conversation, sequence));
  if (message === null) {
    throw new CodedError('DATA_DAMAGED', `Message ${sequence} of ${conversation} cannot be read.`);
  }
  return message;
}

function readMessage(reader: ByteReader, conversation: ConversationId, sequence: number): Message {
  const layout = reader.byte();
  if (layout < 1 || layout > version) throw new MalformedBytes('unknown version');
  const [index, from, to] = [reader.integer(), reader.integer(), reader.integer() || null];
  const sentMs = reader.integer();
  const number = layout === 1 ? 0 : reader.integer();
  const replyTo = layout === 1 ? null : reader.integer() || null;
  const body: MessageBody = layout === 1 ? { kind: 'text', text: reader.text() } : readBody(reader);
  return { conversation, sequence, index, from, to, number, replyTo, body, sentMs };
}

export function writeBody(to: ByteWriter, body: MessageBody): void {
  switch (body.kind) {
    case 'text':
      if (body.via !== undefined && body.buttons !== undefined) {
        to.byte(bodyTag.buttons);
        textWithButtons.write(to, { via: body.via, text: body.text, buttons: body.buttons });
        return;
      }
      to.byte(body.via === undefined ? bodyTag[body.manner ?? 'text'] : bodyTag.textVia);
      if (body.via !== undefined) to.text(body.via);
      to.text(body.text);
      return;
    case 'file':
      to.byte(bodyTag.file);
      fileDescription.write(to, body.file);
      return;
    default:
      unreachable(body);
  }
}

export function readBody(reader: ByteReader): MessageBody {
  const kind = reader.byte();
  switch (kind) {
    case bodyTag.text:
      return { kind: 'text', text: reader.text() };
    case bodyTag.notice:
      return { kind: 'text', text: reader.text(), manner: 'notice' };
    case bodyTag.action:
      return { kind: 'text', text: reader.text(), manner: 'action' };
    case bodyTag.textVia: {
      const via = reader.text();
      return { kind: 'text', text: reader.text(), via };
    }
    case bodyTag.buttons:
      return { kind: 'text', ...textWithButtons.read(reader) };
    case bodyTag.file:
      return { kind: 'file', file: fileDescription.read(reader) };
    default:
      throw new MalformedBytes(`unknown body ${kind}`);
  }
}
