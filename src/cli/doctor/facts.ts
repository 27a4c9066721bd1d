import { X509Certificate } from 'node:crypto';
import { readFile, stat } from 'node:fs/promises';
import { connect, isIP } from 'node:net';
import { dirname, join, relative } from 'node:path';
import type { ClusterConfig } from '../../base/config.ts';
import type { Checkup } from '../../gateway/operations/checkup.ts';
import { keyDirectory, keyFiles } from '../../tls/key-directory.ts';
import { askStatus, type StatusQuery } from '../cluster/node-status.ts';
import { get, jsonIn, type OperatorClient } from '../cluster/operator-client.ts';
import { latestMembers } from '../cluster/operator-command.ts';
import type { ClusterFacts, FileFacts, NodeAddress, NodeFacts } from './findings.ts';

const answerMs = 1_500;

export interface FactSources {
  readonly config: ClusterConfig;
  readonly configPath: string;
  readonly query: StatusQuery;
  /** Null: there is no cluster key. */
  readonly client: OperatorClient | null;
}

export async function factsOf(sources: FactSources): Promise<ClusterFacts> {
  const { config, configPath, client } = sources;
  const members = client === null ? null : ((await latestMembers(client)).found?.members ?? null);
  return {
    nowMs: Date.now(),
    profile: config.profile,
    listed: config.nodes,
    members,
    nodes: await Promise.all(config.nodes.map((node) => locateNode(node, members, sources))),
    files: await fileFacts(config, configPath),
  };
}

/** Tries the configured address, then the one that the cluster knows. */
async function locateNode(
  node: NodeAddress,
  members: readonly NodeAddress[] | null,
  sources: FactSources,
): Promise<NodeFacts> {
  const listed = await nodeFacts(node, sources);
  const member = members?.find(({ id }) => id === node.id);
  if (listed.status !== null || member === undefined) return listed;
  const found = await nodeFacts(member, sources);
  return found.status === null ? listed : found;
}

async function nodeFacts(node: NodeAddress, { query, client }: FactSources): Promise<NodeFacts> {
  const address = { host: node.host, port: node.httpPort };
  const { status, reason, address: text } = await askStatus(address, query);
  if (status === null) {
    return { id: node.id, address: text, status, reason, checkup: null, clockSkewMs: null, closedPorts: [] };
  }
  const clockSkewMs = await skewOf(node, query);
  const checkup = client === null ? { checkup: null } : await checkupOf(node, client);
  const open = { closedPorts: await closedPorts(node) };
  return { id: node.id, address: text, status, reason, ...checkup, clockSkewMs, ...open };
}

async function checkupOf(
  node: NodeAddress,
  client: OperatorClient,
): Promise<Pick<NodeFacts, 'checkup' | 'diskFailure'>> {
  const only = { host: node.host, port: node.httpPort };
  const answer = await client.ask({ method: 'GET', path: '/admin/checkup', only });
  if (answer.kind === 'refused' && answer.code === 'DISK_FAILED')
    return { checkup: null, diskFailure: answer.text };
  return { checkup: answer.kind === 'done' && isCheckup(answer.value) ? answer.value : null };
}

/** Other versions may answer with more fields. */
function isCheckup(value: unknown): value is Checkup {
  if (typeof value !== 'object' || value === null) return false;
  const checkup: Partial<Record<keyof Checkup, unknown>> = value;
  const { version, disk, syncMs, missingChunks, certificates } = checkup;
  return (
    typeof version === 'string' &&
    typeof missingChunks === 'number' &&
    Array.isArray(certificates) &&
    [disk, syncMs].every((part) => typeof part === 'object' && part !== null)
  );
}

async function skewOf(node: NodeAddress, { http }: StatusQuery): Promise<number | null> {
  try {
    const sentMs = Date.now();
    const answer = await get(http, { host: node.host, port: node.httpPort }, '/admin/hello', answerMs);
    const receivedMs = Date.now();
    const value = jsonIn(answer.body);
    const isHello = typeof value === 'object' && value !== null && 'timeMs' in value;
    if (!isHello || typeof value.timeMs !== 'number') return null;
    const { timeMs } = value;
    // Only a time outside the request's own duration is a difference.
    if (timeMs >= sentMs - 1 && timeMs <= receivedMs + 1) return 0;
    return timeMs < sentMs ? timeMs - sentMs : timeMs - receivedMs;
  } catch {
    return null;
  }
}

async function closedPorts(node: NodeAddress): Promise<NodeFacts['closedPorts']> {
  const ports = [
    { name: 'peer', port: node.peerPort },
    { name: 'chat', port: node.chatPort },
    { name: 'http', port: node.httpPort },
  ] as const;
  const open = await Promise.all(ports.map(({ port }) => isOpen(node.host, port)));
  return ports.filter((_, at) => open[at] !== true);
}

function isOpen(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: answerMs });
    const end = (isThere: boolean): void => {
      socket.destroy();
      resolve(isThere);
    };
    socket.once('connect', () => end(true));
    socket.once('timeout', () => end(false));
    socket.once('error', () => end(false));
  });
}

/** Key files on this machine. Only the cluster key is required. */
async function fileFacts(config: ClusterConfig, configPath: string): Promise<readonly FileFacts[]> {
  const beside = dirname(configPath);
  const keys = keyDirectory(config, configPath);
  const always = [await factsOfFile(join(beside, 'cluster.key'), 'cluster key', beside)];
  const others: [string, FileFacts['kind']][] = [
    [join(beside, 'backup.key'), 'backup key'],
    [join(keys, keyFiles.privateKey), 'private key'],
    [join(keys, keyFiles.authorityKey), 'key of the CA'],
    [join(keys, keyFiles.certificate), 'certificate'],
    [join(keys, keyFiles.authority), 'certificate'],
    ...config.nodes.flatMap(({ id }): [string, FileFacts['kind']][] => [
      [join(keys, keyFiles.nodeKey(id)), 'private key'],
      [join(keys, keyFiles.nodeCertificate(id)), 'certificate'],
    ]),
  ];
  const found = await Promise.all(others.map(([path, kind]) => factsOfFile(path, kind, beside)));
  const shown = relative(beside, join(keys, keyFiles.certificate));
  const hosts = await unnamedHosts(join(keys, keyFiles.certificate), config);
  return [...always, ...found.filter(({ mode }) => mode !== null)].map((file) =>
    file.name === shown ? { ...file, unnamedHosts: hosts } : file,
  );
}

async function factsOfFile(path: string, kind: FileFacts['kind'], beside: string): Promise<FileFacts> {
  const name = relative(beside, path);
  try {
    const { mode, mtimeMs } = await stat(path);
    const notAfterMs = kind === 'certificate' ? await expiryOf(path) : null;
    return { name, kind, mode: mode & 0o777, ageMs: Date.now() - mtimeMs, notAfterMs };
  } catch {
    return { name, kind, mode: null, ageMs: 0, notAfterMs: null };
  }
}

/** Hosts that the certificate does not name. */
async function unnamedHosts(path: string, { nodes }: ClusterConfig): Promise<readonly string[]> {
  try {
    const certificate = new X509Certificate(await readFile(path));
    const isNamed = (host: string): boolean =>
      (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined;
    return [...new Set(nodes.map(({ host }) => host))].filter((host) => !isNamed(host));
  } catch {
    return [];
  }
}

/** 0, thus expired, if it cannot be read. */
async function expiryOf(path: string): Promise<number> {
  try {
    return Date.parse(new X509Certificate(await readFile(path)).validTo);
  } catch {
    return 0;
  }
}
