import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { rootCertificates } from 'node:tls';
import { CodedError } from '../../base/errors.ts';
import { isLoopback } from '../../base/loopback.ts';
import { errorCodeOf } from '../../base/system-error.ts';
import { isPlainText } from '../../base/transport-config.ts';
import { keyDirectory, keyFiles } from '../../tls/key-directory.ts';
import { pemText } from '../../tls/pem-text.ts';
import { plainTrust, type Trust, trustAuthorities, trustKeys } from '../../tls/trust.ts';
import type { Arguments, Flag } from '../program/arguments.ts';
import { findConfig } from '../program/places.ts';
import type { Nodes } from './nodes.ts';

export const trustFlags: readonly Flag[] = [
  {
    name: 'trust',
    value: 'FILE',
    help: 'TLS: trust only the key in FILE (public.pem of the cluster)',
  },
  {
    name: 'ca',
    value: 'FILE',
    help: 'TLS: trust nodes with a certificate of the CA in FILE (ca.pem of the cluster)',
  },
  { name: 'plain-text', help: 'do not use TLS, even to other machines' },
];

/** Throws CodedError USAGE or TLS_INVALID. */
export function findTrust(args: Pick<Arguments, 'text' | 'has'>, nodes: Nodes): Trust {
  const [key, authority] = [args.text('trust'), args.text('ca')];
  const given = [key, authority, args.has('plain-text') ? '' : undefined].filter(
    (flag) => flag !== undefined,
  );
  if (given.length > 1)
    throw new CodedError('USAGE', 'only one of --trust, --ca and --plain-text can be given');
  if (key !== undefined) return trustKeys(read(key), key);
  if (authority !== undefined) return trustAuthorities(read(authority), authority);
  return args.has('plain-text') ? plainTrust : defaultTrust(args, nodes);
}

/** Plain text if the configuration says so, or if all nodes are on this machine. Otherwise TLS. */
function defaultTrust(args: Pick<Arguments, 'text'>, { addresses, config }: Nodes): Trust {
  const isConfigured = addresses.every(({ host, port }) =>
    config?.nodes.some((node) => node.host === host && node.httpPort === port),
  );
  const isPlain =
    config !== null && isConfigured
      ? isPlainText(config, 'http')
      : addresses.every(({ host }) => isLoopback(host));
  if (isPlain) return plainTrust;
  const ours = config === null ? [] : clusterAuthority(keyDirectory(config, resolve(findConfig(args))));
  return trustAuthorities([...ours, ...rootCertificates].join('\n'));
}

function clusterAuthority(directory: string): string[] {
  const path = join(directory, keyFiles.authority);
  return existsSync(path) ? [read(path)] : [];
}

function read(path: string): string {
  try {
    return pemText(readFileSync(path));
  } catch (error) {
    const code = errorCodeOf(error) ?? 'unreadable';
    throw new CodedError('TLS_INVALID', `${path} cannot be read: ${code}`);
  }
}
