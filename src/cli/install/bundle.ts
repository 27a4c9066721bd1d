/** Everything that `/etc/conclave` of one node holds, as one archive. */
import { readFile } from 'node:fs/promises';
import { dirname, isAbsolute, join, normalize, relative, resolve } from 'node:path';
import { type ClusterConfig, type NodeConfig, nodeConfig, parseConfig } from '../../base/config.ts';
import { CodedError } from '../../base/errors.ts';
import { errorCodeOf } from '../../base/system-error.ts';
import { decodeText } from '../../base/text-decoding.ts';
import { keyDirectory, keyFiles, peerPaths, serverPaths } from '../../tls/key-directory.ts';
import { configName } from '../program/places.ts';
import { type ArchivedFile, readTar, writeTar } from './tar.ts';

export interface Bundle {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  /** Relative to the directory of the configuration. */
  readonly files: readonly ArchivedFile[];
}

export const clusterKeyName = 'cluster.key';
/** Environment of the systemd unit. */
export const environmentName = 'node.env';

export function bundleName(node: number): string {
  return `node-${node}.tar`;
}

/** Rejects with CodedError CONFIG_INVALID if this configuration cannot be installed from a bundle, and USAGE if a file is missing. */
export async function packBundle(configPath: string, node: number, nowMs: number): Promise<Uint8Array> {
  const text = await readFile(configPath);
  const config = parseConfig(decodeText(text));
  refuseUnbundled(config);
  const files: ArchivedFile[] = [
    { name: configName, content: text },
    { name: environmentName, content: Buffer.from(environmentOf(node)) },
  ];
  for (const name of secretNames(config, node)) {
    const path = join(dirname(configPath), name);
    const content = await readFile(path).catch((error: unknown) => {
      throw new CodedError('USAGE', `${path} cannot be read: ${errorCodeOf(error)}`, { cause: error });
    });
    files.push({ name, content });
  }
  return writeTar(files, nowMs);
}

/** Takes the files that belong to a bundle and no others. Throws CodedError USAGE or CONFIG_INVALID. */
export function openBundle(archive: Uint8Array, path: string): Bundle {
  const files = new Map(filesIn(archive, path).map((file) => [file.name, file]));
  const take = (name: string): ArchivedFile => {
    const file = files.get(name);
    if (file === undefined)
      throw new CodedError('USAGE', `${path} is no bundle of a node: ${name} is missing`);
    return file;
  };
  const [text, environment] = [take(configName), take(environmentName)];
  const config = parseConfig(decodeText(text.content));
  refuseUnbundled(config);
  const node = nodeConfig(config, nodeIn(decodeText(environment.content)) ?? 0);
  return { config, node, files: [text, environment, ...secretNames(config, node.id).map(take)] };
}

/** The number in `node.env`; null: none. */
export function nodeIn(environment: string): number | null {
  const [, id] = /^CONCLAVE_ID=["']?(\d+)["']?\s*$/m.exec(environment) ?? [];
  return id === undefined ? null : Number(id);
}

/** Certificates that the configuration names and a bundle does not have, since each machine may have its own. */
export function filesElsewhere(config: ClusterConfig, configPath: string, node: number): string[] {
  const bundled = secretNames(config, node).map((name) => resolve(dirname(configPath), name));
  const [server, peer] = [serverPaths(config, configPath, node), peerPaths(config, configPath, node)];
  const used = [server.key, server.cert, peer.key, peer.cert, peer.ca];
  return [...new Set(used)].filter((path) => !bundled.includes(path));
}

function environmentOf(node: number): string {
  return `CONCLAVE_ID=${node}\n`;
}

function filesIn(archive: Uint8Array, path: string): ArchivedFile[] {
  try {
    return readTar(archive);
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    throw new CodedError('USAGE', `${path} is no bundle of a node: ${error.message}`, { cause: error });
  }
}

function secretNames(config: ClusterConfig, node: number): string[] {
  const { privateKey, certificate, authority, nodeKey, nodeCertificate } = keyFiles;
  const names = [privateKey, certificate, authority, nodeKey(node), nodeCertificate(node)];
  return [clusterKeyName, ...names.map((name) => normalize(join(config.keys, name)))];
}

/** Throws CodedError CONFIG_INVALID if this configuration cannot be installed from a bundle. */
export function refuseUnbundled(config: ClusterConfig): void {
  if (config.profile === 'loopback-demo') {
    const why = 'the profile "loopback-demo" runs on one machine, without keys: remove "profile"';
    throw new CodedError('CONFIG_INVALID', `configuration: ${why}`);
  }
  const inside = relative('/etc', keyDirectory(config, join('/etc', configName)));
  if (!isAbsolute(config.keys) && inside !== '' && !inside.startsWith('..')) return;
  const why = `"${config.keys}" is not a directory beside the configuration, as a bundle needs it`;
  throw new CodedError('CONFIG_INVALID', `configuration: keys: ${why}`);
}
