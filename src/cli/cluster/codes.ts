/** Codes for invitations and new passwords, with their links and lifetimes. */
import { createHash, randomBytes } from 'node:crypto';
import { CodedError } from '../../base/errors.ts';
import { isPlainText } from '../../base/transport-config.ts';
import type { Arguments } from '../program/arguments.ts';
import { findNodes } from './nodes.ts';
import { textOf } from './operator-client.ts';

/** 120 random bits. */
const codeBytes = 15;

const units: Readonly<Record<string, number>> = { m: 60_000, h: 3_600_000, d: 24 * 3_600_000 };
const unitNames = { day: 24 * 3_600_000, hour: 3_600_000, minute: 60_000 };

export function newCode(): { readonly code: string; readonly codeHash: string } {
  const code = randomBytes(codeBytes).toString('base64url');
  return { code, codeHash: createHash('sha256').update(code).digest('hex') };
}

/** The code is in the fragment, which browsers do not send: it enters no log. */
export function pageLinks(args: Arguments, kind: 'invite' | 'reset'): (code: string) => string {
  const { addresses, config } = findNodes(args);
  const [first] = addresses;
  const scheme = config !== null && isPlainText(config, 'http') ? 'http' : 'https';
  const origin = config?.origins[0] ?? (first === undefined ? '' : `${scheme}://${textOf(first)}`);
  return (code) => `${origin}/#${kind}=${code}`;
}

/** In the largest unit that gives a whole number. */
export function durationOf(lifetimeMs: number): string {
  const [name, ms] = Object.entries(unitNames).find(([, each]) => lifetimeMs % each === 0) ?? ['ms', 1];
  const amount = lifetimeMs / ms;
  return `${amount} ${name}${amount === 1 ? '' : 's'}`;
}

/** `90m`, `12h`, `7d`. */
export function lifetimeOf(text: string | undefined, mostMs: number): number | undefined {
  if (text === undefined) return undefined;
  const [, amount = '', unit = ''] = /^(\d{1,6})([mhd])$/.exec(text) ?? [];
  const lifetimeMs = Number(amount) * (units[unit] ?? 0);
  if (lifetimeMs > 0 && lifetimeMs <= mostMs) return lifetimeMs;
  throw new CodedError(
    'USAGE',
    `--expires must be a time such as 90m, 12h or 7d, at most ${durationOf(mostMs)}, not "${text}"`,
  );
}
