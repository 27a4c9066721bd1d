/** What an event costs to write to one reader, in short messages. The bounds of delivery count this, so that they also hold for long texts. */
import type { Command } from '../chat/commands/registry.ts';
import type { ChatEvent, MessageBody } from '../chat/vocabulary/types.ts';

/** About the size of a short message on the wire. */
export const bytesPerWeight = 256;

export function weightOfBytes(bytes: number): number {
  return 1 + Math.floor(bytes / bytesPerWeight);
}

function weightOfText(text: string): number {
  return weightOfBytes(Buffer.byteLength(text));
}

function weightOfBody(body: MessageBody): number {
  return body.kind === 'text' ? weightOfText(body.text) : 1;
}

export function weightOf(event: ChatEvent): number {
  if (event.kind === 'message') return weightOfBody(event.message.body);
  const change = event.kind === 'amended' ? event.amendment.change : null;
  return change?.kind === 'text' ? weightOfText(change.text) : 1;
}

export function weightOfCommand(command: Command): number {
  if (command.kind === 'send') return weightOfBody(command.body);
  return command.kind === 'edit-message' ? weightOfText(command.text) : 1;
}
