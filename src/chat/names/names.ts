/**
 * Names of accounts and groups. ASCII, so that case folding is the same on every platform. Where other scripts are enabled, the gateway
 * normalizes names first; only their shape is checked here.
 */
import { limits } from '../../base/limits.ts';

/** Before this format, names had at most 20 characters and no punctuation. */
const punctuationFormat = 5;

export function nameMaxChars(format: number): number {
  return format < punctuationFormat ? 20 : limits.nameMaxChars;
}

/** Format of the cluster that a new account with this name requires. */
export function formatOfName(name: string): number {
  return name.length > nameMaxChars(1) || /[._-]/.test(name) ? punctuationFormat : 1;
}

/** Letters and digits, with dots, hyphens and underscores between them. */
export function isName(text: string): boolean {
  return /^[\w.-]+$/.test(text) && hasNameShape(text) && !/^user-[0-9a-f]{8}$/i.test(text);
}

/** The shape of a normalized name: no separators, control or invisible characters, no ASCII capitals, and at least one non-ASCII letter. */
export function isPreparedName(text: string): boolean {
  if (!hasNameShape(text) || unprintable.test(text)) return false;
  return /^[a-z0-9._\u0080-\uffff-]+$/.test(text) && /[\u0080-\uffff]/.test(text);
}

function hasNameShape(text: string): boolean {
  if (text.length < limits.nameMinChars || text.length > limits.nameMaxChars) return false;
  return !/^[._-]|[._-]$/.test(text);
}

// Written as escapes: C1 controls, soft hyphen, spaces, direction marks, joiners, separators, surrogates, private use, non-characters.
const unprintable =
  /[\u0080-\u00a0\u00ad]|\u034f|[\u061c\u115f\u1160\u1680]|[\u180b-\u180f]|[\u2000-\u206f\u3000\u3164\ud800-\uf8ff]|[\ufe00-\ufe0f]|[\ufeff\uff00-\uffff]/;

/** Public name of a registry account, derived from the SHA-256 (hex) of its secret. Not valid as `isName`. */
export function bearerName(secretHash: string): string {
  return `user-${secretHash.slice(0, 8)}`;
}

/** ASCII letters, digits, `-` and `_`: no separator of any dialect. */
export function isGroupName(text: string): boolean {
  return text.length <= limits.groupNameMaxChars && /^[\w-]+$/.test(text);
}

/** Folds ASCII capitals only. `toLowerCase` would turn the Kelvin sign into `k`, and depends on the platform's Unicode version. */
export function foldName(name: string): string {
  if (!/[A-Z]/.test(name)) return name;
  return /[\u0080-\uffff]/.test(name)
    ? name.replace(/[A-Z]/g, (capital) => capital.toLowerCase())
    : name.toLowerCase();
}
