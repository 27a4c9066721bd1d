/** Version 4 UUIDs (RFC 9562). Gateways generate them; here they are checked, or derived where one is missing. */
import { fingerprintTexts } from '../codecs/fingerprint.ts';

export const uuidChars = 36;

const form = /^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/;

export function isUuid(text: string): boolean {
  return text.length === uuidChars && form.test(text);
}

/** Deterministic UUID for an account that was registered without one. Not secret. */
export function derivedUuid(account: number, name: string): string {
  const digits = [0, 1, 2]
    .map((part) =>
      fingerprintTexts('uuid', String(account), name, String(part)).toString(16).padStart(14, '0'),
    )
    .join('');
  const variant = '89ab'[Number.parseInt(digits.charAt(15), 16) % 4] ?? '8';
  return [
    digits.slice(0, 8),
    digits.slice(8, 12),
    `4${digits.slice(12, 15)}`,
    `${variant}${digits.slice(16, 19)}`,
    digits.slice(19, 31),
  ].join('-');
}
