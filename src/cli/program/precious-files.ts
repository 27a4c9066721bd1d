/** A shell completes `conclave backup b` to `backup.key`, without which no backup can be read. */
import { realpath } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { CodedError } from '../../base/errors.ts';
import type { Arguments } from './arguments.ts';
import { findConfig } from './places.ts';

/** Rejects with CodedError USAGE if `target` is the configuration, the cluster key, or the secret of backups. */
export async function refusePreciousFile(args: Arguments, target: string): Promise<void> {
  const resolved = (path: string): Promise<string | null> => realpath(path).catch(() => null);
  const existing = await resolved(target);
  if (existing === null) return;
  const config = findConfig(args);
  const beside = ['cluster.key', 'backup.key'].map((name) => join(dirname(config), name));
  const named = ['backup-key', 'passphrase-file'].flatMap((flag) => args.text(flag) ?? []);
  const precious = await Promise.all([config, ...beside, ...named].map(resolved));
  if (precious.includes(existing))
    throw new CodedError('USAGE', `${target} holds a key or the configuration, and is not overwritten`);
}
