/** Keeps backups and exports from overwriting keys. Tab completion easily turns `conclave backup b` into `conclave backup backup.key`. */
import { realpath } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { CodedError } from '../../base/errors.ts';
import type { Arguments } from './arguments.ts';
import { findConfig } from './places.ts';

/** Rejects with CodedError USAGE if `target` is the configuration, the cluster key, or the secret of backups. */
export async function refuseProtectedFile(args: Arguments, target: string): Promise<void> {
  const resolved = (path: string): Promise<string | null> => realpath(path).catch(() => null);
  const existing = await resolved(target);
  if (existing === null) return;
  const config = findConfig(args);
  const beside = ['cluster.key', 'backup.key'].map((name) => join(dirname(config), name));
  const named = ['backup-key', 'passphrase-file'].flatMap((flag) => args.text(flag) ?? []);
  const protectedPaths = await Promise.all([config, ...beside, ...named].map(resolved));
  if (protectedPaths.includes(existing))
    throw new CodedError('USAGE', `${target} holds a key or the configuration, and is not overwritten`);
}
