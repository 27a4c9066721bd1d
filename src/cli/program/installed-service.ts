import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { CodedError } from '../../base/errors.ts';
import { errorCodeOf } from '../../base/system-error.ts';

export interface InstalledService {
  readonly configPath: string;
  readonly node: number;
  readonly data: string;
}

const properties = ['LoadState', 'WorkingDirectory', 'Environment', 'EnvironmentFiles'];

/** Null: no such unit, or no systemd. Throws CodedError USAGE if an environment file cannot be read. */
export function installedService(): InstalledService | null {
  const asked = ['show', 'conclave.service', `--property=${properties.join(',')}`];
  const { status, stdout } = spawnSync('systemctl', asked, { encoding: 'utf8' });
  return status === 0 ? serviceOf(stdout, readEnvironmentFile) : null;
}

/** `shown`: one property a line. */
export function serviceOf(shown: string, read: (path: string) => string): InstalledService | null {
  const valuesOf = (property: string): string[] =>
    [...shown.matchAll(new RegExp(`^${property}=(.*)$`, 'gm'))].map(([, value = '']) => value);
  if (valuesOf('LoadState')[0] !== 'loaded') return null;
  const assignments = valuesOf('Environment').flatMap((line) => line.match(/"[^"]*"|\S+/g) ?? []);
  // Later values win, and files win over the unit.
  for (const file of valuesOf('EnvironmentFiles')) {
    const path = file.replace(/ \(ignore_errors=(yes|no)\)$/, '');
    if (path !== '') assignments.push(...read(path).split('\n'));
  }
  const environment = new Map<string, string>();
  for (const assignment of assignments) {
    const [, name = '', value = ''] = /^\s*"?(CONCLAVE_[A-Z_]+)=(.*?)"?\s*$/.exec(assignment) ?? [];
    if (name !== '') environment.set(name, value.replace(/^["']|["']$/g, ''));
  }
  const directory = valuesOf('WorkingDirectory')[0] ?? '/';
  const node = Number(environment.get('CONCLAVE_ID'));
  if (!Number.isInteger(node) || node < 1) return null;
  return {
    configPath: resolve(directory, environment.get('CONCLAVE_CONFIG') ?? 'cluster.config.json'),
    node,
    data: resolve(directory, environment.get('CONCLAVE_DATA') ?? join('data', `node-${node}`)),
  };
}

function readEnvironmentFile(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    const code = errorCodeOf(error) ?? 'unreadable';
    if (code === 'ENOENT') return '';
    throw new CodedError(
      'USAGE',
      `${path}, which says what conclave.service starts, cannot be read (${code}): run this as its user, or name the directory with --data`,
    );
  }
}
