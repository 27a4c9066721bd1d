import { limits } from '../../base/limits.ts';
import { foldName } from '../../chat/names/names.ts';
import { concatTag, ircLimits } from '../../protocol/irc/features.ts';
import type { Incoming } from '../../protocol/irc/message.ts';
import { Failure } from './refusals.ts';

/** Collects the lines of a client's `draft/multiline` batch. One bad line refuses the whole message. */
export class MultilineBatch {
  readonly reference: string;
  readonly target: string;
  readonly tags: Incoming['tags'];
  #command: string | null = null;
  #text = '';
  #lines = 0;
  #failure: Failure | null = null;

  constructor(reference: string, target: string, tags: Incoming['tags']) {
    this.reference = reference;
    this.target = target;
    this.tags = tags;
  }

  add(line: Incoming): void {
    if (this.#failure !== null) return;
    this.#command ??= line.command;
    this.#text += (this.#lines === 0 || line.tags.has(concatTag) ? '' : '\n') + (line.params[1] ?? '');
    this.#lines += 1;
    this.#failure = this.#failureOf(line);
  }

  /** A line of the connection was lost; it may have been part of the message. */
  invalidate(text: string): void {
    this.#failure ??= invalidBatch(text);
  }

  /** Throws `Failure`. */
  finish(): { readonly command: string; readonly text: string } {
    if (this.#failure !== null) throw this.#failure;
    if (this.#command === null || this.#text.trim() === '') throw invalidBatch('The message is blank.');
    return { command: this.#command, text: this.#text };
  }

  #failureOf({ command, tags, isTooLong, params: [target = '', text = ''] }: Incoming): Failure | null {
    if (isTooLong) return invalidBatch('A line is too long.');
    if (command !== this.#command || (command !== 'PRIVMSG' && command !== 'NOTICE')) {
      return invalidBatch('All lines must be PRIVMSG, or all NOTICE.');
    }
    if (text === '' && tags.has(concatTag)) return invalidBatch('A blank line cannot continue another.');
    if (foldName(target) !== foldName(this.target)) {
      return new Failure('MULTILINE_INVALID_TARGET', 'A line has another target than its batch.', [
        this.target,
        target,
      ]);
    }
    if (this.#lines > ircLimits.multilineLines) {
      return new Failure('MULTILINE_MAX_LINES', 'The message has too many lines.', [
        String(ircLimits.multilineLines),
      ]);
    }
    if (Buffer.byteLength(this.#text) <= limits.messageBytes) return null;
    return new Failure('MULTILINE_MAX_BYTES', 'The message is too long.', [String(limits.messageBytes)]);
  }
}

export function invalidBatch(text: string): Failure {
  return new Failure('MULTILINE_INVALID', text);
}
