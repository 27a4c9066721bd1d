import { existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { type ClusterConfig, parseConfig } from '../../base/config.ts';
import { CodedError } from '../../base/errors.ts';
import { isLoopback } from '../../base/loopback.ts';
import { errorCodeOf } from '../../base/system-error.ts';
import { decodeText } from '../../base/text-decoding.ts';
import { parseAddresses, type ServerAddress } from '../../client/index.ts';
import type { Arguments, Flag } from '../program/arguments.ts';
import { findConfig } from '../program/places.ts';
import { findRepeatedKey, locateConfigError } from './config-errors.ts';

export const connectFlag: Flag = {
  name: 'connect',
  value: 'HOST:PORT,…',
  help: 'nodes to connect to, by HTTP or chat port (default: those of the configuration)',
};

export interface Nodes {
  /** HTTP addresses. */
  readonly addresses: readonly ServerAddress[];
  /** Null: there is no configuration file, only `--connect`. */
  readonly config: ClusterConfig | null;
}

/** Throws CodedError USAGE or CONFIG_INVALID. With `--connect`, the default configuration file is optional. */
export function findNodes(args: Pick<Arguments, 'text'>): Nodes {
  const connect = args.text('connect');
  const path = findConfig(args);
  if (connect === undefined) {
    const config = readConfig(path);
    return { addresses: config.nodes.map((node) => ({ host: node.host, port: node.httpPort })), config };
  }
  const isThere = args.text('config') !== undefined || existsSync(path);
  const config = isThere ? readConfig(path) : null;
  return { addresses: parseAddresses(connect).map((address) => httpAddress(address, config)), config };
}

/** Maps a configured chat port to the HTTP port of the same node. */
export function httpAddress(address: ServerAddress, config: ClusterConfig | null): ServerAddress {
  const node = config?.nodes.find(
    ({ host, chatPort, listeners }) =>
      [chatPort, ...listeners.map(({ port }) => port)].includes(address.port) &&
      isSameHost(host, address.host),
  );
  return node === undefined ? address : { host: node.host, port: node.httpPort };
}

function isSameHost(one: string, other: string): boolean {
  const [a, b] = [one.toLowerCase(), other.toLowerCase()];
  return a === b || (isLoopback(a) && isLoopback(b) && (a === 'localhost' || b === 'localhost'));
}

/** Throws CodedError CONFIG_INVALID with the file and, where there is one, the line. */
export function readConfig(path: string): ClusterConfig {
  const refuse = (place: string, cause?: unknown): CodedError =>
    new CodedError('CONFIG_INVALID', `configuration: ${path}${place}`, { cause });
  let text = '';
  try {
    text = decodeText(readFileSync(path));
  } catch (error) {
    if (error instanceof CodedError) throw refuse(`: ${error.message}`, error);
    const code = errorCodeOf(error) ?? 'unreadable';
    const reason = code === 'ENOENT' ? 'there is no such file' : code;
    throw refuse(`: ${reason}; name another one with --config`, error);
  }
  let config: ClusterConfig;
  try {
    config = parseConfig(text, dirname(path));
  } catch (error) {
    throw error instanceof CodedError ? refuse(locateConfigError(text, error.message), error) : error;
  }
  const repeated = findRepeatedKey(text);
  if (repeated !== null) throw refuse(repeated);
  return config;
}
