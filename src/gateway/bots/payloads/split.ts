import { CodedError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';

/** Slack takes 40,000 characters, of up to three bytes each. */
const maxBytes = 16 * limits.messageBytes;
const fence = '```';

/** Splits a text into messages, between lines where it can. Code continues as code. Throws `CodedError` TOO_LONG. */
export function splitText(text: string): readonly string[] {
  if (Buffer.byteLength(text) > maxBytes)
    throw new CodedError('TOO_LONG', `The text has more than ${maxBytes} bytes.`);
  const parts: string[] = [];
  let rest = text;
  while (Buffer.byteLength(rest) > limits.messageBytes) {
    const { read } = new TextEncoder().encodeInto(
      rest,
      new Uint8Array(limits.messageBytes - `\n> ${fence}`.length),
    );
    const gap = ['\n', ' '].map((mark) => rest.lastIndexOf(mark, read)).find((at) => at > read / 2);
    const part = rest.slice(0, gap ?? read);
    const fences = part.match(/^(?:> )?```/gm) ?? [];
    const open = fences.length % 2 === 1 ? fences.at(-1) : undefined;
    parts.push(open === undefined ? part : `${part}\n${open}`);
    rest = (open === undefined ? '' : `${open}\n`) + rest.slice(gap === undefined ? read : gap + 1);
  }
  return [...parts, rest];
}
