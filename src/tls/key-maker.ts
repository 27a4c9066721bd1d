/** Creates the files in `keys/`: the cluster's CA, a certificate for each node, and the key that clients may pin. */
import { createPublicKey, randomBytes } from 'node:crypto';
import { mkdir, open, readFile, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { CodedError } from '../base/errors.ts';
import { isLoopback } from '../base/loopback.ts';
import { syncParent } from '../base/sync-parent.ts';
import { errorCodeOf } from '../base/system-error.ts';
import {
  type Issuer,
  keyIdentifierOf,
  makeCertificate,
  makeKeyPair,
  publicKeyOf,
} from './certificate-maker.ts';
import { keyFiles } from './key-directory.ts';
import { certificatesIn } from './material.ts';
import { nodeUri } from './node-name.ts';
import { pemText } from './pem-text.ts';

export interface KeyOptions {
  readonly directory: string;
  readonly cluster: string;
  readonly nodes: readonly { readonly id: number; readonly host: string }[];
  /** Of the certificates; the CA is valid for ten years. */
  readonly validDays: number;
  readonly nowMs: number;
  /**
   * `new`: creates all files; none may exist. `renew`: creates certificates with the existing CA and pinned key, which work together with the
   * old ones. `replace`: overwrites all files.
   */
  readonly mode: 'new' | 'renew' | 'replace';
}

export interface MadeKeys {
  readonly directory: string;
  readonly files: readonly string[];
  readonly notAfterMs: number;
}

const dayMs = 24 * 3_600_000;
const authorityDays = 3_650;
/** New certificates are also valid for nodes whose clocks are this much behind. */
const clockSkewMs = 3_600_000;
const secretMode = 0o600;
const publicMode = 0o644;

interface File {
  readonly name: string;
  readonly text: string;
  readonly mode: number;
}

/** Rejects with CodedError USAGE if files exist in mode `new`, and TLS_INVALID if the existing CA cannot be used in mode `renew`. */
export async function makeKeys(order: KeyOptions): Promise<MadeKeys> {
  const { directory, mode, nowMs, validDays } = order;
  if (mode === 'new') await refuseOverwriting(order);
  const authority = mode === 'renew' ? await readAuthority(order) : await makeAuthority(order);
  const privateKey =
    mode === 'renew' ? await readText(directory, keyFiles.privateKey) : makeKeyPair().privateKey;
  const files = [...authority.files, ...(await serverFiles(order, authority.issuer, privateKey))];
  for (const node of order.nodes) files.push(...(await nodeFiles(order, authority.issuer, node)));
  await mkdir(directory, { recursive: true, mode: 0o700 });
  await writeAll(directory, files);
  return { directory, files: files.map(({ name }) => name), notAfterMs: nowMs + validDays * dayMs };
}

async function makeAuthority(order: KeyOptions): Promise<{ issuer: Issuer; files: File[] }> {
  const { privateKey } = makeKeyPair();
  // Unique, because TLS finds the right authority by name while an old and a new one are trusted.
  const issuer = { name: `Conclave ${order.cluster} ${randomBytes(4).toString('hex')}`, privateKey };
  const certificate = await authorityCertificate(issuer, order.nowMs);
  return {
    issuer,
    files: [secret(keyFiles.authorityKey, privateKey), shared(keyFiles.authority, certificate)],
  };
}

function authorityCertificate(issuer: Issuer, nowMs: number): Promise<string> {
  const order = {
    subject: issuer.name,
    publicKey: publicKeyOf(issuer.privateKey),
    notBeforeMs: nowMs - clockSkewMs,
    notAfterMs: nowMs + authorityDays * dayMs,
    use: { kind: 'authority' },
  } as const;
  return makeCertificate(order, issuer);
}

async function readAuthority({
  directory,
  nowMs,
  validDays,
}: KeyOptions): Promise<{ issuer: Issuer; files: File[] }> {
  const privateKey = await readText(directory, keyFiles.authorityKey);
  const text = await readText(directory, keyFiles.authority);
  // The file has several certificates while one authority replaces another.
  const publicKey = createPublicKey(privateKey);
  const all = certificatesIn(keyFiles.authority, text);
  const own = all.find((each) => each.publicKey.equals(publicKey));
  const name = /^CN=(.+)$/m.exec(own?.subject ?? '')?.[1];
  if (own === undefined || name === undefined) {
    throw new CodedError('TLS_INVALID', `${keyFiles.authorityKey} is not the key of ${keyFiles.authority}`);
  }
  const keyIdentifier = keyIdentifierOf(own) ?? undefined;
  const issuer = { name, privateKey, keyIdentifier };
  const outlives = Date.parse(own.validTo) >= nowMs + validDays * dayMs;
  if (keyIdentifier !== undefined && outlives) return { issuer, files: [] };
  // With the same name and key, old and new certificates of the authority verify the same signatures.
  const renewed = await authorityCertificate(issuer, nowMs);
  const texts = all.map((each) => (each === own ? renewed : each.toString()));
  return { issuer, files: [shared(keyFiles.authority, texts.join(''))] };
}

async function serverFiles(order: KeyOptions, issuer: Issuer, privateKey: string): Promise<File[]> {
  const publicKey = publicKeyOf(privateKey);
  const hosts = [...new Set(order.nodes.flatMap(({ host }) => namesOf(host)))];
  const certificate = await issue(order, issuer, publicKey, `Conclave ${order.cluster}`, {
    kind: 'server',
    hosts,
  });
  return [
    secret(keyFiles.privateKey, privateKey),
    shared(keyFiles.publicKey, publicKey),
    shared(keyFiles.certificate, certificate),
  ];
}

async function nodeFiles(
  order: KeyOptions,
  issuer: Issuer,
  node: KeyOptions['nodes'][number],
): Promise<File[]> {
  const { privateKey, publicKey } = makeKeyPair();
  const uri = nodeUri(order.cluster, node.id);
  const subject = `Conclave ${order.cluster} node ${node.id}`;
  const use = { kind: 'peer', uri, hosts: namesOf(node.host) } as const;
  const certificate = await issue(order, issuer, publicKey, subject, use);
  return [
    secret(keyFiles.nodeKey(node.id), privateKey),
    shared(keyFiles.nodeCertificate(node.id), certificate),
  ];
}

function issue(
  { nowMs, validDays }: KeyOptions,
  issuer: Issuer,
  publicKey: string,
  subject: string,
  use: Parameters<typeof makeCertificate>[0]['use'],
): Promise<string> {
  const notBeforeMs = nowMs - clockSkewMs;
  return makeCertificate(
    { subject, publicKey, notBeforeMs, notAfterMs: nowMs + validDays * dayMs, use },
    issuer,
  );
}

function namesOf(host: string): string[] {
  return isLoopback(host) ? [...new Set([host, 'localhost', '127.0.0.1', '::1'])] : [host];
}

function secret(name: string, text: string): File {
  return { name, text, mode: secretMode };
}

function shared(name: string, text: string): File {
  return { name, text, mode: publicMode };
}

async function refuseOverwriting({ directory, nodes }: KeyOptions): Promise<void> {
  const { authority, authorityKey, privateKey, publicKey, certificate, nodeKey, nodeCertificate } = keyFiles;
  const names: string[] = [authority, authorityKey, privateKey, publicKey, certificate];
  for (const { id } of nodes) names.push(nodeKey(id), nodeCertificate(id));
  for (const name of names) {
    const there = await stat(join(directory, name)).catch(() => null);
    if (there === null) continue;
    throw new CodedError(
      'USAGE',
      `${join(directory, name)} is there already: --renew makes new certificates of the same CA, --force replaces everything`,
    );
  }
}

async function readText(directory: string, name: string): Promise<string> {
  try {
    return pemText(await readFile(join(directory, name)));
  } catch (error) {
    const code = errorCodeOf(error) ?? 'unreadable';
    throw new CodedError('TLS_INVALID', `${join(directory, name)} is needed to renew: ${code}`);
  }
}

/** Replaces nothing until all are written: a full disk must not leave a new key beside an old certificate. */
async function writeAll(directory: string, files: readonly File[]): Promise<void> {
  const suffix = randomBytes(4).toString('hex');
  const temporary = ({ name }: File): string => join(directory, `.${name}.${suffix}`);
  try {
    for (const file of files) await write(temporary(file), file);
  } catch (cause) {
    await Promise.allSettled(files.map((file) => rm(temporary(file), { force: true })));
    const text = `${directory} cannot be written: ${errorCodeOf(cause)}. No key or certificate was changed.`;
    throw new CodedError('DISK_FAILED', text, { cause });
  }
  for (const file of files) await rename(temporary(file), join(directory, file.name));
  await syncParent(join(directory, keyFiles.certificate));
}

/** With its final permissions from the start. */
async function write(path: string, { text, mode }: File): Promise<void> {
  const file = await open(path, 'wx', mode);
  try {
    await file.writeFile(text);
    await file.chmod(mode);
    await file.sync();
  } finally {
    await file.close();
  }
}
